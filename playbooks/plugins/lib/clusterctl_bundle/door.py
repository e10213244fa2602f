"""Steps through the tasks of one door on one host, and stops wherever a module has to run."""

import dataclasses

from typing import Any, Dict, Optional

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from clusterctl_bundle.payload import Call
from clusterctl_bundle.report import Report, Step, error_text
from clusterctl_bundle.role import ASSERT, BUILTIN, FAIL, SET_FACT, WAIT, Role, Task
from clusterctl_bundle.variables import Variables
from clusterctl_bundle.versions import as_data

READY, WAITING, DONE, FAILED, LEFT_TO_ANSIBLE = "ready", "waiting", "done", "failed", "left to Ansible"


@dataclasses.dataclass
class Progress:
    """The part of a door's state that passes from one Ansible task to the next."""

    service: str
    door: str
    may_fail: bool = False
    state: str = READY
    position: int = 0
    failure: str = ""


class Door:
    def __init__(self, progress: Progress, role: Role, variables: Variables, report: Report) -> None:
        self.progress, self._role, self._variables, self._report = progress, role, variables, report
        self._tasks = role.tasks_of(progress.door)

    @property
    def _task(self) -> Task:
        return self._tasks[self.progress.position]

    @property
    def step(self) -> Step:
        task = self._task
        return Step(
            self.progress.service,
            self.progress.door,
            str(task.fields.get("name", task.action)),
            task.action.replace(BUILTIN, ""),
            task.fields.get("no_log", False),
            task.fields.get("delegate_to", "") if task.action else "",
        )

    def next_call(self, check_mode: bool) -> Optional[Call]:
        """Runs tasks until one needs a module, whose result goes to `finish_task`.

        Returns None when the door is no longer ready.
        """
        while self.progress.state == READY:
            if self.progress.position == len(self._tasks):
                self.progress.state = DONE
                break
            try:
                call = self._begin_task(check_mode)
            except Exception as error:  # pylint: disable=broad-except  # A filter can raise anything.
                self._fail({"msg": error_text(error)})
                break
            if call:
                return call
        return None

    def finish_task(self, result: Dict[str, Any]) -> None:
        task, result = self._task, {"changed": False, "failed": False, **result}
        result.update(
            {
                stream + "_lines": as_data(result[stream].splitlines())
                for stream in ("stdout", "stderr")
                if isinstance(result.get(stream), str)
            }
        )
        self._register(result)
        for verdict in ("changed", "failed"):
            if verdict + "_when" in task.fields and not result.get("skipped"):
                self._variables.enter(self._role, task.fields.get("vars", {}))
                result[verdict] = self._variables.all_hold(task.conditions(verdict + "_when"))
                self._register(result)
        if result["failed"]:
            self._fail(result)
            return
        self._report.ended(self.step, "ok", result)
        self.progress.position += 1

    def _begin_task(self, check_mode: bool) -> Optional[Call]:
        task = self._task
        if self.progress.position == 0 and not self._can_start():
            self.progress.state = LEFT_TO_ANSIBLE
            return None
        self._variables.enter(self._role, task.fields.get("vars", {}))
        loops = any(
            key == "loop" or key.startswith("with_") for key in task.fields
        )  # Its conditions are about the items.
        if not loops and not self._variables.all_hold(task.conditions("when")):
            self.finish_task({"skipped": True})
        elif not task.action:
            self.progress.state = LEFT_TO_ANSIBLE
        elif task.action == WAIT:
            self.progress.state = WAITING
            self.progress.position += 1
        elif task.action in (SET_FACT, FAIL, ASSERT):
            self.finish_task(self._run_builtin(task))
        else:
            arguments = self._variables.arguments(task.fields[task.action] or {})
            return Call(task.action, arguments, task.fields.get("check_mode", check_mode), "delegate_to" in task.fields)
        return None

    def _can_start(self) -> bool:
        """Returns False if Ansible is sure to be needed, either for a task or to report the role's invalid
        variables.
        """
        if any(not task.action and "when" not in task.fields for task in self._tasks):
            return False
        options = self._role.specs.get(self.progress.door, {}).get("options") or {}
        visible = self._variables.enter(self._role, {})
        given = self._variables.evaluate({name: visible[name] for name in options if name in visible})
        # The doors of a role usually share their options.
        if (options, given) not in self._variables.validated and ArgumentSpecValidator(options).validate(
            given
        ).error_messages:
            return False
        self._variables.validated.append((options, given))
        return True

    def _run_builtin(self, task: Task) -> Dict[str, Any]:
        given = task.fields[task.action] or {}
        if task.action == SET_FACT:
            self._variables.assign(self._variables.arguments(given), self.step.no_log)
            return {}
        if task.action == ASSERT and self._variables.all_hold(Task(ASSERT, given).conditions("that")):
            return {}
        message = self._variables.evaluate(given.get("fail_msg", given.get("msg", "the task failed")))
        code = task.fields.get("vars", {}).get("clusterctl_code")
        return {"failed": True, "msg": message, **({"code": code} if code else {})}

    def _register(self, result: Dict[str, Any]) -> None:
        if "register" in self._task.fields:
            self._variables.assign({self._task.fields["register"]: result}, self.step.no_log)

    def _fail(self, result: Dict[str, Any]) -> None:
        self._report.ended(self.step, "failed", result, ignored=self.progress.may_fail)
        self.progress.state = FAILED
        self.progress.failure = self.step.message(result)
