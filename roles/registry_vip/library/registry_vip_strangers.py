#!/usr/bin/python
"""Finds machines outside the cluster that hold the registry's address."""

DOCUMENTATION = r"""
module: registry_vip_strangers
short_description: Ask by ARP whether a machine outside the cluster holds an address
description:
  - It changes nothing, not even the ARP caches of other machines.
options:
  address: {description: The virtual address., type: str, required: true}
  interface: {description: The interface on which it would be held., type: str, required: true}
  nodes: {description: Addresses or names of the nodes that may hold it., type: list, elements: str, required: true}
  settings: {description: A file that exists if this node takes part already., type: path, required: true}
author: [clusterctl]
"""

RETURN = r"""
strangers: {description: "their MAC addresses, or the interface of this machine that has the address for another
  purpose", type: list, returned: always}
"""

import contextlib
import os
import socket

from typing import Any, Dict, List

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.ucarp_network import Links, as_ipv4, ask, links

SECONDS = 1


def addresses_of(nodes: List[str]) -> List[str]:
    found = set()
    for node in nodes:
        with contextlib.suppress(OSError, UnicodeError):
            found.update([node] if as_ipv4(node) else socket.gethostbyname_ex(node)[2])
    return sorted(found)


def strangers(params: Dict[str, Any], have: Links) -> List[str]:
    address, interface = params["address"], params["interface"]
    if not as_ipv4(address) or interface not in have:
        return []
    here = [(name, length) for name in have for local, length in have[name] if local == address]
    if here:  # Ours is a host address, on a node that has our settings.
        return [
            "this machine's " + name for name, length in here if length != 32 or not os.path.exists(params["settings"])
        ]
    holders = ask(interface, [address], SECONDS, only_arp=True)[0][address]
    if not holders:
        return []
    nodes = ask(interface, addresses_of(params["nodes"]), SECONDS, only_arp=True)[0]
    return sorted(holders.difference(*nodes.values()))


def main() -> None:
    text = {"type": "str", "required": True}
    module = AnsibleModule(
        argument_spec={
            "address": text,
            "interface": text,
            "nodes": {"type": "list", "elements": "str", "required": True},
            "settings": {"type": "path", "required": True},
        },
        supports_check_mode=True,
    )
    try:
        module.exit_json(changed=False, strangers=strangers(module.params, links(module)))
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error))


if __name__ == "__main__":
    main()
