"""Runs a step of the module of the same name, or one of the steps that use restic on the control host.

Those need the argument `store`.
"""

import os
import shlex
import sys
import time

from typing import Any, Callable, Dict, List

from ansible.errors import AnsibleConnectionFailure, AnsibleError

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../playbooks/plugins/lib"))
from clusterctl_bundle import internals, ssh
from clusterctl_bundle.direct import DirectAction
from clusterctl_bundle.payload import Call
from clusterctl_bundle.report import Report
from clusterctl_volumes.closing import Closing
from clusterctl_volumes.fetching import Fetching
from clusterctl_volumes.nodes import Node
from clusterctl_volumes.processes import Failure, Item
from clusterctl_volumes.saving import Saving
from clusterctl_volumes.store import Store
from clusterctl_volumes.tidying import Tidying

REPORT_SECONDS, REPEAT_SECONDS = 2, 60  # The controller stops a run that stays silent.
STEPS: Dict[str, Callable[[Store, Node, Item], Item]] = {
    "open": lambda store, _node, _arguments: Saving(store).open(),
    "save": lambda store, node, arguments: Saving(store).save(node, arguments["group"]),
    "close": lambda store, _node, arguments: Closing(store).close(arguments["choice"]),
    "tidy": lambda store, _node, _arguments: Tidying(store).tidy(),
    "find": lambda store, _node, _arguments: Fetching(store).find(),
    "fetch": lambda store, node, arguments: Fetching(store).fetch(node, arguments["backup"]),
}


class Progress:
    def __init__(self, host: str) -> None:
        self.report = None if internals.missing() else Report(host)
        self.line, self.said = "", time.monotonic()

    def __call__(self, line: str) -> None:
        if self.report and self.report.cancelled():
            raise Failure("the job was cancelled", "cancelled")
        if (
            self.report
            and line
            and time.monotonic() >= self.said + (REPEAT_SECONDS if line == self.line else REPORT_SECONDS)
        ):
            self.line, self.said = line, time.monotonic()
            self.report.waiting([line], 0)


class ActionModule(DirectAction):
    only_runs_its_module = needs_no_worker = False

    def step_on_node(self, call: Call, variables: Dict[str, Any]) -> Item:
        try:
            (result,) = super().call_on_node([call], variables)
        except AnsibleError as error:
            is_silent = isinstance(error, AnsibleConnectionFailure)
            raise Failure(
                "the connection broke" if is_silent else str(error), "no_answer" if is_silent else ""
            ) from error
        if result.get("failed"):
            raise Failure(str(result.get("msg")), str(result.get("code", "")))
        return result

    def command(self, words: List[str]) -> List[Any]:
        """Ansible builds the command line, so the login, sudo and the node's gate are those of any module."""
        if not ssh.needs_no_password(self._connection):
            raise Failure(
                "the login needs a password; backups of volumes need a key and sudo without one", "cannot_copy"
            )
        with ssh.only_recording(self._connection) as commands:
            self._low_level_execute_command(
                "%s %s" % (self._compute_environment_string(), shlex.join(words)), in_data=b"\n"
            )
        return commands[0]

    def call_on_node(self, calls: List[Call], variables: Dict[str, Any]) -> List[Dict[str, Any]]:
        call, arguments = calls[0], calls[0].arguments
        if arguments.get("op") not in STEPS:
            return list(super().call_on_node(calls, variables))
        node = Node(
            str(self._task.delegate_to or variables["inventory_hostname"]),
            lambda op, **more: self.step_on_node(call._replace(arguments=dict(more, op=op)), variables),
            self.command,
        )
        try:
            return [
                {
                    "changed": False,
                    **STEPS[arguments["op"]](
                        Store(str(arguments["store"]), Progress(variables["inventory_hostname"])), node, arguments
                    ),
                }
            ]
        except Failure as failure:
            return [{"failed": True, "msg": str(failure), "code": failure.code}]
        except OSError as error:
            return [{"failed": True, "msg": "%s on the controller: %s" % (error.filename or "a file", error.strerror)}]
