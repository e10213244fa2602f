# shellcheck shell=bash disable=SC2154  # scripts/lab sets the variables.
# This part of scripts/lab makes what clients need to reach the nodes: the key, pinned host keys and the inventory.

# Through SSH, as everything else reaches a node.
ssh_options() {
  printf '%s\n' -i "$key" -o IdentitiesOnly=yes -o "UserKnownHostsFile=$known_hosts" \
    -o StrictHostKeyChecking=yes -o BatchMode=yes -o ConnectTimeout=5 -o LogLevel=ERROR
}
ssh_node() {
  local node=$1 options
  shift
  mapfile -t options < <(ssh_options)
  # shellcheck disable=SC2029  # the words are for the node
  ssh "${options[@]}" "ops@$(address_of "$node")" "$@"
}

# The host key as the node itself says it, not as the network says it.
host_key() {
  local entry
  mapfile -t entry < <(entry_of "$1")
  docker exec "${entry[@]}" cut -d' ' -f1,2 /etc/ssh/ssh_host_ed25519_key.pub
}

wait_ssh() {
  for _ in {1..100}; do
    ssh_node "$1" sudo -n true </dev/null 2>/dev/null && return
    sleep 0.2
  done
  die "$1 does not answer SSH: $(ssh_node "$1" true </dev/null 2>&1 | tail -n 1)"
}

pin_host_key() {
  local line
  line="$(address_of "$1") $(host_key "$1")"
  { grep -vE "^$(address_of "$1") " "$known_hosts" 2>/dev/null || true; echo "$line"; } >"$known_hosts.new"
  mv "$known_hosts.new" "$known_hosts"
}

inventory_host() {
  echo "        $1:"
  echo "          ansible_host: $(address_of "$1")"
  echo "          ansible_user: ops"
  echo "          ansible_ssh_private_key_file: $key"
  echo "          clusterctl_ssh_host_key: $(awk -v a="$(address_of "$1")" '$1 == a { print $2, $3 }' "$known_hosts")"
}

inventory_group() {
  local node members=()
  for node in $(nodes); do
    if [ "$(group_of "$node")" = "$1" ]; then members+=("$node"); fi
  done
  echo "    $1:"
  if [ ${#members[@]} = 0 ]; then
    echo "      hosts: {}"
    return
  fi
  echo "      hosts:"
  for node in "${members[@]}"; do inventory_host "$node"; done
}

write_inventory() {
  {
    echo "# Written by scripts/lab up"
    echo "all:"
    echo "  vars:"
    echo "    service_vip: $(vip)"
    echo "    control_interface: eth0"
    echo "  children:"
    inventory_group service-master
    inventory_group service-worker
  } >"$inventory.new"
  mv "$inventory.new" "$inventory"
}

make_key() {
  mkdir -p "$dir"
  chmod 700 "$dir"
  [ -s "$key" ] && [ -s "$key.pub" ] && return
  rm -f "$key" "$key.pub"
  ssh-keygen -q -t ed25519 -N '' -C "clusterctl lab" -f "$key"
}
