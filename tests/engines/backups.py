"""Backups and restores of volumes: the modules and the controller's steps in the order of the role's tasks, with the
real restic and without Ansible.
"""

import base64
import io
import itertools
import json
import pathlib
import zipfile
from typing import Any

from clusterctl_volumes import nodes
from clusterctl_volumes.closing import Closing
from clusterctl_volumes.fetching import Fetching
from clusterctl_volumes.processes import Failure
from clusterctl_volumes.saving import Saving
from clusterctl_volumes.store import Store
from clusterctl_volumes.tidying import Tidying

import guard_runs
from jobs import WAIT, members
from real_swarm import Item, Node, RealSwarm
from role_modules import StepFailed, run

MODULE = "swarm_volume_backup"


def as_seen_by_the_controller(node: Node) -> nodes.Node:
    """The node's programs run without SSH."""

    def call(op: str, **arguments: Any) -> Item:
        try:
            return run(MODULE, node, op, **arguments)
        except StepFailed as error:
            raise Failure(str(error).partition(": ")[2], error.code) from error

    return nodes.Node(node.name, call, list)


def change_the_nodes_program(monkeypatch: Any, code: str) -> None:
    """Appends the code to swarm/backup/instant_copy.py as the nodes get it."""

    def packed(main: str, original: Any = nodes.packed) -> str:
        changed = io.BytesIO()
        with zipfile.ZipFile(io.BytesIO(base64.b64decode(original(main)))) as old, zipfile.ZipFile(changed, "w") as new:
            for name in old.namelist():
                new.writestr(name, old.read(name) + code.encode() * name.endswith("backup/instant_copy.py"))
        return base64.b64encode(changed.getvalue()).decode()

    monkeypatch.setattr(nodes, "packed", packed)


