---
# Every variable is described in meta/argument_specs.yml.
docker_users: []
