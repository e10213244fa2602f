"""Filters of the role swarm for moving tasks."""

from typing import Any, Callable, Dict, List


def swarm_ill_slots(state: Dict[str, Any]) -> List[str]:
    """Returns the slots that the drain with this state does not wait for: they were ill before, or may need data that is away."""
    services = state.get("services", {})
    later = {key for key, service in services.items() if service.get("waits") or service.get("follows")}
    return ([slot for service in services.values() for slot in service["ill"]]
            + [slot for slots in state.get("slots", {}).values() for slot in slots if slot.rpartition(".")[0] in later])


def swarm_storage(hostvars: Dict[str, Any], hosts: List[str]) -> Dict[str, Any]:
    """Returns what these hosts, and those that they have asked, have said about their mounts, by member id."""
    results = [one for name in hosts for one in [hostvars[name].get("swarm_local") or {}, *(hostvars[name].get("swarm_others") or {}).get("results", [])]]
    results += [hostvars[name].get("swarm_offered") or {} for name in hosts]
    found: Dict[str, Any] = {}
    for result in (one for one in results if one.get("node_id")):
        found[result["node_id"]] = {**found.get(result["node_id"], {}), **result["storage"]}
    return found


def swarm_needs(storage: Dict[str, Any]) -> List[str]:
    return sorted({need for node in storage.values() for needs in node.get("needs", {}).values() for need in needs})


def swarm_depends_on_others(storage: Dict[str, Any]) -> bool:
    return swarm_uses_shares(storage) or bool(swarm_needs(storage))


def swarm_working(hostvars: Dict[str, Any], hosts: List[str], compared: Dict[str, Any], note: Dict[str, Any]) -> Dict[str, Any]:
    """Returns the fact clusterctl_working after a batch. A question that was asked and not answered counts as a fault."""
    def findings(result: Dict[str, Any], what: str) -> List[Dict[str, str]]:
        unknown = {"code": "not_back", "message": "it is not known whether %s are back: %s" % (what, result.get("msg", "no answer")),
                   "hint": "see `clusterctl status`"}
        return [] if not result or (result.get("skipped") and not result.get("unreachable")) else list(result.get("not_back", [unknown]))

    plain = {name: hostvars[name].get("swarm_plain_compared") or {} for name in hosts}
    return {"v": 1, "worked": dict(compared.get("worked", note), containers={name: one["missing"] for name, one in plain.items() if one.get("missing")}),
            "warnings": findings(compared, "the services") + [one for name in hosts for one in findings(plain[name], "the containers of " + name)]}


def swarm_lacking_mounts(hostvars: Dict[str, Any], hosts: List[str]) -> List[str]:
    return [name for name in hosts if (hostvars[name].get("swarm_local") or {}).get("problem")]


def swarm_uses_shares(storage: Dict[str, Any]) -> bool:
    return any(place["share"] for node in storage.values() for kind in ("volumes", "binds") for place in node[kind].values())


def swarm_stranded(hostvars: Dict[str, Any], hosts: List[str]) -> List[str]:
    """Returns the services that one of the hosts has found unable to move."""
    return sorted({service for name in hosts for service in (hostvars[name].get("swarm_foreseen") or {}).get("stranded", [])})


def swarm_tuning_failures(results: List[Dict[str, Any]]) -> List[str]:
    """Returns each host on which the step tune_ipvs has not run to its end, with the reason."""
    def reason(result: Dict[str, Any]) -> str:
        return "it did not answer" if result.get("unreachable") else str(result.get("msg", "")).strip().partition("\n")[0][:100]

    return ["%s (%s)" % (result["swarm_untuned"], reason(result)) for result in results if "changes" not in result]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"swarm_ill_slots": swarm_ill_slots, "swarm_stranded": swarm_stranded, "swarm_tuning_failures": swarm_tuning_failures,
                "swarm_storage": swarm_storage, "swarm_uses_shares": swarm_uses_shares, "swarm_lacking_mounts": swarm_lacking_mounts,
                "swarm_needs": swarm_needs, "swarm_depends_on_others": swarm_depends_on_others, "swarm_working": swarm_working}
