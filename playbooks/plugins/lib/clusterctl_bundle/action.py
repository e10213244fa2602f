"""The base class of actions that run modules without Ansible's packing."""

import contextlib
import shlex
import subprocess
import sys

from typing import Any, Dict, List, Optional

from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase

from clusterctl_bundle import internals, payload, refusals, session, ssh
from clusterctl_bundle.payload import Call
from clusterctl_bundle.versions import as_data

USUAL_PYTHON = "/usr/bin/python3"
# Later runs keep the Python that the first one used, so an unasked choice has to suit every supported Ansible.
OLDEST_USUAL_PYTHON = [3, 9]
OLDEST_PYTHON = [3, 6]
# Each host needs a session of its own on a delegate, whose sshd allows ten by default.
MOST_DELEGATING_HOSTS = 3


class BundlingAction(ActionBase):  # type: ignore[misc]  # pylint: disable=abstract-method
    needs_no_worker = True  # It leaves nothing behind in its process (inline.py).

    def bundles(self, variables: Dict[str, Any]) -> bool:
        """A bundle neither shows differences nor merges dictionaries, so such runs are left to Ansible."""
        if (
            internals.missing()
            or self._task.diff
            or internals.setting("DEFAULT_HASH_BEHAVIOUR", "replace") != "replace"
        ):
            return False
        return bool(boolean(self._templar.template(variables.get("clusterctl_bundle", True))))

    def call_on_node(self, calls: List[Call], variables: Dict[str, Any]) -> List[Dict[str, Any]]:
        """Runs the calls side by side in one Python process. Ansible runs those that cannot start there."""
        results: List[Optional[Dict[str, Any]]] = [None] * len(calls)
        if (
            self.bundles(variables)
            and self._is_pipelining_enabled("new")
            and all(payload.files_of(call.module) for call in calls)
        ):
            results = self._call_together(calls, variables)
        return [
            self._call_by_ansible(call, variables) if result is None else as_data(result)
            for call, result in zip(calls, results)
        ]

    @staticmethod
    def call_on_control_host(call: Call) -> Optional[Dict[str, Any]]:
        """Returns None if the call was declined."""
        done = subprocess.run(
            [sys.executable, "-I"], input=payload.program([call], OLDEST_PYTHON), capture_output=True, check=False
        )
        return as_data(payload.results_in(done.stdout.decode(), done.stderr.decode(errors="replace"), 1)[0])

    def _low_level_execute_command(self, *arguments: Any, **named: Any) -> Any:
        execute = super()._low_level_execute_command
        return refusals.with_diagnosis(self._connection, lambda: execute(*arguments, **named))

    def _call_together(self, calls: List[Call], variables: Dict[str, Any]) -> List[Optional[Dict[str, Any]]]:
        of_node = variables["ansible_delegated_vars"][self._task.delegate_to] if self._task.delegate_to else variables
        chosen = self._templar.template(of_node.get("ansible_python_interpreter")) or internals.get(
            "config.get_config_value"
        )("INTERPRETER_PYTHON")
        python, oldest = (USUAL_PYTHON, OLDEST_USUAL_PYTHON) if chosen.startswith("auto") else (chosen, OLDEST_PYTHON)
        command = ("%s %s" % (self._compute_environment_string(), shlex.quote(python))).strip()
        is_crowded = self._task.delegate_to and len(variables["ansible_play_hosts_all"]) > MOST_DELEGATING_HOSTS
        with contextlib.ExitStack() as restore:
            if not is_crowded and ssh.needs_no_password(self._connection):
                try:
                    return payload.results_in(
                        *self._session(command, variables).run(payload.request(calls, oldest)), len(calls)
                    )
                except session.Lost:  # Ansible tries again, and words the error.
                    self._connection.reset()  # An earlier run may have opened it, before the node died.
                    restore.enter_context(ssh.one_attempt_less(self._connection))
            done = self._low_level_execute_command(command + " -I", in_data=payload.program(calls, oldest))
        return payload.results_in(done["stdout"], done["stderr"], len(calls))

    def _session(self, python: str, variables: Dict[str, Any]) -> session.Session:
        with ssh.only_recording(self._connection) as commands:
            self._low_level_execute_command(python + " " + session.PYTHON_ARGUMENTS, in_data=b"\n")
        if not commands:  # A later Ansible may start its ssh in another way.
            raise session.Lost()
        identity = variables["inventory_hostname"] + ssh.without_random_parts(self._connection, commands[0])
        return session.Session(identity, commands[0], ssh.login_timeout(self._connection))

    def _call_by_ansible(self, call: Call, variables: Dict[str, Any]) -> Dict[str, Any]:
        usual, self._task.check_mode = self._task.check_mode, call.check_mode
        try:
            return self._execute_module(call.module, module_args=dict(call.arguments), task_vars=variables)
        finally:
            self._task.check_mode = usual
