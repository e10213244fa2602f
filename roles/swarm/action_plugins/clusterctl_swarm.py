"""Runs the module of the same name, and reports what a drain is waiting for."""

import os
import sys
import time

from typing import Any, Dict, List

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../playbooks/plugins/lib"))
from clusterctl_bundle import internals
from clusterctl_bundle.direct import DirectAction
from clusterctl_bundle.payload import Call
from clusterctl_bundle.report import Report


class ActionModule(DirectAction):
    """Many tasks use this module, and Ansible's packing would cost more than its work."""

    def call_on_node(self, calls: List[Call], variables: Dict[str, Any]) -> List[Dict[str, Any]]:
        """A module can report nothing while it runs.

        So `vacate` returns when what is left has changed, and is called again.
        """
        call = calls[0]
        if call.arguments.get("op") != "vacate" or self._task.no_log or internals.missing():
            return super().call_on_node(calls, variables)
        began = time.monotonic()
        left: Dict[str, Any] = {}
        while True:
            arguments = dict(
                call.arguments,
                reported=left,
                waited=int(call.arguments.get("waited", 0)) + int(time.monotonic() - began),
            )
            (result,) = super().call_on_node([call._replace(arguments=arguments)], variables)
            if "left" not in result:
                return [result]
            left = result["left"]
            Report(variables["inventory_hostname"]).waiting(left["lines"], left["more"])
