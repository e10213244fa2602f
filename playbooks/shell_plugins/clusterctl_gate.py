"""Ansible's POSIX shell, but every module first passes the node's gate (gate.sh).

Ansible finds shell plugins only beside the playbooks.
"""

import pathlib
import shlex

from typing import Any

from ansible.plugins.shell.sh import ShellModule as PosixShell

DOCUMENTATION = """
name: clusterctl_gate
short_description: A POSIX shell that keeps an older controller off the node
description:
  - Puts the check of the controller's term before each module, also before delegated ones and the session of a run.
extends_documentation_fragment:
  - shell_common
options:
  gate:
    description: What the run shows at the gate, as "MODE TERM HOLDER CONTROLLER ASKED". Without it there is no check.
    type: str
    default: ""
    vars:
      - name: clusterctl_gate
"""


def in_one_line(script: str) -> str:
    """Some login shells accept no line break in a quoted word, and sudo logs the whole command."""
    lines = (line.strip() for line in script.splitlines())
    return " ".join(
        line if line.endswith(("{", "(", "then", "else", " do")) else line + ";"
        for line in lines
        if line and not line.startswith("#")
    )


SCRIPT = in_one_line(pathlib.Path(__file__).with_name("gate.sh").read_text(encoding="ascii"))


def gate_command(gate: str) -> str:
    """Returns the words that go before a command.

    The mark is set before the gate is read, so a newer term finds all that have passed.
    """
    mode, term, holder, *_ = words = gate.split()
    mark = "CLUSTERCTL_TERM=%s " % shlex.quote(term + "." + holder) if mode == "claim" else ""
    return mark + shlex.join(["/bin/sh", "-c", SCRIPT, "sh", *words])


class ShellModule(PosixShell):  # type: ignore[misc]
    def env_prefix(self, **variables: Any) -> str:
        prefix: str = super().env_prefix(**variables)
        gate = str(self.get_option("gate") or "")
        return prefix + " " + gate_command(gate) if gate else prefix
