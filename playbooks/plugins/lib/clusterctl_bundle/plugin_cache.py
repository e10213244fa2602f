"""Remembers what Ansible 2.14 would do again for each task: it searches for filters, reads the variables of groups, and
compiles templates.
"""

import functools
import importlib

from typing import Any, Callable, Dict

from ansible import __version__ as ansible_version

from clusterctl_bundle import compiled

SUITS_ANSIBLE = ansible_version.startswith("2.14.")
# Ansible's main process looks these up, so that all its workers inherit them.
COMMON_FILTERS = (
    "default",
    "bool",
    "int",
    "length",
    "list",
    "map",
    "select",
    "reject",
    "combine",
    "difference",
    "hash",
    "to_nice_json",
)
COMMON_TESTS = ("defined", "in", "skipped")
# The compiled form of a template depends on these settings of its environment.
SYNTAX = (
    "block_start_string",
    "block_end_string",
    "variable_start_string",
    "variable_end_string",
    "comment_start_string",
    "comment_end_string",
    "line_statement_prefix",
    "line_comment_prefix",
    "trim_blocks",
    "lstrip_blocks",
    "newline_sequence",
    "keep_trailing_newline",
    "autoescape",
)


def remembering(plugin_loader: Any, search: Callable[..., Any]) -> Callable[..., Any]:
    """Returns a search that is repeated only after a role has added a folder of plugins."""

    @functools.lru_cache(maxsize=None)
    def remembered(_folders: int, *names: str) -> Any:
        return search(*names)

    def find(*names: str, **options: Any) -> Any:
        folders = len(plugin_loader._extra_dirs)  # pylint: disable=protected-access
        return search(*names, **options) if options else remembered(folders, *names)

    return find


def reading_once(read: Callable[..., Any]) -> Callable[..., Any]:
    found: Dict[Any, Any] = {}

    def variables_at(loader: Any, path: str, entities: Any, stage: str) -> Any:
        key = (path, stage, *((type(one), one.name) for one in entities))
        if key not in found:
            found[key] = read(loader, path, entities, stage)
        return dict(found[key])

    return variables_at


def compiling_once(compile_anew: Callable[..., Any]) -> Callable[..., Any]:
    compilers: Dict[str, Callable[[str], Any]] = {}

    def compile_template(environment: Any, source: Any, *arguments: Any, **named: Any) -> Any:
        if arguments or named or not isinstance(source, str):
            return compile_anew(environment, source, *arguments, **named)
        kind = repr(
            [
                type(environment).__name__,
                sorted(environment.extensions),
                *(getattr(environment, name) for name in SYNTAX),
            ]
        )
        if kind not in compilers:
            compilers[kind] = compiled.shared(
                functools.partial(compile_anew, environment.overlay(optimized=False)), kind
            )
        return compilers[kind](source)

    return compile_template


def install() -> None:
    if not SUITS_ANSIBLE:
        return
    loader = importlib.import_module("ansible.plugins.loader")
    all_vars_plugins = loader.vars_loader.all
    loader.vars_loader.all = remembering(
        loader.vars_loader, lambda *arguments, **options: tuple(all_vars_plugins(*arguments, **options))
    )
    for module in map(importlib.import_module, ("ansible.vars.plugins", "ansible.vars.manager")):
        setattr(module, "get_vars_from_path", reading_once(module.get_vars_from_path))
    environment = importlib.import_module("ansible.template").AnsibleEnvironment
    environment.compile = compiling_once(environment.compile)
    for plugin_loader, names in ((loader.filter_loader, COMMON_FILTERS), (loader.test_loader, COMMON_TESTS)):
        plugin_loader.get = remembering(plugin_loader, plugin_loader.get)
        for name in names:
            plugin_loader.get(name)
