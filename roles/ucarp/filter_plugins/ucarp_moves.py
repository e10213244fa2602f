"""Decides which manager should hold the virtual address around a drain or a restart, from what the module ucarp_move
has seen on each.

`answered` is {ports, services, holder, origin}: the ports that answered at the address on the manager `origin`, and the
services that publish them. A decision has a `move` for the holder, and `marks` for the managers whose standing or note
changes.
"""

from typing import Any, Callable, Dict, Iterable, List, Mapping, Set, Tuple

Data = Dict[str, Any]

WEB_PORTS = {80, 443}
USUAL, DRAINED, ASIDE = "usual", "drained", "aside"


def weight(ports: Set[int]) -> Tuple[int, int]:
    """If no manager answers all ports, a web site counts for more than any others."""
    return len(ports & WEB_PORTS), len(ports)


class Managers:
    def __init__(self, seen: Data) -> None:
        self.views: Dict[str, Data] = seen["views"]
        self.unseen: List[str] = seen["unseen"]
        self.targets = [name for name in seen["targets"] if name in self.views]
        self.due: List[str] = seen["due"]
        self.holder = next((name for name, view in self.views.items() if view["holds"]), "")
        self.services = next((view["services"] for view in self.views.values() if view["services"] is not None), None)

    def is_drained(self, name: str) -> bool:
        return bool(self.views[name]["availability"] == "drain")

    def missing(self, name: str, ports: Iterable[int]) -> Set[int]:
        return set(ports) - set(self.views[name]["answers"] if name else [])

    def successors(self, ports: Iterable[int], holder_competes: bool = False) -> List[str]:
        """Returns the managers that would keep the address, the best first.

        One with a better ucarp_advskew would take it from the others.
        """

        def rank(name: str) -> Tuple[Any, ...]:
            turns_left = len(self.due) - self.due.index(name) if name in self.due else 0
            return (
                weight(self.missing(name, ports)),
                self.is_drained(name),
                turns_left,
                self.views[name]["availability"] != "active",
            )

        able = {
            name: view
            for name, view in self.views.items()
            if view["healthy"] and view["standing"] != ASIDE and (holder_competes or name != self.holder)
        }
        best_skew = min((view["skew"] for view in able.values() if view["standing"] == USUAL), default=255)
        return sorted(
            (name for name, view in able.items() if name != self.holder and view["skew"] <= best_skew), key=rank
        )

    def answered(self, origin: str, ports: Iterable[int]) -> Data:
        ports = sorted(ports)
        services = [
            {key: one[key] for key in ("port", "name", "placement")}
            for one in self.services or []
            if one["port"] in ports
        ]
        return {"ports": ports, "services": services, "holder": self.holder, "origin": origin}

    def move(self, successors: List[str], standing: str, note: Data) -> Data:
        """All other managers are listed behind the successors, because one that hears no adverts during the move takes
        the address too.
        """
        holder, first = self.views[self.holder], "".join(successors[:1])
        others = [
            view["address"] for name, view in self.views.items() if name not in successors + [self.holder]
        ] + self.unseen
        return {
            "host": self.holder,
            "former": holder["address"],
            "successor": first,
            "standing": standing,
            "answered": note,
            "ports": sorted(self.missing(first, holder["offers"])),
            "successors": [self.views[name]["address"] for name in successors] + others,
        }

    def leave(self, successors: List[str], standing: str, drain_follows: bool) -> Data:
        """A holder that alone answers a port keeps the address until the end of its drain, unless that drain closes a
        port that could stay open.
        """
        offers = self.views[self.holder]["offers"]
        note = self.answered(self.holder, offers) if offers else {}
        alone = self.missing(successors[0], offers) if successors else set()
        closing = {one["port"] for one in self.services or [] if not one["mesh"] and one["port"] in offers} - alone
        if drain_follows and alone and (not closing or (alone & WEB_PORTS and not closing & WEB_PORTS)):
            return {
                "marks": [{"host": self.holder, "standing": ASIDE if standing == ASIDE else USUAL, "answered": note}]
            }
        return {"move": self.move(successors, standing, note)}


