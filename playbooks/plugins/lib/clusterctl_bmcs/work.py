"""Does one action on one BMC under the safety rules, which are the same for all protocols.

* A machine is read just before its order and at each poll, and each read must show the node's identity.
* An order is sent once. Only an order that the BMC has turned down for the moment is repeated.
* A power state counts only when it has been read back, and a machine whose state is unknown gets no power order.
"""

import contextlib
import re
import time

from typing import Any, Callable, Dict, Iterator, List, Mapping, Optional, Set

from .identity import Node, pick
from .ipmi import Ipmi
from .lease import Lease
from .model import OFF, ON, UNKNOWN, BadArguments, Bmc, Driver, Lost, Machine, NotYet, Problem, one_line
from .redfish import Redfish
from .stopping import Stopped, orderly, shielded
from .ucsm import UcsManager

DRIVERS: Dict[str, Callable[[Bmc], Driver]] = {"ucsm": UcsManager, "redfish": Redfish, "ipmi": Ipmi}
GOALS = {"off": OFF, "shutdown": OFF, "on": ON}
ACTIONS = ("scan", "state", *GOALS, "locate", "unlocate")
FATAL = ("bmc_login", "bmc_certificate", "other_controller")  # After these, nothing more is sent to the BMC.
SETTLE_SECONDS = 30  # A machine between two states gets this long to reach one.
FIRST_PAUSE, LONGEST_PAUSE = 0.1, 3.0
MOST_FAULTS, MOST_MACS = 20, 64
REPORTED = ("serial", "uuid", "model", "form", "place", "chassis", "slot", "profile", "power")


class Task:
    """A task takes one node through an action."""

    def __init__(self, node: Node, action: str, wait: float, lease: Lease, halting: bool) -> None:
        self.node, self.action, self.wait, self.lease = node, action, wait, lease
        self.halting = halting  # The node's system is already switching itself off.
        self.machine = Machine("")
        self.power, self.done = UNKNOWN, False
        self.sent: Set[str] = set()
        self.problem: Optional[Problem] = None
        self.deadline: Optional[float] = None
        self.lost = ""

    def end(self, problem: Optional[Problem] = None) -> None:
        self.done, self.problem = True, problem

    def is_late(self, patience: float = SETTLE_SECONDS) -> bool:
        if self.deadline is None:
            self.deadline = time.monotonic() + min(self.wait, patience)
        return time.monotonic() >= self.deadline

    def step(self, driver: Driver) -> None:
        self.power = UNKNOWN
        try:
            self.machine = pick(driver.bmc.name, self.node, [driver.read(self.machine)])
        except Problem as problem:
            if problem.code in FATAL:
                raise
            if not self.sent:
                self.end(problem)
            elif self.is_late():
                self.end(self.unconfirmed(driver.bmc.name, problem.what))
            return
        self.power = self.machine.power
        try:
            self.advance(driver)
        except Problem as problem:
            if problem.code in FATAL:
                raise
            if not isinstance(problem, NotYet) or self.is_late():
                self.end(problem)

    def advance(self, driver: Driver) -> None:
        goal, machine = GOALS.get(self.action), self.machine
        if self.action == "state" or (machine.power == goal and not machine.may_restart):
            self.end()
            return
        order = "stay-off" if machine.power == goal else self.action
        if not goal:
            self.lease.require(driver.bmc.name)
            driver.order(machine, order)
            self.sent.add(order)
            self.end()
        elif order == "shutdown" and self.halting and not machine.has_shutdown:
            # A press of the button just after the system has switched off would start it again.
            if self.is_late(self.wait):
                self.end(self.unconfirmed(driver.bmc.name, machine.power_said))
        elif machine.power != UNKNOWN and order not in self.sent:
            self.send(driver, order)
        elif self.is_late():
            self.end(
                self.unconfirmed(
                    driver.bmc.name,
                    "its service profile would switch it on again" if machine.power == goal else machine.power_said,
                )
            )

    def send(self, driver: Driver, order: str) -> None:
        self.lease.require(driver.bmc.name)
        try:
            driver.order(self.machine, order)
        except Lost as lost:
            self.lost = lost.what
        self.sent.add(order)
        self.power, self.deadline = UNKNOWN, time.monotonic() + self.wait

    def unconfirmed(self, bmc: str, why: str) -> Problem:
        if self.machine.may_restart and self.action != "on":
            self.power = UNKNOWN
        if not self.sent and self.power == UNKNOWN:
            text = "%s does not know whether %s is on (%s), so no order was sent" % (bmc, self.node.name, why)
        else:
            text = "%s has not shown %s as %s within %g s (%s)" % (
                bmc,
                self.node.name,
                GOALS[self.action],
                self.wait,
                why,
            )
        if self.lost and self.lost != why:
            text += ", and the order may be lost: " + self.lost
        return Problem("power_unconfirmed", text, "look at the machine in its BMC")

    def as_result(self) -> Dict[str, Any]:
        result: Dict[str, Any] = {"power": self.power, "sent": bool(self.sent)}
        return dict(result, problem=self.problem.as_result()) if self.problem else result


