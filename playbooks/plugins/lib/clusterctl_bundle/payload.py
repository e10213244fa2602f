"""Packs module calls and the code that they import into one Python program."""

import base64
import functools
import importlib.util
import json
import marshal
import os
import pathlib
import re
import zlib

from typing import Any, Dict, List, NamedTuple, Optional, Tuple

from clusterctl_bundle import compiled, internals, node_main

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[3]
NODE_FILES = {"clusterctl_bundle." + name: str(HERE / (name + ".py")) for name in ("node_arguments", "node_module")}
IMPORT = re.compile(r"^[ \t]*from ansible\.module_utils(?:\.| import )([\w.]+)", re.M)
STEERING_KEYS = (
    "ansible_",
    "_ansible_",
    "add_host",
    "add_group",
)  # A node may neither set variables nor steer Ansible.
API_USE = re.compile(r"\bmodule\.([a-z_]+)")
API = {"params", "check_mode", "exit_json", "fail_json", "get_bin_path", "run_command"}


class Call(NamedTuple):
    module: str
    arguments: Dict[str, Any]
    check_mode: bool = False
    on_control_host: bool = False
    # Only a call that may be repeated has one. A session can then answer the other calls before it has ended.
    ticket: str = ""


def find_module_util(name: str) -> Optional[str]:
    """The loader's own search cannot be used: it shares its cache with the modules, and some have the same name."""
    paths = (
        "%s/%s.py" % (folder, name.replace(".", "/"))
        for folder in internals.get("module_utils_loader._get_paths")(subdirs=False)
    )
    return next((path for path in paths if os.path.isfile(path)), None)


@functools.lru_cache(maxsize=None)
def file_of(name: str) -> Optional[Tuple[str, List[str]]]:
    """Returns the path for an import name and the names that this file imports, or None if a bundle cannot run it."""
    _, kind, stem = name.split(".", 2)
    found = (
        find_module_util(stem)
        if kind != "modules"
        else "." not in stem and internals.get("module_loader.find_plugin")(stem, ".py")
    )
    if not found or not os.path.realpath(found).startswith(os.path.join(TOP, "")):
        return None
    source = pathlib.Path(found).read_text(encoding="utf-8")
    if set(API_USE.findall(source)) - API or (
        kind == "modules" and 'if __name__ == "__main__":\n    main()' not in source
    ):
        return None
    if "ansible_facts" in source:  # A bundle would drop them.
        return None
    return str(found), ["ansible.module_utils." + imported for imported in IMPORT.findall(source)]


@functools.lru_cache(maxsize=None)
def files_of(module: str) -> Optional[Dict[str, str]]:
    """Returns the files of a module by import name, or None if it needs more of Ansible than node_module.py offers."""
    files: Dict[str, str] = {}
    pending = ["ansible.modules." + module]
    while pending:
        name = pending.pop()
        if name in files or name in node_main.REPLACED:
            continue
        found = file_of(name)
        if not found:
            return None
        files[name] = found[0]
        pending += found[1]
    return files


def pack_file(path: str) -> Dict[str, str]:
    source = pathlib.Path(path).read_bytes()
    forms = {
        "source": source,
        "bytecode": marshal.dumps(compile(source, os.path.basename(path), "exec", dont_inherit=True, optimize=0)),
    }
    return {form: base64.b64encode(zlib.compress(data, 1)).decode() for form, data in forms.items()}


packed_file = compiled.shared(pack_file, "module")


def packed_files(modules: List[str]) -> Dict[str, Dict[str, str]]:
    files = dict(NODE_FILES)
    for module in modules:
        files.update(files_of(module) or {})
    return {name: packed_file(path) for name, path in files.items()}


def request(calls: List[Call], oldest_python: List[int]) -> str:
    return json.dumps(
        {
            "magic": importlib.util.MAGIC_NUMBER.hex(),
            "oldest_python": oldest_python,
            "calls": [call._asdict() for call in calls],
            "files": packed_files([call.module for call in calls]),
        },
        default=str,
    )


def program(calls: List[Call], oldest_python: List[int]) -> bytes:
    return (HERE / "node_main.py").read_bytes() + ("\nmain(%r)\n" % request(calls, oldest_python)).encode()


def results_in(output: str, errors: str, count: int) -> List[Optional[Dict[str, Any]]]:
    """Returns one result for each of `count` calls. None stands for a call that has not run."""
    _banner, started, rest = output.partition(node_main.STARTED)
    if not started:
        return [None] * count
    try:
        results = json.JSONDecoder().raw_decode(rest.lstrip())[0]
    except ValueError:
        results = None
    if (
        isinstance(results, list)
        and len(results) == count
        and all(result is None or isinstance(result, dict) for result in results)
    ):
        return [
            result and {key: value for key, value in result.items() if not key.startswith(STEERING_KEYS)}
            for result in results
        ]
    return [
        {"failed": True, "msg": "Python ended on the node without a result", "module_stderr": errors}
        for _ in range(count)
    ]
