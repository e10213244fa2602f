"""Reads the ports that the roles declare, says which ones a firewall has to open, and plans and judges the probes of
tasks/ports.yml.

Only a few nodes send probes, so the work grows linearly with the fleet.
"""

import functools
import ipaddress
import os
import re

from typing import Any, Callable, Dict, List, Mapping

import yaml  # type: ignore[import]

ROLES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../roles")
SENDERS = 3
HINT = (
    "allow this in every firewall on the way; for firewalld and ufw, set base_open_ports=true, list the networks of all"
    " nodes in base_cluster_networks and update the commissioned nodes; base_probe_ports=false skips this test"
)


@functools.lru_cache(maxsize=None)
def ports_of(service: str) -> List[Dict[str, Any]]:
    """Returns the entries of the role's meta/ports.yml, with one for each port of a list."""
    try:
        with open(os.path.join(ROLES, service, "meta/ports.yml"), encoding="utf-8") as handle:
            entries = yaml.load(handle, getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    except FileNotFoundError:
        return []
    return [
        one
        for entry in entries
        for one in (
            [dict(entry, port=port) for port in entry["port"]] if isinstance(entry.get("port"), list) else [entry]
        )
    ]


def is_vital(service: str) -> bool:
    """Returns whether a node cannot join without the service's ports.

    Such a service records a member id on each of its nodes.
    """
    return any(port.get("vital") for port in ports_of(service))


def is_on(variables: Mapping[str, Any], name: str) -> bool:
    return str(variables.get(name, True)).lower() not in ("false", "no", "off", "n", "f", "0")


def is_selected(variables: Mapping[str, Any], service: str) -> bool:
    return service in (variables.get("clusterctl_only_services") or [service])


def declared(variables: Mapping[str, Any]) -> List[Dict[str, Any]]:
    """Returns the ports and IP protocols on which the services of a host have to be reached."""
    usual = (
        (variables.get("clusterctl_node") or {}).get("address")
        or variables.get("control_interface")
        or variables.get("ansible_host", "")
    )
    found = []
    for service in variables.get("clusterctl_services", []):
        for entry in (
            entry for entry in ports_of(service) if entry.get("to") in (None, variables.get("clusterctl_role"))
        ):
            placed = dict(entry, service=service, place=str(variables.get(entry.get("address", "")) or usual))
            number = str(variables.get(entry.get("variable", ""), entry.get("port")))
            if "port" not in entry:
                found.append(placed)
            elif number.isdigit() and 0 < int(number) < 65536:
                found.append(dict(placed, port=int(number)))
    return found


def is_used(variables: Mapping[str, Any], port: Mapping[str, Any]) -> bool:
    """Returns whether the wanted version of the service has this port."""

    def minor(version: Any) -> List[int]:
        return [int(number) for number in re.findall(r"\d+", str(version))[:2]]

    return "since" not in port or minor(variables.get(port["service"] + "_version", "")) >= minor(port["since"])


def clusterctl_ports(variables: Mapping[str, Any]) -> List[Dict[str, Any]]:
    """Returns the ports of a host that are probed."""
    ports = declared(variables) if is_on(variables, "base_probe_ports") else []
    return [
        port
        for port in ports
        if "port" in port and is_selected(variables, port["service"]) and is_used(variables, port)
    ]


def firewall_of(variables: Mapping[str, Any]) -> Dict[str, Any]:
    return (variables.get("clusterctl_node") or {}).get("firewall") or {}


def clusterctl_is_newcomer(variables: Mapping[str, Any]) -> bool:
    """Returns whether the host is about to be commissioned. Without a controller, only the node can tell."""
    return bool(variables.get("clusterctl_existing")) or not (
        variables.get("clusterctl_recorded") or firewall_of(variables).get("converged")
    )


def clusterctl_manages_firewall(variables: Mapping[str, Any]) -> bool:
    """Takes the host's entry in hostvars, which lacks the role's defaults.

    So base_open_ports is there only if the operator has set it.
    """
    firewall = firewall_of(variables)
    if not firewall.get("active") or not is_on(variables, "base_open_ports"):
        return False
    return bool(firewall["managed"]) or "base_open_ports" in variables or clusterctl_is_newcomer(variables)


def lies_in(address: str, network: str) -> bool:
    try:
        return ipaddress.ip_address(address) in ipaddress.ip_network(network, strict=False)
    except ValueError:
        return False


def entrances(variables: Mapping[str, Any], place: str) -> List[Dict[str, str]]:
    """Returns the networks that may reach an address or interface of the host, each with that interface.

    No other node has a part in this.
    """
    node = variables["clusterctl_node"]
    holders = [
        (name, own) for name, found in node["interfaces"].items() for own in found if place in (name, own["address"])
    ]
    interface, own = holders[0] if holders else (node["interface"], None)
    address, subnet = (
        (own["address"], str(ipaddress.ip_interface("%(address)s/%(prefix)d" % own).network))
        if own
        else (node["address"], node["subnet"])
    )
    given, control = variables.get("base_cluster_networks"), str(variables.get("control_subnet") or "")
    networks = (
        (given.split(",") if isinstance(given, str) else given)
        if given
        else [control if lies_in(address, control) else subnet]
    )
    return [{"network": str(network).strip(), "interface": interface} for network in networks if network]


def clusterctl_openings(variables: Mapping[str, Any]) -> List[Dict[str, Any]]:
    """Returns the traffic that the host's firewall has to let in.

    It has the ports of all versions, because a vendor's tool upgrades many nodes at once.
    """
    return [
        {**entrance, **{key: port[key] for key in ("protocol", "port") if key in port}}
        for port in declared(variables)
        for entrance in entrances(variables, port["place"])
    ]


def will_be_opened(variables: Mapping[str, Any], probe: Mapping[str, Any]) -> bool:
    """Returns whether the converge that follows this check opens the port to the sender of the probe."""
    if (
        variables.get("clusterctl_ports_opened_already")
        or not is_selected(variables, "base")
        or not clusterctl_manages_firewall(variables)
    ):
        return False
    return any(
        lies_in(source, entrance["network"])
        for entrance in entrances(variables, probe["place"])
        for source in probe["sources"]
    )


def clusterctl_port_senders(hosts: List[str], managers: List[str]) -> List[str]:
    """Returns the targets that send probes, managers first."""
    return sorted(hosts, key=lambda host: host not in managers)[:SENDERS]


def listener_of(hostvars: Any, host: str, hosts: List[str]) -> Dict[str, Any]:
    """The first target acts for the peer and keeps its results."""
    result = (
        hostvars[host].get("clusterctl_ports_opened")
        if host in hosts
        else hostvars[hosts[0]].get("clusterctl_ports_of_peer")
    )
    return (result or {}).get("listener") or {}


def probed_from(listener: Mapping[str, Any], role: str) -> List[Dict[str, Any]]:
    return [port for port in listener.get("ports", []) if port.get("from") in (None, role)]


def clusterctl_probes(hostvars: Any, sender: str, hosts: List[str], peer: str = "") -> List[Dict[str, Any]]:
    """Returns the probes that a host sends to the other targets and to the peer."""
    role = hostvars[sender].get("clusterctl_role")
    return [
        {key: port[key] for key in ("address", "port", "protocol")}
        for host in filter(None, [*hosts, peer])
        if host != sender
        for port in probed_from(listener_of(hostvars, host, hosts), role)
    ]


def clusterctl_expected_probes(
    hostvars: Any, listener: Mapping[str, Any], senders: List[str], peer_result: Mapping[str, Any]
) -> List[Dict[str, Any]]:
    """Returns the probes that were sent to a listener. A sender that is down has sent none."""
    found = []
    for sender in senders:
        variables = hostvars[sender]
        sources = variables.get("clusterctl_ports_sent", peer_result).get("sources")
        found += [
            dict(port, sender=sender, sources=sources)
            for port in probed_from(listener, variables.get("clusterctl_role"))
            if sources
        ]
    return found


def findings(host: str, missing: List[Dict[str, Any]], **marks: bool) -> List[Dict[str, Any]]:
    """Returns one finding for each service."""
    found = []
    for service in dict.fromkeys(probe["service"] for probe in missing):
        labels, senders = (
            list(dict.fromkeys(probe[key] for probe in missing if probe["service"] == service))
            for key in ("label", "sender")
        )
        subject = "the port %s of %s is" if len(labels) == 1 else "the ports %s of %s are"
        found.append(
            {
                "service": service,
                "code": "port_closed",
                "message": subject % (", ".join(labels), host) + " closed to " + ", ".join(senders),
                "hint": HINT,
                **marks,
            }
        )
    return found


def clusterctl_port_findings(
    variables: Mapping[str, Any], host: str, of_peer: List[Dict[str, Any]]
) -> Dict[str, List[Dict[str, Any]]]:
    """Returns `problems` and `warnings`. Only a check refuses, and only a node that would join with a closed port or
    cannot join.

    `of_peer` holds the probes of this host that the peer has missed.
    """
    recorded = variables.get("clusterctl_recorded") or {}
    new = {
        service
        for service in variables["clusterctl_services"]
        if service not in recorded and (is_vital(service) or clusterctl_is_newcomer(variables))
    }
    new = new if "clusterctl_problems" in variables else set()
    own = variables["clusterctl_ports_heard"].get("missing", [])
    # A worker that is promoted is in the swarm already, but the managers' port is new to it.
    refused = [probe for probe in own if probe["service"] in new or (new and probe.get("to"))]
    blocking = [probe for probe in of_peer if probe["service"] in new and probe.get("vital")]
    peer = variables.get("clusterctl_peer", "")
    warned = findings(host, [probe for probe in own if probe not in refused], verified=True)
    return {
        "problems": findings(host, [probe for probe in refused if not will_be_opened(variables, probe)])
        + findings(peer, blocking),
        "warnings": [dict(one, fault=is_vital(one["service"])) for one in warned]
        + findings(peer, [probe for probe in of_peer if probe not in blocking], verified=True),
    }


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {
            "clusterctl_ports": clusterctl_ports,
            "clusterctl_port_senders": clusterctl_port_senders,
            "clusterctl_probes": clusterctl_probes,
            "clusterctl_expected_probes": clusterctl_expected_probes,
            "clusterctl_port_findings": clusterctl_port_findings,
            "clusterctl_is_newcomer": clusterctl_is_newcomer,
            "clusterctl_manages_firewall": clusterctl_manages_firewall,
            "clusterctl_openings": clusterctl_openings,
        }
