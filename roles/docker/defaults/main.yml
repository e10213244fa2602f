---
# Every variable is described in meta/argument_specs.yml.
docker_edition: distribution
docker_version: ""
docker_repository: ""
docker_repository_suite: ""
docker_repository_components: [stable]
docker_repository_key_file: ""
docker_packages_dir: ""
docker_daemon_options: {}
docker_log_max_size: 50m
docker_log_max_files: 3
docker_data_root: /var/lib/docker
docker_min_free_mb: 2048
docker_start_probe: true
docker_wait: 60
env: {}  # noqa: var-naming[no-role-prefix]
