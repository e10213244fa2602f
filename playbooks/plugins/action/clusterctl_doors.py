"""Runs doors of several roles on a host within one task. Modules that are due at the same time share one Python process
on the node.

doors:     [{service, door, optional?, may_fail?}]. An optional door is left out if the role lacks it. Without this
           argument the task continues
           the doors that waited for the other hosts (`meta: noop`) in the previous one.
in_order:  a door starts only when those before it are done.
read_only: the doors change nothing. A door then goes on while the module of another one still waits.
leading:   only the doors before the first one that cannot be bundled are run.
last:      no further task continues these doors. The result has `facts` for set_fact, among them
           `clusterctl_doors_left` for include_role.

Register the result as `clusterctl_bundled`.
"""

import dataclasses
import itertools
import json
import os
import sys

from concurrent.futures import ThreadPoolExecutor
from typing import Any, Dict, List, Tuple, cast

from ansible.errors import AnsibleConnectionFailure

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "lib"))
from clusterctl_bundle.action import BundlingAction
from clusterctl_bundle.door import DONE, FAILED, LEFT_TO_ANSIBLE, READY, WAITING, Door, Progress
from clusterctl_bundle.node_module import RUNNING
from clusterctl_bundle.payload import Call
from clusterctl_bundle.report import Report
from clusterctl_bundle.role import Role, find_role, has_door
from clusterctl_bundle.variables import Variables


def saved_state(host_variables: Any) -> Dict[str, Any]:
    """The state is one JSON text, because Ansible searches each string of a variable for templates."""
    return json.loads(
        host_variables.get("clusterctl_bundled", {}).get("state")
        or '{"doors": [], "variables": {}, "secret_names": []}'
    )


def failure_in(progress: List[Progress]) -> List[str]:
    return [door.failure for door in progress if door.state == FAILED and not door.may_fail]


def in_order_of_doors(findings: List[Any], progress: List[Progress]) -> List[Any]:
    """The order in which doors end differs from run to run."""
    places = {door.service: place for place, door in reversed(list(enumerate(progress)))}
    return sorted(findings, key=lambda finding: places.get(finding.get("service"), -1))


