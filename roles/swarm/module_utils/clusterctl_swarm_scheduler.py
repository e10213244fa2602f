"""What the scheduler may put on a member, and the waiting until a drained one is empty."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import time

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_placement import Drain
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import member
from ansible.module_utils.clusterctl_swarm_lock import restart_problem
from ansible.module_utils.clusterctl_swarm_manager import Manager, entries_of
from ansible.module_utils.clusterctl_tasks import blockers, excerpt, held_slots, in_one_line, is_live, slot_of
from ansible.module_utils.swarm_changes import Changes
from ansible.module_utils.swarm_mover import pause_after
from ansible.module_utils.swarm_service import idle_nodes, services_of
from ansible.module_utils.swarm_ways import forecast

REPORT_PAUSE = 2  # seconds before a call of vacate reports, so that a quick drain needs only one call


class Scheduler(Manager):
    def listed(self):
        """The entry of the one member this is about; of several the one that is there."""
        wanted = self.params["members"][0]
        found = self.find(wanted)
        if not found:
            raise Problem("the cluster does not list %s (%s)" % (wanted.get("name"), ", ".join(wanted.get("ids") or []) or wanted.get("addr")))
        return sorted(found, key=lambda m: m["state"] != "ready")[0]

    def is_no_member(self):
        """Whether no entry has the node's id, name or address. One that has any of them may be the node, and run its tasks."""
        wanted = self.params["members"][0]
        members = self.wait_for("the list of members", self.members)
        return not any(m["id"] in (wanted.get("ids") or []) or m["name"] == wanted.get("name") or m["addr"] == wanted.get("addr") for m in members)

    def tasks(self, **filters):
        return self.engine.get("/tasks", {"filters": json.dumps(filters)}, timeout=60)

    def foresee(self) -> dict:
        """Predicts each of the drains by itself. A node that is down has no findings, because its tasks are lost already."""
        nodes, services, tasks = self.nodes(), self.engine.get("/services", timeout=60), self.tasks(**{"desired-state": ["running"]})
        members = [member(node) for node in nodes]
        # Only the history of a slot shows how many of its restarts are used up.
        limited = [one["ID"] for one in services if (one["Spec"]["TaskTemplate"].get("RestartPolicy") or {}).get("MaxAttempts")][:200]
        history = self.tasks(service=limited, **{"desired-state": ["shutdown"]}) if limited else []
        workloads = services_of(services, tasks + history, idle_nodes(nodes))
        findings, stranded = [], set()
        for group in self.params["drains"]:
            entries = [(wanted["name"], entry) for wanted in group for entry in entries_of(wanted, members)]
            drain = Drain(nodes, services, tasks, {entry["id"] for _name, entry in entries})
            findings += [found for name, entry in entries if entry["state"] == "ready" for found in drain.findings(entry["id"], name)]
            stuck = {one.task["ServiceID"] for one in drain.stuck}
            stranded |= stuck
            movable, ids = [one for one in workloads if one.id not in stuck], {entry["id"] for _name, entry in entries}
            for name, entry in entries:
                findings += forecast(movable, {"id": entry["id"], "name": name}, ids, self.params.get("change_services", False), self.params.get("abrupt", False))
        return {"findings": findings, "stranded": sorted(stranded)}

    def predict(self) -> dict:
        try:
            return {"prediction": {"v": 1, "findings": self.foresee()["findings"]}}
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
            if found["code"] == "cannot_move" and not p["accept_downtime"] and not (found["alone"] and p["accept_no_place"]):
                raise Problem("; ".join(filter(None, [found["message"], found.get("hint")])))
        # The result of the drain says what has become of the other findings.
        return {"findings": [found for found in findings if found["code"] not in ("will_interrupt", "loses_rollback")], "stranded": foreseen["stranded"]}

    def schedule(self):
        if self.params.get("if_listed") and self.is_no_member():
            return {"listed": False, "availability": self.params["availability"], "slots": []}
        entry = self.wait_for("the list of members", self.listed)
        slots = held_slots(self.tasks(node=[entry["id"]]), entry["id"])
        # A drain that broke off may have left constraints against this node. Once it is active, swarm stops all tasks that break them.
        if not self.check:
            Changes(self.engine, self.changes).undo_all(entry["id"])
        if entry["availability"] != self.params["availability"]:
            self.set_spec(entry["id"], Availability=self.params["availability"])
        now = entry if self.check else self.listed()
        return {"before": entry["availability"], "availability": now["availability"], "slots": slots}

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
        ill = self.params.get("ill", [])
        tasks = [t for t in tasks if slot_of(t) not in ill or (t.get("NodeID") == entry["id"] and is_live(t))]
        return blockers(entry, tasks, services, self.params["slots"], self.params.get("stranded", []), self.params.get("accept_downtime", False))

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
                raise Problem("not drained after %d s: %s" % (self.params["wait"], in_one_line(lines)))
            if reported is not None and time.time() - began >= REPORT_PAUSE and excerpt(lines) != reported:
                return {"left": excerpt(lines)}
            time.sleep(pause_after(began))
        return {}
