"""The quick look at the agent that the load balancers ask."""

from ansible.module_utils.look_node import Fact, Node, fact

UNITS = ("clusterctl-haproxy-agent.service",)
FILES = ("/usr/local/lib/clusterctl-haproxy-agent/agent", "/etc/systemd/system/clusterctl-haproxy-agent.service")


def look(node: Node) -> Fact:
    node.require_units(UNITS)
    return fact()
