"""A swarm in memory whose nodes have volumes and guards. tests/engines tries the same on real engines."""

import collections
import copy
import json

from ansible.module_utils.swarm.base.placement import lasting_mounts
from ansible.module_utils.swarm.data.guard_orders import Guarding
from ansible.module_utils.swarm.data.pin_command import PinCommand
from ansible.module_utils.swarm.data.volume_map import read_map
from ansible.module_utils.swarm.looks.data_watch import DataWatch
from ansible.module_utils.swarm.looks.workloads import Listing, by_service, slim, workloads_of
from data_world import DataSwarm
from swarm_jobs import members, put_back, take_out

PLAIN = {"path": "", "share": "", "empty": False, "data": True, "mount_point": "/"}


class GuardSwarm(DataSwarm):
    """`made` has the node and the name of each volume that a task has started empty on.

    Swarm's own choice of a node never changes here.
    """

    def __init__(self, *nodes):
        self.volumes, self.binds, self.boots, self.made = {}, collections.defaultdict(dict), collections.Counter(), []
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
                self.binds[task["NodeID"]][path] = dict(PLAIN, path=path)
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
            self.mount(task)
        super().advance(task)

    def guards(self, name="data"):
        return " ".join(node for node in self.nodes if "guard" in self.volumes[node].get(name, {}))

    def storage(self, nodes=None):
        ready = (
            nodes.split() if nodes else [key for key, node in self.nodes.items() if node["Status"]["State"] == "ready"]
        )
        return {
            node: {
                "root": "/var/lib/docker",
                "volumes": copy.deepcopy(self.volumes[node]),
                "binds": copy.deepcopy(self.binds[node]),
                "up_since": self.boots[node],
                "containers": [],
            }
            for node in ready
        }

    def carry_out(self, node, order):
        volumes = self.volumes[node]
        for name in (one for one in order["aside"] if volumes.get(one, {}).get("filled")):
            volumes[name + ".old"] = volumes.pop(name)
        for name in order["lift"]:
            del volumes[name]
        for name, text in order["place"].items():
            if volumes.get(name, {"empty": True})["empty"]:
                volumes[name] = dict(PLAIN, empty=True, guard=text)

    def renew(self, mode="on", nodes=None, leave_data=()):
        params = {"mode": mode, "lead": True, "leave_data": leave_data, "managed": list(self.nodes)}
        for node, order in Guarding(self, dict(params, storage=self.storage(nodes))).plan()["orders"].items():
            self.carry_out(node, order)
        Guarding(self, dict(params, storage=self.storage(nodes))).plan()

    def keep_guards(self, mode="on", leave_data=(), backed_up=()):
        """Does what guards.yml does."""
        self.renew(mode, leave_data=leave_data)
        notices = Guarding(self, {"storage": self.storage(), "leave_data": leave_data, "backed_up": backed_up}).lead()[
            "notices"
        ]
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
            self.get("/nodes"), self.get("/services"), by_service(list(map(slim, self.get("/tasks")))), read_map(self)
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
