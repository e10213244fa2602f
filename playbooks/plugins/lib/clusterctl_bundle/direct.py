"""The action of a module that starts without Ansible's packing in ordinary tasks as well."""

from typing import Any, Dict

from clusterctl_bundle.action import BundlingAction
from clusterctl_bundle.payload import Call


class DirectAction(BundlingAction):
    only_runs_its_module = True

    def run(self, tmp: Any = None, task_vars: Any = None) -> Dict[str, Any]:
        self._supports_async = True  # pylint: disable=attribute-defined-outside-init
        result: Dict[str, Any] = super().run(tmp, task_vars)
        if self._task.async_val:
            return dict(result, **self._execute_module(task_vars=task_vars, wrap_async=True))
        result.update(
            self.call_on_node(
                [Call(self._task.action.rpartition(".")[2], self._task.args, bool(self._task.check_mode))], task_vars
            )[0]
        )
        return result
