"""Holds an Ansible that the controller has started ahead of its run.

It adds no host: the next source has the inventory.
"""

import contextlib
import os

from typing import Any

from ansible.plugins import loader as plugin_loaders
from ansible.plugins.inventory import BaseInventoryPlugin

DOCUMENTATION = """
name: clusterctl_turn
short_description: Waits until a run may begin
description:
  - Loads the plugins that every run needs, and then reads the named pipe C($CLUSTERCTL_RUN_DIR/turn) to its end.
"""


def load_plugins() -> None:
    """A plugin that fails here is reported when the run needs it."""
    with contextlib.suppress(Exception):
        for kind in (
            plugin_loaders.connection_loader,
            plugin_loaders.shell_loader,
            plugin_loaders.become_loader,
            plugin_loaders.callback_loader,
        ):
            list(kind.all(class_only=True))
        plugin_loaders.strategy_loader.get("linear", class_only=True)
        for action in ("set_fact", "clusterctl_node", "clusterctl_doors"):
            plugin_loaders.action_loader.get(action, class_only=True)


class InventoryModule(BaseInventoryPlugin):  # type: ignore[misc]
    NAME = "clusterctl_turn"

    def verify_file(self, path: str) -> bool:
        return path == os.path.join(os.environ.get("CLUSTERCTL_RUN_DIR", ""), "turn")

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path, cache)
        load_plugins()
        with open(path, "rb") as turn:
            turn.read()