class ActionModule(BundlingAction):
    TRANSFERS_FILES = False
    _VALID_ARGS = frozenset(("doors", "in_order", "read_only", "leading", "last"))

    def run(self, tmp: Any = None, task_vars: Any = None) -> Dict[str, Any]:
        result: Dict[str, Any] = super().run(tmp, task_vars)
        if not self.bundles(task_vars):
            progress = (
                self._start(False)
                if "doors" in self._task.args
                else [Progress(**one) for one in saved_state(task_vars)["doors"]]
            )
            return dict(result, changed=False, **self._outcome(progress, {}, []))
        variables = Variables(task_vars, self._task.get_variable_manager(), self._templar)
        report = Report(variables.host)
        progress = self._start(True) if "doors" in self._task.args else self._resume(task_vars, variables)
        # A door is READY only if _start has found its role.
        doors = [
            Door(one, cast(Role, find_role(one.service)), variables, report) for one in progress if one.state == READY
        ]
        running: Dict[Door, Call] = {}
        while True:
            due = (
                []
                if failure_in(progress) or report.cancelled()
                else self._due_calls([door for door in doors if door not in running], progress)
            )
            due = [] if failure_in(progress) else due
            if not due and not running:
                break
            running = self._run_calls(due, running, task_vars, report)
        result["changed"] = report.changed
        if failure_in(progress):
            return dict(result, failed=True, msg=failure_in(progress)[0])
        return dict(result, **self._outcome(progress, variables.assigned, variables.secret_names))

    def _outcome(self, progress: List[Progress], assigned: Dict[str, Any], secret_names: List[str]) -> Dict[str, Any]:
        public = {name: value for name, value in assigned.items() if name not in secret_names}
        if self._task.args.get("read_only"):
            public.update(
                {
                    name: in_order_of_doors(public[name], progress)
                    for name in ("clusterctl_problems", "clusterctl_warnings")
                    if name in public
                }
            )
        # Without no_log, Ansible prints this result with -v.
        state = {
            "doors": [dataclasses.asdict(one) for one in progress],
            "variables": assigned if self._task.no_log else public,
            "secret_names": secret_names,
        }
        left = [{"service": one.service, "door": one.door} for one in progress if one.state not in (DONE, FAILED)]
        facts = {"facts": dict(public, clusterctl_doors_left=left)} if self._task.args.get("last") else {}
        return {"state": json.dumps(state, default=str), **facts}

    def _start(self, bundles: bool) -> List[Progress]:
        progress = []
        for wanted in self._task.args["doors"]:
            service, door = str(wanted["service"]), str(wanted["door"])
            if wanted.get("optional") and not has_door(service, door):
                continue
            role = find_role(service) if bundles else None
            bundled = role and door in role.bundled_doors
            progress.append(
                Progress(service, door, wanted.get("may_fail", False), READY if bundled else LEFT_TO_ANSIBLE)
            )
        return (
            list(itertools.takewhile(lambda one: one.state == READY, progress))
            if self._task.args.get("leading")
            else progress
        )

    @staticmethod
    def _resume(task_vars: Dict[str, Any], variables: Variables) -> List[Progress]:
        """A manager sees the results of all hosts. A worker sees only the managers', which keeps the cost linear."""
        state, hostvars = saved_state(task_vars), task_vars["hostvars"]
        variables.assign(state["variables"])
        variables.secret_names = state["secret_names"]
        for host in task_vars[
            "ansible_play_hosts" if task_vars["clusterctl_role"] == "manager" else "clusterctl_managers"
        ]:
            if host != variables.host and host in hostvars:
                variables.show_in_hostvars(host, saved_state(hostvars[host])["variables"])
        return [
            Progress(**dict(one, state=READY if one["state"] == WAITING else one["state"])) for one in state["doors"]
        ]

    def _due_calls(self, doors: List[Door], progress: List[Progress]) -> List[Tuple[Door, Call]]:
        due = []
        for door in doors:
            earlier = progress[: progress.index(door.progress)]
            if self._task.args.get("in_order") and any(one.state != DONE for one in earlier):
                break
            # A door may need the results of an earlier door of its role, so it follows that one to Ansible.
            if any(one.service == door.progress.service and one.state == LEFT_TO_ANSIBLE for one in earlier):
                continue
            call = door.next_call(bool(self._task.check_mode))
            due += (
                [(door, call._replace(ticket=os.urandom(8).hex()) if self._task.args.get("read_only") else call)]
                if call
                else []
            )
        return due

    def _run_calls(
        self, due: List[Tuple[Door, Call]], running: Dict[Door, Call], task_vars: Dict[str, Any], report: Report
    ) -> Dict[Door, Call]:
        """Returns the calls that are still running."""
        for door, _call in due:
            report.began(door.step)
        due, running = [*running.items(), *due], {}
        on_node = {door: call for door, call in due if not call.on_control_host}
        with ThreadPoolExecutor() as pool:
            local = {door: pool.submit(self.call_on_control_host, call) for door, call in due if call.on_control_host}
            try:
                results = dict(zip(on_node, self.call_on_node(list(on_node.values()), task_vars))) if on_node else {}
            except AnsibleConnectionFailure as error:
                report.ended(
                    next(iter(on_node)).step._replace(no_log=False),
                    "unreachable",
                    {"msg": str(error)},
                    bool(self._task.ignore_unreachable),
                )
                raise
        for door, call in due:
            result = local[door].result() if door in local else results[door]
            if result is None:
                report.ended(door.step, "ok", {})
                door.progress.state = LEFT_TO_ANSIBLE
            elif call.ticket and result.get(RUNNING):
                running[door] = call
            else:
                door.finish_task(result)
        return running
