"""Runs the module of the same name."""

import os
import sys

from typing import Any, Dict

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../playbooks/plugins/lib"))
from clusterctl_bundle.direct import DirectAction


class ActionModule(DirectAction):
    """Ansible's packing would cost more than the module's work."""

    only_runs_its_module = False

    def bundles(self, variables: Dict[str, Any]) -> bool:
        """A stop has to ignore the signal of a lost connection, and only a process of its own can do that."""
        return self._task.args.get("op") != "stop" and super().bundles(variables)
