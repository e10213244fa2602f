"""The quick look at the slice that limits the containers."""

from ansible.module_utils.look_node import Fact, Node, fact

UNITS = ("workloads.slice",)
FILES = (
    "/etc/systemd/system/clusterctl.slice",
    "/etc/systemd/system/workloads.slice",
    "/etc/systemd/system/*.d/clusterctl-slice.conf",
    "/etc/systemd/system/datacenter.slice",
    "/etc/systemd/system/*.d/00-clusterctl-slice-path.conf",
    "/usr/local/lib/clusterctl-slices/*",
)


def look(node: Node) -> Fact:
    node.require_units(UNITS)
    return fact()
