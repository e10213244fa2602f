#!/usr/bin/python
"""Finds settings of a host that work against clusterctl later on."""

DOCUMENTATION = r"""
module: base_hardening
short_description: Warn of fail2ban jails that ban the presence probe, and of cloud-init rewriting /etc/hosts
options:
  probed: {type: bool, default: true, description: Whether the controller can probe the SSH port of this node.}
  manage_hosts: {type: bool, default: true, description: Whether clusterctl keeps a block in /etc/hosts.}
author: [clusterctl]
"""

import contextlib
import ipaddress
import os
import re

from typing import Any, Dict, List

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_machine import read_text

# The modes ddos and aggressive add these patterns to the filter sshd.
COUNTS_PROBES = re.compile(r"kex_exchange_identification|Did not receive identification")


def ssh_client_address() -> str:
    """Returns the controller's address as this node sees it, or "". sudo hides the variable, so it is read from an
    ancestor.
    """
    pid = os.getpid()
    while pid > 1:
        found = re.search(r"(?:^|\0)SSH_CONNECTION=([0-9a-fA-F.:]+) ", read_text("/proc/%d/environ" % pid))
        if found:
            return found.group(1)
        parent = re.search(r"^PPid:\s+(\d+)", read_text("/proc/%d/status" % pid), re.M)
        pid = int(parent.group(1)) if parent else 0
    return ""


def is_listed(address: str, networks: str) -> bool:
    for word in networks.split():
        with contextlib.suppress(ValueError):
            if ipaddress.ip_address(address) in ipaddress.ip_network(word, strict=False):
                return True
    return False


def fail2ban_warnings(module: Any, address: str) -> List[Dict[str, str]]:
    client = module.get_bin_path("fail2ban-client")
    if not client or not address:
        return []

    def ask(*words: str) -> str:
        return str(module.run_command([client, *words])[1])

    jails = [jail for jail in re.findall(r"[^\s,]+", ask("status").partition("Jail list:")[2]) if "ssh" in jail]
    return [
        {
            "code": "fail2ban",
            "message": "fail2ban's jail %s counts the presence probe as an attack and will ban the controller" % jail,
            "hint": "add %s to ignoreip in /etc/fail2ban/jail.local and run fail2ban-client reload" % address,
        }
        for jail in jails
        if COUNTS_PROBES.search(ask("get", jail, "failregex")) and not is_listed(address, ask("get", jail, "ignoreip"))
    ]


def hosts_warnings(hosts: str) -> List[Dict[str, str]]:
    """cloud-init's templates for /etc/hosts name the setting in a comment."""
    if "manage_etc_hosts" not in hosts:
        return []
    return [
        {
            "code": "hosts_rewritten",
            "message": (
                "cloud-init rewrites /etc/hosts at each boot; only node reboot and node update restore clusterctl's"
                " block"
            ),
            "hint": "turn off manage_etc_hosts in cloud-init, or set base_manage_hosts=false",
        }
    ]


def main() -> None:
    module = AnsibleModule(
        argument_spec={"probed": {"type": "bool", "default": True}, "manage_hosts": {"type": "bool", "default": True}},
        supports_check_mode=True,
    )
    found = fail2ban_warnings(module, ssh_client_address()) if module.params["probed"] else []
    found += hosts_warnings(read_text("/etc/hosts")) if module.params["manage_hosts"] else []
    module.exit_json(changed=False, found=[dict(warning, service="base") for warning in found])


if __name__ == "__main__":
    main()
