"""Renews the claims from what the nodes have said about their own disks. It asks no engine.

A node that has not answered counts as being what the record says.
"""

import contextlib

from typing import Collection, Dict, List, Set

from ansible.module_utils.clusterctl_tasks import is_live
from ansible.module_utils.swarm.base.nodes import is_open, is_ready, labels_of
from ansible.module_utils.swarm.base.pin import PIN_LABEL, has_own_pin
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import (
    DATA_LABEL,
    LEAVE_LABEL,
    PROOF_SECONDS,
    JsonObject,
    Service,
    changed_at,
    is_job,
    is_scratch,
    seconds_of,
)
from ansible.module_utils.swarm.base.storage import STACK_LABEL
from ansible.module_utils.swarm.data.claims import BROKEN, CHANGED, GONE, INTACT, STUCK, USED
from ansible.module_utils.swarm.data.claims import (
    FIRST_SECONDS,
    Claims,
    Key,
    by_node,
    facts_of,
    is_intact,
    last_nodes,
    live_slots,
    nodes_before,
    running_tasks,
    slot_number,
    use_of,
    waits_of,
)
from ansible.module_utils.swarm.data.mounts import has_data_per_slot, kind_of, tasks_at_once
from ansible.module_utils.swarm.data.record import (
    GIVEN_UP,
    HOME_STATES,
    LOST,
    PLACED,
    Absence,
    Claim,
    Homes,
    Record,
    Source,
    decoded_sources,
)
from ansible.module_utils.swarm.data.rule import DataRule

UNSEEN_SECONDS = 120  # A node that has returned takes tasks again after this time, even if no survey reaches it.


def with_notes(rule: DataRule) -> Record:
    """The note of a node outranks an older record, as after a restore of the swarm or the removal of the config.

    If nothing else is known of a name, its guards say which of the silent nodes has the data.
    """
    sources, reports = dict(rule.record.sources), {node: rule.storage[node] for node in rule.surveyed}
    for node, note in ((key, one["claims"]) for key, one in reports.items() if one.get("claims")):

        def member(key: str, claim: Claim, node: str = node, own: str = note.get("node")) -> str:
            return node if key == own else key if rule.name_of(key) == claim.host else claim.host

        with contextlib.suppress(AttributeError, KeyError, TypeError):
            for name, noted in decoded_sources(note["sources"]).items():
                if noted.version > sources.get(name, Source(version=-1)).version:
                    claims = {member(key, claim): claim for key, claim in noted.claims.items()}
                    sources[name] = Source(claims, noted.version)
    silent = {rule.name_of(node): node for node in rule.nodes if node not in reports}
    for report in reports.values() if silent else ():
        texts = {name: seen["guard"] for name, seen in report["volumes"].items() if "guard" in seen}
        for name, text in {**texts, **(at(report, "claims.folders") or {})}.items():
            claims = {silent[host]: Claim(host) for host in text.split(", ") if host in silent}
            if claims and name not in sources and not rule.record.nodes:
                sources[name] = Source(claims, guarded=True)
    return rule.record._replace(sources=sources, alike=alike_files(rule))


def alike_files(rule: DataRule) -> Dict[str, str]:
    """It takes all nodes to say that a file is the same on each, and one to say that it is not."""
    noted = (at(rule.storage[node], "claims.alike") for node in sorted(rule.surveyed) if not rule.record.exists)
    found, known = {}, next(filter(None, noted), rule.record.alike)
    for service in rule.services + rule.jobs:
        nodes = [node for node in rule.allowed(service) if at(rule.nodes[node], "Status.State") != "down"]
        for mount in (one for one in service.written_mounts() if one["Type"] == "bind"):
            path = rule.source_of(service, mount, "", 1)
            digests = [seen.get("digest") for seen in (rule.seen(node, path) for node in nodes) if seen]
            digests += [known.get(path)] * (len(digests) < max(2, len(nodes)))
            if digests[0] and len(set(digests)) == 1:
                found[path] = digests[0]
    return found


