"""What the scheduler may put on a member, and the waiting until a drained one is empty."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import time

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.membership.autolock import restart_problem
from ansible.module_utils.clusterctl_swarm_manager import Manager, entries_of
from ansible.module_utils.clusterctl_tasks import blockers, excerpt, held_slots, in_one_line, is_live, slot_of, state_of
from ansible.module_utils.swarm.drain.destinations import why_rejected
from ansible.module_utils.swarm.drain.foresight import foresee, read_rule
from ansible.module_utils.swarm.data.absence import keep
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.drain.stepper import pause_after
from ansible.module_utils.swarm.base.anonymous import require_none
from ansible.module_utils.swarm.base.nodes import is_ready
from ansible.module_utils.swarm.base.releases import CODE as FAILED_RELEASE, failed_release
from ansible.module_utils.swarm.data.revival import Dependants, revive_drained
from ansible.module_utils.swarm.base.service import PAUSED_LABEL, UNGUARDED_LABEL, services_of
from ansible.module_utils.swarm.data.alarms import check_return, unguarded_losses
from ansible.module_utils.swarm.data.record import end_absence, read_record
from ansible.module_utils.swarm.data.task_waits import FORGOTTEN_SECONDS

REPORT_PAUSE = 2  # seconds before a call of vacate reports, so that a quick drain needs only one call
RESTART_SECONDS = 3 * 3600  # for so long, other jobs leave the wait for a node that restarts without a drain


class Scheduler(Manager):
    def listed(self):
        """The entry of the one member this is about; of several the one that is there."""
        wanted = self.params["members"][0]
        found = self.find(wanted)
        if not found:
            raise Problem("the cluster does not list %s (%s)" % (wanted.get("name"), ", ".join(wanted.get("ids") or []) or wanted.get("addr")), "not_in_swarm")
        return sorted(found, key=lambda m: m["state"] != "ready")[0]

    def is_no_member(self):
        """Whether no entry has the node's id, name or address. One that has any of them may be the node, and run its tasks."""
        wanted = self.params["members"][0]
        members = self.wait_for("the list of members", self.members)
        return not any(m["id"] in (wanted.get("ids") or []) or m["name"] == wanted.get("name") or m["addr"] == wanted.get("addr") for m in members)

    def tasks(self, **filters):
        return self.engine.get("/tasks", {"filters": json.dumps(filters)}, timeout=60)

    def foresee(self, predicts: bool = False) -> dict:
        return foresee(self.engine, self.params, predicts)

    def predict(self) -> dict:
        try:
            return {"prediction": {"v": 1, **{key: value for key, value in self.foresee(True).items() if key != "stranded"}}}
        except EngineError as error:
            return {"prediction": {"v": 1, "error": str(error)}}

    def before_drain(self) -> dict:
        """Fails if the drain would stop tasks whose downtime is not accepted, or if the restart after it would lock the manager."""
        p, name = self.params, self.params["members"][0]["name"]
        problem = restart_problem(self.engine, p["unlock_key"].strip(), name) if p["restarts"] else {}
        if problem:
            raise Problem(problem["message"])
        foreseen = self.wait_for("the list of tasks", self.foresee)
        findings = [found for found in foreseen["findings"] if found["node"] == name]
        for found in findings:
            accepted = p["accept_downtime"] or (found.get("alone") and p["accept_no_place"])
            if {"leaves_data": True, "cannot_move": not accepted, FAILED_RELEASE: not p.get("force")}.get(found["code"]):
                raise Problem("; ".join(filter(None, [found["message"], found.get("hint")])), found["code"])
        # The result of the drain says what has become of the other findings.
        told = [found for found in findings if found["code"] not in ("will_interrupt", "not_gentle", "loses_rollback", "nodes_unseen")]
        return {"findings": told, "stranded": foreseen["stranded"]}

    def availability(self) -> dict:
        return {"availability": self.wait_for("the list of members", self.listed)["availability"]}

    def schedule(self):
        if self.params.get("if_listed") and self.is_no_member():
            return {"listed": False, "availability": self.params["availability"], "slots": []}
        entry = self.wait_for("the list of members", self.listed)
        slots = held_slots(self.tasks(node=[entry["id"]]), entry["id"])
        pins, wanted = self.pins(), self.params["availability"]
        absent = read_record(self.engine).absent
        was_away = entry["availability"] == "drain" or entry["id"] in absent
        if not self.check:
            self.prepare_services(pins, entry, absent)
        dependants = Dependants(pins, {entry["id"]}) if wanted == "active" and was_away and not self.check else None
        if self.listed()["availability"] != wanted:
            self.set_spec(entry["id"], Availability=wanted)
        if wanted != "drain" and not self.check:
            if entry["availability"] == "drain":
                revive_drained(pins, entry["id"])
            pins.settle()
        if dependants:
            dependants.revive(self.params["wait"])
        if wanted != "drain" and not self.check and was_away:
            self.check_data(pins, {entry["id"]}, absent)
        now = entry if self.check else self.listed()
        return {"before": entry["availability"], "availability": now["availability"], "slots": slots, "notices": pins.warnings}

    def check_data(self, pins, back: set, absent: dict) -> None:
        """A node that is not back stays absent."""
        rule = pins.read_unmoved()
        back = {node for node in back if is_ready(rule.nodes.get(node))}
        pins.warnings += check_return(rule, {node: absent[node] for node in back if node in absent})
        if back & set(absent):
            end_absence(self.engine, back)

    def prepare_services(self, pins, entry: dict, absent: dict) -> None:
        node, wanted, returns = entry["id"], self.params["availability"], self.params.get("absence") == "returns"
        # A drain that broke off may have left constraints against this node. Once it is active, swarm stops all tasks that break them.
        pins.undo_all(node)
        if wanted == "drain":
            keep(pins, {node}, drains=True)
        else:
            rule = pins.keep_pins()
            if entry["availability"] == "drain" and node in absent and unguarded_losses(rule, node):
                raise Problem(unguarded_losses(rule, node), "data_missing")
        if (entry["availability"], wanted) == ("pause", "active"):
            pins.nodes.require_changeable(node)
        if wanted == "pause" and entry.get("paused_by_drain"):  # This pause is the owner's now.
            pins.nodes.edit(node, {PAUSED_LABEL: None, UNGUARDED_LABEL: None})
        # A paused node would not take back the tasks that wait for it.
        if (entry["availability"], wanted) != ("drain", "pause") or not returns:
            return
        if self.params.get("stranded") or node in absent:
            self.set_spec(node, Availability="active")
            time.sleep(FORGOTTEN_SECONDS)
            pins.settle()

    def hold(self) -> dict:
        """Keeps the services with their data while the members restart without a drain."""
        pins = self.pins()
        if not self.check:
            nodes = self.listed_ids()
            if any(seen.get("anonymous") for seen in (self.params.get("storage") or {}).values()):
                rule = read_rule(self.engine, self.params)
                require_none(rule.storage, rule.services, nodes, rule.leave_data, rule.name_of)
            keep(pins, nodes, seconds=RESTART_SECONDS)
            if not self.params.get("force"):  # This comes last, because a repair goes on after a hold that has failed.
                self.require_working_releases(nodes)
        return {"notices": pins.warnings}

    def require_working_releases(self, nodes: set) -> None:
        rule = read_rule(self.engine, self.params)
        for failed in filter(None, (failed_release(service, nodes) for service in rule.services)):
            raise Problem("%s; %s" % (failed.message(rule.name_of(failed.tasks[0]["NodeID"])), failed.cure), FAILED_RELEASE)

    def release(self) -> dict:
        pins = self.pins()
        if not self.check:
            back, absent = self.listed_ids(), read_record(self.engine).absent
            pins.settle()
            self.check_data(pins, back, absent)
        return {"notices": pins.warnings}

    def listed_ids(self) -> set:
        members = self.wait_for("the list of members", self.members)
        return {entry["id"] for wanted in self.params["members"] for entry in entries_of(wanted, members)}

    def blocking(self, entry):
        here = self.tasks(node=[entry["id"]])
        concerned = sorted(set(t["ServiceID"] for t in here if t.get("ServiceID")) | set(s.rsplit(".", 1)[0] for s in self.params["slots"]))
        if not concerned:
            return []
        services = dict((s["ID"], s) for s in self.engine.get("/services", {"filters": json.dumps({"id": concerned})}, timeout=60))
        tasks = self.tasks(service=sorted(services)) if services else []
        known = set(t["ID"] for t in tasks)
        # What runs on of a service that was removed meanwhile.
        tasks += [t for t in here if t["ID"] not in known]
        periodic = [one for one in services_of(list(services.values()), tasks, set()) if one.is_periodic]
        ill = self.params.get("ill", []) + [slot for service in periodic for slot in service.slots()]
        tasks = [t for t in tasks if slot_of(t) not in ill or (t.get("NodeID") == entry["id"] and is_live(t))]
        if any(state_of(task) == "rejected" for task in tasks):
            self.give_up_if_rejected(entry["id"], services_of(list(services.values()), tasks, {entry["id"]}))
        return blockers(entry, tasks, services, self.params["slots"], self.params.get("stranded", []), self.params.get("accept_downtime", False))

    def give_up_if_rejected(self, node: str, services: list) -> None:
        rule = DataRule(self.nodes(), services)
        for message in filter(None, (why_rejected(rule, service, {node}, self.params["slots"]) for service in services)):
            raise Problem(message, "task_rejected")

    def vacate(self):
        """Waits until nothing is left. With `reported` it returns earlier, once what is left differs from that."""
        began, reported = time.time(), self.params.get("reported")
        until = began + self.params["wait"] - self.params.get("waited", 0)
        while not self.check:
            try:
                lines = self.blocking(self.listed())
            except EngineError as error:  # the leader may change meanwhile
                lines = [str(error)]
            if not lines:
                break
            if time.time() >= until:
                raise Problem("not drained after %d s: %s" % (self.params["wait"], in_one_line(lines)), "drain_blocked")
            if reported is not None and time.time() - began >= REPORT_PAUSE and excerpt(lines) != reported:
                return {"left": excerpt(lines)}
            time.sleep(pause_after(began))
        return {}
