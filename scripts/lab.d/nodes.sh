# shellcheck shell=bash disable=SC2154  # scripts/lab sets the variables.
# This part of scripts/lab creates, starts and removes the nodes' containers.

# The release a new node gets, and the one an existing node was made with.
release_of() { echo "${releases[(${1#node} - 1) % ${#releases[@]}]}"; }
runs_release() {
  local release
  release=$(docker container inspect -f '{{index .Config.Labels "clusterctl.release"}}' "$prefix-$1")
  echo "${release:-bookworm}"
}
group_of() { if [ "${1#node}" -le 3 ]; then echo service-master; else echo service-worker; fi; }

nodes() {
  docker ps -a --filter "label=clusterctl.lab=$lab" --format '{{.Label "clusterctl.node"}}' | sort -V
}

container_of() {
  [[ ${1:-} =~ ^node[1-9][0-9]*$ ]] || die "not a node: '${1:-}' (nodes are node1, node2, …)"
  docker container inspect "$prefix-$1" >/dev/null 2>&1 || die "there is no $1 in lab '$lab'"
  echo "$prefix-$1"
}

# Two checkouts must not fight over one lab.
check_owner() {
  local owner
  owner=$(docker ps -a --filter "label=clusterctl.lab=$lab" --format '{{.Label "clusterctl.dir"}}' |
    grep -vxF "$dir" | head -n 1) || return 0
  [ ! -e "$owner/id_ed25519" ] || die "lab '$lab' belongs to $owner; set CLUSTERCTL_LAB_NAME to have another one"
}

create_node() {
  local node=$1 release
  release=$(release_of "$node")
  docker create --name "$prefix-$node" --hostname "$node" --network "$prefix" --ip "$(address_of "$node")" \
    --label "clusterctl.lab=$lab" --label "clusterctl.node=$node" --label "clusterctl.dir=$dir" \
    --label "clusterctl.release=$release" --label "clusterctl.run=${CLUSTERCTL_TEST_RUN:-}" \
    --label "clusterctl.key=$(cat "$key.pub")" --env "LAB_AUTHORIZED_KEY=$(cat "$key.pub")" \
    --label "clusterctl.kernel=$kernel" "${run_flags[@]}" "${tags[$release]}" >/dev/null
  [ "$kernel" = host ] || add_boot_files "$node"
}

remove_nodes() { [ $# = 0 ] || docker rm -fv "${@/#/$prefix-}" >/dev/null; }

# A node as this lab would make it: right key, right address.
is_ours() {
  local facts want
  facts=$(docker container inspect "$prefix-$1" -f '{{index .Config.Labels "clusterctl.key"}}
{{range .NetworkSettings.Networks}}{{.IPAMConfig.IPv4Address}} {{.NetworkID}}{{end}}' 2>/dev/null) || return 1
  want="$(cat "$key.pub")
$(address_of "$1") $(docker network inspect -f '{{.Id}}' "$prefix")"
  [ "$facts" = "$want" ]
}

start_node() {
  case $(docker container inspect -f '{{.State.Status}}' "$prefix-$1") in
    paused) docker unpause "$prefix-$1" >/dev/null ;;
    running) ;;
    created) # An interrupted `up` may not have finished it.
      [ "$(kernel_of "$1")" = host ] || add_boot_files "$1"
      docker start "$prefix-$1" >/dev/null ;;
    *) docker start "$prefix-$1" >/dev/null ;;
  esac
}

ensure_node() {
  if ! is_ours "$1"; then
    remove_nodes "$1" 2>/dev/null || true
    create_node "$1"
    docker start "$prefix-$1" >/dev/null
    return
  elif [ -n "${CLUSTERCTL_LAB_RELEASES:-}" ] && [ "$(runs_release "$1")" != "$(release_of "$1")" ]; then
    say "$1 stays on $(runs_release "$1"); for $(release_of "$1"), remove the lab first: scripts/lab down"
  elif [ -n "${CLUSTERCTL_LAB_KERNEL:-}" ] && [ "$(kernel_of "$1")" != "$kernel" ]; then
    say "$1 keeps its kernel; for CLUSTERCTL_LAB_KERNEL=$kernel, remove the lab first: scripts/lab down"
  fi
  start_node "$1"
}

wait_booted() {
  local state='' entry limit end
  mapfile -t entry < <(entry_of "$1")
  limit=${boot_seconds[$(kernel_of "$1")]}
  end=$((SECONDS + limit))
  while [ $SECONDS -lt $end ]; do
    # It answers when the boot has ended, or at once that systemd does not listen yet.
    state=$(timeout "$limit" docker exec "${entry[@]}" systemctl is-system-running --wait 2>/dev/null) && return
    # "degraded" is up too: a unit a test broke must not keep the lab from coming up.
    if [ "$state" = degraded ]; then
      say "$1 is degraded: $(docker exec "${entry[@]}" systemctl list-units --failed --plain --no-legend |
        awk '{ print $1 }' | paste -sd' ')"
      return
    fi
    sleep 0.2
  done
  die "$1 did not boot: systemd says '${state:-nothing}'; look at: docker logs $prefix-$1"
}

# Runs a function for all these nodes at the same time; the first that fails ends this script.
for_all() {
  local step=$1 node pid pids=()
  shift
  for node in "$@"; do
    "$step" "$node" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid" || exit 1; done
}
