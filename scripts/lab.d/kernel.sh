# shellcheck shell=bash disable=SC2154  # scripts/lab sets the variables.
# This part of scripts/lab knows how a node with its own kernel differs. Such a node is a container too, in which own-kernel/boot runs
# user-mode Linux. So the engine freezes, kills and removes it like any other.

# shellcheck disable=SC2034  # The other parts read them.
declare -A boot_seconds=([host]=120 [own]=400) shutdown_seconds=([host]=30 [own]=200)

# Nodes of every release run this one's kernel. Debian 13's 6.12 corrupts its page tables when ucarp forks, and panics.
# shellcheck disable=SC2034
kernel_release=bookworm

check_kernel() {
  local package
  [[ $kernel =~ ^(host|own)$ ]] || die "CLUSTERCTL_LAB_KERNEL is '$kernel'; set it to host or own"
  for package in "${packages[@]}"; do
    [ "$kernel" = own ] || die "CLUSTERCTL_LAB_PACKAGES needs CLUSTERCTL_LAB_KERNEL=own"
    [[ $package =~ ^[a-z0-9][a-z0-9.+-]+$ ]] || die "'$package' in CLUSTERCTL_LAB_PACKAGES is not the name of a Debian package"
  done
}

kernel_of() { docker container inspect -f '{{or (index .Config.Labels "clusterctl.kernel") "host"}}' "$prefix-$1"; }

# Prints the words, one a line, that stand between `docker exec` and a command for the node.
entry_of() {
  echo "$prefix-$1"
  [ "$(kernel_of "$1")" = host ] || echo /own-kernel/exec
}

# Prints the Dockerfile that adds the wanted packages to the image $1, and the kernel that the image $2 can download. New units stay disabled.
kernel_recipe() {
  cat <<END
FROM $2 AS kernel
RUN cd /tmp && apt-get update && apt-get download user-mode-linux && dpkg -x user-mode-linux_*.deb /uml
FROM $1
COPY --from=kernel /uml/usr /usr
RUN cp -a /etc/systemd/system /tmp/units && apt-get update && \
  DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends e2fsprogs ${packages[*]} && \
  apt-get clean && apt-cache gencaches && rm -r /etc/systemd/system && mv /tmp/units /etc/systemd/system
ENTRYPOINT ["/own-kernel/boot"]
END
}

# The engine's resolver listens on the container's loopback, which the node cannot reach, so the node gets the host's name servers.
add_boot_files() {
  local resolver=/run/systemd/resolve/resolv.conf
  [ -e $resolver ] || resolver=/etc/resolv.conf
  docker cp "$here/lab.d/own-kernel" "$prefix-$1:/"
  docker cp -L $resolver "$prefix-$1:/own-kernel/resolv.conf"
}
