"""Filters of the role swarm that find nodes whose overlay networks cannot work over IPv6."""

import ipaddress
import re

from typing import Any, Callable, Dict, List, Mapping

Variables = Mapping[str, Any]

# Older engines create their VXLAN links for IPv4 only.
FIRST_ENGINE_FOR_IPV6 = 25
OLD_ENGINE_HINT = (
    "use Docker %d or newer, or set swarm_data_address to an IPv4 address on each node" % FIRST_ENGINE_FOR_IPV6
)


def family_of(address: Any) -> int:
    """Returns 4 or 6, or 0 for a name."""
    try:
        return ipaddress.ip_address(str(address)).version
    except ValueError:
        return 0


def data_address(host: Variables) -> str:
    """Returns the address that carries the traffic of a node's containers.

    It is empty if a node outside the run chooses it by an interface.
    """
    recorded = "" if host.get("control_interface") else host.get("ansible_host")
    return str(host.get("swarm_data_address") or (host.get("clusterctl_node") or {}).get("address") or recorded or "")


def old_engine_message(address: str, version: Any) -> str:
    """Returns "" if the engine can use the address, or if its version is not known."""
    major = re.match(r"(?:\d+:)?(\d+)", str(version or ""))
    if family_of(address) != 6 or not major or int(major.group(1)) >= FIRST_ENGINE_FOR_IPV6:
        return ""
    return (
        "Docker %s cannot run overlay networks over IPv6 (%s), so its containers do not reach those on other nodes"
        % (version, address)
    )


def swarm_family_problems(here: Variables, hostvars: Mapping[str, Variables], host: str) -> List[Dict[str, str]]:
    """Judges only a node that a commission joins to another one, so that no repair is refused."""
    mine = hostvars[host]
    managers = [name for name in mine.get("clusterctl_managers") or [] if name in hostvars]
    if not mine.get("clusterctl_existing") or here.get("state") == "active" or managers[:1] in ([], [host]):
        return []
    address = data_address(mine)
    first = next((name for name in managers if family_of(data_address(hostvars[name]))), host)
    theirs = data_address(hostvars[first])
    if family_of(address) and family_of(address) != family_of(theirs):
        message = (
            "the node uses IPv%d (%s) and the manager %s uses IPv%d (%s), but an overlay network cannot mix them"
            % (family_of(address), address, first, family_of(theirs), theirs)
        )
        hint = (
            "give the node an IPv%d address and run `clusterctl node move %s ADDRESS`, or set its swarm_data_address"
            % (family_of(theirs), host)
        )
    else:
        message, hint = old_engine_message(address, mine.get("docker_version") or here.get("version")), OLD_ENGINE_HINT
    return [{"service": "swarm", "code": "address_family", "message": message, "hint": hint}] if message else []


def swarm_with_family_warning(fact: Dict[str, Any], seen: Variables, chosen_address: str) -> Dict[str, Any]:
    """Adds a warning to the verify fact, because the check of a bare machine does not know which engine it will get."""
    message = old_engine_message(chosen_address or seen.get("addr") or "", seen.get("version"))
    if not message:
        return fact
    return dict(
        fact,
        warnings=list(fact.get("warnings") or [])
        + [{"code": "address_family", "message": message, "hint": OLD_ENGINE_HINT}],
    )


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"swarm_family_problems": swarm_family_problems, "swarm_with_family_warning": swarm_with_family_warning}
