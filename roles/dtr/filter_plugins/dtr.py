"""Hosts that the role dtr deals with: controllers of UCP, other nodes of the registry, and lost members."""

from typing import Any, Callable, Dict, List, Mapping, Sequence


def dtr_controllers(hostvars: Mapping[str, Any], host: str) -> List[str]:
    """Addresses at which UCP may answer, the cluster's own first."""
    mine = hostvars[host]
    found = [mine.get("clusterctl_endpoint") or ""]
    for name in (
        [mine.get("clusterctl_peer") or ""]
        + list(mine.get("clusterctl_managers") or [])
        + list(mine.get("clusterctl_leaving") or [])
    ):
        if name in hostvars and hostvars[name].get("clusterctl_role") == "manager":
            found.append(
                (hostvars[name].get("clusterctl_node") or {}).get("address")
                or hostvars[name].get("ansible_host")
                or name
            )
    return list(dict.fromkeys(address for address in found if address))


def dtr_carriers(hostvars: Mapping[str, Any], host: str, alive: Sequence[str]) -> List[str]:
    """The node itself, then all others of this run that carry the registry, also those that only one of them is
    upgraded for.
    """
    known = [*alive, *(hostvars[host].get("groups") or {}).get("clusterctl_peers", [])]
    return [host] + [
        name for name in known if name != host and "dtr" in (hostvars[name].get("clusterctl_services") or [])
    ]


def dtr_lost(lost: List[Dict[str, Any]]) -> List[Dict[str, str]]:
    """`clusterctl_lost` in the form that the module takes."""
    return [{"name": member.get("name") or "", "id": (member.get("ids") or {}).get("dtr") or ""} for member in lost]


class FilterModule:
    """The filters of the role."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        """Their names."""
        return {"dtr_controllers": dtr_controllers, "dtr_carriers": dtr_carriers, "dtr_lost": dtr_lost}
