---
# The base system brings gpasswd.
docker_users_packages: []
