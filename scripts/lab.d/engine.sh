# shellcheck shell=bash disable=SC2154  # scripts/lab sets the variables.
# This part of scripts/lab finds, starts and removes the Docker engine, and holds the locks.

answers() { DOCKER_HOST=$1 docker info >/dev/null 2>&1; }

# Points docker at the engine that carries the lab: the lab's own one, else the machine's.
find_engine() {
  local own=unix://$engine/docker.sock machine=${DOCKER_HOST:-unix:///var/run/docker.sock}
  if [ -S "$engine/docker.sock" ] && answers "$own"; then export DOCKER_HOST=$own
  elif answers "$machine"; then export DOCKER_HOST=$machine
  else return 1
  fi
}

need_engine() { find_engine || die "no Docker engine is running; start one with: scripts/lab up"; }

# The process of a pid file, if it still is the program we started.
process_of() {
  local pid
  pid=$(cat "$1" 2>/dev/null) && [[ $pid =~ ^[0-9]+$ ]] &&
    [[ $(readlink "/proc/$pid/exe") =~ /(dockerd|containerd)( |$) ]] &&
    tr '\0' ' ' <"/proc/$pid/cmdline" | grep -qF -- "$engine/" && echo "$pid"
}

# Ends our engine and what one that died left behind, which would keep the next one from starting.
sweep_engine() {
  local pid
  if pid=$(process_of "$engine/dockerd.pid"); then
    stop_process "$pid"
  fi
  if pid=$(process_of "$engine/run/containerd/containerd.pid"); then stop_process "$pid"; fi
  rm -f "$engine/dockerd.pid" "$engine/docker.sock" "$engine/run/containerd/containerd.pid"
}

stop_process() {
  kill "$1" 2>/dev/null || return 0
  for _ in {1..150}; do
    [ -d "/proc/$1" ] || return 0
    sleep 0.2
  done
  kill -KILL "$1" 2>/dev/null || true
  sleep 0.5
}

# Runs a daemon without the open files of this script and its callers: it would keep their locks for ever.
without_descriptors() {
  local fd
  for fd in /proc/"$BASHPID"/fd/*; do
    fd=${fd##*/}
    [ "$fd" -le 2 ] || exec {fd}>&-
  done
  exec "$@"
}

start_engine() {
  find_engine && return
  command -v dockerd >/dev/null || die "dockerd is missing; run scripts/setup"
  [ "$(id -u)" = 0 ] || die "starting a Docker engine needs root"
  sweep_engine
  # No default bridge: every lab has a network of its own.
  without_descriptors setsid dockerd --data-root "$engine/data" --exec-root "$engine/run" --pidfile "$engine/dockerd.pid" \
    -H "unix://$engine/docker.sock" --bridge none >>"$engine/dockerd.log" 2>&1 </dev/null &
  for _ in {1..150}; do
    find_engine && return
    sleep 0.2
  done
  die "the Docker engine did not start: $(grep -E 'level=(error|fatal)|failed to start' "$engine/dockerd.log" |
    tail -n 1) (log: $engine/dockerd.log)"
}

remove_engine() {
  local users lock
  users=$(docker ps -a --filter label=clusterctl.lab --format '{{.Label "clusterctl.lab"}}' 2>/dev/null |
    sort -u | paste -sd' ')
  [ -z "$users" ] || die "the engine stays, other labs use it: $users"
  # A lab that is coming up has no nodes yet while its images are built.
  for lock in "$engine"/lab-*.lock; do
    [ "$lock" = "$engine/lab-$lab.lock" ] || flock -n "$lock" true ||
      die "the engine stays, another scripts/lab is using it ($lock is locked)"
  done
  # An interrupted build needs a moment to clean up.
  lock_builds -w 30 || die "the engine stays, another scripts/lab is building an image"
  docker images --format '{{.Repository}}:{{.Tag}}' clusterctl-node 2>/dev/null | sort -u | xargs -r docker rmi -f >/dev/null
  sweep_engine
  awk -v d="$engine/" 'index($2, d) == 1 { print $2 }' /proc/mounts | sort -r | xargs -r umount -l
  rm -rf --one-file-system "$engine"
}

# One command at a time touches the engine, the image and the choice of a subnet, and one a lab.
make_engine_dir() {
  mkdir -p "$engine" 2>/dev/null || true
  [ -w "$engine" ] || die "cannot write $engine; are you root?"
}
lock_engine() {
  make_engine_dir
  exec 9>"$engine/engine.lock"
  flock 9
}
unlock_engine() { exec 9>&-; }
lock_lab() {
  make_engine_dir
  exec 8>"$engine/lab-$lab.lock"
  flock -w 300 8 || die "another scripts/lab works on lab '$lab'"
}
# Builds have a lock of their own: they take minutes, in which labs with finished images can be used.
lock_builds() {
  make_engine_dir
  exec 7>"$engine/build.lock"
  flock "$@" 7
}
unlock_builds() { exec 7>&-; }
