# shellcheck shell=bash disable=SC2154  # scripts/lab sets the variables.
# This part of scripts/lab knows how a node with its own kernel differs. Such a node is a container too, in which own-kernel/boot runs
# user-mode Linux or QEMU. So the engine freezes, kills and removes it like any other.

# shellcheck disable=SC2034  # The other parts read them.
declare -A boot_seconds=([host]=300 [own]=400 [qemu]=600) shutdown_seconds=([host]=30 [own]=200 [qemu]=200)

# In user-mode Linux, nodes of every release run this one's kernel. Debian 13's 6.12 corrupts its page tables when ucarp forks, and panics.
# shellcheck disable=SC2034
kernel_release=bookworm

check_kernel() {
  local package
  [[ $kernel =~ ^(host|own|qemu)$ ]] || die "CLUSTERCTL_LAB_KERNEL is '$kernel'; set it to host, own or qemu"
  for package in "${packages[@]}"; do
    [ "$kernel" != host ] || die "CLUSTERCTL_LAB_PACKAGES needs CLUSTERCTL_LAB_KERNEL=own or qemu"
    [[ $package =~ ^[a-z0-9][a-z0-9.+-]+$ ]] || die "'$package' in CLUSTERCTL_LAB_PACKAGES is not the name of a Debian package"
  done
}

kernel_of() { docker container inspect -f '{{or (index .Config.Labels "clusterctl.kernel") "host"}}' "$prefix-$1"; }

# Prints the words, one a line, that stand between `docker exec` and a command for the node.
entry_of() {
  echo "$prefix-$1"
  [ "$(kernel_of "$1")" = host ] || echo /own-kernel/exec
}

# Prints the last steps of a Dockerfile, which install the named packages and those of CLUSTERCTL_LAB_PACKAGES. New units stay disabled.
last_steps() {
  cat <<END
RUN cp -a /etc/systemd/system /tmp/units && apt-get update && \
  DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends e2fsprogs $* ${packages[*]} && \
  apt-get clean && apt-cache gencaches && rm -r /etc/systemd/system && mv /tmp/units /etc/systemd/system
ENTRYPOINT ["/own-kernel/boot", "$kernel"]
END
}

# Prints the Dockerfile that gives the image $1 the user-mode Linux that the image $2 can download. The build has no context, so the
# Dockerfile itself carries xsave-size.c.
uml_recipe() {
  cat <<END
FROM $2 AS kernel
RUN cd /tmp && apt-get update && apt-get download user-mode-linux && dpkg -x user-mode-linux_*.deb /uml
RUN apt-get install -qy --no-install-recommends gcc libc6-dev && \
  echo $(base64 -w0 "$here/lab.d/xsave-size.c") | base64 -d | gcc -O2 -shared -fPIC -x c -o /uml/usr/lib/uml/xsave-size.so -
FROM $1
COPY --from=kernel /uml/usr /usr
END
  last_steps
}

# Prints the Dockerfile that gives the image $1 QEMU and the oldest kernel on offer, which leaves a real update for `node patch`.
qemu_recipe() {
  cat <<END
FROM $1
RUN mkdir -p /etc/initramfs-tools/conf.d /usr/share/initramfs-tools/modules.d && \
  printf 'MODULES=list\\nRESUME=none\\n' >/etc/initramfs-tools/conf.d/lab && \
  printf '%s\\n' virtio_pci virtio_blk virtio_net ext4 >/usr/share/initramfs-tools/modules.d/lab
END
  # shellcheck disable=SC2016  # The image's shell expands it.
  last_steps qemu-system-x86 initramfs-tools zstd 'linux-image-amd64=$(apt-cache madison linux-image-amd64 | cut -d"|" -f2 | tr -d " " | tail -n 1)'
}

# The engine's resolver listens on the container's loopback, which the node cannot reach, so the node gets the host's name servers.
add_boot_files() {
  local resolver=/run/systemd/resolve/resolv.conf
  [ -e $resolver ] || resolver=/etc/resolv.conf
  docker cp "$here/lab.d/own-kernel" "$prefix-$1:/"
  docker cp -L $resolver "$prefix-$1:/own-kernel/resolv.conf"
}