class Survey(Claims):
    """`managed` has the members that belong to the fleet, and `backed_up` the services of which a backup exists.

    The claims of the `rule.moving` services stay as they are, because only the move knows which copy counts.
    """

    def __init__(self, rule: DataRule, managed: Set[str], now: float, backed_up: Collection[str] = ()) -> None:
        self.rule, self.backed_up = rule.with_record(with_notes(rule)), backed_up
        super().__init__(self.rule, self.rule.record, now)
        self.seen, self.managed = rule.surveyed, (managed | rule.surveyed) & set(rule.nodes)
        self.down = {key for key, node in rule.nodes.items() if at(node, "Status.State") == "down"}
        self.services = {one.name: one for one in rule.services + rule.jobs}
        self.keepers = [one for one in self.services.values() if self.rule.keeps_data(one)]
        self.mounted = {name for one in self.keepers for name in self.rule.sources(one)}

    def renewed(self) -> Record:
        for key in self.keys():
            self.check(key)
        self.find_copies()
        for service in self.services.values():
            self.follow_leave(service)
        new = [one for one in self.keepers if not self.homes(one)]
        for service in sorted(self.keepers, key=lambda one: not running_tasks(one)):
            self.found(service)
            if not service.starts_in_order:
                self.follow(service)
            for key in self.of(service):
                self.note_use(service, key)
        for service in new:
            self.note_older_copies(service)
        for key in filter(self.is_void, self.keys()):
            self.put(key, None)
        return self.with_members(self.record())

    def keys(self) -> List[Key]:
        return [(name, node) for name in sorted(set(self.sources) - self.rule.frozen) for node in self.sources[name]]

    def users_of(self, key: Key) -> List[Service]:
        """Returns the services that exist and still mount the claim."""
        users = [self.services[name] for name in self.sources[key[0]][key[1]].users if name in self.services]
        return [one for one in users if self.slots_on(one, key)]

    # ---- what a node says of its disk -------------------------------------------------------------------------------

    def was_away(self, node: str) -> bool:
        """A power cut may have passed unseen, because it has hit the controller too."""
        old, up_since = self.old, self.rule.storage[node].get("up_since", 0)
        return node in old.absent or node in old.unchecked or old.up_since.get(node, up_since) != up_since

    def successor(self, key: Key) -> str:
        """A machine that joins anew under its host name takes the place of its former entry.

        The host name of a member that no survey has seen is unknown. Its heir has data, and its users are tied to it.
        """
        rule, (source, node), host = self.rule, key, self.sources[key[0]][key[1]].host
        if is_ready(rule.nodes.get(node)):
            return node
        named = [one for one in self.seen if one != node and rule.name_of(one) == host]
        named = [one for one in named if one not in self.old.nodes or node not in rule.nodes]
        users = self.users_of(key) if node not in rule.nodes and self.sources[source][node].filled is None else []
        heirs = {one for user in users for one in rule.allowed(user) if rule.is_tied(user)}
        return min(named or [one for one in heirs if facts_of(rule.seen(one, source)).get("filled")] or [node])

    def check(self, before: Key) -> None:
        source, node = key = before[0], self.successor(before)
        claim, seen = self.sources[source][before[1]], self.rule.seen(node, source)
        if key != before:
            self.put(before, None)
            self.put(key, claim._replace(host=self.rule.name_of(node)))
        if node not in self.seen or not (seen or self.rule.lists_all(node, source)):
            return
        facts, is_there = dict(facts_of(seen), host=self.rule.name_of(node)), seen and not {"guard", "gone"} & set(seen)
        if is_intact(claim, seen) or (key != before and facts.get("filled")):
            self.happen(INTACT, key, **facts)
            if claim.state == GIVEN_UP and not facts["filled"]:
                self.happen(CHANGED, key)
            elif seen.get("fixed") == "system" or (kind_of(source) == "volume" and "born" not in seen):
                self.happen(STUCK, key, users={} if claim.state == GIVEN_UP else self.sources[source][node].users)
        elif claim.users and (claim.state == LOST or key != before or self.was_away(node)):
            self.happen(BROKEN, key)
        elif is_there:
            self.happen(CHANGED, key, **facts)
        elif not any(one.on({node}) for one in self.users_of(key)):
            self.happen(GONE, key)

    def find_copies(self) -> None:
        """Any content under a name that a service mounts is a claim, unless something else writes it."""
        rule = self.rule
        names = self.mounted | set(self.sources)
        for service in (one for one in self.services.values() if one not in self.keepers):
            names -= {rule.source_of(service, mount, "", 1) for mount in service.written_mounts()}
        for node in self.seen:
            report = rule.storage[node]
            written = {name for container in report.get("containers", []) for name in container["writes"]}
            for name, seen in {**report["volumes"], **report.get("binds", {})}.items():
                is_copy = name in names and seen["data"] and not seen["share"] and facts_of(seen)["filled"]
                is_copy = is_copy and "bare" not in seen
                if is_copy and not self.get((name, node)) and name not in written and name not in rule.frozen:
                    self.put((name, node), Claim(rule.name_of(node), since=self.now, **facts_of(seen)))

    def is_void(self, key: Key) -> bool:
        """Returns True if the claim stands for no data. A program may write its first file when it stops."""
        (source, node), claim, users = key, self.sources[key[0]][key[1]], self.users_of(key)
        if node not in self.rule.nodes:
            return claim.state not in HOME_STATES or not (users or set(claim.left) & set(self.services))
        if source in self.rule.alike or (not users and self.rule.seen(node, source).get("share")):
            return True
        if not claim.users and not claim.uses and node in self.seen:
            others = self.sources[source].values()
            return not claim.filled or not (source in self.mounted or any(one.uses or one.users for one in others))
        tasks = [task for one in users for task in one.tasks if task.get("NodeID") == node]
        is_busy = any(is_live(task) or self.now - changed_at(task) < PROOF_SECONDS for task in tasks)
        is_kept = is_busy or any(has_own_pin(one.spec) or self.has_content(one) for one in users)
        is_seen = node in self.seen and not self.was_away(node) and claim.state == PLACED
        return is_seen and claim.filled is False and not is_kept

    def has_content(self, service: Service) -> bool:
        return any(claim.filled is not False for claim in self.of(service).values())

    # ---- what the services do ---------------------------------------------------------------------------------------

    def follow_leave(self, service: Service) -> None:
        """A service that a job lets go gives its copies up. If it has stayed after all, it keeps them."""
        rule = self.rule
        if service.name in rule.leave_data and service.label(LEAVE_LABEL) != "true" and not service.runs_everywhere:
            self.hold(service, {**last_nodes(service), **self.homes(service)})
            for key in self.of(service):
                self.give_up(service.name, key)
        elif service not in self.keepers:
            for key in {**self.of(service), **self.left_by(service)}:
                self.leave(service.name, key)
                self.put(key, self.get(key) and self.sources[key[0]][key[1]]._replace(left=[]))
        elif not self.of(service) and not service.current:
            for key in (one for one in self.of(service, [GIVEN_UP]) if is_open(rule.nodes.get(one[1]))):
                self.happen(USED, key)

    def may_share(self, service: Service, mount: JsonObject, key: Key) -> bool:
        """Returns True if a service that has no data of its own belongs on this copy. A name alone proves nothing.

        It shares a copy that is in use if it only reads, is a job, is of the same stack or names that stack's volume.
        It takes over the copy of a removed service with the same image and target, and one that none has ever used.
        """
        claim, users = self.sources[key[0]][key[1]], self.users_of(key)
        is_alike = use_of(service, mount) in claim.uses
        if users:
            own, stacks = service.label(STACK_LABEL), {one.label(STACK_LABEL) for one in users}
            is_meant = any(key[0].startswith(stack + "_") for stack in stacks if stack) or is_job(service.raw)
            is_kin = own in stacks and bool(own or not is_alike)
            return not running_tasks(service) and bool(mount.get("ReadOnly") or is_meant or is_kin)
        if claim.users:  # Its services are gone. Releases before 3.0 did not note their images.
            return (is_alike or not claim.uses) and all(
                self.began_empty(service, one) for one in running_tasks(service)
            )
        may_be_stale = has_own_pin(service.spec) and service.name in self.backed_up
        return not claim.uses and not running_tasks(service) and not may_be_stale

    def shared_home(self, service: Service, slot: int) -> str:
        """Returns the node of the one claim that the slot takes over or shares, or ""."""
        rule, found = self.rule, set()
        made = {task["NodeID"] for task in running_tasks(service) if self.began_empty(service, task)}
        for source, mount in rule.claimable(service, "", slot).items():
            claims = {node: one for node, one in self.sources.get(source, {}).items() if one.state in HOME_STATES}
            nodes = [node for node in claims if node not in made or claims[node].users]
            nodes = [node for node in nodes if self.users_of((source, node))] or nodes
            is_sole = len(nodes) == 1 and (nodes[0] in rule.allowed(service) or nodes[0] not in rule.nodes)
            if is_sole and self.may_share(service, mount, (source, nodes[0])):
                found.add(nodes[0])
        return found.pop() if len(found) == 1 else ""

    def first_homes(self, service: Service) -> Homes:
        """Returns where a service without claims has had its data, as far as swarm's labels and history show that."""
        rule, given_up = self.rule, {node for _source, node in self.of(service, [GIVEN_UP])}
        homes = last_nodes(service)
        homes.update(
            {slot: node for slot, node in nodes_before(service, self.down - given_up).items() if slot in homes}
        )
        running = {task["NodeID"] for task in running_tasks(service)}
        for prefix in (PIN_LABEL, DATA_LABEL):  # A deploy may have ended a wait of a release before 2.0.
            marked = [key for key, node in rule.nodes.items() if prefix + service.name in labels_of(node)]
            if len(marked) == 1 >= service.wanted and (prefix == DATA_LABEL or not homes):
                homes = {live_slots(service)[0]: marked[0]}

        def has_data(slot: int, node: str) -> bool:
            copies = (self.get((source, node)) for source in rule.claimable(service, node, slot))
            return node in running or (node not in given_up and (any(copies) or not is_ready(rule.nodes.get(node))))

        return {**{slot: node for slot, node in homes.items() if has_data(slot, node)}, **waits_of(rule, service)}

    def is_alike_so_far(self, node: str, path: str) -> bool:
        """Returns True if each other node that has described the file, and at least one, has the same as this one."""
        own = self.rule.seen(node, path).get("digest")
        others = (self.rule.seen(one, path) for one in self.seen - {node})
        return bool(own) and {seen.get("digest") for seen in others if seen} == {own}

    def is_described(self, service: Service, node: str, slot: int) -> bool:
        """Only the answers of all nodes show that a folder is on shared storage, or that a file is the same on each."""
        places = self.rule.places(service, node, slot)
        paths = [name for name, mount in self.rule.claimable(service, node, slot).items() if not is_scratch(mount)]
        if any(one.doubt for one in places) or (paths and all(self.is_alike_so_far(node, one) for one in paths)):
            return self.managed - self.down <= self.seen
        return (
            node in self.seen or not is_ready(self.rule.nodes.get(node)) or any(one.kind == "volume" for one in places)
        )

    def found(self, service: Service) -> None:
        homes, is_per_slot = self.homes(service), has_data_per_slot(service)
        slots = live_slots(service) if service.wanted else self.rule.slots_with(service, list(self.sources)) or [1]
        slots = [slot for slot in slots if slot not in homes] if is_per_slot else [] if homes else sorted(slots)
        past = self.first_homes(service) if slots else {}
        for slot in slots:
            is_first = is_per_slot or slot == slots[0]
            is_running = any(slot_number(service, task) == slot for task in running_tasks(service))
            shared = self.shared_home(service, slot) if is_first and (is_running or slot not in past) else ""
            node = shared or past.get(slot, "")
            if node and (shared or self.is_described(service, node, slot)):
                self.use(service, node, self.held(service).get(node, []) + [slot])

    def follow(self, service: Service) -> None:
        """A task that runs on another copy keeps that, unless it is a single replica that has just started empty."""
        given_up = {node for _source, node in self.of(service, [GIVEN_UP])} if self.homes(service) else set()
        empty = self.note_empty_starts(service)
        tasks = [
            task
            for task in running_tasks(service)
            if task not in empty
            and task["NodeID"] not in given_up
            and self.is_described(service, task["NodeID"], slot_number(service, task))
        ]
        running = {slot_number(service, task): task["NodeID"] for task in tasks}
        held = self.held(service)
        bare = {one["NodeID"] for one in tasks if held and one["NodeID"] not in held and self.began_empty(service, one)}
        (self.follow_slots if has_data_per_slot(service) else self.follow_replicas)(service, running)
        for key, claim in self.of(service).items() if bare and self.left_by(service) else ():
            self.put(key, claim._replace(empty=[key[1]]) if key[1] in bare else claim)

    def follow_slots(self, service: Service, running: Homes) -> None:
        for key in self.of(service):
            if all(running.get(slot, key[1]) != key[1] for slot in self.slots_on(service, key)):
                self.leave(service.name, key, alarm=True)
        held = self.held(service)
        for node, slots in by_node(running).items():
            self.use(service, node, {*slots, *(slot for slot in held.get(node, []) if slot not in running)})

    def follow_replicas(self, service: Service, running: Homes) -> None:
        """Replicas that share a name may swap. A copy is left if no replica remains that could return to it."""
        held, busy, wanted = self.held(service), by_node(running), tasks_at_once(service)
        is_whole = bool(running) and len(running) >= wanted
        idle = sorted(set(held) - set(busy), key=lambda node: (not set(held[node]) & set(running), node))
        before = sum(map(len, held.values()))
        moved = len(running) + sum(len(held[node]) for node in idle) - max(wanted, before)
        for number, node in enumerate(idle if is_whole else idle[: max(0, moved)]):
            is_wanted_elsewhere = node in self.rule.nodes and node not in self.rule.allowed(service)
            has_data = is_wanted_elsewhere and not any(self.began_empty(service, one) for one in running_tasks(service))
            for key in (one for one in self.of(service) if one[1] == node):
                self.leave(service.name, key, alarm=number < moved and not has_data)
        for node, slots in busy.items():
            is_same = node in held and (
                len(slots) == len(held[node]) or (not is_whole and len(slots) < len(held[node]))
            )
            self.use(service, node, held[node] if is_same else slots)

    def note_older_copies(self, service: Service) -> None:
        """The engine has made the service's first known volume for a task, although an older one lay elsewhere."""
        for (source, node), claim in self.of(service).items():
            if kind_of(source) == "volume" and self.rule.seen(node, source).get("for_task") and service.on({node}):
                for other, copy in list(self.sources[source].items()):
                    is_older = 0 < copy.born < claim.born - FIRST_SECONDS and other in self.rule.allowed(service)
                    if is_older and copy.state == PLACED and not copy.users and not copy.uses:
                        self.put((source, other), copy._replace(left=[service.name], since=claim.born, uses=claim.uses))

    # ---- the members ------------------------------------------------------------------------------------------------

    def with_members(self, new: Record) -> Record:
        nodes, storage, old = self.rule.nodes, self.rule.storage, self.old

        def is_back(node: str, absence: Absence) -> bool:
            in_service = is_ready(nodes[node]) and at(nodes[node], "Spec.Availability") != "drain"
            return in_service and node in self.seen and absence.until <= self.now

        def is_checked(node: str) -> bool:
            is_overdue = "UpdatedAt" in nodes[node] and self.now - seconds_of(nodes[node]["UpdatedAt"]) > UNSEEN_SECONDS
            return is_ready(nodes[node]) and (node in self.seen or is_overdue)

        homes = new.homes() & set(nodes)
        absent = {**dict.fromkeys(self.down, Absence(self.now)), **old.absent}
        absent = {node: one for node, one in absent.items() if node in homes and not is_back(node, one)}
        began = {**old.last_absent, **{node: one.since for node, one in old.absent.items()}}
        up_since = {**old.up_since, **{node: storage[node].get("up_since", 0) for node in self.seen}}
        changed = {**old.nodes, **{node: storage[node].get("changed", 0) for node in self.seen}}
        return new._replace(
            nodes={node: changed.get(node, 0) for node in nodes},
            absent=absent,
            unchecked=sorted(one for one in {*self.down, *old.unchecked} & homes & self.managed if not is_checked(one)),
            last_absent={node: since for node, since in began.items() if node in nodes and node not in absent},
            up_since={node: since for node, since in up_since.items() if node in homes and since},
            deploys={name: one for name, one in new.deploys.items() if name in self.services},
        )
