# shellcheck shell=bash disable=SC2154  # scripts/lab sets the variables.
# This part of scripts/lab gives each lab a subnet, and each node an address.

# First three numbers of the lab's subnet: 10.213.X
subnet() {
  local cidr
  if [ -n "$known_subnet" ]; then echo "$known_subnet"; return; fi
  cidr=$(docker network inspect -f '{{(index .IPAM.Config 0).Subnet}}' "$prefix" 2>/dev/null) && echo "${cidr%.0/24}"
}

routes_to() { ip -4 route | grep -cE "^${1//./\\.}\." || true; }

create_network() {
  local x base
  if subnet >/dev/null; then return; fi
  for x in {1..254}; do
    base=10.213.$x
    [ "$(routes_to "$base")" = 0 ] || continue
    # The virtual address is reserved: the engine gives it to nobody.
    docker network create --subnet "$base.0/24" --gateway "$base.1" --aux-address "vip=$base.100" \
      --label "clusterctl.lab=$lab" "$prefix" >/dev/null 2>&1 || continue
    # A second engine on this machine may have taken it at the same moment.
    [ "$(routes_to "$base")" -gt 1 ] || return 0
    docker network rm "$prefix" >/dev/null
  done
  die "no free subnet in 10.213.0.0/16"
}

vip() { echo "$(subnet).100"; }
address_of() { echo "$(subnet).$((10 + ${1#node}))"; }
