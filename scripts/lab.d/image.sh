# shellcheck shell=bash disable=SC2154  # scripts/lab sets the variables.
# This part of scripts/lab builds what is missing of node images and of other releases' Ansible.

check_releases() {
  local release
  for release in "$@"; do
    { [[ $release =~ ^[a-z]+$ ]] && [ -e "/usr/share/debootstrap/scripts/$release" ]; } ||
      die "'$release' is no Debian release that debootstrap knows; use a name such as bookworm or trixie"
  done
}

# Runs a command that builds something; it ends with this script, even if that is killed.
build() {
  local what=$1
  shift
  say "building $what (about two minutes, once per machine; log: $engine/build.log)"
  setpriv --pdeathsig TERM "$@" >"$engine/build.log" 2>&1 ||
    die "building $what failed: $(tail -n 1 "$engine/build.log") (log: $engine/build.log)"
}

build_if_missing() {
  local tag=$1
  shift
  if docker image inspect "$tag" >/dev/null 2>&1; then return; fi
  lock_builds
  docker image inspect "$tag" >/dev/null 2>&1 || build "the node image $tag" "$@"
  unlock_builds
}

# Notes the name of a release's node image in `tags`; builds the image if it is missing.
# Not for a subshell: it would outlive a killed script, and the build with it.
need_image() {
  local tag donor recipe
  [ -z "${tags[$1]:-}" ] || return 0
  tag=$("$here/lab.d/build-image" --tag "$1")
  build_if_missing "$tag" "$here/lab.d/build-image" "$engine/build" "$1"
  if [ "$kernel" = own ]; then
    donor=$("$here/lab.d/build-image" --tag "$kernel_release")
    build_if_missing "$donor" "$here/lab.d/build-image" "$engine/build" "$kernel_release"
    recipe=$(uml_recipe "$tag" "$donor")
  elif [ "$kernel" = qemu ]; then
    recipe=$(qemu_recipe "$tag")
  fi
  if [ "$kernel" != host ]; then
    tag+=-kernel-$(sha256sum <<<"$recipe" | cut -c1-12)
    build_if_missing "$tag" env DOCKER_BUILDKIT=0 docker build --force-rm --network host --tag "$tag" - <<<"$recipe"
  fi
  tags[$1]=$tag
}

images() {
  local release
  [ $# -gt 0 ] || set -- bookworm
  check_releases "$@"
  check_kernel
  lock_engine
  start_engine
  unlock_engine
  for release in "$@"; do
    need_image "$release"
    echo "${tags[$release]}"
  done
}

# An ansible-playbook of another release, from a root file system that stays until `down --all`.
ansible() {
  local system
  [ $# = 1 ] || die "ansible: of which Debian release? For example: scripts/lab ansible trixie"
  check_releases "$1"
  system=$engine/ansible-$("$here/lab.d/build-image" --ansible-tag "$1")
  if [ ! -e "$system" ]; then
    lock_builds
    if [ ! -e "$system" ]; then
      build "a system with the ansible-core of $1" "$here/lab.d/build-image" --ansible "$engine/build" "$1"
      mv -T "$engine/build" "$system"
    fi
    unlock_builds
  fi
  echo "$system/ansible-playbook"
}
