#!/usr/bin/python
"""One manager's part in a planned move of the virtual address."""

DOCUMENTATION = r"""
module: ucarp_move
short_description: Move the cluster's virtual address on purpose
description:
  - It works with the settings that the node was set up with.
  - C(look) returns C(view), which says whether the node holds the address or could, and which ports it answers. It
    changes nothing.
  - C(step_aside) gives the node the lowest priority. A holder that has to hand over first changes nothing, and returns
    C(must_give).
  - C(take_part) ends that.
  - C(mark) sets O(standing) and O(answered), and never takes the address from a holder.
  - C(receive) prepares the successor, C(give) moves the address from its holder, and C(end) undoes what C(receive) has
    added to the firewall.
  - Both sides return in C(lacks) why they cannot keep connections. C(give) returns in C(cut) how many were still open
    at the end.
options:
  operation: {type: str, required: true, choices: [look, step_aside, take_part, mark, receive, give, end]}
  standing: {type: str, default: usual, choices: [usual, drained, aside], description: The node's standing after C(mark)
    or C(give).}
  answered: {type: dict, default: {}, description: The ports that the node keeps a note of after C(mark) or C(give).}
  alone: {type: bool, default: false, description: There is no other node that could hold the address.}
  ports: {type: list, elements: int, default: [], description: "C(look) waits for those that a task here publishes.
    C(receive) passes them to O(former)."}
  due_ports: {type: list, elements: int, default: [], description: C(look) waits for these in any case.}
  cluster_ports: {type: list, elements: int, default: [], description: "The new holder must answer these. Their clients
    reconnect, so nobody waits for them."}
  former: {type: str, default: "", description: The holder's own address.}
  successors: {type: list, elements: str, default: [], description: "The addresses of the nodes that C(give) asks to
    take over, in this order."}
  connections_wait: {type: int, default: 0, description: Seconds that open connections get to end.}
  wait: {type: int, default: 0, description: Seconds to wait for the ports or for the new holder.}
  listen: {type: float, default: 1.5, description: Seconds to wait for answers on the network.}
author: [clusterctl]
"""

import contextlib
import errno
import os
import socket
import time

from typing import Any, Dict, Iterator, List, Set

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem, in_words, still_wrong
from ansible.module_utils.clusterctl_systemd import show_all
from ansible.module_utils.ucarp_connections import Change, accepting, change_for, end_changes, forwarding
from ansible.module_utils.ucarp_handover import SAFETY_SECONDS, pass_on
from ansible.module_utils.ucarp_network import ask, carriers, links, place
from ansible.module_utils.ucarp_ports import WEB_PORTS, accepts, answering, container_ports, service_ports, task_ports
from ansible.module_utils.ucarp_providers import CONFIG, applied, applied_provider
from ansible.module_utils.ucarp_sockets import Connection, open_connections
from ansible.module_utils.ucarp_standing import ANSWERED_FILE, ASIDE, DRAINED, USUAL
from ansible.module_utils.ucarp_standing import (
    has_lowest_priority,
    holds,
    is_demoted,
    main_pid,
    restart,
    standing,
    write_standing,
)
from ansible.module_utils.ucarp_verify import UNITS, address_problem

Result = Dict[str, Any]

ENGINE_SECONDS = 5
START_SECONDS = 1.5  # A provider that has just started hears no adverts yet.


def resolved(name: str) -> str:
    try:
        return socket.gethostbyname(name)
    except (OSError, UnicodeError):
        return ""


@contextlib.contextmanager
def unless_disk_is_full(is_needed: bool = False) -> Iterator[None]:
    """A node with a full disk has to be drained and rebooted like any other."""
    try:
        yield
    except OSError as error:
        if is_needed or error.errno != errno.ENOSPC:
            raise


