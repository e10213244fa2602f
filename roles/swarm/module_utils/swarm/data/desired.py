"""What has to follow from the claims outside a job: guards, labels, pins and pauses. It asks no engine.

clusterctl may do this much by itself, and nothing else:

1. Place a guard where there is no content, and lift its own.
2. Keep the labels of pins.
3. Pause nodes, to steer a task that does not run, or until the claims of a returning node are checked.
4. Pin a service that is down and would not return otherwise, or whose update a guard has undone.
5. Pin a running service for which no guard can stand: at once if that costs no rollback version, else after an hour.
   If guards are about to put two of its tasks on one copy, the managers' timer sets that pin's limit at once.
6. Stop a single replica that has just started empty, and bring it to its data.
7. Rename a copy that a job has given up, and guard its name.
"""

import collections
import time

from typing import Dict, List, NamedTuple, Optional, Set

from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm.base.nodes import is_open, labels_of
from ansible.module_utils.swarm.base.pin import ADDED_LABEL, PIN_LABEL, has_own_pin, owners_limit, pin_labels
from ansible.module_utils.swarm.base.placement import at, driver_of
from ansible.module_utils.swarm.base.service import (
    NAMING_LABEL,
    SHORT_DELAY,
    UNGUARDED_LABEL,
    JsonObject,
    Service,
    has_no_node,
    hit_guard,
    is_scratch,
    seconds_of,
    was_turned_away,
)
from ansible.module_utils.swarm.base.storage import is_network_type
from ansible.module_utils.swarm.data.pin_rule import (
    Order,
    cannot_get_past_guard,
    given_up_slots,
    has_met_guard,
    is_harmless,
    is_stuck,
    keeps_old_task,
    was_undone_by_guard,
    why_no_pin,
)
from ansible.module_utils.swarm.data.claims import live_slots, running_tasks, slot_number
from ansible.module_utils.swarm.data.mounts import (
    VENDOR_VOLUMES,
    has_data_per_slot,
    is_the_same_everywhere,
    kind_of,
    tasks_at_once,
)
from ansible.module_utils.swarm.data.record import ALL, GIVEN_UP, HOME_STATES, LOST, Record, Source, encoded
from ansible.module_utils.swarm.data.rule import DataRule

ON, JOB, OFF = "on", "job", "off"  # Guards stand at all times, for a job, or only while a service still needs them.
MOST_GUARDED, MOST_LISTED, GAPS = 1000, 50, ("missing", "blocked", "young")
FEWEST_CANDIDATES = 10  # Swarm chooses among so many nodes for a replica that has no data yet.
TIMER_VERSION = 1  # Another number installs pause_timer.py anew. It writes the record, so a new format needs one.
ROLLBACK_SECONDS = 3600  # For so long after a deploy, its rollback version is worth more than a pin.


def free_nodes(rule: DataRule, service: Service) -> List[str]:
    """Returns the nodes for replicas that have no data yet, the best first."""
    held, labels = rule.claims.held(service), set(pin_labels(service.spec))
    load = collections.Counter(task.get("NodeID") for one in rule.services for task in one.current)
    guarded = [rule.record.sources[name] for name, _node in rule.claims.of(service)]

    def rank(node: str) -> List[object]:
        has_guard = any(node not in one.blocked for one in guarded)
        return [has_guard, not labels & set(labels_of(rule.nodes[node])), load[node], node]

    nodes = (node for node in rule.allowed(service) if is_open(rule.nodes[node]))
    return sorted((node for node in nodes if node not in held or has_data_per_slot(service)), key=rank)


def added_replicas(rule: DataRule, service: Service) -> int:
    return max(0, tasks_at_once(service) - len(rule.claims.homes(service))) if service.replicated else 0


# ---- 1 and 7: guards ------------------------------------------------------------------------------------------------


def is_crowded(rule: DataRule, service: Service, name: str, mount: JsonObject) -> bool:
    """Returns True if guards would drive several tasks to one copy, unless their owner wants that.

    Guards that stand are only lifted once a task runs on each copy.
    """
    limit, held = at(service.spec, "TaskTemplate.Placement.MaxReplicas"), set(rule.claims.held(service))
    is_spread = limit == 1 and service.replicated and (owners_limit(service.spec) or has_own_pin(service.spec))
    if ".Task.Slot" in mount["Source"] or tasks_at_once(service) < 2 or is_spread:
        return False
    if rule.record.sources[name].guarded and not all(service.on({node}) for node in held):
        return False
    return len(held) > 1 or (bool(rule.allowed(service) - held) and not (has_own_pin(service.spec) and not limit))


