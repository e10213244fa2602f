"""Stops all tasks of a swarm where they run, and starts them again on all nodes at once."""

import concurrent.futures
import time

from typing import Any, Dict, List, Set, Tuple

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_placement import at, listing, satisfies, written_mounts
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm_lock import restart_problem
from ansible.module_utils.clusterctl_swarm_manager import Manager, entries_of
from ansible.module_utils.clusterctl_tasks import is_live
from ansible.module_utils.swarm_changes import Changes, kept_off
from ansible.module_utils.swarm_service import ALLOW_CHANGE, Service, has_no_node, idle_nodes, services_of

Item = Dict[str, Any]

DEFAULT_GRACE, MARGIN = 10, 60  # seconds
START_SECONDS = 300
HOPELESS_SECONDS = 15  # A task that has had no node for so long is not waited for.


def finding(code: str, message: str, hint: str = "") -> Item:
    return {"service": "swarm", "code": code, "message": message, "hint": hint, "once": True}


def written_data(service: Service) -> List[Item]:
    return list(written_mounts(service.spec.get("TaskTemplate")))


def nodes_without_data(service: Service, nodes: List[Item]) -> List[str]:
    """Returns the nodes on which swarm might start the service's tasks although their data is elsewhere."""
    homes = {task["NodeID"] for task in service.healthy}
    if not service.replicated or not homes or not written_data(service):
        return []
    constraints = at(service.spec, "TaskTemplate.Placement.Constraints") or []
    return sorted(node["ID"] for node in nodes if node["ID"] not in homes and all(satisfies(node, one) for one in constraints))


def obstacle_of(service: Service, nodes: List[Item], may_change: bool) -> str:
    """Returns why a task of the service might come back on a node that lacks its data, or ""."""
    if len({task["NodeID"] for task in service.healthy}) > 1 and service.replicated and any("{{" in one["Source"] and ".Task." in one["Source"]
                                                                                            for one in written_data(service)):
        return "each replica of %s has a volume of its own, and swarm may start it on another replica's node" % service.name
    why = service.why_not_changed(may_change) if nodes_without_data(service, nodes) else ""
    if not why:
        return ""
    cure = ALLOW_CHANGE if service.has_rollback_target() and "rollback" in why else "pin it to its node"
    return "%s has data on its node and needs a constraint until the start, but %s (%s)" % (service.name, why, cure)


def needs_paused_node(service: Service, nodes: List[Item]) -> bool:
    """A paused node keeps its tasks, but starts none."""
    paused = {node["ID"] for node in nodes if node["Spec"]["Availability"] == "pause"}
    if not any(task["NodeID"] in paused for task in service.healthy):
        return False
    constraints = at(service.spec, "TaskTemplate.Placement.Constraints") or []
    others = [node for node in nodes if node["Spec"]["Availability"] == "active" and all(satisfies(node, one) for one in constraints)]
    return not service.replicated or bool(written_data(service)) or not others


def staying_down(services: List[Service], nodes: List[Item]) -> List[Item]:
    ending = [one.name for one in services if one.replicated and one.healthy and at(one.spec, "TaskTemplate.RestartPolicy.Condition") == "none"]
    held = [one.name for one in services if needs_paused_node(one, nodes)]
    rows = ((ending, "these services have the restart condition none, so they will not start again: ", "docker service update --force starts each afterwards"),
            (held, "these services have a task that needs a paused node, so it will not start again: ", "clusterctl node activate lets it start"))
    return [finding("stays_down", text + listing(names), hint) for names, text, hint in rows if names]


