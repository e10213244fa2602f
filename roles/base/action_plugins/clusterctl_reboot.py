"""Reboot of a node: the order, then the wait until it answers in a new boot and its system has started."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import sys
import time

from ansible.errors import AnsibleError

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../playbooks/plugins/lib"))
from clusterctl_bundle import refusals
from clusterctl_bundle.action import BundlingAction
from clusterctl_bundle.payload import Call
from clusterctl_bundle.ssh_port import direct_port

PAUSE = 2  # seconds between two looks


def spoken(seconds):
    return "%d s" % seconds if seconds < 120 else "%d minutes" % (seconds // 60)


class ActionModule(BundlingAction):
    TRANSFERS_FILES = False
    _VALID_ARGS = frozenset(("order", "wait", "delay", "lock_wait", "switched_on", "halt", "booting", "goal", "hurry"))
    port = None  # It is watched between the looks.
    is_connected = False  # The login is one of the new boot.

    def run(self, tmp=None, task_vars=None):
        result = super(ActionModule, self).run(tmp, task_vars)
        del tmp
        arguments = dict(self._task.args)
        wait = int(arguments.pop("wait", 900))
        if arguments.get("switched_on") or arguments.get("booting"):  # Any boot is a new one, since the machine was off.
            wait = int(self._templar.template(task_vars.get("clusterctl_boot_wait", task_vars.get("base_reboot_wait", wait))))
            self.is_connected = bool(arguments.get("booting"))
            return self.wait_for_boot(dict(result, changed=False), {}, wait, task_vars)
        ordered = self.call(arguments, task_vars)
        if ordered.get("failed") or not ordered.get("boot_id"):
            result.update(ordered, failed=True)
            return result
        result["changed"] = bool(ordered.get("ordered"))
        result["boot_id"] = ordered["boot_id"]
        if arguments.get("halt"):
            return self.wait_for_silence(result, wait, task_vars) if wait else result
        if not ordered.get("ordered"):
            result["msg"] = "was rebooted for this order already"
        elif arguments.get("hurry"):
            refused = self.reboot_at_once(ordered, task_vars)
            if refused.get("failed"):
                return dict(result, **refused)
        return self.wait_for_boot(result, ordered, wait, task_vars)

    def call(self, arguments: dict, task_vars: dict) -> dict:
        """A session that is lost costs a second login. So none is tried while a node may be down."""
        if arguments.get("look") and not self.port and not self._task.args.get("booting"):
            return self._execute_module("clusterctl_reboot", module_args=arguments, task_vars=task_vars)
        return self.call_on_node([Call("clusterctl_reboot", arguments)], task_vars)[0]

    def reboot_at_once(self, ordered: dict, task_vars: dict) -> dict:
        self.port = None if ordered["rate_limit"] else direct_port(self._connection)
        try:
            answer = self.call({"end_boot": ordered["boot_id"]}, task_vars)
        except AnsibleError:
            answer = {}
        if "module_stderr" in answer:  # The shutdown has ended the module.
            answer = {}
        if self.port and not answer.get("failed"):
            self.port.await_closed()
        return answer

    def wait_for_silence(self, result, wait, task_vars):
        """One failed login proves nothing."""
        end, misses = time.monotonic() + wait, 0
        while misses < 2:
            if time.monotonic() >= end:
                return dict(result, failed=True, msg="still answers %s after the order to switch off" % spoken(wait))
            time.sleep(PAUSE)
            misses = misses + 1 if self.look(task_vars).get("error") else 0
        return result

    def wait_for_boot(self, result, ordered, wait, task_vars):
        """The new boot, with all units started or given up: what is wrong with them is for the verify doors to say."""
        end = time.monotonic() + wait
        said = "it did not go down"
        pause = PAUSE / 8 if self.port else PAUSE
        while True:
            if self.port and not self.port.await_open(end):
                self.port = None
            seen = self.look(task_vars, switched_on=bool(self._task.args.get("switched_on")))
            new = seen.get("boot_id") and (not ordered.get("ordered") or seen["boot_id"] != ordered["boot_id"])
            if new and seen.get("started"):
                result.update(boot_id=seen["boot_id"], state=seen["state"], findings=seen.get("findings", []))
                return result
            if new:
                said = "its system is still %s" % (seen["state"] or "starting")
            elif seen.get("error"):
                said = seen["error"]
            if time.monotonic() >= end:
                break
            if new and seen["state"] != "stopping":  # The look has waited on the node.
                self.is_connected = True
                continue
            # Frequent attempts would keep a firewall's rate limit closed for ever.
            limited = refusals.rejected_by_firewall(seen.get("error", ""))
            time.sleep(min(refusals.RATE_LIMIT_SECONDS, max(end - time.monotonic(), 0)) if limited else pause)
            pause = min(2 * pause, PAUSE)
        result["msg"] = "did not come back within %s%s: %s" % (spoken(wait), " of its reboot" if ordered else "", said)
        result["unreachable" if seen.get("error") else "failed"] = True
        return result

    def look(self, task_vars, switched_on=False):
        try:
            if not self.is_connected:
                self._connection.reset()
            self.is_connected = False
            goal = "verify" if self._task.args.get("hurry") else self._task.args.get("goal", "system")
            seen = self.call({"look": True, "switched_on": switched_on, "goal": goal}, task_vars)
        except AnsibleError as error:
            return {"error": str(error).strip().splitlines()[-1] if str(error).strip() else "no connection"}
        if seen.get("failed") or not seen.get("boot_id"):
            return {"error": str(seen.get("msg") or "it does not answer properly").strip().splitlines()[0]}
        return seen
