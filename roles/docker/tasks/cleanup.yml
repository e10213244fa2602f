---
- name: Remove containers, volumes and networks
  clusterctl_engine:
    op: empty
    markers: "{{ [docker_marker] }}"
    packages: "{{ docker_engine_packages }}"
    images: "{{ clusterctl_cleanup_level == 'images' }}"
    left: "{{ omit if clusterctl_cleanup_level == 'images' else docker_left }}"
  register: docker_emptied
  when: clusterctl_cleanup_level != 'membership'

- name: Stop the engine and remove its configuration and data  # noqa: jinja[invalid]
  clusterctl_unit:
    units:
      - {name: docker.socket, state: stopped, enabled: false}
      - {name: docker.service, state: stopped, enabled: false}
      - {name: containerd.service, state: stopped, enabled: false}
    # At the level `state` its packages stay, and their repository with them.
    absent: >-
      {{ docker_own_paths + docker_data + [docker_marker]
      + ([] if clusterctl_cleanup_level == 'state' else [docker_left] + docker_repository_paths) }}
    # Its packages stay: who uses them from now on is not us.
    files: "{{ [{'path': docker_left, 'content': 'left by clusterctl\n'}] if clusterctl_cleanup_level == 'state' else [] }}"
  vars:
    docker_own_paths: ["{{ docker_proxy_file }}", /etc/docker/daemon.json, /run/docker, /etc/sysctl.d/zz-clusterctl-forwarding.conf]
    # An engine that does not answer cannot be asked what belongs to images, so everything goes.
    docker_everything: "{{ clusterctl_cleanup_level == 'images' or not docker_emptied.answers }}"
    docker_data: >-
      {{ [docker_data_root] if docker_everything
      else ['containers', 'volumes', 'network', 'swarm', 'plugins', 'runtimes', 'tmp', 'trust', 'buildkit']
      | map('regex_replace', '^', docker_data_root + '/') | list }}
  when: clusterctl_cleanup_level != 'membership' and docker_emptied.ours

- name: Remove its bridges and firewall rules
  clusterctl_engine:
    op: sweep
  when: clusterctl_cleanup_level != 'membership' and docker_emptied.ours