class Manager:
    def __init__(self, module: Any) -> None:
        self.module, self.params = module, module.params
        self.changes: List[str] = []

    @property
    def config(self) -> Dict[str, Any]:
        found = applied()
        if not found.get("vip"):
            raise Problem("the virtual address is not set up by clusterctl on this node (%s is missing)" % CONFIG)
        return found

    def interface(self) -> str:
        return place(self.config, links(self.module))

    def look(self) -> Result:
        vip, have, engine = self.config["vip"], links(self.module), Engine(timeout=ENGINE_SECONDS)
        own = [local for local, _length in have[place(self.config, have)] if local != vip]
        address = self.config["address"] if self.config["address"] in own else own[0]
        services = service_ports(engine)
        published = container_ports(engine) | {one["port"] for one in services or []}
        tasks = task_ports(engine, services or [])
        if self.params["wait"]:
            due = (tasks & set(self.params["ports"])) | set(self.params["due_ports"])
            still_wrong(lambda: due - answering(address, vip, published & due), self.params["wait"])
        in_use = {one.port for one in self.connections()} if holds() else set()
        answers, pid = answering(address, vip, published), main_pid(self.module)
        return {
            "view": {
                "vip": vip,
                "address": address,
                "holds": holds(),
                "standing": standing(),
                "skew": int(self.config["skew"]),
                "lowest": has_lowest_priority(pid),
                "healthy": not applied_provider("").why_not_taking_part(pid) and not is_demoted(),
                "services": services,
                "answers": sorted(answers),
                "offers": sorted(answers & (published | WEB_PORTS | in_use)),
                "tasks": sorted(tasks),
                "answered": read_note(ANSWERED_FILE),
            }
        }

    def step_aside(self) -> Result:
        if self.params["alone"]:
            self.note_standing(ASIDE)
        elif holds():
            return {"must_give": True}
        else:
            before = standing()
            self.stand(ASIDE)
            self.await_or_undo(lambda: self.not_moved() or self.not_served(), before)
        return {}

    def take_part(self) -> Result:
        self.stand(USUAL)
        settings = dict(self.config, listen=self.params["listen"])
        wrong = still_wrong(
            lambda: address_problem(self.module, settings, show_all(self.module, list(UNITS))[0], {}),
            self.params["wait"],
        )
        if wrong:
            raise Problem(wrong)
        return {}

    def mark(self) -> Result:
        self.note_answered()
        if holds() or main_pid(self.module) == "0":
            self.note_standing(self.params["standing"])
        else:
            self.stand(self.params["standing"])
        return {}

    def receive(self) -> Result:
        end_changes(self.module)
        lacks = self.keep_connections(
            forwarding(self.config["vip"], self.interface(), self.params["former"], self.params["ports"])
        )
        if standing() == DRAINED or has_lowest_priority(main_pid(self.module)):
            self.stand(USUAL)
            still_wrong(
                lambda: applied_provider("").why_not_taking_part(main_pid(self.module)), self.params["wait"], 0.2
            )
            time.sleep(START_SECONDS)
        return {"lacks": lacks}

    def give(self) -> Result:
        vip, before = self.config["vip"], standing()
        successors = [address for address in map(resolved, self.params["successors"]) if address]
        self.note_answered()
        end_changes(self.module)
        try:
            lacks = self.keep_connections(accepting(vip, self.interface()))
            keeps = self.params["connections_wait"] > 0 and not lacks
            self.note_standing(self.params["standing"])
            if holds():
                pass_on(self.module, self.interface(), self.config, successors, keeps)
            restart(self.module)
            self.changes.append("gave up %s" % vip)
            self.await_or_undo(self.not_moved, before)
            cut = self.let_connections_end(successors[:1]) if keeps else 0
        finally:
            end_changes(self.module)
        self.await_or_undo(self.not_served, before)
        return {"lacks": lacks, "cut": cut}

    def end(self) -> Result:
        end_changes(self.module)
        return {}

    def keep_connections(self, changes: List[Change]) -> str:
        """Returns why that is not possible, or ""."""
        try:
            if self.params["connections_wait"] > 0:
                change_for(self.module, self.params["connections_wait"] + self.params["wait"] + SAFETY_SECONDS, changes)
        except Problem as problem:
            return str(problem)
        return ""

    def connections(self) -> Set[Connection]:
        return {one for one in open_connections(self.config["vip"]) if one.port not in self.params["cluster_ports"]}

    def let_connections_end(self, lost_clients: List[str]) -> int:
        """A client on the new holder no longer reaches this node, so waiting cannot help it."""
        awaited = {one for one in self.connections() if one.client not in lost_clients}
        left = still_wrong(lambda: awaited & self.connections(), self.params["connections_wait"], 0.3)
        # Without a reset, a client that only reads would wait for ever.
        program = self.module.get_bin_path("ss")
        if program and not holds():
            self.module.run_command([program, "--kill", "--tcp", "--numeric", "src", self.config["vip"]])
        return len(left)

    def note_answered(self) -> None:
        if self.params["answered"]:
            with unless_disk_is_full():
                write_note(ANSWERED_FILE, self.params["answered"], durable=True)
        elif os.path.exists(ANSWERED_FILE):
            os.unlink(ANSWERED_FILE)

    def note_standing(self, wanted: str) -> None:
        if wanted != standing():
            with unless_disk_is_full(is_needed=wanted != DRAINED):
                write_standing(wanted)
                self.changes.append("takes part again" if wanted == USUAL else "stepped aside")

    def stand(self, wanted: str) -> None:
        self.note_standing(wanted)
        if has_lowest_priority(main_pid(self.module)) != (standing() != USUAL):
            restart(self.module)

    def await_or_undo(self, look: Any, before: str) -> None:
        wrong = still_wrong(look, self.params["wait"])
        if wrong:
            self.stand(DRAINED if before == DRAINED else USUAL)
            raise Problem(
                "the address %s was not handed over within %d s: %s" % (self.config["vip"], self.params["wait"], wrong)
            )

    def not_moved(self) -> str:
        vip = self.config["vip"]
        if holds() or carriers(links(self.module), vip):
            return "this node still holds it"
        macs = ask(self.interface(), [vip], self.params["listen"] / 3, only_arp=True)[0][vip]
        return "" if len(macs) == 1 else "%s for it" % ("several machines answer" if macs else "nobody answers")

    def not_served(self) -> str:
        closed = [port for port in self.params["cluster_ports"] if not accepts(self.config["vip"], port)]
        return "its new holder does not accept connections to port %d" % closed[0] if closed else ""


def main() -> None:
    ports = {"type": "list", "elements": "int", "default": []}
    module = AnsibleModule(
        argument_spec={
            "operation": {
                "type": "str",
                "required": True,
                "choices": ["look", "step_aside", "take_part", "mark", "receive", "give", "end"],
            },
            "standing": {"type": "str", "default": USUAL, "choices": [USUAL, DRAINED, ASIDE]},
            "answered": {"type": "dict", "default": {}},
            "alone": {"type": "bool", "default": False},
            "ports": ports,
            "due_ports": ports,
            "cluster_ports": ports,
            "former": {"type": "str", "default": ""},
            "successors": {"type": "list", "elements": "str", "default": []},
            "connections_wait": {"type": "int", "default": 0},
            "wait": {"type": "int", "default": 0},
            "listen": {"type": "float", "default": 1.5},
        }
    )
    manager = Manager(module)
    try:
        result = getattr(manager, module.params["operation"])()
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error, "network"), changes=manager.changes)
    module.exit_json(changed=bool(manager.changes), changes=manager.changes, **result)


if __name__ == "__main__":
    main()
