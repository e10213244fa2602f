"""Verdicts of the role ucp: what nodes and controllers have told, put together."""

from typing import Any, Callable, Dict, List, Optional


def known_entry(hostvars: Any, host: str, hosts: List[str]) -> Optional[Dict[str, str]]:
    """What a controller thinks of the node: {id, name, state, message}. The one that was asked for it comes first."""
    mine = hostvars[host]
    own = ((mine.get("ucp_seen") or {}).get("seen") or {}).get("node_id")
    answers = [mine.get("ucp_witness") or {}] + [hostvars[name].get("ucp_seen") or {} for name in hosts]
    for answer in answers:
        for entry in (answer.get("seen") or {}).get("nodes") or []:
            if own and entry["id"] == own:
                return dict(entry)
    return None


def ucp_ready(hostvars: Any, host: str, hosts: List[str]) -> bool:
    """True when a controller sees the node ready."""
    return (known_entry(hostvars, host, hosts) or {}).get("state") == "ready"


def wrong_with(hostvars: Any, host: str, hosts: List[str]) -> str:
    mine = hostvars[host]
    answer = mine.get("ucp_seen") or {}
    seen = answer.get("seen")
    if not seen:
        return str(answer.get("msg") or "the node could not be asked")
    if seen["message"]:
        return str(seen["message"])
    entry = known_entry(hostvars, host, hosts)
    if entry:
        return "" if entry["state"] == "ready" else "UCP sees the node as %s: %s" % (entry["state"], entry["message"] or "it gives no reason")
    witness = mine.get("ucp_witness") or {}
    why = (witness.get("seen") or {}).get("message") or witness.get("msg")
    return "no controller tells what it thinks of this node%s" % (": %s" % why if why else "")


def ucp_verdict(hostvars: Any, host: str, hosts: List[str], wanted: str = "") -> Dict[str, Any]:
    """The verify fact."""
    seen = (hostvars[host].get("ucp_seen") or {}).get("seen") or {}
    version = seen.get("version", "")
    message = wrong_with(hostvars, host, hosts)
    fact = {"v": 1, "version": version, "healthy": not message, "message": message, "role": hostvars[host].get("clusterctl_role") or "worker"}
    if not message and wanted and version != wanted:
        fact["warnings"] = [{"code": "other_version", "message": "UCP %s runs, %s is wanted" % (version, wanted),
                             "hint": "clusterctl service upgrade ucp --version %s" % wanted}]
    fact.update({key: seen[name] for key, name in (("member_id", "node_id"), ("endpoint", "endpoint")) if seen.get(name)})
    return fact


def ucp_carriers(hostvars: Any, host: str, leader: str) -> List[str]:
    """The nodes to which this one brings images: itself, and for the leader of an upgrade the other managers, if they are no targets."""
    peers = (hostvars[host].get("groups") or {}).get("clusterctl_peers", []) if host == leader else []
    return [host] + [name for name in peers if name != host and "ucp" in (hostvars[name].get("clusterctl_services") or [])]


def ucp_lost(lost: List[Dict[str, Any]]) -> List[Dict[str, Any]]:
    """`clusterctl_lost` in the form that the module takes. A member of UCP has the id that it has in the swarm."""
    return [{"name": one.get("name", ""), "ids": [found for found in map((one.get("ids") or {}).get, ("ucp", "swarm")) if found]} for one in lost]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"ucp_ready": ucp_ready, "ucp_verdict": ucp_verdict, "ucp_carriers": ucp_carriers, "ucp_lost": ucp_lost}
