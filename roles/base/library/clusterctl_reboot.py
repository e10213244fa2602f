#!/usr/bin/python
"""A reboot that happens once for an order. The waiting is done by the action plugin of the same name, on the control host."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: clusterctl_reboot
short_description: Reboot a node once for an order, and wait until it runs in a new boot
description:
  - The order and the boot in which it was given are written down on the node before anything happens. Given again in another boot, it is
    done already; given again in the same boot, it is carried out.
options:
  order: {type: str, default: "", description: Name of the order. Empty is a new one each time.}
  look: {type: bool, default: false, description: Only say which boot this is. With O(switched_on) it also calls off a halt that has not begun.}
  switched_on: {type: bool, default: false, description: Order nothing and only wait, for base_reboot_wait if that is set.}
  booting: {type: bool, default: false, description: "Order nothing, and wait until the present boot has reached O(goal)."}
  goal: {type: str, default: system, choices: [verify, tasks, system], description: "What the boot has to allow, or that the whole system has started."}
  hurry: {type: bool, default: false, description: "Services wait for the node. It reboots without O(delay), and its O(goal) is C(verify)."}
  end_boot: {type: str, default: "", description: Reboot at once if this is still the id of the boot. The action sets it.}
  halt: {type: bool, default: false, description: Stop the engine and switch the machine off instead. With O(wait=0) nothing is waited for.}
  delay: {type: int, default: 2, description: Seconds between the order and the reboot, for the answer to get through.}
  lock_wait: {type: int, default: 300, description: Seconds to wait for a program that is changing packages.}
  wait: {type: int, default: 900, description: Seconds that the node may take until it runs in a new boot.}
author: [clusterctl]
"""

RETURN = r"""
boot_id: {description: id of the present boot, type: str, returned: always}
ordered: {description: a reboot was ordered, type: bool, returned: always}
rate_limit: {description: the firewall may limit the rate of connections, type: bool, returned: with hurry}
started: {description: the system has started far enough, type: bool, returned: with look}
state: {description: what systemd says of the system as a whole, type: str, returned: with look}
findings: {description: a warning if the node does not run the kernel for which it was rebooted, type: list, elements: dict, returned: with look}
"""

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.base_kernels import REBOOT_NOTE, kernel_warnings, wanted_kernel
from ansible.module_utils.base_startup import GOALS, await_start, may_limit_connections
from ansible.module_utils.base_unfinished import await_package_manager
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_dockerd_trial import start_obstacle
from ansible.module_utils.clusterctl_notes import read_note, write_note

HALT = "clusterctl-halt"
LOOK_SECONDS = 5


def boot_id():
    with open("/proc/sys/kernel/random/boot_id") as handle:
        return handle.read().strip()


def order_reboot(module, delay):
    """By a timer of systemd: it is no child of ours, and the answer to this call gets through first."""
    timer = ["systemd-run", "--collect", "--quiet", "--on-active=%d" % delay, "--timer-property=AccuracySec=100ms", "systemctl", "reboot"]
    if module.run_command(timer)[0] != 0:
        reboot_at_once(module)


def reboot_at_once(module: AnsibleModule) -> None:
    code, out, error = module.run_command(["systemctl", "--no-block", "reboot"])
    if code != 0:
        module.fail_json(msg="the reboot cannot be ordered: %s" % (error.strip() or out.strip() or "exit code %d" % code))


def order_halt(module: AnsibleModule) -> None:
    """The engine stops first, because only it knows the stop signal and the grace period of each container."""
    program = await_package_manager(module.params["lock_wait"])
    if program:
        module.fail_json(msg="the node was not switched off: %s is still changing packages after %d s" % (program, module.params["lock_wait"]))
    if call_off_halt(module):
        return
    code, out, error = module.run_command(["systemd-run", "--collect", "--quiet", "--unit=" + HALT, "--on-active=%d" % module.params["delay"],
                                           "--timer-property=AccuracySec=100ms", "sh", "-c",
                                           "(timeout 600 systemctl stop docker.socket docker.service || true) && systemctl poweroff"])
    if code != 0:
        module.fail_json(msg="the halt cannot be ordered: %s" % (error.strip() or out.strip() or "exit code %d" % code))


def call_off_halt(module: AnsibleModule) -> bool:
    """Returns true if it is too late for that."""
    module.run_command(["systemctl", "stop", HALT + ".timer"])
    return bool(module.run_command(["systemctl", "is-active", "--quiet", HALT + ".service"])[0] == 0)


def refuse_loss_of_engine(module: AnsibleModule) -> None:
    """An engine that is down already has nothing to lose."""
    obstacle = start_obstacle(module) if module.run_command(["systemctl", "is-active", "--quiet", "docker.service"])[0] == 0 else ""
    if obstacle:
        module.fail_json(msg="the node was not rebooted: %s; correct the file or run clusterctl node update, then clusterctl node maintenance exit" % obstacle)


def main():
    module = AnsibleModule(argument_spec=dict(
        order=dict(type="str", default=""),
        look=dict(type="bool", default=False),
        switched_on=dict(type="bool", default=False),
        booting=dict(type="bool", default=False),
        goal=dict(type="str", default="system", choices=list(GOALS)),
        hurry=dict(type="bool", default=False),
        end_boot=dict(type="str", default=""),
        halt=dict(type="bool", default=False),
        delay=dict(type="int", default=2),
        lock_wait=dict(type="int", default=300),
        wait=dict(type="int", default=900),
    ))
    now = boot_id()
    if module.params["look"]:
        halts = module.params["switched_on"] and call_off_halt(module)
        state, started = ("stopping", False) if halts else await_start(module, LOOK_SECONDS, module.params["goal"])
        module.exit_json(changed=False, boot_id=now, ordered=False, state=state, started=started, findings=kernel_warnings())
    if module.params["end_boot"]:
        if module.params["end_boot"] == now:
            reboot_at_once(module)
        module.exit_json(changed=True, boot_id=now, ordered=True)
    if module.params["halt"]:
        order_halt(module)
        module.exit_json(changed=True, boot_id=now, ordered=True)
    order, before = module.params["order"], read_note(REBOOT_NOTE)
    if order and before.get("order") == order and before.get("boot_id") != now:
        module.exit_json(changed=False, boot_id=now, ordered=False)
    program = await_package_manager(module.params["lock_wait"])
    if program:
        module.fail_json(msg="the node was not rebooted: %s is still changing packages after %d s; repeat the reboot when it has ended"
                             % (program, module.params["lock_wait"]))
    refuse_loss_of_engine(module)
    try:
        write_note(REBOOT_NOTE, {"order": order, "boot_id": now, "kernel": wanted_kernel()}, durable=True)
    except (IOError, OSError) as error:
        module.fail_json(msg="the order to reboot cannot be written down: %s" % error)
    if module.params["hurry"]:  # The order is a call of its own, whose answer may be lost.
        module.exit_json(changed=True, boot_id=now, ordered=True, rate_limit=may_limit_connections(module))
    order_reboot(module, module.params["delay"])
    module.exit_json(changed=True, boot_id=now, ordered=True)


if __name__ == "__main__":
    main()
