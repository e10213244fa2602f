"""Runs tasks in Ansible's main process where a worker would gain nothing: those of a lone host, those that contact no
node, and those that are skipped.

Ansible's own executor still runs them. It finds all caches warm, whereas a worker loses them with each task, and its
fork makes the main process copy its memory again. This needs the insides of ansible-core 2.14, so any other version
uses workers.
"""
# pylint: disable=protected-access

import functools
import importlib
import os
import traceback

from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Dict

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.template import Templar

from clusterctl_bundle import compiled, internals, plugin_cache, turns

ON_CONTROL_HOST = {
    "assert",
    "debug",
    "fail",
    "group_by",
    "include_role",
    "include_tasks",
    "set_fact",
    "validate_argument_spec",
}
MOST_THREADS = 8
OWN_FILES = tuple(str(compiled.TOP / folder) + os.sep for folder in ("playbooks", "roles"))


@functools.lru_cache(maxsize=None)
def needs_no_worker(action: str) -> bool:
    return bool(getattr(internals.get("action_loader.get")(action, class_only=True), "needs_no_worker", False))


def will_be_skipped(task: Any, variables: Dict[str, Any]) -> bool:
    """This only chooses the process: the executor evaluates the condition again, and reports its errors."""
    if not task.when or task.loop is not None or task.loop_with:
        return False
    try:
        return not task.evaluate_conditional(Templar(task.get_loader(), variables=variables), variables)
    except AnsibleError:
        return False


def runs_inline(task: Any, variables: Dict[str, Any]) -> bool:
    """A site's own tasks always get a worker, because their plugins may rely on it."""
    if (
        not task.get_path().startswith(OWN_FILES)
        or task.async_val
        or not boolean(variables.get("clusterctl_bundle", True), strict=False)
    ):
        return False
    is_alone = len(variables["ansible_play_batch"]) == 1 or task.run_once is True
    return (
        task.action.rpartition(".")[2] in ON_CONTROL_HOST
        or (is_alone and needs_no_worker(task.action))
        or will_be_skipped(task, variables)
    )


class Results:
    """Stands in for the queue from the workers, and does at once what its reader would."""

    def __init__(self, strategy: Any) -> None:
        self._strategy = strategy

    def send_callback(self, name: str, result: Any) -> None:
        self._strategy._tqm.send_callback(name, self._strategy.normalize_task_result(result))

    def add(self, result: Any) -> None:
        with self._strategy._results_lock:
            self._strategy._results.append(self._strategy.normalize_task_result(result))
        self._strategy._pending_results += 1


def execute(strategy: Any, host: Any, task: Any, variables: Dict[str, Any], play_context: Any) -> Dict[str, Any]:
    """Returns the result of the task, whose templates it fills in, and those of its parents."""
    executor, loaders = importlib.import_module("ansible.executor.task_executor"), importlib.import_module(
        internals.LOADER
    )
    try:
        with open(os.devnull, encoding="ascii") as nothing:
            return dict(
                executor.TaskExecutor(
                    host, task, dict(variables), play_context, nothing, strategy._loader, loaders, Results(strategy)
                ).run()
            )
    except AnsibleConnectionFailure:
        return {"unreachable": True}
    except Exception:  # pylint: disable=broad-except  # A worker reports any exception like this.
        return {"failed": True, "exception": traceback.format_exc(), "stdout": ""}


def execute_side_by_side(
    strategy: Any, host: Any, task: Any, variables: Dict[str, Any], play_context: Any
) -> Dict[str, Any]:
    """Runs each item of a loop as a loop of its own. Each has another delegate, and therefore its own session."""

    def one(item: Any) -> Dict[str, Any]:
        with turns.turn():
            return execute(
                strategy, host, task.copy(exclude_tasks=True), dict(variables, _ansible_loop_cache=[item]), play_context
            )

    with ThreadPoolExecutor(MOST_THREADS) as pool:
        parts = list(pool.map(one, variables["_ansible_loop_cache"]))
    telling = next((part for part in parts if part.get("failed") or part.get("unreachable")), parts[0])
    return dict(telling, results=[result for part in parts for result in part.get("results", [part])])


def run_inline(strategy: Any, host: Any, task: Any, variables: Dict[str, Any], play_context: Any) -> None:
    strategy._queued_task_cache[(host.name, task._uuid)] = {
        "host": host,
        "task": task,
        "task_vars": variables,
        "play_context": play_context,
    }
    strategy._tqm.send_callback("v2_runner_on_start", host, task)
    own = task.copy(exclude_tasks=True)
    is_spread = task.vars.get("clusterctl_side_by_side") and len(variables.get("_ansible_loop_cache") or []) > 1
    result = (execute_side_by_side if is_spread else execute)(strategy, host, own, variables, play_context)
    vars(variables["hostvars"]).pop("raw_get", None)  # A bundle has replaced it.
    Results(strategy).add(
        importlib.import_module("ansible.executor.task_result").TaskResult(
            host.name, task._uuid, result, task_fields=own.dump_attrs()
        )
    )


def choosing(queue_task: Callable[..., None]) -> Callable[..., None]:
    def queue_or_run(strategy: Any, host: Any, task: Any, task_vars: Dict[str, Any], play_context: Any) -> None:
        if runs_inline(task, task_vars):
            run_inline(strategy, host, task, task_vars, play_context)
        else:
            queue_task(strategy, host, task, task_vars, play_context)

    return queue_or_run


def install() -> None:
    if plugin_cache.SUITS_ANSIBLE:
        base = importlib.import_module("ansible.plugins.strategy").StrategyBase
        base._queue_task = choosing(base._queue_task)
