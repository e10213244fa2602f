"""The names inside Ansible that bundles use and that Ansible does not promise to keep.

They are probed once. If one is missing, nothing else of this package may run: Ansible then runs every door and module
itself.
"""

import functools
import importlib
import inspect
import sys

from typing import Any, Dict, List, NamedTuple, Tuple

from ansible import __version__ as ansible_version

# Up to 2.18 Ansible marks data as unsafe. From 2.19 on it marks templates as trusted.
MARKS_TRUST = [int(part) for part in ansible_version.split(".")[:2]] >= [2, 19]


class Internal(NamedTuple):
    module: str
    parameters: Tuple[str, ...] = ()  # that a function must take


LOADER, ACTION, MANAGER = "ansible.plugins.loader", "ansible.plugins.action", "ansible.vars.manager"
NEEDED: Dict[str, Internal] = {
    "ActionBase._compute_environment_string": Internal(ACTION),
    "ActionBase._is_pipelining_enabled": Internal(ACTION, ("module_style",)),
    "ActionBase._low_level_execute_command": Internal(ACTION, ("cmd", "in_data")),
    "Connection._run": Internal("ansible.plugins.connection.ssh", ("cmd",)),
    "DataLoader.load_from_file": Internal(
        "ansible.parsing.dataloader", ("unsafe", "trusted_as_template") if MARKS_TRUST else ("unsafe",)
    ),
    "HostVars.raw_get": Internal("ansible.vars.hostvars", ("host_name",)),
    "Task.get_variable_manager": Internal("ansible.playbook.task"),
    "VariableManager.extra_vars": Internal(MANAGER),
    "VariableManager._nonpersistent_fact_cache": Internal(MANAGER),
    "VariableManager._vars_cache": Internal(MANAGER),
    "DEFAULT_LOCAL_TMP": Internal("ansible.constants"),
    "config.get_config_value": Internal("ansible.constants"),
    "action_loader.get": Internal(LOADER),
    "add_all_plugin_dirs": Internal(LOADER),
    "callback_loader.get": Internal(LOADER),
    "module_loader.find_plugin": Internal(LOADER),
    "module_utils_loader._get_paths": Internal(LOADER, ("subdirs",)),
    **(
        {"Templar.evaluate_conditional": Internal("ansible.template")}
        if MARKS_TRUST
        else {"wrap_var": Internal("ansible.utils.unsafe_proxy")}
    ),
}


def get(name: str) -> Any:
    """Returns one of the needed names, or the object that it belongs to: "DataLoader" for
    "DataLoader.load_from_file".
    """
    module = next(internal.module for needed, internal in NEEDED.items() if name in (needed, needed.partition(".")[0]))
    return functools.reduce(getattr, name.split("."), importlib.import_module(module))


def exists(name: str) -> bool:
    owner, _, attribute = name.partition(".")
    try:
        if attribute and not hasattr(get(owner), attribute):
            return attribute in get(owner).__init__.__code__.co_names  # Only instances have it.
        found, parameters = get(name), NEEDED[name].parameters
        return not parameters or set(parameters) <= set(inspect.signature(found).parameters)
    except (ImportError, AttributeError, TypeError, ValueError):
        return False


@functools.lru_cache(maxsize=None)
def missing() -> List[str]:
    """The first call warns. It comes from Ansible's main process, so the workers inherit the answer."""
    names = [name for name in NEEDED if not exists(name)]
    if names:  # Ansible's own function for warnings would break the line.
        print(
            "[WARNING]: This run is slower, because clusterctl cannot bundle tasks: ansible-core %s has changed %s."
            % (ansible_version, ", ".join(names)),
            file=sys.stderr,
            flush=True,
        )
    return names


def setting(name: str, default: Any) -> Any:
    """Returns a setting of ansible.cfg that has a safe default."""
    try:
        return getattr(importlib.import_module("ansible.constants"), name)
    except (ImportError, AttributeError):
        return default
