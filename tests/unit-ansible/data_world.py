"""A swarm in memory that knows where its tasks have written, and checks the rule for data each time it acts."""

import collections

from ansible.module_utils.swarm.base.pin import PIN_LABEL, has_own_pin, without_pin
from swarm_world import Swarm, definition

NFS = {"VolumeOptions": {"DriverConfig": {"Options": {"type": "nfs"}}}}


def volume(source="data", **more):
    return {"Type": "volume", "Source": source, "Target": "/data", **more}


def bind(source, **more):
    return {"Type": "bind", "Source": source, "Target": "/data", **more}


class DataSwarm(Swarm):
    """`homes` has the machine of each slot, for the services that must stay.

    `alone` names those that must never run a slot twice.
    """

    def __init__(self, *nodes):
        super().__init__(*nodes)
        self.homes, self.alone, self.interchangeable = {}, set(), set()

    def add(self, name, places, mount=None, previous="v0", stays=True, container=None, **settings):
        """By default the service has a local volume and was deployed twice. Returns its definition."""
        container = {"Image": "v1", "Mounts": [mount or volume()], **(container or {})}
        spec = definition(name, len(places.split()), ContainerSpec=container, **settings)
        self.create(spec, places, previous)
        self.alone.add(name)
        if stays:
            self.homes[name] = dict(enumerate(places.split(), 1))
        return spec

    def count(self):
        super().count()
        for name, service in self.services.items():
            placed = [
                (task["Slot"], self.nodes[task["NodeID"]]["Description"]["Hostname"])
                for task in self.wanted(name)
                if task["NodeID"]
            ]
            assert name not in self.alone or len(dict(placed)) == len(
                placed
            ), f"two tasks of one slot of {name} run: {placed}"
            if name in self.homes:
                extra = collections.Counter(node for _slot, node in placed) - collections.Counter(
                    self.homes[name].values()
                )
                extra = set(extra) - set(self.homes[name].values()) if name in self.interchangeable else extra
                swapped = "Task.Slot" in str(service["Spec"]) and not set(placed) <= set(self.homes[name].items())
                assert (
                    not extra and not swapped
                ), f"{name} starts away from its data: {placed}, instead of {self.homes[name]}"

    def switch(self, nodes, state):
        for node in nodes.split():
            self.nodes[node]["Status"]["State"] = state
        self.settle()

    def assert_as_deployed(self, *specs):
        """Only the pins and their labels may be left of our work."""
        for spec in specs:
            now = self.services[spec["Name"]]["Spec"]
            assert without_pin(now) == without_pin(spec), now
            assert len(self.places(spec["Name"]).split()) == spec["Mode"]["Replicated"]["Replicas"]
        assert "clusterctl." not in str(self.nodes).replace(PIN_LABEL, "")

    def is_pinned(self, name):
        return has_own_pin(self.services[name]["Spec"])

    def labelled(self, name):
        return " ".join(key for key, node in self.nodes.items() if PIN_LABEL + name in node["Spec"]["Labels"])

    def images(self, name):
        """Returns the present image and that of the rollback version."""
        return [self.services[name][key]["TaskTemplate"]["ContainerSpec"]["Image"] for key in ("Spec", "PreviousSpec")]
