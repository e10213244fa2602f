"""These filters find the managers that live and those that are dead, for a recovery or a restore."""

from typing import Any, Callable, Dict, List, Mapping


def standings_of(variables: Mapping[str, Any]) -> Dict[str, Dict[str, Any]]:
    reports = (variables.get("clusterctl_reports") or {}).get("assess") or {}
    return {
        host: report["services"]["swarm"] for host, report in reports.items() if "swarm" in report.get("services", {})
    }


def swarm_addresses(hostvars: Mapping[str, Any], hosts: List[str]) -> List[str]:
    return [hostvars[name].get("ansible_host", name) for name in hosts if name in hostvars]


def swarm_living(hostvars: Mapping[str, Any], survivor: str) -> List[str]:
    """Returns the addresses of the managers that live, the survivor's first."""
    standings = standings_of(hostvars[survivor])
    known = [
        standings.get(name, {}).get("address") or hostvars[name].get("ansible_host", name)
        for name in [survivor, *hostvars[survivor].get("clusterctl_managers", [])]
        if name in hostvars
    ]
    return list(dict.fromkeys(known + standings.get(survivor, {}).get("running", [])))


def swarm_dead_strangers(hostvars: Mapping[str, Any], survivor: str) -> List[Dict[str, Any]]:
    """Returns the former voters that are dead and no nodes of the controller, as C(members) of the module
    clusterctl_swarm.
    """
    mine = hostvars[survivor]
    standing, living = standings_of(mine).get(survivor, {}), swarm_living(hostvars, survivor)
    recorded = [
        line.split()[1] for line in (mine.get("clusterctl_members") or "").splitlines() if line.startswith("swarm ")
    ]
    voters = [] if standing.get("leader") else standing.get("voters", [])
    return [
        {"ids": [voter["id"]]}
        for voter in voters
        if voter["id"] and voter["id"] not in recorded and voter["addr"] not in living
    ]


def swarm_volume_refusals(hostvars: Mapping[str, Any]) -> List[str]:
    """Returns a message for each node whose engine has refused to keep an anonymous volume."""
    results = {name: hostvars[name].get("swarm_tasks_kept") or {} for name in sorted(hostvars)}
    return ["on %s, %s" % (name, one["msg"]) for name, one in results.items() if one.get("code") == "volume_not_kept"]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {
            "swarm_addresses": swarm_addresses,
            "swarm_living": swarm_living,
            "swarm_dead_strangers": swarm_dead_strangers,
            "swarm_volume_refusals": swarm_volume_refusals,
        }