def wants_guard(rule: DataRule, service: Service, source: str, mount: JsonObject) -> bool:
    """A folder is only renamed for a service that has neither a volume nor a lasting constraint to keep it."""
    if kind_of(source) == "volume":
        is_local = driver_of(mount) == "local" and not is_network_type(
            at(mount, "VolumeOptions.DriverConfig.Options.type") or ""
        )
        return is_local and ".Node." not in mount["Source"] and not source.startswith(VENDOR_VOLUMES)
    has_volume = any(kind_of(name) == "volume" for name, _node in rule.claims.of(service))
    is_kept = has_volume or rule.is_tied(service) or (has_own_pin(service.spec) and not service.label(ADDED_LABEL))
    return not (is_kept or is_scratch(mount) or ".Node." in mount["Source"])


class Guards:
    """A name has a guard on each node that has no content under it, unless some service needs the name there.

    Beyond the limit, each service's first mount comes before the others, and the data of removed services last.
    """

    def __init__(self, rule: DataRule, managed: Set[str]) -> None:
        self.rule, self.managed = rule, managed
        self.needed: Dict[str, Set[str]] = collections.defaultdict(set)
        self.ranks: Dict[str, int] = {}
        for service in rule.services + rule.jobs:
            self.note_needs(service)
        in_use = {name for one in rule.services + rule.jobs for name, _node in rule.claims.of(one)}
        for name, source in rule.record.sources.items():
            homes = [one for one in source.claims.values() if one.state in HOME_STATES]
            is_awaited = any(one.users or one.filled is None for one in homes)
            if is_awaited and name not in in_use and (source.guarded or kind_of(name) == "volume"):
                self.ranks[name] = MOST_GUARDED
        ranked = sorted(self.ranks, key=lambda name: (self.ranks[name], not rule.record.sources[name].guarded, name))
        self.names = set([name for name in ranked if not set(rule.nodes) <= self.needed[name]][:MOST_GUARDED])

    def note_needs(self, service: Service) -> None:
        rule = self.rule
        held = rule.claims.held(service) if rule.keeps_data(service) else {}
        added = free_nodes(rule, service)[: added_replicas(rule, service)] if held and service.missing() else []
        for slot in {*live_slots(service), *(slot for slots in held.values() for slot in slots)}:
            homes = {node for node in held if slot in held[node] or not has_data_per_slot(service)}
            for number, mount in enumerate(service.mounts):
                name = rule.source_of(service, mount, "", slot)
                is_own = name in rule.record.sources and any(
                    name in rule.claimable(service, one, slot) for one in homes
                )
                if not is_own or rule.seen(min(homes), name).get("share") or is_crowded(rule, service, name, mount):
                    self.needed[name] |= set(rule.nodes) if is_own else rule.allowed(service)
                    continue
                self.needed[name] |= {node for node in homes if not rule.has_lost(service, node)}
                self.needed[name] |= set() if has_data_per_slot(service) else set(added)
                if wants_guard(rule, service, name, mount):
                    self.ranks[name] = min(number, self.ranks.get(name, number))

    def gap(self, name: str, node: str) -> str:
        """Returns "" if the node has its guard or the data, and else the field of the Source that has to list it.

        Lost data gets a guard only where a new, empty volume or none stands in its place.
        """
        rule, source = self.rule, self.rule.record.sources[name]
        claim, seen = source.claims.get(node), rule.seen(node, name)
        if claim and claim.state != LOST:
            return "missing" if claim.state == GIVEN_UP else ""
        if node not in self.managed or (node in self.needed[name] and not claim):
            return "blocked"
        if "guard" in seen:
            return ""
        if seen:
            is_bare = (
                seen.get("gone") or seen["empty"] and ("born" in seen or seen["path"] == name and "fixed" not in seen)
            )
            if claim:  # The disk of a lost volume may still be mounted in it.
                return "missing" if is_bare and seen.get("born", claim.born) != claim.born else ""
            return "missing" if is_bare else "young" if seen.get("fixed") == "new" else "blocked"
        if rule.lists_all(node, name) or not source.guarded or node not in rule.record.nodes:
            return "" if claim and kind_of(name) == "bind" else "missing"
        listed = (field for field in GAPS[1:] if node in getattr(source, field))
        return next(listed, "missing" if source.lacks_guard(node) else "")

    def with_gaps(self, name: str) -> Source:
        source = self.rule.record.sources[name]
        if name in self.rule.frozen:
            return source
        gaps = {node: self.gap(name, node) for node in self.rule.nodes} if name in self.names else {}
        missing, blocked, young = (sorted(one for one in gaps if gaps[one] == gap) for gap in GAPS)
        missing = missing if len(missing) <= MOST_LISTED else [ALL]
        return source._replace(guarded=name in self.names, missing=missing, blocked=blocked, young=young)

    def text(self, name: str) -> str:
        claims = [one for one in self.rule.record.sources[name].claims.values() if one.state in HOME_STATES]
        claims = [one for one in claims if one.users] or claims
        return ", ".join(sorted(one.host + " (lost)" * (one.state == LOST) for one in claims)[:3])

    def is_unused(self, name: str, node: str) -> bool:
        """Returns True if no task runs on the copy, and each of its users has another one."""
        claims = self.rule.record.sources[name].claims
        users = [one for one in self.rule.services + self.rule.jobs if one.name in claims[node].users]
        has_successor = any(one.users and one.state in HOME_STATES for one in claims.values())
        return has_successor and not any(task["NodeID"] == node for one in users for task in running_tasks(one))

    def order(self, node: str, record: Record) -> JsonObject:
        """`place` has the text of each guard by its name. `lift` and `aside` have names, `release` is true if the
        node's holders are to go, and `timer` if a manager lacks that. `note` has the node's own claims, and the folders
        that it has to describe.
        """
        rule, report, place, lift, aside = self.rule, self.rule.storage[node], {}, [], []
        sources = {name: one for name, one in record.sources.items() if name not in rule.frozen}
        for name, source in sources.items():
            claim = source.claims.get(node)
            aside += [name] if claim and claim.state == GIVEN_UP and self.is_unused(name, node) else []
            is_free = not claim or claim.state != GIVEN_UP or name in aside
            if source.lacks_guard(node) and is_free and self.gap(name, node) == "missing":
                place[name] = self.text(name)
        for name, seen in {**report["volumes"], **report.get("binds", {})}.items():
            claim = sources[name].claims.get(node) if name in sources else None
            is_home = bool(claim and claim.state not in (LOST, GIVEN_UP))
            if "guard" not in seen or seen.get("gone") or name in rule.frozen:
                continue
            if name not in self.names or is_home or (node in self.needed[name] and not claim):
                lift += [name] if is_home or not seen.get("moved") else []
            elif kind_of(name) == "volume" and not seen.get("moved") and seen["guard"] != self.text(name):
                # While a task looks for its data, even a moment without a guard is too long.
                if not any(one.missing() for one in rule.services if name in rule.sources(one)):
                    lift.append(name)
                    place[name] = self.text(name)
        is_back = node not in record.absent and at(rule.nodes[node], "Spec.Availability") != "drain"
        release = bool(report.get("holders")) and (
            is_back or any(node in sources[one].claims for one in [*aside, *place])
        )
        note = self.note(node, record)
        timer = note.get("timer") not in (None, at(report, "claims.timer"))
        order = {"place": place, "lift": lift, "aside": aside, "release": release, "note": note, "timer": timer}
        return order if place or lift or aside or release or note != report.get("claims", {}) else {}

    def note(self, node: str, record: Record) -> JsonObject:
        own = {name: Source(one.claims, one.version) for name, one in record.sources.items() if node in one.claims}
        guarded = (name for name, one in record.sources.items() if one.guarded and kind_of(name) == "bind")
        folders = {name: self.text(name) for name in guarded}
        more = {"timer": TIMER_VERSION * bool(record.sources), "alike": record.alike}
        more = {key: value for key, value in more.items() if value and self.rule.nodes[node].get("ManagerStatus")}
        note = {"v": 1, "node": node, "sources": encoded(own), "folders": folders, **more}
        return note if own or folders or more else {}


