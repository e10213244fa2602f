"""Compares the objects in a manager's own files with those that the leader lists, while the swarm may be changing.

The leader is asked first, so the files of a sound manager soon have everything in its answer. An object's version is a
position in the log, which tells whether a difference is newer than that answer.
"""

from typing import Any, Dict, List, Set, Tuple

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_data import protobuf
from ansible.module_utils.swarm.raft.store import Store, decoding

KINDS = ("nodes", "services", "secrets", "configs", "networks")


class Behind(Problem):
    """The manager has not received the whole log yet."""


class Differs(Problem):
    """The manager's objects are not the leader's."""


def stored_versions(store: Store, kind: str) -> Dict[str, int]:
    """Leaves out what the engine does not list: internal secrets, and networks such as `host`."""
    found = {}
    with decoding("one of the " + kind):
        for object_id, encoded in store.objects[kind].items():
            fields = protobuf(encoded)
            if not (
                kind == "secrets" and fields.get(4) or kind == "networks" and b"com.docker.swarm.predefined" in encoded
            ):
                found[object_id] = protobuf(protobuf(fields[2])[1]).get(1, 0)
    return found


class Listing:
    """What the leader lists now. `index` is the newest version in it."""

    def __init__(self, engine: Any) -> None:
        self.engine, swarm = engine, engine.get("/swarm")
        self.index: int = swarm["Version"]["Index"]
        self.versions: Dict[str, Dict[str, int]] = {"clusters": {swarm["ID"]: self.index}}
        self.known_up_to = {"clusters": self.index}  # The list of a kind has all changes up to this version.
        self.used_networks: Set[str] = set()
        for kind in KINDS:
            listed = engine.get("/" + kind) or []
            if kind == "networks":
                self.versions[kind] = {one["Id"]: 0 for one in listed if one.get("Scope") == "swarm"}
            else:
                self.versions[kind] = {one["ID"]: one["Version"]["Index"] for one in listed}
            if kind == "services":
                self.used_networks = {
                    network["Target"] for one in listed for network in one["Spec"]["TaskTemplate"].get("Networks") or []
                }
            self.index = self.known_up_to[kind] = max([self.index, *self.versions[kind].values()])

    def differences(self, store: Store, later: "Listing") -> List[Tuple[int, str, str]]:
        """`later` excuses the objects that have been removed since."""
        found = []
        for kind, listed in self.versions.items():
            stored = stored_versions(store, kind)
            missing = (listed.keys() & later.versions[kind].keys()) - stored.keys()
            if kind == "networks":
                missing &= (
                    self.used_networks
                )  # The engine also lists its local remains of networks that the swarm has removed.
            older = [one for one, version in stored.items() if version < listed.get(one, 0)]
            removed = [
                one
                for one in stored.keys() - listed.keys() - later.versions[kind].keys()
                if stored[one] <= self.known_up_to[kind]
            ]
            found += [(len(missing), "missing", kind), (len(older), "outdated", kind), (len(removed), "surplus", kind)]
        return [difference for difference in found if difference[0]]

    def compare(self, store: Store) -> Dict[str, int]:
        """Returns how many objects of each kind the store has, or raises Behind or Differs."""
        if store.index <= self.index:
            raise Behind("the manager has the swarm's log only up to entry %d of %d" % (store.index, self.index + 1))
        found = self.differences(store, self) and self.differences(store, Listing(self.engine))
        if found:
            raise Differs(
                "compared with the leader, it has "
                + ", ".join("%d %s %s" % (count, how, kind if count > 1 else kind[:-1]) for count, how, kind in found)
            )
        return {kind: len(stored_versions(store, kind)) for kind in KINDS}
