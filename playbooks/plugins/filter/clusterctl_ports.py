"""Plans and judges the probes of tasks/ports.yml. Only a few nodes send, so the work grows linearly with the fleet."""

import functools
import os

from typing import Any, Callable, Dict, List, Mapping

import yaml  # type: ignore[import]

ROLES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../roles")
SENDERS = 3


@functools.lru_cache(maxsize=None)
def ports_of(service: str) -> List[Dict[str, Any]]:
    try:
        with open(os.path.join(ROLES, service, "meta/ports.yml"), encoding="utf-8") as handle:
            return list(yaml.load(handle, getattr(yaml, "CSafeLoader", yaml.SafeLoader)))
    except FileNotFoundError:
        return []


def clusterctl_ports(variables: Mapping[str, Any]) -> List[Dict[str, Any]]:
    """Returns the ports on which a host has to be reached."""
    if str(variables.get("base_probe_ports", True)).lower() in ("false", "no", "0"):
        return []
    only = variables.get("clusterctl_only_services")
    usual = (variables.get("clusterctl_node") or {}).get("address") or variables.get("control_interface") or variables.get("ansible_host", "")
    found = []
    for service in variables.get("clusterctl_services", []):
        for port in ports_of(service) if not only or service in only else []:
            number = str(variables.get(port.get("variable", ""), port["port"]))
            if number.isdigit() and 0 < int(number) < 65536 and port.get("to") in (None, variables.get("clusterctl_role")):
                found.append(dict(port, service=service, port=int(number), place=str(variables.get(port.get("address", "")) or usual)))
    return found


def clusterctl_port_senders(hosts: List[str], managers: List[str]) -> List[str]:
    """Returns the targets that send probes, managers first."""
    return sorted(hosts, key=lambda host: host not in managers)[:SENDERS]


def listener_of(hostvars: Any, host: str, hosts: List[str]) -> Dict[str, Any]:
    """The first target acts for the peer and keeps its results."""
    result = hostvars[host].get("clusterctl_ports_opened") if host in hosts else hostvars[hosts[0]].get("clusterctl_ports_of_peer")
    return (result or {}).get("listener") or {}


def probed_from(listener: Mapping[str, Any], role: str) -> List[Dict[str, Any]]:
    return [port for port in listener.get("ports", []) if port.get("from") in (None, role)]


def clusterctl_probes(hostvars: Any, sender: str, hosts: List[str], peer: str = "") -> List[Dict[str, Any]]:
    """Returns the probes that a host sends to the other targets and to the peer."""
    role = hostvars[sender].get("clusterctl_role")
    return [{key: port[key] for key in ("address", "port", "protocol")}
            for host in filter(None, [*hosts, peer]) if host != sender for port in probed_from(listener_of(hostvars, host, hosts), role)]


def clusterctl_expected_probes(hostvars: Any, listener: Mapping[str, Any], senders: List[str], peer_result: Mapping[str, Any]) -> List[Dict[str, Any]]:
    """Returns the probes that were sent to a listener. A sender that is down has sent none."""
    found = []
    for sender in senders:
        variables = hostvars[sender]
        sources = variables.get("clusterctl_ports_sent", peer_result).get("sources")
        found += [dict(port, sender=sender, sources=sources) for port in probed_from(listener, variables.get("clusterctl_role")) if sources]
    return found


def findings(host: str, missing: List[Dict[str, Any]], **marks: bool) -> List[Dict[str, Any]]:
    """Returns one finding for each service."""
    found = []
    for service in dict.fromkeys(probe["service"] for probe in missing):
        labels, senders = (list(dict.fromkeys(probe[key] for probe in missing if probe["service"] == service)) for key in ("label", "sender"))
        subject = "the port %s of %s is" if len(labels) == 1 else "the ports %s of %s are"
        found.append({"service": service, "code": "port_closed", "message": subject % (", ".join(labels), host) + " closed to " + ", ".join(senders),
                      "hint": "allow %s from all nodes in every firewall on the way, or set base_probe_ports=false" % ", ".join(labels), **marks})
    return found


def clusterctl_port_findings(variables: Mapping[str, Any], host: str, of_peer: List[Dict[str, Any]]) -> Dict[str, List[Dict[str, Any]]]:
    """Returns `problems` and `warnings`. Only a check refuses, and only a node that would join with a closed port or cannot join.

    `of_peer` holds the probes of this host that the peer has missed.
    """
    recorded = variables.get("clusterctl_recorded") or {}
    new = {service for service in variables["clusterctl_services"] if ports_of(service) and service not in recorded}
    new = new if "clusterctl_problems" in variables else set()
    own = variables["clusterctl_ports_heard"].get("missing", [])
    # A worker that is promoted is in the swarm already, but the managers' port is new to it.
    refused = [probe for probe in own if probe["service"] in new or (new and probe.get("to"))]
    blocking = [probe for probe in of_peer if probe["service"] in new and probe.get("vital")]
    peer = variables.get("clusterctl_peer", "")
    return {"problems": findings(host, refused) + findings(peer, blocking),
            "warnings": findings(host, [probe for probe in own if probe not in refused], verified=True, fault=True)
            + findings(peer, [probe for probe in of_peer if probe not in blocking], verified=True)}


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"clusterctl_ports": clusterctl_ports, "clusterctl_port_senders": clusterctl_port_senders, "clusterctl_probes": clusterctl_probes,
                "clusterctl_expected_probes": clusterctl_expected_probes, "clusterctl_port_findings": clusterctl_port_findings}