class Shutdown(Manager):
    def tasks(self) -> List[Item]:
        return list(self.engine.get("/tasks", timeout=60))

    def services(self) -> List[Service]:
        return list(services_of(self.engine.get("/services", timeout=60), self.tasks(), idle_nodes(self.nodes())))

    def known_members(self) -> List[Tuple[Item, Item]]:
        """Returns each entry of the swarm that is a node of the cluster, with that node."""
        listed = self.members()
        return [(entry, node) for node in self.params["members"] for entry in entries_of(dict(node, ids=[node["ids"].get("swarm")]), listed)]

    def set_all(self, wanted: Dict[str, str]) -> None:
        """The scheduler waits up to a second while changes keep coming, so it sees all of these together."""
        now = {entry["id"]: entry["availability"] for entry in self.members()}
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda node: self.set_spec(node, Availability=wanted[node]), [node for node in wanted if now.get(node) != wanted[node]]))

    def await_leader(self) -> Item:
        self.wait_for("a majority of the managers", self.members)
        return {}

    def obstacles(self, services: List[Service]) -> List[str]:
        nodes, ours = self.nodes(), {entry["id"] for entry, _node in self.known_members()}
        found = [obstacle_of(service, nodes, self.params["change_services"]) for service in services]
        strangers = [entry["name"] for entry in self.members() if entry["id"] not in ours and (entry["state"], entry["availability"]) == ("ready", "active")]
        if strangers:
            found.append("the tasks would move to %s, which clusterctl does not manage (adopt or drain that)" % listing(strangers))
        return [one for one in found if one]

    def examine(self) -> Item:
        services = self.services()
        lock = restart_problem(self.engine, self.params["unlock_key"].strip(), "each manager")
        found = (["%s (%s)" % (lock["message"], lock["hint"])] if lock else []) + self.obstacles(services)
        if found:
            raise Problem("%s; --force shuts the cluster down anyway" % "; ".join(found[:5]))
        return {"findings": staying_down(services, self.nodes())}

    def stop(self) -> Item:
        """All nodes are paused first, so that the tasks of a drained one find no other."""
        services, nodes, ours = self.services(), self.nodes(), [entry for entry, _node in self.known_members()]
        findings = [finding("data_stays", one) for one in self.obstacles(services)]
        self.set_all({entry["id"]: "pause" for entry in ours if entry["availability"] == "active"})
        changes = Changes(self.engine, self.changes)
        changes.use_newest_api()
        for service in services:
            others = nodes_without_data(service, nodes)
            if others and not service.why_not_changed(self.params["change_services"]):
                self.keep_at_home(changes, service, others)
        self.set_all({entry["id"]: "drain" for entry in ours})
        grace = max([(at(one.spec, "TaskTemplate.ContainerSpec.StopGracePeriod") or 0) / 1e9 for one in services] + [DEFAULT_GRACE])
        left = self.await_end({entry["id"] for entry in ours}, self.params["deadline"] if self.params["deadline"] >= 0 else grace + MARGIN)
        names = sorted({service.name for service in services if service.id in left})
        if names:
            findings.append(finding("not_drained", "tasks of %s have not ended in time, and stop with their engine" % listing(names)))
        return {"findings": findings + [dict(finding("", ""), **one) for one in changes.warnings]}

    def keep_at_home(self, changes: Changes, service: Service, others: List[str]) -> None:
        for _try in range(5):
            fresh = Service(self.engine.get("/services/" + service.id), service.tasks, service.away)
            if changes.apply(fresh, kept_off(fresh, others, 1)):
                return
        raise Problem("the service %s keeps changing, so it cannot be kept on the nodes that have its data" % service.name)

    def await_end(self, nodes: Set[str], seconds: float) -> Set[str]:
        """Returns the services whose tasks still run. Those of a dead node never end."""
        until = time.monotonic() + seconds
        while True:
            alive = nodes & {entry["id"] for entry in self.members() if entry["state"] == "ready"}
            left = {task["ServiceID"] for task in self.tasks() if task.get("ServiceID") and task.get("NodeID") in alive and is_live(task)}
            if not left or time.monotonic() >= until:
                return left
            time.sleep(1)

    def start(self) -> Item:
        """A node that has not registered yet would get none of the waiting tasks."""
        def late() -> List[str]:
            ready = {node["name"] for entry, node in self.known_members() if entry["state"] == "ready"}
            return sorted(set(self.params["awaited"]) - ready)

        until = time.monotonic() + self.params["wait"]
        while late() and time.monotonic() < until:
            time.sleep(1)
        self.set_all({entry["id"]: node["availability"] for entry, node in self.known_members()})
        short = [service for service in self.await_tasks() if service.missing()]
        changes = Changes(self.engine, self.changes)
        changes.use_newest_api()
        waiting = [one for one in changes.changed_services() if any(not task.get("NodeID") for task in one.current)]
        for service in changes.changed_services():
            if service.id not in {one.id for one in waiting}:
                changes.undo(service.id)
        findings = [finding("not_back", "these services lack tasks after the start: " + listing([one.name for one in short]),
                            "clusterctl workload ps says why")] if short else []
        if waiting:
            findings.append(finding("data_stays", "these services wait for the nodes that have their data: " + listing([one.name for one in waiting]),
                                    "run clusterctl workload rebalance when those are back; before that, it starts them without their data"))
        return {"findings": findings, "waits_for_data": bool(waiting)}

    def await_tasks(self) -> List[Service]:
        began = time.monotonic()
        while True:
            time.sleep(1)
            try:
                services = self.services()
            except EngineError:  # The managers may still hold an election.
                if time.monotonic() - began >= START_SECONDS:
                    raise
                continue
            waited = time.monotonic() - began
            coming = [slot for service in services for slot in service.empty_slots().values()
                      if not service.keeps_failing(slot) and not (has_no_node(slot[-1]) and waited >= HOPELESS_SECONDS)]
            if not coming or waited >= START_SECONDS:
                return services
