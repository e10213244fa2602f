"""Loads once, in Ansible's main process, what each of its short-lived workers would otherwise load again."""

import atexit
import contextlib
import gc
import importlib

from clusterctl_bundle import internals, payload, plugin_cache, session
from clusterctl_bundle.role import BUILTIN, find_role

PLUGINS = (("connection", "ssh"), ("shell", "sh"), ("become", "sudo"), ("action", "normal"), ("lookup", "ansible.builtin.file"), ("filter", "default"),
           ("test", "defined"))


def preload() -> None:
    gc.freeze()  # The collector need not search Ansible's own objects while these are loaded.
    if internals.missing():
        return
    # A broken file is reported by the task that needs it.
    with contextlib.suppress(Exception):
        roles = [find_role(path.parents[1].name) for path in payload.TOP.glob("roles/*/meta/bundle.yml")]
        actions = {task.action for role in roles if role and role.bundled_doors for tasks in role.tasks.values() for task in tasks}
        payload.packed_files(["clusterctl_node"] + [action for action in actions if action and not action.startswith(BUILTIN)])
        for kind, name in PLUGINS:
            getattr(importlib.import_module(internals.LOADER), kind + "_loader").get(name, class_only=True)
        plugin_cache.install()
    atexit.register(session.end_all)
    gc.freeze()  # A worker's garbage collector would touch, and thereby copy, all memory of the main process.
