"""The quick look at the machine itself. Like verify, it finds nothing that makes a node unhealthy."""

from ansible.module_utils.clusterctl_machine import os_release
from ansible.module_utils.look_node import Fact, Node, fact

# The firewall's files are left out, because fail2ban may write them at any time. After a change of packages, other
# updates are pending.
FILES = ("/etc/hostname", "/etc/hosts", "/var/lib/dpkg/status")


def look(_node: Node) -> Fact:
    release = os_release()
    return fact(version=("%s %s" % (release.get("ID", ""), release.get("VERSION_ID", ""))).strip())
