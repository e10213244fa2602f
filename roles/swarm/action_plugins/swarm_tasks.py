"""Runs the module of the same name, and reports what moving tasks are waiting for."""

import os
import sys

from typing import Any, Dict, List

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../playbooks/plugins/lib"))
from clusterctl_bundle import internals
from clusterctl_bundle.direct import DirectAction
from clusterctl_bundle.payload import Call
from clusterctl_bundle.report import Report


class ActionModule(DirectAction):
    def call_on_node(self, calls: List[Call], variables: Dict[str, Any]) -> List[Dict[str, Any]]:
        """A module can report nothing while it runs. So it returns when it has news, and is called again."""
        call = calls[0]
        if call.arguments.get("op") not in ("evacuate", "rebalance", "note", "compare") or internals.missing():
            return super().call_on_node(calls, variables)
        arguments = dict(call.arguments, reported={})
        changes: List[str] = []
        while True:
            (result,) = super().call_on_node([call._replace(arguments=arguments)], variables)
            changes += result.get("changes") or []
            if "left" not in result or Report("").cancelled():
                return [dict(result, changes=changes, changed=bool(changes))]
            for host, left in result["left"].items():
                if left != arguments["reported"].get(host):
                    Report(host).waiting(left["lines"], left["more"])
            arguments.update(reported=result["left"], state=result["state"])
