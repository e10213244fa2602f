"""A swarm in memory whose tasks can crash, be rejected, and use up their restart attempts."""

from data_world import DataSwarm

from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import seconds_of


class FailingSwarm(DataSwarm):
    """`crashes` has the seconds after which the tasks of a service exit with 1, and `rejects` the nodes that lack its
    image.
    """

    def __init__(self, *nodes):
        super().__init__(*nodes)
        self.crashes, self.rejects, self.dead = {}, {}, []

    def restart(self, task):
        """A drain counts as an attempt too."""
        alike = [
            one for one in self.tasks if all(one[key] == task[key] for key in ("ServiceID", "Slot", "SpecVersion"))
        ]
        if len(alike) > (at(task, "Spec.RestartPolicy.MaxAttempts") or len(alike)):
            self.dead.append(task)
        else:
            super().restart(task)

    def scale(self, service):
        """A slot without attempts gets a new task only if its last one breaks a new definition."""
        template = service["Spec"]["TaskTemplate"]
        dead = [task for task in self.dead if task["ServiceID"] == service["ID"]]
        for task in (one for one in dead if one["Spec"] != template and not self.fits(template, one["NodeID"])):
            self.dead.remove(task)
            self.add_task(service, task["Slot"])
        if not dead and not any(
            task["DesiredState"] == "ready" for task in self.tasks if task["ServiceID"] == service["ID"]
        ):
            super().scale(service)

    def advance(self, task):
        """The scheduler shuns a node that has rejected five tasks of the service."""
        name = task["ServiceID"]
        refusals = [
            one["NodeID"] for one in self.tasks if one["ServiceID"] == name and one["Status"]["State"] == "rejected"
        ]
        if task["NodeID"] in self.rejects.get(name, "").split() and self.clock.now >= task["Due"]:
            self.end(task, "rejected", "No such image: v1")
            self.restart(task)
        elif task["Status"]["State"] == "running" and self.clock.now - seconds_of(
            task["UpdatedAt"]
        ) >= self.crashes.get(name, float("inf")):
            self.stop(task["ID"], "task: non-zero exit (1)")
        else:
            super().advance(task)
            if refusals.count(task["NodeID"]) >= 5:
                task["NodeID"] = min(
                    (key for key, node in self.nodes.items() if node["Spec"]["Availability"] == "active"),
                    key=refusals.count,
                )

    def crash(self, name, times):
        for _time in range(times):
            self.stop(self.wanted(name)[0]["ID"], "task: non-zero exit (1)")
            self.settle()

    def rest(self, name):
        """The service's task ends well, and the next one waits out the restart delay on the same node."""
        (task,) = self.wanted(name)
        self.end(task, "complete")
        self.add_task(self.services[name], task["Slot"], task["NodeID"], "ready")
        self.tasks[-1]["DesiredState"] = "ready"