def needs_guards(rule: DataRule) -> bool:
    """Returns True while a service waits, or would start on the wrong copy without the guards."""
    for service in rule.services + rule.jobs:
        claims = rule.claims.of(service, (*HOME_STATES, GIVEN_UP))
        claims = {key: claim for key, claim in claims.items() if rule.record.sources[key[0]].guarded}
        for (_name, node), claim in claims.items():
            if claim.state in (LOST, GIVEN_UP) or node in rule.record.absent or node not in rule.nodes:
                return True
        for task in service.tasks[-1:] if claims else []:
            is_coming = (hit_guard(task) or task in service.current) and state_of(task) != "running"
            if is_coming and task.get("NodeID") and task["NodeID"] not in rule.claims.held(service):
                return True
    return False


class Plan(NamedTuple):
    record: Record
    orders: Dict[str, JsonObject]  # by member id, for the nodes that have answered


def plan_guards(rule: DataRule, managed: Set[str], mode: str) -> Plan:
    """Without guards, only the services that have a pin keep their claims, also after the removal of their stack."""
    record, guards = rule.record, Guards(rule, managed)
    if mode == OFF and not needs_guards(rule):
        unpinned = {one.name for one in rule.services + rule.jobs if not pin_labels(one.spec)}
        users = {user for one in record.sources.values() for claim in one.claims.values() for user in claim.users}
        kept = (
            users & {one.name for one in rule.services + rule.jobs} - unpinned if record.lasting else users - unpinned
        )
        sources = {
            name: one
            for name, one in record.sources.items()
            if name in rule.frozen or any(kept & set(claim.users) for claim in one.claims.values())
        }
        record, guards.names = record._replace(sources=sources, alike={}), set()
    record = record._replace(sources={name: guards.with_gaps(name) for name in record.sources}, lasting=mode == ON)
    orders = {node: order for node in sorted(rule.surveyed) for order in [guards.order(node, record)] if order}
    may_have_left_guards = record.exists and mode != OFF and (orders or managed - rule.surveyed)
    return Plan(record._replace(exists=bool(record.sources or record.alike or may_have_left_guards)), orders)


