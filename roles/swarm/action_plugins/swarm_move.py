"""Runs a step of the module of the same name to its end, and reports its progress.

It never fails, because a move has to be brought to an end whichever node is lost. Instead, `problem` says what went
wrong, or is empty. The step is left out if the argument `unless` has the problem of an earlier one.
"""

import os
import sys
import time

from typing import Any, Dict, List

from ansible.errors import AnsibleConnectionFailure, AnsibleError

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../playbooks/plugins/lib"))
from clusterctl_bundle import internals
from clusterctl_bundle.direct import DirectAction
from clusterctl_bundle.payload import Call
from clusterctl_bundle.report import Report
from clusterctl_volumes.program import packed

COPYING_STEPS = ("prepare", "offer", "copy", "copy_rest")
REPEAT_SECONDS = 60  # The controller stops a run that stays silent.


class ActionModule(DirectAction):
    only_runs_its_module = needs_no_worker = False

    def call_on_node(self, calls: List[Call], variables: Dict[str, Any]) -> List[Dict[str, Any]]:
        arguments = dict(calls[0].arguments)
        host, earlier = self._task.delegate_to or variables["inventory_hostname"], arguments.pop("unless", "")
        if earlier or (arguments.get("op") in COPYING_STEPS and not arguments["move"]["places"]):
            return [{"changed": False, "problem": earlier}]
        if (
            self._task.delegate_to and host not in variables["groups"]["all"]
        ):  # Ansible would make up a host of that name.
            return [{"changed": False, "problem": "%s is not among the nodes of this job" % host}]
        if arguments.get("op") in ("prepare", "offer"):
            arguments["program"] = packed("swarm.copying.node_program")
        try:
            result = self.until_done(calls[0]._replace(arguments=arguments), variables)
        except AnsibleError as error:
            reason = " does not answer" if isinstance(error, AnsibleConnectionFailure) else ": %s" % error
            return [{"changed": False, "problem": host + reason, "msg": str(error)}]
        return [
            dict(result, failed=False, problem="%s: %s" % (host, result.get("msg")) if result.get("failed") else "")
        ]

    def until_done(self, call: Call, variables: Dict[str, Any]) -> Dict[str, Any]:
        report = None if internals.missing() else Report(variables["inventory_hostname"])
        began, said = time.monotonic(), ("", 0.0)
        while True:
            (result,) = super().call_on_node(
                [call._replace(arguments=dict(call.arguments, waited=int(time.monotonic() - began)))], variables
            )
            if "line" not in result:
                return result
            if report and report.cancelled():
                return {"failed": True, "msg": "the job was cancelled"}
            news = (result["line"], (time.monotonic() - began) // REPEAT_SECONDS)
            if report and news != said:
                said = news
                report.waiting(["%s: %s" % (call.arguments["move"]["title"], result["line"])], 0)
