"""The quick look at the load balancer, by the settings that it runs with."""

import re

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.look_node import Fact, Node, fact

UNITS = ("clusterctl-haproxy.service",)
FILES = ("/etc/clusterctl-haproxy/haproxy.cfg", "/etc/systemd/system/clusterctl-haproxy.service")


def look(node: Node) -> Fact:
    node.require_units(UNITS)
    port = "".join(re.findall(r"listen stats\s+bind \S*:(\d+)", read_text(FILES[0])))
    answers = node.http_status("http://127.0.0.1:%s/;csv;scope=stats" % port) == 200
    return fact("" if answers else "haproxy does not answer on port " + port, patience=15)