# ---- 2: labels ------------------------------------------------------------------------------------------------------


def needed_labels(service: Service) -> Set[str]:
    """Its rollback version needs the labels of its pins too."""
    return set(pin_labels(service.spec) + pin_labels(service.raw.get("PreviousSpec") or {}))


def rival_copies(rule: DataRule, service: Service, kind: str) -> Set[str]:
    """Returns the nodes with content that a service without claims might mean, because no other is known to use it."""
    return {
        node
        for name in rule.sources(service)
        for node, claim in rule.claims.sources.get(name, {}).items()
        if kind_of(name) == kind and not set(claim.users) - {service.name} and claim.state != GIVEN_UP
        if node in rule.allowed(service)
    }


def nodes_to_label(rule: DataRule, service: Service, backed_up: Optional[Set[str]]) -> Optional[Set[str]]:
    """Returns None if the labels have to stay as they are, because only a survey of all nodes can place the service.

    After such a survey, `backed_up` has the services of which a backup exists.
    """
    running, homes = {task["NodeID"] for task in service.healthy}, rule.kept_homes(service)
    if service.starts_in_order:
        return {node for slot, node in homes.items() if slot <= service.wait["replicas"][1]} & set(rule.nodes)

    def candidates(most: int = max(FEWEST_CANDIDATES, service.wanted)) -> Set[str]:
        return set(free_nodes(rule, service)[: None if service.runs_everywhere else most])

    if not rule.keeps_data(service) or is_the_same_everywhere(service) or (running and not homes):
        return running | candidates() if pin_labels(service.spec) else set()
    if not homes:
        if backed_up is None or not pin_labels(service.spec) or any(task.get("NodeID") for task in service.current):
            return None
        is_in_doubt = service.name in backed_up or rival_copies(rule, service, "volume")
        return set() if is_in_doubt else rival_copies(rule, service, "bind") or candidates()
    nodes = {*homes.values(), *(() if has_data_per_slot(service) else rule.claims.held(service))}
    sound = {node for node in nodes if node in rule.nodes and not rule.has_lost(service, node)}
    if not pin_labels(service.spec):
        return sound
    added, is_whole = tasks_at_once(service) - len(homes), set(homes.values()) <= running
    if added > 0 and has_data_per_slot(service) and (is_whole or rule.can_be_guarded(service)):
        return sound | running | candidates()
    if added > 0 and at(service.spec, "TaskTemplate.Placement.MaxReplicas") and not has_data_per_slot(service):
        return sound | running | (candidates() if is_whole else candidates(added))
    return sound | running


