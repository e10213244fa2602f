"""Reboot of a node: the order, then the wait until it answers in a new boot and its system has started."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import sys
import time

from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../playbooks/plugins/lib"))
from clusterctl_bundle import refusals

PAUSE = 2  # seconds between two looks
STARTING = ("", "initializing", "starting", "stopping")


def spoken(seconds):
    return "%d s" % seconds if seconds < 120 else "%d minutes" % (seconds // 60)


class ActionModule(ActionBase):
    TRANSFERS_FILES = False
    _VALID_ARGS = frozenset(("order", "wait", "delay", "lock_wait", "switched_on", "halt"))

    def run(self, tmp=None, task_vars=None):
        result = super(ActionModule, self).run(tmp, task_vars)
        del tmp
        arguments = dict(self._task.args)
        wait = int(arguments.pop("wait", 900))
        if arguments.pop("switched_on", False):  # Any boot is a new one, since the machine was off.
            wait = int(self._templar.template(task_vars.get("clusterctl_boot_wait", task_vars.get("base_reboot_wait", wait))))
            return self.wait_for_boot(dict(result, changed=False), {}, wait, task_vars)
        ordered = self._execute_module("clusterctl_reboot", module_args=arguments, task_vars=task_vars)
        if ordered.get("failed") or not ordered.get("boot_id"):
            result.update(ordered, failed=True)
            return result
        result["changed"] = bool(ordered.get("ordered"))
        result["boot_id"] = ordered["boot_id"]
        if arguments.get("halt"):
            return self.wait_for_silence(result, wait, task_vars) if wait else result
        if not ordered.get("ordered"):
            result["msg"] = "was rebooted for this order already"
        return self.wait_for_boot(result, ordered, wait, task_vars)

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
        while True:
            seen = self.look(task_vars, switched_on=not ordered)
            new = seen.get("boot_id") and (not ordered.get("ordered") or seen["boot_id"] != ordered["boot_id"])
            if new and seen.get("state", "").strip() not in STARTING:
                result.update(boot_id=seen["boot_id"], findings=seen.get("findings", []))
                return result
            if new:
                said = "its system is still %s" % (seen["state"] or "starting")
            elif seen.get("error"):
                said = seen["error"]
            if time.monotonic() >= end:
                break
            # Frequent attempts would keep a firewall's rate limit closed for ever.
            limited = refusals.rejected_by_firewall(seen.get("error", ""))
            time.sleep(min(refusals.RATE_LIMIT_SECONDS, max(end - time.monotonic(), 0)) if limited else PAUSE)
        result["msg"] = "did not come back within %s%s: %s" % (spoken(wait), " of its reboot" if ordered else "", said)
        result["unreachable" if seen.get("error") else "failed"] = True
        return result

    def look(self, task_vars, switched_on=False):
        try:
            self._connection.reset()
            seen = self._execute_module("clusterctl_reboot", module_args={"look": True, "switched_on": switched_on}, task_vars=task_vars)
        except AnsibleError as error:
            return {"error": str(error).strip().splitlines()[-1] if str(error).strip() else "no connection"}
        if seen.get("failed") or not seen.get("boot_id"):
            return {"error": str(seen.get("msg") or "it does not answer properly").strip().splitlines()[0]}
        return seen
