"""Filters of the role swarm for moving tasks."""

from typing import Any, Callable, Dict, List


def swarm_ill_slots(state: Dict[str, Any]) -> List[str]:
    """Returns the slots that the drain with this state does not wait for: they were ill before, or may need data that
    is away.
    """
    services = state.get("services", {})
    later = {key for key, service in services.items() if service.get("waits") or service.get("follows")}
    return [slot for service in services.values() for slot in service["ill"]] + [
        slot for slots in state.get("slots", {}).values() for slot in slots if slot.rpartition(".")[0] in later
    ]


def swarm_storage(hostvars: Dict[str, Any], hosts: List[str]) -> Dict[str, Any]:
    """Returns what these hosts, and those that they have asked, have said about their mounts, by member id."""
    results = [
        one
        for name in hosts
        for one in [
            hostvars[name].get("swarm_offered") or {},  # It comes first, because its volumes have no sizes.
            hostvars[name].get("swarm_local") or {},
            *(hostvars[name].get("swarm_others") or {}).get("results", []),
        ]
    ]
    found: Dict[str, Any] = {}
    for result in (one for one in results if one.get("node_id")):
        found[result["node_id"]] = {**found.get(result["node_id"], {}), **result["storage"]}
    return found


def swarm_needs(storage: Dict[str, Any]) -> List[str]:
    return sorted({need for node in storage.values() for needs in node.get("needs", {}).values() for need in needs})


def swarm_depends_on_others(storage: Dict[str, Any]) -> bool:
    return swarm_uses_shares(storage) or bool(swarm_needs(storage))


def was_asked(result: Dict[str, Any]) -> bool:
    return bool(result and (not result.get("skipped") or result.get("unreachable")))


def findings(result: Dict[str, Any], what: str) -> List[Dict[str, str]]:
    """A question that was asked and not answered counts as a fault."""
    unknown = {
        "code": "not_back",
        "message": "it is not known whether %s are back: %s" % (what, result.get("msg", "no answer")),
        "hint": "see `clusterctl status`",
    }
    return list(result.get("not_back", [unknown])) if was_asked(result) else []


def swarm_still_missing(
    results: List[Dict[str, Any]], hosts: List[str], what: str = "containers"
) -> List[Dict[str, str]]:
    """Returns the findings of a second look at the containers or units of these hosts.

    A host without a result is down.
    """
    by_host = {one["swarm_earlier"]: one for one in results}
    return [
        one
        for name in hosts
        for one in findings(by_host.get(name, {"unreachable": True}), "the %s of %s" % (what, name))
    ]


def swarm_unlisted(result: Dict[str, Any], what: str = "containers") -> List[Dict[str, str]]:
    """The restart of a node whose engine does not answer goes on, because it is the usual repair."""
    notice = {
        "code": "not_compared",
        "hint": "see `%s` on the node" % ("docker ps --all" if what == "containers" else "systemctl --failed"),
        "message": "the node does not list its %s, so their return is not checked: %s"
        % (what, result.get("msg", "no answer")),
    }
    return [notice] if was_asked(result) and what not in result else []


def swarm_working(
    hostvars: Dict[str, Any], hosts: List[str], compared: Dict[str, Any], note: Dict[str, Any]
) -> Dict[str, Any]:
    """Returns the fact clusterctl_working after a batch."""
    plain = {name: hostvars[name].get("swarm_plain_compared") or {} for name in hosts}
    units = {name: findings(hostvars[name].get("swarm_host_compared") or {}, "the units of " + name) for name in hosts}
    worked = dict(
        compared.get("worked", note),
        containers={name: one["missing"] for name, one in plain.items() if one.get("missing")},
    )
    worked.pop("units", None)
    worked.update({"units": [name for name in hosts if units[name]]} if any(units.values()) else {})
    on_hosts = [one for name in hosts for one in units[name] + findings(plain[name], "the containers of " + name)]
    return {"v": 1, "worked": worked, "warnings": findings(compared, "the services") + on_hosts}


def swarm_downtimes(
    compared: Dict[str, Any], note: Dict[str, Any], listed: Dict[str, Any], plain: Dict[str, Any]
) -> Dict[str, Any]:
    """Returns one host's part of that fact.

    `watched` says that every question about its services and containers was answered.
    """
    services = "at" in note and not note.get("partial") and ("services" not in note or "downtimes" in compared)
    containers = not swarm_unlisted(listed) and ("downtimes" in plain or not was_asked(plain))
    return {"downtimes": compared.get("downtimes", []) + plain.get("downtimes", []), "watched": services and containers}


def swarm_lacking_mounts(hostvars: Dict[str, Any], hosts: List[str]) -> List[str]:
    return [name for name in hosts if (hostvars[name].get("swarm_local") or {}).get("problem")]


def swarm_uses_shares(storage: Dict[str, Any]) -> bool:
    return any(
        place["share"] for node in storage.values() for kind in ("volumes", "binds") for place in node[kind].values()
    )


def swarm_stranded(hostvars: Dict[str, Any], hosts: List[str]) -> List[str]:
    """Returns the services that one of the hosts has found unable to move."""
    return sorted(
        {service for name in hosts for service in (hostvars[name].get("swarm_foreseen") or {}).get("stranded", [])}
    )


def swarm_tuning_failures(results: List[Dict[str, Any]]) -> List[str]:
    """Returns each host on which the step tune_ipvs has not run to its end, with the reason."""

    def reason(result: Dict[str, Any]) -> str:
        return (
            "it did not answer"
            if result.get("unreachable")
            else str(result.get("msg", "")).strip().partition("\n")[0][:100]
        )

    return ["%s (%s)" % (result["swarm_untuned"], reason(result)) for result in results if "changes" not in result]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {
            "swarm_ill_slots": swarm_ill_slots,
            "swarm_stranded": swarm_stranded,
            "swarm_tuning_failures": swarm_tuning_failures,
            "swarm_storage": swarm_storage,
            "swarm_uses_shares": swarm_uses_shares,
            "swarm_lacking_mounts": swarm_lacking_mounts,
            "swarm_needs": swarm_needs,
            "swarm_depends_on_others": swarm_depends_on_others,
            "swarm_working": swarm_working,
            "swarm_still_missing": swarm_still_missing,
            "swarm_unlisted": swarm_unlisted,
            "swarm_downtimes": swarm_downtimes,
        }