class Backups:
    """`settings` is what the daemon would write into store.json, and `catalog` what it has been told last."""

    def __init__(self, swarm: RealSwarm, folder: pathlib.Path) -> None:
        self.swarm, self.folder, self.ids = swarm, folder, (f"job{number:05}" for number in itertools.count(1))
        self.destination = folder / "destination"
        (self.destination / "cluster").mkdir(parents=True, exist_ok=True)
        self.settings: Item = {
            "url": str(self.destination),
            "folder": "cluster",
            "password": "secret",
            "repositories": ["volumes-0a"],
            "cause": "manual",
            "keep": 0,
            "max_pause": 60,
            "lock": str(folder / "lock"),
        }
        self.catalog: Item = {}
        self.notices: list[Item] = []
        self.downtimes: list[Item] = []
        self.say = lambda line: None

    def expiring(self) -> list[Item]:
        """Stands in for the daemon's retention: each service keeps `keep` backups, with the next one."""
        names = {name for one in self.catalog.get("backups", []) for name in one["services"]}
        keep = self.settings["keep"]
        return [dict(one, needs=[]) for name in names for one in self.of(name)[keep - 1 :]] if keep else []

    def store(self, **more: Any) -> Store:
        more["expire"] = self.expiring()
        (self.folder / "store.json").write_text(json.dumps({**self.settings, "id": next(self.ids), **more}))
        return Store(str(self.folder), self.say)

    def ask(self, op: str, **arguments: Any) -> Item:
        return run(
            MODULE,
            self.swarm.nodes["node1"],
            op,
            storage=guard_runs.surveys(self.swarm.reachable()),
            wait=WAIT,
            **arguments,
        )

    def choose(self, *services: str) -> Item:
        return self.ask("choose", services=services, hosts=self.hosts())

    def hosts(self) -> dict[str, str]:
        return {node.id: node.name for node in self.swarm.nodes.values() if node.answers}

    def back_up(self, *services: str) -> Item:
        """tasks/backup_volumes.yml. Returns the outcome of each service."""
        store, choice = self.store(), self.choose(*services)
        Saving(store).open()
        for group in choice["groups"]:
            Saving(store).save(as_seen_by_the_controller(self.swarm.nodes[group["host"]]), group)
        self.notices = Closing(store).close(choice)["notices"]
        self.catalog = store.read("catalog")
        self.settings["repositories"] = self.catalog["repositories"]
        return self.catalog["services"]

    def tidy(self, check: tuple[Item, ...] = (), remove: tuple[Item, ...] = ()) -> list[bool]:
        """Returns whether each of the checked backups is intact."""
        store = self.store(check=check, remove=remove)
        Tidying(store).tidy()
        self.catalog = store.read("catalog")
        return [one["intact"] for one in self.catalog["checked"]]

    def of(self, service: str) -> list[Item]:
        """Returns the good ones, the newest first."""
        return [one for one in self.catalog["backups"] if service in one["services"] and one["read_back"]]

    def find(self, service: str, to: str, entry: Item | None = None, **more: Any) -> tuple[Fetching, Item]:
        """Without a service, it finds the newest backups of all services on the node of `entry`."""
        names = [service] if service else sorted({name for one in self.catalog["backups"] for name in one["services"]})
        backups = [dict(service and entry or self.of(name)[0], service=name) for name in names]
        backups = [one for one in backups if service or one["node"] == entry["node"]]
        wanted = {"backups": backups, "whole_node": not service, "drill": False, "path": "", "as": "", **more}
        fetching = Fetching(self.store(restore=wanted))
        selected = self.ask("select", backup=fetching.find()["backup"], host=to, hosts=self.hosts())
        self.notices = selected["notices"]
        return fetching, selected["backup"]

    def drill(self, service: str, to: str, entry: Item | None = None, **more: Any) -> list[pathlib.Path]:
        """Returns the folders of the new volumes."""
        node, (fetching, backup) = self.swarm.nodes[to], self.find(service, to, entry, drill=True, **more)
        return [
            pathlib.Path(node.volumes()[name]["Mountpoint"])
            for name in fetching.fetch(as_seen_by_the_controller(node), backup)["names"]
        ]

    def restore_path(self, service: str, to: str, path: str) -> list[Item]:
        node, (fetching, backup) = self.swarm.nodes[to], self.find(service, to, path=path)
        run(MODULE, node, "examine", backup=backup, host=to)
        fetching.fetch(as_seen_by_the_controller(node), backup)
        return run(MODULE, node, "install_path", backup=backup, host=to)["notices"]

    def restore(
        self, service: str, to: str, entry: Item | None = None, leave_data: tuple[str, ...] = (), **more: Any
    ) -> list[Item]:
        """tasks/restore_volumes.yml. Returns the notices."""
        node, (fetching, backup) = self.swarm.nodes[to], self.find(service, to, entry, **more)
        own = {"backup": backup, "service": backup["service"], "to": members(node)}
        run(
            MODULE,
            node,
            "examine",
            backup=backup,
            host=to,
            services=self.ask("plan", **own, leave_data=leave_data)["services"],
        )
        fetching.fetch(as_seen_by_the_controller(node), backup)
        notices = self.guard()
        plan = self.ask("close_node", **own, leave_data=leave_data)
        installed = run(MODULE, node, "install", backup=backup, host=to, services=plan["services"], wait=WAIT)
        self.ask("note_home", **own, orders=plan["orders"])
        for former in (one for one in self.swarm.nodes.values() if one.answers and one.id in backup["cut_off"]):
            run(MODULE, former, "stop_former", backup=backup, services=plan["services"], wait=WAIT)
        notices += self.guard() + installed["notices"]
        started = self.ask("start", **own, orders=plan["orders"], stopped=installed["stopped"], began=plan["began"])
        self.downtimes = started["downtimes"]
        return notices + started["notices"] + self.guard()

    def guard(self) -> list[Item]:
        return guard_runs.renew(self.swarm.manager, self.swarm.reachable(), "on")
