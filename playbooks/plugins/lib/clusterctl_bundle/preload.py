"""Loads once, in Ansible's main process, what each of its short-lived workers would otherwise load again."""

import atexit
import contextlib
import gc
import importlib
import pathlib
import re
import sys

from typing import List, Set

from clusterctl_bundle import inline, internals, payload, plugin_cache, session
from clusterctl_bundle.role import BUILTIN, Role, find_role

PLUGINS = (
    ("connection", "ssh"),
    ("shell", "sh"),
    ("become", "sudo"),
    ("action", "normal"),
    ("lookup", "ansible.builtin.file"),
    ("filter", "default"),
    ("test", "defined"),
)
DOOR = re.compile(r"clusterctl_door\('(\w+)'")
TASK_FILE = re.compile(r"_tasks: (\S+\.yml)$|import_playbook: (\S+\.yml)$", re.M)


def doors_in(playbooks: List[pathlib.Path]) -> Set[str]:
    """Returns the doors that these files and their task files give to bundles.

    A worker reads any other door by itself, which is only slower.
    """
    doors: Set[str] = set()
    files = list(playbooks)
    for path in files:
        text = path.read_text(encoding="utf-8") if path.is_file() else ""
        doors.update(DOOR.findall(text))
        files += {(path.parent / "".join(names)).resolve() for names in TASK_FILE.findall(text)} - set(files)
    return doors


def load_door(role: Role, door: str) -> None:
    _ = role.defaults, role.variables, role.specs
    payload.packed_files(
        [task.action for task in role.tasks_of(door) if task.action and not task.action.startswith(BUILTIN)]
    )


def read_catalog_in_filters() -> None:
    """The filters keep the catalog once they have read it."""
    getattr(importlib.import_module(internals.LOADER), "filter_loader").get("clusterctl_clustered").j2_function([])


def preload() -> None:
    gc.freeze()  # The collector need not search Ansible's own objects while these are loaded.
    if internals.missing():
        return
    # A broken file is reported by the task that needs it.
    with contextlib.suppress(Exception):
        roles = [find_role(path.parents[1].name) for path in payload.TOP.glob("roles/*/meta/bundle.yml")]
        doors = doors_in([pathlib.Path(word) for word in sys.argv[1:] if word.endswith(".yml")])
        payload.packed_files(["clusterctl_node"])
        for role in filter(None, roles):
            for door in doors.intersection(role.bundled_doors):
                load_door(role, door)
        for kind, name in PLUGINS:
            getattr(importlib.import_module(internals.LOADER), kind + "_loader").get(name, class_only=True)
        plugin_cache.install()
        inline.install()
        read_catalog_in_filters()
    atexit.register(gc.freeze)  # Python would search all objects for garbage before it ends.
    atexit.register(session.end_all)
    gc.freeze()  # A worker's garbage collector would touch, and thereby copy, all memory of the main process.
