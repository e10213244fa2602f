#!/usr/bin/python
"""Tries the cluster's ports between nodes: each node listens, a few send probes, and each tells which ones did not
arrive.
"""

import contextlib
import select
import socket
import time

from typing import Any, Dict, List, Set, Tuple

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_network import interfaces, listening
from ansible.module_utils.clusterctl_port_listener import MARK, hold, raw_socket, read_probe, take_back
from ansible.module_utils.clusterctl_problem import Problem

DOCUMENTATION = r"""
module: clusterctl_ports
short_description: Find out which ports of a node the other nodes cannot reach
description: A step that cannot be taken returns nothing, so that no port is wrongly called closed.
options:
  listen:
    description: Starts to record probes for these ports. Each has C(port), C(protocol) and C(place), which is an
      address or interface of the node.
    type: list
    elements: dict
    default: []
  seconds: {description: How long the recording lasts if nobody collects it., type: int, default: 120}
  send: {description: Sends probes to these C(ports) of other listeners., type: list, elements: dict, default: []}
  collect: {description: Ends the recording of this C(listener)., type: dict, default: {}}
  expect: {description: The probes that were sent to it. Each has a C(label) and the sender's C(sources)., type: list,
    elements: dict, default: []}
author: [clusterctl]
"""

RETURN = r"""
listener: {description: "its C(name), and the C(ports) with their C(address) and C(label)", type: dict, returned: if it
  listens}
sources: {description: the addresses from which the probes were sent, type: list, elements: str, returned: if it has
  sent}
missing: {description: the entries of O(expect) that did not arrive, type: list, elements: dict, returned: if it has
  collected}
"""

ROUNDS = 3  # One lost packet is no closed port.
PAUSE = 0.02
LAST_WAIT = 1.5  # A lost ARP request is repeated after a second.


def family_of(address: str) -> int:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def kinds_of(ports: List[Dict[str, Any]]) -> List[Tuple[int, str]]:
    return sorted({(family_of(port["address"]), port["protocol"]) for port in ports})


def listen(module: Any) -> Dict[str, Any]:
    own = {
        name: [one["local"] for one in found if one.get("scope") != "link"]
        for name, found in interfaces(module).items()
    }
    own.update({address: [address] for found in list(own.values()) for address in found})
    # The engine forwards a published port to its container, so a probe for one that is in use would never be heard
    # here.
    taken = listening() if any(port.get("published") for port in module.params["listen"]) else []
    ports = [
        dict(port, address=own[port["place"]][0], label="%(port)d/%(protocol)s" % port)
        for port in module.params["listen"]
        if own.get(port["place"]) and not (port.get("published") and port["port"] in taken)
    ]
    with contextlib.ExitStack() as opened:
        sockets = [
            opened.enter_context(
                raw_socket(family, protocol, [port["port"] for port in ports if port["protocol"] == protocol])
            )
            for family, protocol in kinds_of(ports)
        ]
        name = hold(sockets, module.params["seconds"]) if ports else ""
    return {"listener": {"name": name, "ports": ports}} if name else {}


def send_probe(port: Dict[str, Any]) -> str:
    """Returns the source address, or "" if there is no route. A TCP connection is given up after its first packet."""
    with socket.socket(
        family_of(port["address"]), socket.SOCK_STREAM if port["protocol"] == "tcp" else socket.SOCK_DGRAM
    ) as probe:
        probe.setblocking(False)
        probe.connect_ex((port["address"], port["port"]))
        source = probe.getsockname()[0]
        if port["protocol"] == "udp":
            with contextlib.suppress(OSError):  # The sender's own firewall may refuse it, and then it is missed.
                probe.send(MARK)
    return "" if source in ("0.0.0.0", "::") else source


def send(module: Any) -> Dict[str, Any]:
    sources: Set[str] = set()
    for turn in range(ROUNDS):
        time.sleep(PAUSE if turn else 0)
        sources.update(map(send_probe, module.params["send"]))
    return {"sources": sorted(sources - {""})}


def collect(module: Any) -> Dict[str, Any]:
    listener, missing = module.params["collect"], module.params["expect"]
    with contextlib.ExitStack() as opened:
        sockets = [opened.enter_context(raw) for raw in take_back(listener["name"], kinds_of(listener["ports"]))]
        until = time.monotonic() + LAST_WAIT
        while missing and time.monotonic() < until:
            for raw in select.select(sockets, [], [], 0.1)[0]:
                source, label = read_probe(raw)
                missing = [probe for probe in missing if probe["label"] != label or source not in probe["sources"]]
    return {"missing": missing}


def main() -> None:
    entries = {"type": "list", "elements": "dict", "default": []}
    module = AnsibleModule(
        supports_check_mode=True,
        argument_spec={
            "listen": entries,
            "seconds": {"type": "int", "default": 120},
            "send": entries,
            "collect": {"type": "dict", "default": {}},
            "expect": entries,
        },
    )
    result = {}
    for name, step in (("listen", listen), ("send", send), ("collect", collect)):
        try:
            result.update(step(module) if module.params[name] else {})
        except (OSError, Problem, ValueError) as error:
            result["msg"] = "the ports were not tried: %s" % error
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()
