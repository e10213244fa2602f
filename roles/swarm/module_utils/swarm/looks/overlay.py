"""Tries the overlay networks in a quick look (docs/dev/look-contract.md).

For each overlay network that it takes part in, the engine keeps a namespace with an address of the node, in which it
balances the services.
"""

import glob
import ipaddress
import os
import re
import time

from functools import partial
from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.look_engine import UNIT, LookEngine
from ansible.module_utils.look_node import Fault, Node, side_by_side
from ansible.module_utils.swarm.looks.ipvs import INGRESS, is_untuned, sandboxes_of
from ansible.module_utils.swarm.looks.packets import in_namespace, losses, own_address

MOST_NETWORKS = 16
SECONDS = 2  # The kernel repeats a connection's first packet after 1 s.
IPVS_TABLE = "/proc/net/ip_vs"
MODULES_DISABLED = "/proc/sys/kernel/modules_disabled"
NO_IPVS = "Could not get ipvs family information"
DEFAULTS = {"swarm_data_port": 4789, "swarm_gossip_port": 7946}

Entry = Dict[str, Any]


def cannot_load_ipvs(node: Node) -> bool:
    code, steps, _error = node.run_command(["modprobe", "--dry-run", "--verbose", "ip_vs"])
    return (
        code != 0
        or bool(re.search(r"^install \S*\b(true|false)\b", steps, re.M))
        or read_text(MODULES_DISABLED).strip() == "1"
    )


def lacks_ipvs(node: Node) -> bool:
    """The engine loads the module for the first service that needs it.

    It tries only once, so a failure lasts until it restarts.
    """
    is_loaded = os.path.exists(IPVS_TABLE)
    if is_loaded and "ipvs" not in node.memory:
        return False
    start = node.states.get(UNIT, {}).get("InvocationID", "")
    is_blocked = not is_loaded and cannot_load_ipvs(node)
    search = ["journalctl", "--quiet", "--output", "cat", "--grep", NO_IPVS, "_SYSTEMD_INVOCATION_ID=" + start]
    return bool(
        node.remembered("ipvs", (start, is_blocked), lambda: is_blocked or NO_IPVS in node.run_command(search)[1])
    )


def network_of(node: Node, key: str) -> Entry:
    try:
        listed = node.recent("networks", lambda: LookEngine(node, 2).get("/networks"))
    except (Fault, EngineError):
        listed = []
    return next((one for one in listed if (one.get("Ingress") if key == INGRESS else one["Id"].startswith(key))), {})


def explained(node: Node, key: str, sandbox: str, lost: Dict[str, str]) -> Dict[str, Entry]:
    """Returns the network's name for each address, and what has to pass between the nodes.

    The tunnel has a namespace of its own.
    """
    network, given = network_of(node, key), node.variables(DEFAULTS)
    links, neighbours = "", ""
    for tunnel in glob.glob("%s/*-%s*" % (os.path.dirname(sandbox), network.get("Id", key)[:8]))[:1]:
        links, neighbours = in_namespace(
            tunnel, lambda: (node.run_command(["ip", "-details", "link"])[1], read_text("/proc/thread-self/net/arp"))
        )
    port = (re.findall(r"dstport (\d+)", links) or [given["swarm_data_port"]])[0]
    data = "%sUDP port %s" % ("ESP and " if "encrypted" in (network.get("Options") or {}) else "", port)
    gossip = "TCP and UDP port %s, by which the nodes find each other" % given["swarm_gossip_port"]
    return {
        address: {
            "name": network.get("Name", key),
            "path": gossip if neighbours and address not in neighbours.split() else data,
        }
        for address in lost
    }


def tries_in(node: Node, places: Dict[str, str], key: str) -> List[Entry]:
    addresses = [
        str(ipaddress.IPv4Address(peer["address"])) for peer in node.request["overlay"] if peer["network"] == key
    ]
    try:
        results = in_namespace(places[key], partial(losses, addresses, SECONDS))
        lost = {address: which for address, which in results.items() if which}
        words = explained(node, key, places[key], lost) if lost else {}
    except FileNotFoundError:  # The node has just left the network.
        return []
    return [
        dict(words.get(address, {}), network=key, address=address, lost=which) for address, which in results.items()
    ]


def endpoint(node: Node, key: str, path: str) -> Entry:
    """Returns {} while the engine makes or removes the namespace."""
    try:
        found = os.stat(path)
        known = node.memory.setdefault("endpoints", {})
        stamp, address = known.get(key, (None, ""))
        if stamp != (found.st_ino, found.st_mtime) or not address:
            address = in_namespace(path, own_address)
            known[key] = (found.st_ino, found.st_mtime), address
    except FileNotFoundError:
        return {}
    return {"network": key, "address": address, "age": int(abs(time.time() - found.st_mtime))} if address else {}


def try_overlay(node: Node) -> Entry:
    try:
        found = sandboxes_of(node.require_running(UNIT).get("MainPID"))
        places = {key: found[key] for key in sorted(found, key=lambda key: (key != INGRESS, key))[:MOST_NETWORKS]}
        endpoints = list(filter(None, (endpoint(node, key, path) for key, path in places.items())))
        keys = sorted({peer["network"] for peer in node.request["overlay"]} & {one["network"] for one in endpoints})
        attempt = partial(tries_in, node, places)
        tries = side_by_side(attempt, keys) if len(keys) > 1 else map(attempt, keys)
        seen = {
            "endpoints": endpoints,
            "tries": [one for some in tries for one in some],
            "lacks_ipvs": lacks_ipvs(node),
        }
        return dict(seen, untuned_ipvs=not seen["lacks_ipvs"] and any(map(is_untuned, found.values())))
    except Fault:
        return {}  # The look at the engine says why.
    except (OSError, ValueError) as error:
        return {"failure": getattr(error, "strerror", None) or str(error)}
