"""Ansible 2.14 searches the disk for a filter in every task, and for its vars plugins whenever it collects a host's variables. This remembers what it found."""

import functools
import importlib

from typing import Any, Callable

from ansible import __version__ as ansible_version

# Ansible's main process looks these up, so that all its workers inherit them.
COMMON_FILTERS = ("default", "bool", "int", "length", "list", "map", "select", "reject", "combine", "difference", "hash", "to_nice_json")
COMMON_TESTS = ("defined", "in", "skipped")


def remembering(plugin_loader: Any, search: Callable[..., Any]) -> Callable[..., Any]:
    """Returns a search that is repeated only after a role has added a folder of plugins."""
    @functools.lru_cache(maxsize=None)
    def remembered(_folders: int, *names: str) -> Any:
        return search(*names)

    def find(*names: str, **options: Any) -> Any:
        return search(*names, **options) if options else remembered(len(plugin_loader._extra_dirs), *names)  # pylint: disable=protected-access
    return find


def install() -> None:
    if not ansible_version.startswith("2.14."):
        return
    loader = importlib.import_module("ansible.plugins.loader")
    all_vars_plugins = loader.vars_loader.all
    loader.vars_loader.all = remembering(loader.vars_loader, lambda *arguments, **options: tuple(all_vars_plugins(*arguments, **options)))
    for plugin_loader, names in ((loader.filter_loader, COMMON_FILTERS), (loader.test_loader, COMMON_TESTS)):
        plugin_loader.get = remembering(plugin_loader, plugin_loader.get)
        for name in names:
            plugin_loader.get(name)
