"""The quick look at the group docker. A change of these files leads to a full look."""

from ansible.module_utils.look_node import Fact, Node, fact

FILES = ("/etc/group", "/var/lib/clusterctl-node/services/docker_users.json")


def look(_node: Node) -> Fact:
    return fact()
