"""Verdicts of the role ucp: what nodes and controllers have told, put together."""

import re

from typing import Any, Callable, Dict, Iterator, List, Optional

# For each door, the registered results of the look at the node itself and of the question to a manager.
RESULTS = {"main": ("ucp_converged", "ucp_listed"), "verify": ("ucp_seen", "ucp_witness")}
# Each row has the beginning of a message and its cause. A node that is pending becomes ready by itself.
CAUSES = (
    ("the engine does not answer|on this node ", "stopped"),
    ("the node is in no swarm", "not_member"),
    (r"UCP sees the node as \w+: (?!\[Pending\])", "ucp_node_state"),
    ("the controller's certificate lacks", "ucp_names"),
)


def seen_in(variables: Any, name: str) -> Dict[str, Any]:
    result = variables.get(name) or {}
    return dict(result.get("seen") or result)


def answers(hostvars: Any, hosts: List[str], door: str) -> Iterator[Dict[str, Any]]:
    """Yields what controllers have told. The answers to questions come first, because they are newer."""
    for name in reversed(RESULTS[door]):
        for host in hosts:
            yield seen_in(hostvars[host], name)


def is_fine(entry: Optional[Dict[str, Any]]) -> bool:
    return bool(entry and (entry["state"] == "ready" or entry.get("excused")))


def known_entry(hostvars: Any, host: str, hosts: List[str], door: str) -> Optional[Dict[str, Any]]:
    """What a controller thinks of the node: {id, name, state, message, excused}. One that answered early may still call
    it pending.
    """
    own = seen_in(hostvars[host], RESULTS[door][0]).get("node_id")
    for name in reversed(RESULTS[door]):
        entries = [
            entry
            for other in hosts
            for entry in seen_in(hostvars[other], name).get("nodes") or []
            if own and entry["id"] == own
        ]
        if entries:
            return next(filter(is_fine, entries), entries[0])
    return None


def ucp_to_ask(hostvars: Any, host: str, hosts: List[str], door: str) -> Dict[str, float]:
    """Returns {node id: seconds to wait} of the workers that no controller has confirmed.

    Only the first worker that has not asked yet gets any.
    """
    own, question = RESULTS[door]
    workers = (
        name
        for name in hosts
        if hostvars[name].get("clusterctl_role") == "worker" and seen_in(hostvars[name], own).get("node_id")
    )
    if next((name for name in workers if question not in hostvars[name]), "") != host:
        return {}
    told = list(answers(hostvars, hosts, door))
    settled = {entry["id"] for answer in told for entry in answer.get("nodes") or [] if is_fine(entry)}
    settled.update(node_id for answer in told for node_id in answer.get("asked") or [])
    looks = (seen_in(hostvars[name], own) for name in hosts if hostvars[name].get("clusterctl_role") == "worker")
    return {
        seen["node_id"]: seen.get("patience", 0)
        for seen in looks
        if seen.get("node_id") and seen["node_id"] not in settled and not seen.get("message")
    }


def ucp_complaint(hostvars: Any, host: str, hosts: List[str], door: str) -> str:
    """Returns why UCP does not count the node as ready, or ""."""
    entry = known_entry(hostvars, host, hosts, door)
    if entry:
        return (
            ""
            if is_fine(entry)
            else "UCP sees the node as %s: %s" % (entry["state"], entry["message"] or "it gives no reason")
        )
    asked = [
        answer for answer in (seen_in(hostvars[name], RESULTS[door][1]) for name in hosts) if not answer.get("skipped")
    ]
    if any(answer.get("nodes") for answer in asked):
        return "UCP does not list the node"
    why = next(filter(None, (answer.get("message") or answer.get("msg") for answer in asked)), "")
    return "no controller tells what it thinks of this node%s" % (": %s" % why if why else "")


