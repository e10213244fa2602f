"""The program that the node's Python reads from its input. It imports the modules from memory and writes nothing to disk."""

import binascii
import importlib.machinery
import importlib.util
import json
import marshal
import sys
import zlib

from typing import Any, Dict

STARTED = "clusterctl-bundle-started"
PACKAGES = ("clusterctl_bundle", "ansible", "ansible.modules", "ansible.module_utils", "ansible.module_utils.common",
            "ansible.module_utils.common.text")
REPLACED = ("ansible.module_utils.basic", "ansible.module_utils.common.text.converters")


class Importer:
    """Imports the files of a request. Their bytecode is used if the control host has the same Python version."""

    def __init__(self, request: Dict[str, Any]) -> None:
        self.files = request["files"]
        self.same_python = request["magic"] == importlib.util.MAGIC_NUMBER.hex()

    def find_spec(self, name: str, _path: Any, _target: Any = None) -> Any:
        if name not in self.files and name not in PACKAGES:
            return None
        return importlib.machinery.ModuleSpec(name, self, is_package=name in PACKAGES)  # type: ignore[arg-type]

    def create_module(self, _spec: Any) -> None:
        """Leaves the creation to Python."""

    def exec_module(self, module: Any) -> None:
        name = module.__name__
        if name in self.files:
            data = zlib.decompress(binascii.a2b_base64(self.files[name]["bytecode" if self.same_python else "source"]))
            exec(marshal.loads(data) if self.same_python else compile(data, name, "exec"), module.__dict__)  # pylint: disable=exec-used


def main(text: str) -> None:
    request = json.loads(text)
    if list(sys.version_info[:2]) < request["oldest_python"]:
        return
    sys.meta_path.insert(0, Importer(request))
    api = importlib.import_module("clusterctl_bundle.node_module")
    sys.modules.update(dict.fromkeys(REPLACED, api))
    print(STARTED, flush=True)
    print(json.dumps(api.run_side_by_side(request["calls"])))
