"""Who takes part in volplugin's store, and who may reach it."""

from typing import Any, Dict, List


def address_of(hostvars: Any, name: str) -> str:
    """The address at which the others reach a manager: the one that its member of the cluster's etcd has, too."""
    variables = hostvars[name]
    return str(variables.get("etcd_address") or variables.get("ansible_host") or name)


def volplugin_managers(hostvars: Any, host: str) -> List[Dict[str, str]]:
    """[{name, address}] of all managers of the cluster, as far as the inventory knows them."""
    names = list(hostvars[host].get("clusterctl_managers") or []) + [hostvars[host].get("clusterctl_peer") or ""]
    return [{"name": name, "address": address_of(hostvars, name)} for name in dict.fromkeys(names) if name in hostvars]


def volplugin_in_cluster(hostvars: Any, host: str) -> bool:
    """Returns whether the controller has recorded a member of the store on any manager."""
    return any(
        (hostvars[manager["name"]].get("clusterctl_recorded") or {}).get("volplugin")
        for manager in volplugin_managers(hostvars, host)
    )


def volplugin_networks(hostvars: Any, host: str, given: List[str]) -> List[str]:
    """Networks whose machines may reach the store: those that the operator names, else the one in which the cluster
    talks.
    """
    mine = hostvars[host]
    return list(given) or [str(mine.get("control_subnet") or (mine.get("clusterctl_node") or {}).get("subnet") or "")]


def volplugin_begins(hostvars: Any, host: str, hosts: List[str]) -> bool:
    """True for the one manager of this run that may begin a new store. `hosts`: ansible_play_hosts."""
    managers = [name for name in hosts if hostvars[name].get("clusterctl_role") == "manager"]
    first = hostvars[host].get("clusterctl_initiator")
    return host == (first if first in managers else managers[0])


def volplugin_holders(hostvars: Any, answers: List[Dict[str, Any]]) -> List[str]:
    """Managers that hold data of the store.

    Of one that does not answer the controller knows whether it was a member.
    """
    return [
        answer["volplugin_other"]
        for answer in answers
        if answer.get(
            "has_data", bool((hostvars[answer["volplugin_other"]].get("clusterctl_recorded") or {}).get("volplugin"))
        )
    ]


def volplugin_lost(lost: List[Dict[str, Any]]) -> List[Dict[str, str]]:
    """`clusterctl_lost` in the form that etcd_node takes."""
    return [
        {"name": m.get("name") or "", "address": m.get("addr") or "", "id": (m.get("ids") or {}).get("volplugin") or ""}
        for m in lost
    ]


def volplugin_checksum(checksums: Dict[Any, str], version: str) -> str:
    """The SHA-256 of a version's archive, or ""."""
    found = dict((str(key), str(value)) for key, value in checksums.items()).get(str(version), "")
    return found.strip().lower().replace("sha256:", "", 1)


class FilterModule:
    """The filters, as Ansible looks for them."""

    def filters(self) -> Dict[str, Any]:
        return {
            "volplugin_managers": volplugin_managers,
            "volplugin_networks": volplugin_networks,
            "volplugin_begins": volplugin_begins,
            "volplugin_holders": volplugin_holders,
            "volplugin_lost": volplugin_lost,
            "volplugin_checksum": volplugin_checksum,
            "volplugin_in_cluster": volplugin_in_cluster,
        }
