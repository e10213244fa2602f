"""Loads once, in Ansible's main process, what each of its short-lived workers would otherwise load again."""

import atexit
import contextlib
import gc

from ansible.plugins import loader

from clusterctl_bundle import payload, plugin_cache, session
from clusterctl_bundle.role import BUILTIN, find_role

PLUGINS = ((loader.connection_loader, "ssh"), (loader.shell_loader, "sh"), (loader.become_loader, "sudo"), (loader.action_loader, "normal"),
           (loader.lookup_loader, "ansible.builtin.file"), (loader.filter_loader, "default"), (loader.test_loader, "defined"))


def preload() -> None:
    gc.freeze()  # The collector need not search Ansible's own objects while these are loaded.
    # A broken file is reported by the task that needs it.
    with contextlib.suppress(Exception):
        roles = [find_role(path.parents[1].name) for path in payload.TOP.glob("roles/*/meta/bundle.yml")]
        actions = {task.action for role in roles if role and role.bundled_doors for tasks in role.tasks.values() for task in tasks}
        payload.packed_files(["clusterctl_node"] + [action for action in actions if action and not action.startswith(BUILTIN)])
        for plugin_loader, name in PLUGINS:
            plugin_loader.get(name, class_only=True)
        plugin_cache.install()
    atexit.register(session.end_all)
    gc.freeze()  # A worker's garbage collector would touch, and thereby copy, all memory of the main process.