def identify(driver: Driver, tasks: List[Task]) -> None:
    machines, claims = driver.machines(), []
    for task in tasks:
        try:
            task.machine = pick(driver.bmc.name, task.node, machines)
            claims.append(task)
        except Problem as problem:
            task.end(problem)
    for task in claims:
        names = [other.node.name for other in claims if other.machine is task.machine]
        if len(names) > 1:
            task.end(
                Problem(
                    "wrong_machine",
                    "%s all claim %s of %s" % (", ".join(names), task.machine.place, driver.bmc.name),
                    "check these nodes",
                )
            )


def carry_out(driver: Driver, tasks: List[Task]) -> None:
    """All nodes get their orders first and are then polled together, so the waits do not add up."""
    identify(driver, tasks)
    pause = 0.0
    while not all(task.done for task in tasks):
        time.sleep(pause)
        pause = min(max(2 * pause, FIRST_PAUSE), LONGEST_PAUSE)
        for task in tasks:
            if not task.done:
                task.step(driver)


def reported(machine: Machine) -> Dict[str, Any]:
    macs = {
        mac.lower().replace("-", ":")
        for mac in machine.macs
        if re.fullmatch(r"([0-9A-Fa-f]{2}[:-]){5}[0-9A-Fa-f]{2}", mac)
    }
    faults = sorted(machine.faults, key=lambda fault: fault["severity"] != "critical")
    return dict(
        {name: getattr(machine, name) for name in REPORTED},
        macs=sorted(macs - {"00:00:00:00:00:00"})[:MOST_MACS],
        faults=faults[:MOST_FAULTS],
    )


def tasks_of(action: str, arguments: Mapping[str, Any]) -> List[Task]:
    wait, machines = arguments.get("wait"), arguments.get("machines")
    if wait in (None, ""):
        wait = 600 if action == "shutdown" else 120
    if not re.fullmatch(r"[0-9]{1,5}(\.[0-9]+)?", str(wait)):
        raise BadArguments("wait must be a number of seconds")
    if (
        not isinstance(machines, (list, tuple))
        or not machines
        or not all(isinstance(entry, Mapping) and entry.get("node") for entry in machines)
    ):
        raise BadArguments("%s needs machines, a list of {node, serial, uuid}" % action)
    nodes = [Node(str(entry["node"]), one_line(entry.get("serial")), one_line(entry.get("uuid"))) for entry in machines]
    if len({node.name for node in nodes}) < len(nodes):
        raise BadArguments("machines names a node twice")
    lease = Lease()
    return [
        Task(node, action, float(str(wait)), lease, entry.get("halting") is True)
        for node, entry in zip(nodes, machines)
    ]


@contextlib.contextmanager
def logged_in(driver: Driver) -> Iterator[None]:
    """Ends the login whatever happens, also after a signal."""
    with orderly():
        try:
            try:
                driver.login()
                yield
            finally:
                with shielded():
                    driver.logout()
        except Stopped:
            driver.logout()  # The signal may have come just before the shield.
            raise


def perform(arguments: Mapping[str, Any]) -> Dict[str, Any]:
    """Returns the task's result. It raises BadArguments, but nothing for what a BMC does."""
    action = arguments.get("action")
    if isinstance(action, bool):  # YAML reads a bare on or off like this.
        action = ON if action else OFF
    if action not in ACTIONS:
        raise BadArguments("action must be one of " + ", ".join(ACTIONS))
    bmc, began = Bmc.of(arguments.get("bmc")), time.monotonic()
    tasks = [] if action == "scan" else tasks_of(str(action), arguments)
    result: Dict[str, Any] = {}
    driver: Optional[Driver] = None
    try:
        driver = DRIVERS[bmc.protocol](bmc)
        with logged_in(driver):
            if tasks:
                carry_out(driver, tasks)
            else:
                result["machines"] = [reported(machine) for machine in driver.scan()]
    except Problem as problem:
        result.update(problem.more, problem=problem.as_result())
        for task in tasks:
            if not task.done:
                task.end(problem)
    if tasks:
        result["nodes"] = {task.node.name: task.as_result() for task in tasks}
    return dict(
        result,
        changed=any(task.sent for task in tasks),
        requests=driver.requests if driver else 0,
        seconds=round(time.monotonic() - began, 3),
    )
