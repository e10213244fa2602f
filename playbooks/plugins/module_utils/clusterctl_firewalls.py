"""Tells which firewalls are active on a node. It only looks at files, because every run asks this of every node."""

import os
import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import read_text

# This note says that clusterctl manages the cluster's ports in the node's firewall.
NOTE = "/var/lib/clusterctl-node/firewall.json"
ENGINE_MARKER = "/var/lib/clusterctl-node/services/docker"
FIREWALLD_RUNS = "/run/systemd/units/invocation:firewalld.service"  # systemd keeps this link while the unit is active.
UFW_SETTINGS, UFW_PROGRAM = "/etc/ufw/ufw.conf", "/usr/sbin/ufw"


def active_firewalls() -> List[str]:
    ufw_enabled = re.search(r"""^ENABLED=["']?yes""", read_text(UFW_SETTINGS), re.I | re.M) and os.path.exists(
        UFW_PROGRAM
    )
    return [name for name, active in (("firewalld", os.path.lexists(FIREWALLD_RUNS)), ("ufw", ufw_enabled)) if active]


def firewall_facts() -> Dict[str, Any]:
    return {"active": active_firewalls(), "managed": os.path.exists(NOTE), "converged": os.path.exists(ENGINE_MARKER)}