class Aftermath(Managers):
    """The managers after the targets have been drained, activated or restarted."""

    def __init__(self, seen: Data, answered: List[Data]) -> None:
        super().__init__(seen)
        self.returned = [
            name
            for name in self.targets
            if self.views[name]["availability"] == "active" and self.views[name]["standing"] != ASIDE
        ]
        notes = list(filter(None, answered or [self.views[name]["answered"] for name in self.returned]))
        self.origin = notes[0]["origin"] if notes else ""
        self.owners = {one["port"]: one for note in notes for one in note["services"]}
        removed = set(self.owners) - {one["port"] for one in self.services} if self.services is not None else set()
        self.ports = {port for note in notes for port in note["ports"]} - removed

    def next_move(self) -> Data:
        if not self.holder:
            return {}
        holder = self.views[self.holder]
        ports = self.ports | (WEB_PORTS & set(holder["offers"])) if self.origin else set(holder["offers"])
        leaves = self.holder in self.targets and self.is_drained(self.holder)
        successors = self.successors(ports, holder_competes=not leaves)
        if leaves and holder["standing"] == ASIDE and not holder["lowest"] and (len(self.views) > 1 or self.unseen):
            return self.move(successors, ASIDE, holder["answered"])

        def rank(name: str) -> Tuple[Any, ...]:
            missing = self.missing(name, ports)
            # A port that is still closed will open where its task is.
            return (
                weight(missing),
                weight(missing - set(self.views[name]["tasks"])),
                bool(self.targets) and self.is_drained(name),
            )

        best = min([self.holder] + successors, key=rank)
        if best == self.holder:
            return {}
        stands_back = holder["standing"] == USUAL and self.is_drained(self.holder) and not self.is_drained(best)
        return self.move([best], DRAINED if stands_back else holder["standing"], holder["answered"])

    def marks(self) -> List[Data]:
        """Drained managers stand back only while an active one holds the address.

        Otherwise health alone has to decide among them.
        """
        found = []
        is_settled = not self.missing(self.holder, self.ports).intersection(self.owners)
        for name, view in self.views.items():
            stands_back = (
                self.is_drained(name)
                and not (self.holder and self.is_drained(self.holder))
                and (name in self.targets or view["standing"] == DRAINED)
            )
            wanted = {
                "standing": ASIDE if view["standing"] == ASIDE else DRAINED if stands_back else USUAL,
                "answered": {} if name in self.returned and is_settled else view["answered"],
            }
            if any(view[key] != value for key, value in wanted.items()):
                found.append(dict(wanted, host=name))
        return found

    def finding(self, port: int, blocks: bool) -> Data:
        """Only of a service's port is it known that its owner still wants it there."""
        owner = self.owners.get(port)
        is_wanted = owner and (
            self.services is None or any(all(one.get(key) == owner[key] for key in owner) for one in self.services)
        )
        subject = "port %d of service %s" % (port, owner["name"]) if owner else "port %d" % port
        if not self.holder:
            message, hint = (
                "%s could not be tried, because no manager that answers holds the virtual address" % subject,
                "clusterctl status shows why",
            )
        else:
            message = "%s no longer answers at the virtual address %s, which %s holds" % (
                subject,
                self.views[self.holder]["vip"],
                self.holder,
            )
            hint = (
                "make it run on %s; clusterctl workload ps %s shows its tasks" % (self.holder, owner["name"])
                if owner
                else "if it is still needed, start its program on %s" % self.holder
            )
        warning = {"code": "port_unanswered", "message": message, "hint": hint}
        return dict(warning, code="not_back") if blocks and is_wanted else warning


def ucarp_seen(results: List[Data], hostvars: Mapping[str, Any], targets: List[str], due: List[str]) -> Data:
    """Collects the results of a look at all managers, for the other filters."""
    views, unseen = {}, []
    for result in results:
        name = result["ucarp_manager"]
        if "view" in result:
            views[name] = dict(result["view"], availability=hostvars[name].get("clusterctl_availability", "active"))
        elif result.get("unreachable"):
            unseen.append(hostvars[name].get("ansible_host", name))
    return {"views": views, "unseen": unseen, "targets": list(targets), "due": list(due)}


