"""The first line of a quick look (docs/dev/look-contract.md). It imports the other files from memory and writes
nothing to disk.

This file has to be ASCII, because Python reads it in whatever encoding the login has.
"""

import sys

sys.dont_write_bytecode = True

import importlib.machinery
import json
import os

from typing import Any, Dict

PREFIX = "ansible.module_utils."
# This is all that the shared files need of Ansible itself.
CONVERTERS = """
def to_text(value):
    return value.decode("utf-8", "replace") if isinstance(value, bytes) else str(value)
to_native = to_text
"""


class Importer:
    def __init__(self, files: Dict[str, str]) -> None:
        self.files = {
            PREFIX + name: text for name, text in dict(files, **{"common.text.converters": CONVERTERS}).items()
        }
        self.packages = {name[:end] for name in self.files for end, letter in enumerate(name) if letter == "."}

    def find_spec(self, name: str, _path: Any, _target: Any = None) -> Any:
        if name not in self.files and name not in self.packages:
            return None
        return importlib.machinery.ModuleSpec(name, self, is_package=name in self.packages)  # type: ignore[arg-type]

    def create_module(self, _spec: Any) -> None:
        """Leaves the creation to Python."""

    def exec_module(self, module: Any) -> None:
        code = compile(self.files.get(module.__name__, ""), module.__name__, "exec")
        exec(code, module.__dict__)  # pylint: disable=exec-used


def decoded(line: str) -> Dict[str, Any]:
    """The daemon writes UTF-8, but Python 3.6 takes its input for ASCII if the login names no language."""
    try:
        value = json.loads(line.encode(sys.stdin.encoding, "surrogateescape").decode("utf-8"))
    except ValueError:
        value = None
    if not isinstance(value, dict):
        end("a line of the input is not a JSON object")
    return dict(value)


def end(complaint: str = "") -> None:
    """Does not wait for threads, because one may hang on a dead disk."""
    if complaint:
        print("the look cannot go on: " + complaint, file=sys.stderr, flush=True)
    os._exit(2 if complaint else 0)  # pylint: disable=protected-access


def main() -> None:
    os.chdir("/")  # A kept session must not keep a home folder mounted.
    sys.meta_path.insert(0, Importer(decoded(sys.stdin.readline())))
    session = importlib.import_module(PREFIX + "look_answers").Session()
    say = importlib.import_module(PREFIX + "look_node").say
    for line in iter(sys.stdin.readline, ""):
        request = decoded(line)
        if request.get("v") != 1:
            end("the request is not of version 1")
        say(session.line(request))
    end()


if __name__ == "__main__":
    main()
