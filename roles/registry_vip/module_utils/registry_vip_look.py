"""The quick look at the registry's virtual address, by the settings that keepalived runs with."""

import re

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.look_node import Fact, Node, fact

UNITS = ("clusterctl-registry-vip.service",)
FILES = ("/etc/clusterctl-registry-vip/keepalived.conf", "/etc/systemd/system/clusterctl-registry-vip.service")


def look(node: Node) -> Fact:
    node.require_units(UNITS)
    settings = read_text(FILES[0])
    address, health = "".join(re.findall(r"([\d.]+)/32", settings)), "".join(
        re.findall(r'https://127.0.0.1:(\S+)"', settings)[:1]
    )
    role = "holder" if node.run_command(["ip", "-oneline", "address", "show", "to", address + "/32"])[1] else "backup"
    answers = node.http_status("https://%s:%s" % (address, health)) == 200
    return fact(
        "" if answers else "no healthy replica answers for " + address,
        "address_unheld",
        15,
        endpoint=address,
        role=role,
    )
