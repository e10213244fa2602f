"""A small swarm in memory, with a clock of its own.

It follows the rules of swarmkit that moving tasks relies on; the lab tries the real one.
"""

import collections
import copy
import itertools
import json
import sys
import time

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.swarm.base.placement import at, satisfies
from ansible.module_utils.swarm.base.service import idle_nodes, services_of

START_SECONDS = 5


def definition(name="web", replicas=2, labels=None, update=None, **template):
    """Without `replicas` the service is global."""
    spec = {
        "Name": name,
        "Labels": labels or {},
        "Mode": {"Replicated": {"Replicas": replicas}} if replicas else {"Global": {}},
        "TaskTemplate": {"ContainerSpec": {"Image": "v1"}, "Placement": {}, **template},
    }
    return dict(spec, UpdateConfig=update) if update else spec


class Killed(Exception):
    """The run breaks off here."""


class Clock:
    """Stands for the module `time`. While a run sleeps, the swarm acts."""

    strptime, strftime, gmtime = map(staticmethod, (time.strptime, time.strftime, time.gmtime))

    def __init__(self, swarm):
        self.swarm, self.now, self.events = swarm, 1_800_000_000.0, []

    def time(self):
        return self.now

    monotonic = time

    def install(self, monkeypatch):
        for name, module in list(sys.modules.items()):
            if name.startswith(("ansible.module_utils.swarm", "ansible.module_utils.clusterctl_swarm")) and hasattr(
                module, "time"
            ):
                monkeypatch.setattr(module, "time", self)

    def stamp(self):
        return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(self.now)) + ".%dZ" % (self.now % 1 * 10)

    def after(self, seconds, event):
        self.events.append((self.now + seconds, event))

    def sleep(self, seconds):
        self.now += seconds
        due, self.events = [event for when, event in self.events if when <= self.now], [
            pair for pair in self.events if pair[0] > self.now
        ]
        for event in due:
            event()
        self.swarm.act()