def wanted_labels(
    rule: DataRule,
    backed_up: Optional[Set[str]] = None,
    given: Optional[Dict[str, Set[str]]] = None,
    as_of: Optional[int] = None,
) -> Dict[str, Set[str]]:
    """Returns the nodes of each label that has to change. `given` overrides those of some services, by name.

    A service has its label before it has the pin, so that the deploy which adds the line restarts nothing. The survey
    has not looked for the data of a service whose version is newer than `as_of`.
    """
    present: Dict[str, Set[str]] = collections.defaultdict(set)
    for key, node in rule.nodes.items():
        for label in (one for one in labels_of(node) if one.startswith(PIN_LABEL)):
            present[label].add(key)
    wanted: Dict[str, Set[str]] = {label: set() for label in present}
    given = given or {}
    for service in rule.services + rule.jobs:
        own, labels = PIN_LABEL + service.name, needed_labels(service)
        if own in present or service.name in given or (rule.record.lasting and rule.claims.of(service)):
            labels.add(own)
        saved = backed_up if as_of is None or service.raw["Version"]["Index"] <= as_of else None
        nodes = given.get(service.name, nodes_to_label(rule, service, saved)) if labels else set()
        for label in labels:
            wanted.setdefault(label, set()).update(present.get(label, ()) if nodes is None else nodes)
    for name in {label[len(PIN_LABEL) :] for label in present} - {one.name for one in rule.services + rule.jobs}:
        wanted[PIN_LABEL + name] |= rule.record.homes(name) & present[PIN_LABEL + name]  # It may be deployed again.
    moving = {label for one in rule.moving for label in [PIN_LABEL + one.name, *pin_labels(one.spec)]}
    changed = {label: nodes for label, nodes in wanted.items() if nodes != present.get(label, set())}
    return {label: nodes for label, nodes in changed.items() if label not in moving}


# ---- 3: pauses ------------------------------------------------------------------------------------------------------


def nodes_to_check(rule: DataRule) -> Set[str]:
    """Returns the nodes that take no tasks after their return until they have their guards, and their data is checked.

    A node that returns is the emptiest, so it would get the very tasks that are looking for their data.
    """

    def is_closed(node: JsonObject) -> bool:
        is_away = at(node, "Status.State") == "down" and at(node, "Spec.Availability") == "active"
        return is_away or UNGUARDED_LABEL in labels_of(node)

    sources = rule.record.sources.values()
    closed = (key for key, node in rule.nodes.items() if is_closed(node))
    return {key for key in closed if key in rule.record.unchecked or any(one.lacks_guard(key) for one in sources)}


def is_astray(tasks: List[JsonObject], homes: Set[str]) -> bool:
    """A slot in which a task runs is left alone, because the new one would write beside that."""
    if not tasks or tasks[-1]["DesiredState"] == "shutdown":
        return False
    if any(state_of(task) == "running" and task["DesiredState"] != "shutdown" for task in tasks):
        return False
    if tasks[-1].get("NodeID"):
        return tasks[-1]["NodeID"] not in homes
    return any(was_turned_away(task, homes) for task in tasks[-2:]) and not has_no_node(tasks[-1])


