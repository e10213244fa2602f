"""A swarm in memory whose nodes have volumes and guards. tests/engines tries the same on real engines."""

import collections
import copy
import json

from ansible.module_utils.swarm.base.placement import lasting_mounts
from ansible.module_utils.swarm.base.service import MISSING_PATH
from ansible.module_utils.swarm.data.guard_run import Guarding, bound_paths
from ansible.module_utils.swarm.data.pin_command import PinCommand
from ansible.module_utils.swarm.data.record import read_record
from ansible.module_utils.swarm.looks.data_watch import DataWatch
from ansible.module_utils.swarm.looks.workloads import Listing, by_service, slim, workloads_of
from data_world import DataSwarm
from swarm_jobs import members, put_back, take_out

PLAIN = {"path": "", "share": "", "empty": False, "data": True, "mount_point": "/"}


class GuardSwarm(DataSwarm):
    """`made` has the node and the name of each volume that a task has started empty on.

    Swarm's own choice of a node changes only if it `counts_failures`.
    """

    def __init__(self, *nodes):
        self.volumes, self.binds, self.boots, self.made = {}, collections.defaultdict(dict), collections.Counter(), []
        self.notes, self.counts_failures = {}, False
        super().__init__(*nodes)

    def join(self, name, node_id=None):
        super().join(name, node_id)
        self.volumes[node_id or name] = {}

    def add(self, name, places, mount=None, previous="v0", stays=False, container=None, **settings):
        spec = super().add(name, places, mount, previous, stays, container, **settings)
        for task in self.wanted(name):
            self.mount(task)
        self.made.clear()
        self.settle()
        return spec

    @staticmethod
    def names_of(task):
        return [
            one["Source"].replace("{{.Task.Slot}}", str(task["Slot"]))
            for one in lasting_mounts(task["Spec"])
            if one["Type"] == "volume" and "VolumeOptions" not in one
        ]

    def mount(self, task):
        for path in (one["Source"] for one in lasting_mounts(task["Spec"]) if one["Type"] == "bind"):
            if self.binds[task["NodeID"]].get(path, {"empty": True})["empty"]:
                self.binds[task["NodeID"]].setdefault(path, {}).update(PLAIN, path=path)
                self.made.append((task["NodeID"], path))
        for name in (one for one in self.names_of(task) if one not in self.volumes[task["NodeID"]]):
            self.volumes[task["NodeID"]][name] = dict(PLAIN, born=int(self.clock.now), filled=True, for_task=True)
            self.made.append((task["NodeID"], name))

    def advance(self, task):
        if task["Status"]["State"] == "starting" and self.clock.now >= task["Due"]:
            guards = [self.volumes[task["NodeID"]].get(name, {}).get("guard") for name in self.names_of(task)]
            if any(guards):
                self.stop(
                    task["ID"],
                    "failed to mount local volume: mount /proc/clusterctl-guard/the-data-is-on-%s:/x"
                    % max(filter(None, guards)),
                )
                return
            binds = [one["Source"] for one in lasting_mounts(task["Spec"]) if one["Type"] == "bind"]
            for path in (one for one in binds if "guard" in self.binds[task["NodeID"]].get(one, {})):
                self.end(task, "rejected", 'invalid mount config for type "bind": ' + MISSING_PATH + path)
                self.restart(task)
                return
            self.mount(task)
        super().advance(task)

    def avoids(self, node, task):
        alike = (one for one in self.tasks if all(one[key] == task[key] for key in ("ServiceID", "SpecVersion")))
        failed = (one for one in alike if one["NodeID"] == node and one["Status"]["State"] in ("failed", "rejected"))
        return self.counts_failures and len(list(failed)) >= 5

    def fix_folder(self, path):
        """It is a mount point on each node, so no guard can stand."""
        for node in self.nodes:
            self.binds[node].setdefault(path, dict(PLAIN, path=path, empty=True)).update(fixed="system")

    def homes_of(self, name):
        return {
            node: sorted(claim.users) for node, claim in read_record(self).sources[name].claims.items() if claim.users
        }

    def remove(self, name):
        del self.services[name]
        self.tasks[:] = [task for task in self.tasks if task["ServiceID"] != name]

    def guards(self, name="data"):
        return " ".join(
            node for node in self.nodes if "guard" in {**self.volumes[node], **self.binds[node]}.get(name, {})
        )

    def folders(self, node):
        """Each node has an empty folder at any path that a service binds."""
        paths = bound_paths(self.get("/services"), read_record(self))
        return {**{path: dict(PLAIN, path=path, empty=True) for path in paths}, **copy.deepcopy(self.binds[node])}

    def storage(self, nodes=None):
        ready = (
            nodes.split() if nodes else [key for key, node in self.nodes.items() if node["Status"]["State"] == "ready"]
        )
        return {
            node: {
                "root": "/var/lib/docker",
                "volumes": copy.deepcopy(self.volumes[node]),
                "binds": self.folders(node),
                **({"claims": copy.deepcopy(self.notes[node])} if self.notes.get(node) else {}),
                "up_since": self.boots[node],
                "containers": [],
            }
            for node in ready
        }

    def carry_out(self, node, order):
        def listed(name):
            return (self.binds if name.startswith("/") else self.volumes)[node]

        self.notes[node] = json.loads(json.dumps(order["note"]))
        for name in order["aside"]:
            listed(name)[name + ".old"] = listed(name).pop(name)
        for name in order["lift"]:
            del listed(name)[name]
        for name, text in order["place"].items():
            if listed(name).get(name, {"empty": True})["empty"]:
                listed(name)[name] = dict(PLAIN, empty=True, guard=text)

    def renew(self, mode="on", nodes=None, leave_data=(), backed_up=()):
        params = {
            "mode": mode,
            "lead": True,
            "leave_data": leave_data,
            "managed": list(self.nodes),
            "backed_up": backed_up,
        }
        planned = Guarding(self, dict(params, storage=self.storage(nodes))).plan()
        for node, order in planned["orders"].items():
            self.carry_out(node, order)
        Guarding(self, dict(params, storage=self.storage(nodes))).plan()
        return planned["notices"]

    def keep_guards(self, mode="on", leave_data=(), backed_up=(), after_survey=lambda: None):
        """Does what guards.yml does."""
        params = {"storage": {}, "leave_data": leave_data, "backed_up": backed_up}
        params["as_of"] = Guarding(self, params).ask()["as_of"]
        notices = self.renew(mode, leave_data=leave_data, backed_up=backed_up)
        after_survey()
        notices += Guarding(self, dict(params, storage=self.storage())).lead()["notices"]
        self.settle()
        return notices

    def take_out(self, nodes, **options):
        return take_out(self, nodes, storage=self.storage(nodes), **options)

    def put_back(self, nodes, **options):
        self.renew("keep", nodes)
        return put_back(self, nodes, storage=self.storage(nodes), **options)

    def pin(self, name, to="", empty=False):
        params = {"services": name.split(), "to": members(to), "empty": empty, "wait": 90}
        self.renew()
        homes = PinCommand(self, dict(params, storage=self.storage())).choose()
        self.renew()
        notices = PinCommand(self, dict(params, storage=self.storage(), **homes)).pin()["notices"]
        self.renew()
        return notices

    def look(self, mode="on", storage=None, backed_up=()):
        """The daemon keeps the last report of a node that is down."""
        storage = self.storage(" ".join(self.nodes)) if storage is None else storage
        listing = Listing(
            self.get("/nodes"),
            self.get("/services"),
            by_service(list(map(slim, self.get("/tasks")))),
            read_record(self),
        )
        fleet = {
            key: {"name": key, "storage": json.dumps(storage[key]) if key in storage else ""} for key in self.nodes
        }
        found = DataWatch().added_to(
            workloads_of(listing), listing, fleet, 60, {"guards": mode, "backed_up": backed_up}
        )
        assert "data_failure" not in found, found
        return found

    def risks(self, mode="on"):
        return {one["kind"]: one for one in self.look(mode)["risks"]}