class Swarm:
    """`running` has the numbers of healthy tasks that each service has had, and `started` those of its tasks that were
    starting or healthy.
    """

    def __init__(self, *nodes):
        self.nodes, self.configs, self.index = {}, {}, 0
        for name in nodes:
            self.join(name)
        self.services, self.tasks, self.clock = {}, [], Clock(self)
        self.running, self.started = collections.defaultdict(set), collections.defaultdict(set)
        self.posts_until_killed, self.task_numbers = None, itertools.count()

    # ---- what tests do and ask ----------------------------------------------------------------

    def join(self, name, node_id=None):
        self.nodes[node_id or name] = {
            "ID": node_id or name,
            "Version": {"Index": 1},
            "Description": {"Hostname": name},
            "Status": {"State": "ready"},
            "Spec": {"Availability": "active", "Labels": {}, "Role": "worker"},
        }

    def next_version(self):
        """All services share one count."""
        self.index += 1
        return {"Index": self.index}

    def create(self, spec, places, previous=None):
        """`places` names the node of each task. `previous` is the image of an earlier deploy."""
        service = self.services[spec["Name"]] = {
            "ID": spec["Name"],
            "Version": self.next_version(),
            "Writes": 1,
            "CreatedAt": self.clock.stamp(),
            "Spec": copy.deepcopy(spec),
        }
        if previous:
            service["PreviousSpec"] = dict(
                spec, TaskTemplate=dict(spec["TaskTemplate"], ContainerSpec={"Image": previous})
            )
        for slot, node in enumerate(places.split(), 1):
            self.add_task(service, slot if "Replicated" in spec["Mode"] else 0, node, "running")
        return self.workload(spec["Name"])

    def deploy(self, spec):
        service = self.services[spec["Name"]]
        service.update(
            PreviousSpec=service["Spec"],
            Spec=copy.deepcopy(spec),
            Version=self.next_version(),
            Writes=service["Writes"] + 1,
            UpdateStatus={},
            UpdatedAt=self.clock.stamp(),
        )

    def stop(self, task_id, error="task: non-zero exit (143)"):
        (task,) = (one for one in self.tasks if one["ID"] == task_id)
        self.end(task, "failed", error)
        self.restart(task)
        self.count()

    def workloads(self):
        return services_of(self.get("/services"), self.get("/tasks"), idle_nodes(self.get("/nodes")))

    def workload(self, name):
        return next(one for one in self.workloads() if one.name == name)

    def places(self, name):
        return " ".join(sorted(task["NodeID"] for task in self.wanted(name) if task["Status"]["State"] == "running"))

    def settle(self):
        for _second in range(60):
            self.clock.sleep(1)

    # ---- the engine's API ---------------------------------------------------------------------

    @staticmethod
    def version():
        return {"ApiVersion": "1.41"}

    def get(self, path, query=None, **_options):
        kind, _slash, key = path[1:].partition("/")
        if key:
            if key not in getattr(self, kind):
                raise EngineError("not found", 404)
            return copy.deepcopy(getattr(self, kind)[key])
        values = {
            "id": lambda one: [one["ID"]],
            "node": lambda one: [one["NodeID"]],
            "service": lambda one: [one["ServiceID"]],
            "label": lambda one: one["Spec"]["Labels"],
            "desired-state": lambda one: [one["DesiredState"]],
        }
        filters = json.loads((query or {}).get("filters", "{}"))
        listed = self.tasks if kind == "tasks" else getattr(self, kind).values()
        return json.loads(
            json.dumps(
                [one for one in listed if all(set(values[name](one)) & set(wanted) for name, wanted in filters.items())]
            )
        )

    def delete(self, path):
        del self.configs[path.removeprefix("/configs/")]

    def post(self, path, body, query=None):
        if path == "/configs/create":
            self.configs[body["Name"]] = {"ID": body["Name"], "Version": {"Index": 1}, "Spec": body}
            return
        kind, key, _verb = path[1:].split("/")
        if query["version"] != self.get(f"/{kind}/{key}")["Version"]["Index"]:
            raise EngineError("update out of sequence", 500)
        if kind == "configs":
            self.configs[key]["Spec"] = copy.deepcopy(body)
            return
        if kind == "services":
            self.deploy(body)
        else:
            self.nodes[key]["Spec"] = copy.deepcopy(body)
            self.enforce_constraints(key)
        self.act()
        if self.posts_until_killed is not None:
            self.posts_until_killed -= 1
            if self.posts_until_killed == 0:
                raise Killed()

    # ---- orchestrator and scheduler -----------------------------------------------------------

    def wanted(self, name):
        return [task for task in self.tasks if task["ServiceID"] == name and task["DesiredState"] == "running"]

    def add_task(self, service, slot, node="", state="pending"):
        self.tasks.append(
            {
                "ID": "t%03d" % next(self.task_numbers),
                "ServiceID": service["ID"],
                "Slot": slot,
                "NodeID": node,
                "DesiredState": "running",
                "Spec": copy.deepcopy(service["Spec"]["TaskTemplate"]),
                "Status": {"State": state},
                "SpecVersion": service["Version"]["Index"],
                "CreatedAt": self.clock.stamp(),
                "UpdatedAt": self.clock.stamp(),
            }
        )

    def end(self, task, state="shutdown", error="", desired="shutdown"):
        task.update(DesiredState=desired, Status={"State": state, "Err": error}, UpdatedAt=self.clock.stamp())

    def restart(self, task):
        self.add_task(self.services[task["ServiceID"]], task["Slot"])

    def fits(self, template, node):
        return all(satisfies(self.nodes[node], one) for one in at(template, "Placement.Constraints") or [])

    def enforce_constraints(self, node):
        """Each update of an active node stops its tasks that break the present constraints of their service."""
        for service in self.services.values() if self.nodes[node]["Spec"]["Availability"] == "active" else []:
            for task in (
                one
                for one in self.wanted(service["ID"])
                if one["NodeID"] == node and not self.fits(service["Spec"]["TaskTemplate"], node)
            ):
                self.end(task)
                self.add_task(service, task["Slot"])

    def has_left(self, node):
        return node not in self.nodes or node in idle_nodes([self.nodes[node]])

    def act(self):
        for service in self.services.values():
            for task in self.wanted(service["ID"]):
                if task["NodeID"] and self.has_left(task["NodeID"]):
                    self.end(task)
                    if task["Slot"]:
                        self.restart(task)
            if "Replicated" in service["Spec"]["Mode"]:
                self.scale(service)
                self.update(service)
            for task in self.wanted(service["ID"]):
                self.advance(task)
        self.count()

    def count(self):
        for name in self.services:
            self.running[name].add(len(self.places(name).split()))
            self.started[name].add(len(self.wanted(name)))

    def scale(self, service):
        while True:
            tasks = self.wanted(service["ID"])
            slots, replicas = {task["Slot"] for task in tasks}, service["Spec"]["Mode"]["Replicated"]["Replicas"]
            if len(slots) == replicas:
                return
            if len(slots) < replicas:
                self.add_task(service, min(set(range(1, replicas + 1)) - slots))
                continue
            counts = collections.Counter(task["NodeID"] for task in tasks)
            self.end(
                max(
                    tasks,
                    key=lambda task, counts=counts: (task["Status"]["State"] != "running", counts[task["NodeID"]]),
                ),
                desired="remove",
            )

    def is_outdated(self, task, service):
        """A task whose node fits a new placement stays."""
        template = service["Spec"]["TaskTemplate"]
        if task["Spec"] == template:
            return False
        is_moved = not task["NodeID"] or not self.fits(template, task["NodeID"])
        return (
            is_moved
            or dict(task["Spec"], Placement={}) != dict(template, Placement={})
            or task.get("HiddenLogin")
            and task["Spec"].get("Placement") != template.get("Placement")
        )

    def update(self, service):
        """A slot keeps a task that is up to date, or gets a new one.

        With start-first, the others end once that runs.
        """
        template, config = service["Spec"]["TaskTemplate"], service["Spec"].get("UpdateConfig") or {"Parallelism": 1}
        version, slots, outdated = service["Version"]["Index"], collections.defaultdict(list), []
        for task in self.wanted(service["ID"]):
            slots[task["Slot"]].append(task)
        assert "Placement" in template or not any(
            "Placement" in tasks[0]["Spec"] for tasks in slots.values()
        ), "the leader would crash"
        if service.get("Reconciled") == version:  # Only a write starts the updater.
            return
        for tasks in slots.values():
            good = next((task for task in tasks if not self.is_outdated(task, service)), None)
            if good and (good["Status"]["State"] == "running" or good["SpecVersion"] != version):
                for task in (one for one in tasks if one is not good):
                    self.end(task)
            outdated += [] if good else [tasks]
        busy = sum(
            task["Status"]["State"] != "running" and task.get("ByUpdate") == version
            for task in self.wanted(service["ID"])
        )
        if outdated and not service.get("UpdateStatus"):
            service["UpdateStatus"] = {"StartedAt": self.clock.stamp()}
        for tasks in outdated[: (config["Parallelism"] or len(slots)) - busy]:
            for task in tasks if config.get("Order") != "start-first" else []:
                self.end(task)
            self.add_task(service, tasks[0]["Slot"])
            self.tasks[-1]["ByUpdate"] = version
        service["Reconciled"] = None if outdated or busy else version
        if outdated or busy or service.get("UpdateStatus"):
            service["UpdateStatus"]["State"] = "updating" if outdated or busy else "completed"

    def avoids(self, _node, _task):
        return False

    def advance(self, task):
        """The scheduler forgets a task of an older version of its service once it has found no node for it."""
        if not task["NodeID"] and not task.get("Forgotten"):
            own = collections.Counter(one["NodeID"] for one in self.wanted(task["ServiceID"]))
            total = collections.Counter(one["NodeID"] for one in self.tasks if one["DesiredState"] == "running")
            free = [
                name
                for name, node in self.nodes.items()
                if node["Spec"]["Availability"] == "active"
                and self.fits(task["Spec"], name)
                and not self.has_left(name)
                and own[name] < (at(task["Spec"], "Placement.MaxReplicas") or float("inf"))
            ]
            task.update(
                NodeID=min(free, key=lambda name: (self.avoids(name, task), own[name], total[name]), default=""),
                Due=self.clock.now + START_SECONDS,
                Status={"State": "starting"} if free else {"State": "pending", "Err": "no suitable node"},
                Forgotten=not free and task["SpecVersion"] < self.services[task["ServiceID"]]["Version"]["Index"],
            )
        elif task["Status"]["State"] == "starting" and self.clock.now >= task["Due"]:
            task.update(Status={"State": "running"}, UpdatedAt=self.clock.stamp())