def tasks_to_steer(rule: DataRule) -> Dict[str, List[Service]]:
    """Returns, by node, the services with a task that meets guards instead of going there.

    The other nodes are paused until swarm has tried again, so that has to happen within seconds.
    """
    found = collections.defaultdict(list)
    for service in (one for one in rule.services + rule.jobs if not one.wait and rule.keeps_data(one)):
        is_guarded = any(rule.record.sources[name].guarded for name, _node in rule.claims.of(service))
        if not is_guarded or service.restart_condition == "none" or service.restart_delay > SHORT_DELAY:
            continue
        homes = rule.claims.homes(service)
        if service.missing() and not has_data_per_slot(service):
            homes.update(zip((one for one in live_slots(service) if one not in homes), free_nodes(rule, service)))
        for slot, node in homes.items():
            tasks = [
                one for one in service.tasks if slot_number(service, one) == slot and one["DesiredState"] != "remove"
            ]
            is_reachable = is_open(rule.nodes.get(node)) and node in rule.allowed(service)
            if is_reachable and not rule.has_lost(service, node):
                if is_astray(tasks, {node} if has_data_per_slot(service) else set(homes.values())):
                    found[node].append(service)
    return found


# ---- 4 to 6: pins ---------------------------------------------------------------------------------------------------


def has_no_guard(rule: DataRule, service: Service) -> bool:
    """Returns True for a calm service with data that guards cannot keep. One that has left its data gets no pin."""
    claims, held = rule.claims.of(service), set(rule.claims.held(service))
    if not rule.record.lasting or all(one.filled is False for one in claims.values()) or rule.claims.left_by(service):
        return False
    is_calm = not service.missing() and not service.updating and all(map(service.is_steady, service.healthy))
    is_at_home = len(service.on(held)) == len(service.healthy)
    may_roam = len(held) > 1 or bool(rule.allowed(service) - held)
    return is_calm and is_at_home and may_roam and not rule.is_pinned(service) and not rule.can_be_guarded(service)


def pin_time(service: Service) -> float:
    """Returns when a pin may cost the rollback version of a service that runs."""
    return seconds_of(service.raw.get("UpdatedAt") or service.raw["CreatedAt"]) + ROLLBACK_SECONDS


def pin_for(rule: DataRule, service: Service, forgotten: bool = True) -> Optional[Order]:
    """Returns the order to write the service's pin, if that is due.

    An order that `insists` may cost the rollback version, but keeps it wherever two writes can. Any other restarts
    nothing, and costs that version only if it `spends`. A task counts as `forgotten` once the scheduler has had time.
    """
    is_known = rule.claims.of(service) or service.wait or (service.missing() and rule.is_pinned(service))
    is_being_changed = service.record or service.starts_in_order or service.label(NAMING_LABEL)
    if not is_known or rule.may_leave(service) or is_being_changed or why_no_pin(service):
        return None
    homes = rule.kept_homes(service)
    nodes = set(homes.values())
    if not nodes or not nodes & set(rule.nodes) <= rule.allowed(service):  # The owner wants it elsewhere.
        return None
    dead = [slot[-1].get("NodeID", "") for slot in given_up_slots(rule, service)]
    order = Order(service.name, homes, insists=True, dead=dead)
    # The other replicas would keep the release that their owner has taken back.
    is_half_undone = service.wanted > 1 and service.update_state == "rollback_paused" and has_met_guard(service)
    if dead or is_half_undone or service.wait or is_stuck(rule, service, forgotten):  # case 4
        return order
    if has_own_pin(service.spec):
        return None
    is_lost = any(rule.has_lost(service, node) and not service.on({node}) for node in nodes)
    would_crowd = not service.healthy and added_replicas(rule, service) and not has_data_per_slot(service)
    is_shut_out = cannot_get_past_guard(service) or (would_crowd and has_met_guard(service))
    if is_lost or is_shut_out or rule.claims.empty_starts(service):  # cases 4 and 6
        return order
    is_held_up = service.missing() or service.outdated(service.healthy) or service.update_state.endswith("paused")
    if was_undone_by_guard(rule, service):  # case 4
        order = order._replace(insists=False, spends=True)
    elif has_no_guard(rule, service):  # case 5
        order = order._replace(insists=False, spends=time.time() >= pin_time(service))
    elif is_held_up and has_met_guard(service) and not (service.healthy and added_replicas(rule, service)):
        # This is case 4. If the pin is not free, the task is steered instead, which cannot be done beside an old one.
        order = order._replace(insists=False, spends=keeps_old_task(service))
    else:
        return None
    return order if is_harmless(service, order) else None
