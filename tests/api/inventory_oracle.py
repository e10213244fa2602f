"""The real ansible-inventory, imported once and forked for each call, which saves most of its start.

As a program, it reads one JSON list of arguments from each line and answers with the exit code."""

import json
import os
import pathlib
import subprocess
import sys

ENVIRONMENT = {
    "LC_ALL": "C.UTF-8",
    "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "true",
    "ANSIBLE_TRANSFORM_INVALID_GROUP_CHARS": "ignore",
    "ANSIBLE_INVENTORY_IGNORE": "~,.bak,.md",
}  # Before 2.19, the default includes .ini.


class Oracle:
    def __init__(self, home: pathlib.Path):
        self.answer = home / "oracle.json"
        self.process = subprocess.Popen(
            [sys.executable, __file__],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            cwd=home,
            env=dict(ENVIRONMENT, HOME=str(home), PATH=os.environ["PATH"]),
        )

    def listing(self, *arguments):
        """What `ansible-inventory --list ARGUMENTS` prints, or None if it fails."""
        print(json.dumps(["--list", "--output", str(self.answer), *arguments]), file=self.process.stdin, flush=True)
        if int(self.process.stdout.readline()) != 0:
            return None
        return json.loads(self.answer.read_text(), object_hook=lambda value: value.get("__ansible_unsafe", value))

    def close(self):
        self.process.communicate()


def serve():
    from ansible import constants
    from ansible.cli import inventory
    from ansible.plugins import loader

    assert all(loader.inventory_loader.get(name) for name in constants.config.get_config_value("INVENTORY_ENABLED"))
    assert list(loader.vars_loader.all())
    for line in sys.stdin:
        child = os.fork()
        if child == 0:
            nothing = os.open(os.devnull, os.O_RDWR)
            for descriptor in (0, 1, 2):
                os.dup2(nothing, descriptor)
            code = 1
            try:
                inventory.main(["ansible-inventory", *json.loads(line)])
            except SystemExit as end:
                code = end.code or 0
            finally:
                os._exit(code)  # pylint: disable=protected-access
        print(os.waitpid(child, 0)[1], flush=True)


if __name__ == "__main__":
    serve()
