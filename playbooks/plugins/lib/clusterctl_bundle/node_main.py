"""The program that the node's Python reads from its input.

It imports the modules from memory and writes nothing to disk.
"""

import binascii
import importlib.machinery
import importlib.util
import json
import marshal
import os
import select
import sys
import time
import zlib

from typing import Any, Dict, Optional

STARTED = "clusterctl-bundle-started"
READY = "clusterctl-bundle-ready"
END = "end"
IDLE_SECONDS = 10  # This is shorter than the time that a later run waits for the processes of an interrupted one.
GATE = "/run/clusterctl-gate/term"
GATE_SECONDS = 0.5
REPLACED = ("ansible.module_utils.basic", "ansible.module_utils.common.text.converters")


class Importer:
    """Imports the files of a request. Their bytecode is used if the control host has the same Python version."""

    def __init__(self, request: Dict[str, Any]) -> None:
        self.files = request["files"]
        self.packages = {
            name[:end] for name in [*self.files, *REPLACED] for end, letter in enumerate(name) if letter == "."
        }
        self.same_python = request["magic"] == importlib.util.MAGIC_NUMBER.hex()

    def find_spec(self, name: str, _path: Any, _target: Any = None) -> Any:
        if name not in self.files and name not in self.packages:
            return None
        return importlib.machinery.ModuleSpec(name, self, is_package=name in self.packages)  # type: ignore[arg-type]

    def create_module(self, _spec: Any) -> None:
        """Leaves the creation to Python."""

    def exec_module(self, module: Any) -> None:
        name = module.__name__
        if name in self.files:
            data = zlib.decompress(binascii.a2b_base64(self.files[name]["bytecode" if self.same_python else "source"]))
            code = marshal.loads(data) if self.same_python else compile(data, name, "exec")
            exec(code, module.__dict__)  # pylint: disable=exec-used


def main(text: str, running: Optional[Dict[str, Any]] = None) -> None:
    request = json.loads(text)
    if list(sys.version_info[:2]) < request["oldest_python"]:
        return
    importer = Importer(request)
    sys.meta_path.insert(0, importer)
    api = importlib.import_module("clusterctl_bundle.node_module")
    sys.modules.update(dict.fromkeys(REPLACED, api))
    print(STARTED, flush=True)
    print(json.dumps(api.run_side_by_side(request["calls"], running)))
    # The next request gets fresh modules. Only Python's own library stays loaded.
    sys.meta_path.remove(importer)
    for name in [*importer.files, *importer.packages, *REPLACED]:
        sys.modules.pop(name, None)


def python_was_replaced() -> bool:
    """Returns whether a package has upgraded this Python, whose library may then no longer suit it."""
    return os.path.realpath("/proc/self/exe").endswith(" (deleted)")


def is_superseded() -> bool:
    """Returns whether the node's gate has admitted another term since it admitted this process."""
    try:
        with open(GATE, encoding="ascii", errors="replace") as gate:
            admitted = ".".join(gate.readline().split()[:2])
    except OSError:
        return False
    return bool(admitted) and admitted != os.environ.get("CLUSTERCTL_TERM", admitted)


def next_request(requests: Any) -> str:
    """Returns "" when the session has been idle for too long, or a newer term waits for its end."""
    until = time.monotonic() + IDLE_SECONDS
    while not select.select([requests], [], [], max(min(until - time.monotonic(), GATE_SECONDS), 0))[0]:
        if time.monotonic() >= until or is_superseded():
            return ""
    return str(requests.readline())


def serve() -> None:
    """Answers one request a line. An empty line only asks whether the session is still there."""
    running: Dict[str, Any] = {}
    with os.fdopen(os.dup(0), encoding="utf-8") as requests, open(os.devnull, "rb") as nothing:
        os.dup2(nothing.fileno(), 0)  # A program that a module starts must not read the requests.
        while True:
            print(READY, flush=True)
            line = next_request(requests)
            if not line.endswith("\n") or line == END + "\n" or python_was_replaced() or is_superseded():
                return
            if line.strip():
                main(line, running)
