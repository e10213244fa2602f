"""Reads a role's variables and doors, and decides which of its tasks a bundle can run."""

import functools
import pathlib

from typing import Any, Dict, List, NamedTuple, Optional

from clusterctl_bundle import internals, payload
from clusterctl_bundle.versions import read_yaml

KEYWORDS = {"name", "when", "vars", "register", "changed_when", "failed_when", "check_mode", "no_log"}
ON_CONTROL_HOST = {"delegate_to": "localhost", "become": False}
EXTENSIONS = (".yml", ".yaml", ".json", "")
BUILTIN = "ansible.builtin."
SET_FACT, FAIL, ASSERT, WAIT, IMPORT = (
    BUILTIN + name for name in ("set_fact", "fail", "assert", "meta", "import_tasks")
)


class Task(NamedTuple):
    action: str  # Empty if only Ansible can run the task.
    fields: Dict[str, Any]

    def conditions(self, keyword: str) -> List[Any]:
        given = self.fields.get(keyword, [])
        return given if isinstance(given, list) else [given]


@functools.lru_cache(maxsize=None)
def is_plain_module(name: str) -> bool:
    """Returns whether the module can run in a bundle and has no action plugin that does more."""
    if not payload.files_of(name):
        return False
    plugin = internals.get("action_loader.get")(name, class_only=True)
    return plugin is None or getattr(plugin, "only_runs_its_module", False)


def action_of(fields: Dict[str, Any]) -> str:
    """Returns the task's action if a bundle understands all of the task, or else ""."""
    is_local = all(fields.get(key) == value for key, value in ON_CONTROL_HOST.items())
    others = set(fields) - KEYWORDS - set(ON_CONTROL_HOST if is_local else ())
    if len(others) != 1 or not all(isinstance(fields.get(key, False), bool) for key in ("check_mode", "no_log")):
        return ""
    action = str(others.pop())
    if action == WAIT:
        return action if fields[action] == "noop" else ""
    if not isinstance(fields[action] or {}, dict) or (action == SET_FACT and "cacheable" in (fields[action] or {})):
        return ""
    return action if action in (SET_FACT, FAIL, ASSERT) or is_plain_module(action) else ""


def has_plain_layout(path: pathlib.Path) -> bool:
    """Returns False if Ansible would read more of the role than a bundle does: other files of variables, or the roles
    that it depends on.
    """
    found = [
        file
        for pattern in ("defaults/main*", "vars/main*", "meta/main*", "meta/argument_specs*")
        for file in path.glob(pattern)
    ]
    if any(
        file.stem in ("main", "argument_specs") and file.suffix in EXTENSIONS and file.suffix != ".yml"
        for file in found
    ):
        return False
    meta = read_yaml(path / "meta/main.yml") or {}
    return not meta.get("dependencies") and not meta.get("argument_specs")


class Role:
    """It reads each file when that is first needed."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self._doors: Dict[str, List[Task]] = {}
        self.bundled_doors: List[str] = (read_yaml(path / "meta/bundle.yml") or {}).get("doors", [])
        if not self.bundled_doors or not has_plain_layout(path):
            self.bundled_doors = []
            return
        internals.get("add_all_plugin_dirs")(str(path))

    @functools.cached_property
    def defaults(self) -> Dict[str, Any]:
        return read_yaml(self.path / "defaults/main.yml") or {}

    @functools.cached_property
    def variables(self) -> Dict[str, Any]:
        return read_yaml(self.path / "vars/main.yml") or {}

    @functools.cached_property
    def specs(self) -> Dict[str, Any]:
        return dict((read_yaml(self.path / "meta/argument_specs.yml") or {}).get("argument_specs", {}))

    def tasks_of(self, door: str) -> List[Task]:
        if door not in self._doors:
            self._doors[door] = self._read_tasks(door + ".yml", {})
        return self._doors[door]

    def _read_tasks(self, name: str, inherited: Dict[str, Any]) -> List[Task]:
        listed = read_yaml(self.path / "tasks" / name)
        if not isinstance(listed, list):
            return [Task("", {})]  # Ansible reports what is wrong with the file.
        tasks: List[Task] = []
        for fields in listed:
            if set(fields) - {"check_mode"} == {"name", IMPORT}:
                tasks += self._read_tasks(
                    fields[IMPORT], {**inherited, **{key: fields[key] for key in fields if key == "check_mode"}}
                )
            else:
                tasks.append(Task(action_of({**inherited, **fields}), {**inherited, **fields}))
        return tasks


read_role = functools.lru_cache(maxsize=None)(Role)


def role_folder(name: str) -> Optional[pathlib.Path]:
    """Returns the folder that Ansible would take for this role. Like `has_door`, it works when bundles are off."""
    folders = [payload.TOP / "playbooks/roles", *internals.setting("DEFAULT_ROLES_PATH", [payload.TOP / "roles"])]
    return next((path for path in (pathlib.Path(folder, str(name)) for folder in folders) if path.is_dir()), None)


def has_door(name: str, door: str) -> bool:
    folder = role_folder(name)
    return folder is not None and any((folder / "tasks" / (door + extension)).is_file() for extension in EXTENSIONS)


def find_role(name: str) -> Optional[Role]:
    folder = role_folder(name)
    return read_role(folder) if folder else None