def ucarp_handover(seen: Data, host: str, drain_follows: bool) -> Data:
    """Decides for a holder that goes out of service."""
    managers = Managers(seen)
    if host not in managers.views:
        return {
            "move": {
                "host": host,
                "successor": "",
                "standing": ASIDE,
                "answered": {},
                "successors": [view["address"] for view in managers.views.values()],
            }
        }
    managers.holder = host
    return managers.leave(managers.successors(managers.views[host]["offers"]), ASIDE, drain_follows)


def ucarp_before_work(seen: Data) -> Data:
    """Adds `answered` to the decision. A target that has just handed over still answers the ports of its note."""
    managers = Managers(seen)
    if not managers.holder:
        return {"answered": managers.answered("", [])}
    for name in managers.targets:
        view = managers.views[name]
        ports = set(view["answered"].get("ports", [])) & set(view["answers"])
        if view["standing"] == ASIDE and ports:
            return {"answered": managers.answered(name, ports)}
    holder = managers.views[managers.holder]
    active = [name for name in managers.successors(holder["offers"]) if not managers.is_drained(name)]
    leaves = (
        active
        and managers.holder in managers.targets
        and managers.is_drained(managers.holder)
        and holder["standing"] != ASIDE
    )
    decision = managers.leave(active, DRAINED, True) if leaves else {}
    return dict(
        decision,
        answered=dict(
            managers.answered(managers.holder, holder["offers"]),
            holder=active[0] if "move" in decision else managers.holder,
        ),
    )


def ucarp_awaited(seen: Data, answered: List[Data], returns: bool) -> Data:
    """Returns the ports to wait for, unless a manager answers them all.

    `due` has those that no task on a manager stands for.
    """
    after = Aftermath(seen, answered)
    able = after.successors([]) + [after.holder] if after.holder else []
    if not after.ports or any(not after.missing(name, after.ports) for name in able):
        return {}
    due: Dict[str, List[int]] = {}
    if returns:
        due[after.holder] = sorted(after.ports & {one["port"] for one in after.services or [] if one["mesh"]})
        if after.origin in after.returned:
            due.setdefault(after.origin, []).extend(sorted(after.ports - set(after.owners)))
    return {"ports": sorted(after.ports), "due": due}


def ucarp_after_work(seen: Data, answered: List[Data], returns: bool) -> Data:
    """Adds `findings` to the decision. They and the marks count only after the move, and a new look."""
    after = Aftermath(seen, answered)
    findings = [after.finding(port, returns) for port in sorted(after.missing(after.holder, after.ports))]
    return {"move": after.next_move(), "marks": after.marks(), "findings": findings}


def ucarp_move_notices(move: Data, received: Data, given: Data, seconds: int) -> List[Data]:
    def notice(code: str, message: str, hint: str) -> List[Data]:
        return [{"service": "ucarp", "code": code, "message": message, "hint": hint, "once": True}]

    if "cut" not in given:
        return notice(
            "address_not_moved",
            "the virtual address could not leave %s: %s" % (move["host"], given.get("msg")),
            "clusterctl status shows why",
        )
    for name, lacks in (
        (move["successor"], received.get("lacks", received.get("msg"))),
        (move["host"], given["lacks"]),
    ):
        if lacks:
            return notice(
                "connections_not_kept",
                "the virtual address moved without its open connections, because %s cannot keep them: %s"
                % (name, lacks),
                "the managers need iptables, and the kernel modules xt_TEE, xt_conntrack and xt_multiport",
            )
    if not given["cut"]:
        return []
    count = "1 connection was" if given["cut"] == 1 else "%d connections were" % given["cut"]
    return notice(
        "connections_cut",
        "%s cut %s s after the virtual address had left %s" % (count, seconds, move["host"]),
        "ucarp_connections_wait sets this time",
    )


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {
            "ucarp_seen": ucarp_seen,
            "ucarp_handover": ucarp_handover,
            "ucarp_before_work": ucarp_before_work,
            "ucarp_awaited": ucarp_awaited,
            "ucarp_after_work": ucarp_after_work,
            "ucarp_move_notices": ucarp_move_notices,
        }
