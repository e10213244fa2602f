#!/usr/bin/python
"""The virtual address as seen from one node: what is in its way, who holds it, and whether it is really gone."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: ucarp_node
short_description: Check, verify and release the cluster's virtual address on a node
description:
  - C(check) looks for what would be in the way (address taken, outside the subnet, a node's address, group id in use). Changes nothing.
  - C(prepare) fails if the node runs another provider than the wanted one, and disables the unit that a new keepalived package has enabled.
  - C(verify) says whether this node holds the address or stands by, and whether exactly one machine answers for it. Changes nothing.
  - C(release) removes the address and everything that was written while the service ran. The units must be stopped already.
options:
  operation: {type: str, required: true, choices: [check, prepare, verify, release]}
  vip: {type: str, default: "", description: "The virtual address. C(release) removes the one that the node was set up with instead."}
  provider: {type: str, default: ucarp, description: "The wanted provider. A node that is set up is judged by the one that it has."}
  new_package: {type: bool, default: false, description: This run has installed keepalived.}
  address: {type: str, default: "", description: The node's own address or host name.}
  interface: {type: str, default: "", description: "The interface. Empty is the one that carries O(address)."}
  vhid: {type: int, default: 0, description: Group id of the cluster.}
  subnet: {type: str, default: "", description: The control subnet. Empty is that of the interface.}
  nodes: {type: dict, default: {}, description: "Address of every known node, by name."}
  managers: {type: list, elements: str, default: [], description: Names of the nodes that may hold the address already.}
  wait: {type: int, default: 15, description: Seconds that C(verify) waits until the state is settled.}
  listen: {type: float, default: 1.5, description: Seconds to wait for answers on the network.}
  alone: {type: bool, default: false, description: There is no other node that could hold the address.}
  keep: {type: bool, default: false, description: Keep what was written while the service ran.}
author: [clusterctl]
"""

import contextlib
import os
import shutil

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem, in_words, still_wrong
from ansible.module_utils.clusterctl_systemd import show_all, stays_down
from ansible.module_utils.ucarp_check import problems
from ansible.module_utils.ucarp_connections import end_changes
from ansible.module_utils.ucarp_network import Finding, links
from ansible.module_utils.ucarp_providers import CONFIG, PROVIDERS, RUN, applied, applied_provider, disable_package_unit, refuse_other_provider
from ansible.module_utils.ucarp_standing import ANSWERED_FILE, ASIDE_FILE, holds, is_demoted
from ansible.module_utils.ucarp_verify import UNITS, address_problem, package_version

ARMED = "/var/lib/clusterctl-node/ucarp-armed.json"


class Node(object):
    def __init__(self, module):
        self.module = module
        self.p = module.params
        self.provider = applied_provider(self.p["provider"])
        self.changes = []

    def check(self):
        return {"problems": problems(self.module)}

    def prepare(self):
        if self.p["new_package"]:
            self.changes += disable_package_unit(self.module)
        try:
            refuse_other_provider(self.module)
        except Finding as finding:
            raise Problem("%s: %s" % (finding, finding.hint))
        return {}

    # -- verify --

    def verify(self):
        # The node is judged by the settings that it runs with. Other wanted ones are drift.
        other = dict((name, value) for name, value in applied().items() if name in ("vip", "interface", "provider") and value != self.p[name])
        self.p = dict(self.p, **other)
        fact = {"v": 1, "version": "", "healthy": False, "message": "", "endpoint": self.p["vip"], "changes": ["wrote " + CONFIG] if other else []}
        fact["version"] = package_version(self.module, self.provider.name)
        was_demoted = is_demoted()
        wrong = self.lasting_problem(fact)
        if was_demoted and not wrong and fact["role"] == "holder":
            # Once the watchdog sees that the services are back, it restarts the provider, and nobody may hold the address for some seconds.
            # A job must not end before that. If the services stay down, their own roles report it.
            still_wrong(is_demoted, self.p["wait"], 0.1)
            wrong = self.lasting_problem(fact)
        fact["message"], fact["healthy"] = wrong, not wrong
        return {"fact": fact}

    def lasting_problem(self, fact: dict) -> str:
        return still_wrong(lambda: self.wrong(fact), self.p["wait"], 0.1, lambda: stays_down(self.module, list(UNITS)))

    def wrong(self, fact):
        wrong = address_problem(self.module, self.p, show_all(self.module, list(UNITS))[0], fact)
        if not wrong and fact["role"] == "holder" and not holds():
            return "this node gave the address up while it was being checked"
        return wrong

    # -- release --

    def release(self):
        end_changes(self.module)
        for pid, name in self.strays():
            with contextlib.suppress(ProcessLookupError):  # keepalived's child ends with its parent.
                os.kill(pid, 9)
            self.changes.append("ended %s, process %d" % (name, pid))
        # service_vip may name an address that this node has never held for us, and that is the operator's.
        ours = set([applied().get("vip")] + read_text(RUN + "/held").split()[1:2] + read_text(RUN + "/leaving").split()[1:2])
        for name, address in self.carried(ours):
            code, _out, error = self.module.run_command(["ip", "address", "delete", address + "/32", "dev", name])
            if code != 0:
                raise Problem("removing %s from %s: %s" % (address, name, error.strip()))
            self.changes.append("removed %s from %s" % (address, name))
        if not self.p["keep"]:
            for path in (RUN, ARMED, ASIDE_FILE, ASIDE_FILE + ".new", ANSWERED_FILE):
                if os.path.isdir(path):
                    shutil.rmtree(path)
                elif os.path.exists(path):
                    os.unlink(path)
                else:
                    continue
                self.changes.append("removed %s" % path)
        left = still_wrong(lambda: ", ".join([name for name, _address in self.carried(ours)] + [name for _pid, name in self.strays()]), 2, pause=0.1)
        if left:
            raise Problem("still there after the cleanup: %s" % left)
        return {}

    def carried(self, addresses):
        """[(interface, address)] of those that the node has as host addresses."""
        have = links(self.module)
        return [(name, local) for name in have for local, length in have[name] if length == 32 and local in addresses]

    @staticmethod
    def strays():
        """[(process id, provider)] of what our launchers have started."""
        return [(pid, name) for name, provider in PROVIDERS.items() for pid in provider.pids()]


def main():
    module = AnsibleModule(argument_spec=dict(
        operation=dict(type="str", required=True, choices=["check", "prepare", "verify", "release"]),
        vip=dict(type="str", default=""),
        provider=dict(type="str", default="ucarp"),
        new_package=dict(type="bool", default=False),
        address=dict(type="str", default=""),
        interface=dict(type="str", default=""),
        vhid=dict(type="int", default=0),
        subnet=dict(type="str", default=""),
        nodes=dict(type="dict", default={}),
        managers=dict(type="list", elements="str", default=[]),
        wait=dict(type="int", default=15),
        listen=dict(type="float", default=1.5),
        alone=dict(type="bool", default=False),
        keep=dict(type="bool", default=False),
    ))
    node = Node(module)
    try:
        result = getattr(node, module.params["operation"])()
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error, "network"), changes=node.changes)
    module.exit_json(changed=bool(node.changes), changes=node.changes, **result)


if __name__ == "__main__":
    main()