def ucp_verdict(hostvars: Any, host: str, hosts: List[str], wanted: str = "") -> Dict[str, Any]:
    """The verify fact."""
    answer = hostvars[host].get("ucp_seen") or {}
    seen = answer.get("seen") or {"message": str(answer.get("msg") or "the node could not be asked")}
    version, entry = seen.get("version", ""), None if seen["message"] else known_entry(hostvars, host, hosts, "verify")
    message = seen["message"] or ("" if is_fine(entry) else ucp_complaint(hostvars, host, hosts, "verify"))
    fact = {
        "v": 1,
        "version": version,
        "healthy": not message,
        "message": message,
        "role": hostvars[host].get("clusterctl_role") or "worker",
    }
    warnings = []
    if not message and wanted and version != wanted:
        warnings.append(
            {
                "code": "other_version",
                "message": "UCP %s runs, %s is wanted" % (version, wanted),
                "hint": "clusterctl service upgrade ucp --version %s" % wanted,
            }
        )
    postponed = seen.get("postponed") or (entry["message"] if entry and entry.get("excused") else "")
    if not message and postponed:
        warnings.append(
            {
                "code": "ucp_not_active",
                "message": "UCP's agent was off while the node was not active: %s" % postponed,
                "hint": "once the node is active, run `clusterctl node verify %s`" % host,
            }
        )
    if seen.get("lacks_login"):
        warnings.append(
            {
                "code": "ucp_password",
                "message": "UCP was not asked what it thinks of the nodes, because its password is not set",
                "hint": "set ucp_admin_password or ucp_admin_password_file",
            }
        )
    if warnings:
        fact["warnings"] = warnings
    named = {
        "member_id": seen.get("node_id"),
        "endpoint": seen.get("endpoint"),
        "certificate_ends": seen.get("certificate_ends"),
        "cause": next((cause for start, cause in CAUSES if re.match(start, message)), ""),
    }
    fact.update({key: value for key, value in named.items() if value})
    return fact


def ucp_on_manager(settings: Dict[str, Any], manager: Any) -> Dict[str, Any]:
    """Returns a worker's settings for a task on a manager. A site may give the password to managers only."""
    if settings["password"]:
        return dict(settings, role="manager")
    password = manager.get("ucp_admin_password") or ""
    try:
        with open(manager.get("ucp_admin_password_file") or "", encoding="utf-8") as handle:
            password = handle.read().rstrip()
    except OSError:
        pass
    return dict(
        settings, role="manager", username=manager.get("ucp_admin_username") or settings["username"], password=password
    )


def ucp_carriers(hostvars: Any, host: str, leader: str) -> List[str]:
    """The nodes to which this one brings images: itself, and for the leader of an upgrade the other managers, if they
    are no targets.
    """
    peers = (hostvars[host].get("groups") or {}).get("clusterctl_peers", []) if host == leader else []
    return [host] + [
        name for name in peers if name != host and "ucp" in (hostvars[name].get("clusterctl_services") or [])
    ]


def ucp_lost(lost: List[Dict[str, Any]]) -> List[Dict[str, Any]]:
    """`clusterctl_lost` in the form that the module takes. A member of UCP has the id that it has in the swarm."""
    return [
        {
            "name": one.get("name", ""),
            "ids": [found for found in map((one.get("ids") or {}).get, ("ucp", "swarm")) if found],
        }
        for one in lost
    ]


def ucp_backups(reports: Dict[str, Dict[str, Any]]) -> List[Dict[str, Any]]:
    """Returns what the door backup has reported in the job's earlier stages, given `clusterctl_reports`."""
    services = [report.get("services") for hosts in reports.values() for report in hosts.values()]
    return [one["ucp"] for one in services if isinstance(one, dict) and "ucp" in one]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {
            "ucp_to_ask": ucp_to_ask,
            "ucp_complaint": ucp_complaint,
            "ucp_verdict": ucp_verdict,
            "ucp_on_manager": ucp_on_manager,
            "ucp_carriers": ucp_carriers,
            "ucp_lost": ucp_lost,
            "ucp_backups": ucp_backups,
        }
