"""The variables of one host while its doors run, with Ansible's order of precedence."""

from typing import Any, Dict, List, Tuple

from clusterctl_bundle.role import Role
from clusterctl_bundle.versions import as_data, as_variables, compile_templates_once, holds


class Variables:
    def __init__(self, task_vars: Dict[str, Any], manager: Any, templar: Any) -> None:
        self.host: str = task_vars["inventory_hostname"]
        self.assigned: Dict[str, Any] = {}  # by `register` and `set_fact`
        self.secret_names: List[str] = []
        self.validated: List[Tuple[Any, Any]] = []  # The options of doors, each with values that fit them.
        self._task_vars, self._extra_vars, self._templar = task_vars, manager.extra_vars, templar
        # Variables from an earlier `set_fact`, `register` or `include_vars` beat those of a role and of a task.
        self._set_earlier = {
            *manager._nonpersistent_fact_cache.get(self.host, ()),
            *manager._vars_cache.get(self.host, ()),
        }
        # Each `hostvars[name]` would collect that host's variables anew.
        self._collected: Dict[str, Any] = {}
        self._pending: Dict[
            str, Dict[str, Any]
        ] = {}  # Results by host, which join its variables when somebody asks for those.
        self._collect, task_vars["hostvars"].raw_get = task_vars["hostvars"].raw_get, self._hostvars_of
        compile_templates_once(templar)

    def _hostvars_of(self, host: str) -> Any:
        if host not in self._collected:
            self._collected[host] = self._collect(host)
        if host in self._pending:
            self._collected[host].update(as_data(self._pending.pop(host)))
        return self._collected[host]

    def assign(self, values: Dict[str, Any], secret: bool = False) -> None:
        values = as_data(values)
        self.assigned.update(values)
        self.secret_names += list(values) if secret else []
        self.show_in_hostvars(self.host, values)

    def show_in_hostvars(self, host: str, values: Dict[str, Any]) -> None:
        """Affects only this worker process, which has its own copy of Ansible's variables."""
        self._pending.setdefault(host, {}).update(values)

    def enter(self, role: Role, of_task: Dict[str, Any]) -> Dict[str, Any]:
        """Selects and returns the variables that `evaluate` and `all_hold` see."""
        of_role = {"role_name": role.path.name, "role_path": str(role.path), "ansible_search_path": [str(role.path)]}
        own = {name: value for name, value in {**role.variables, **of_task}.items() if name not in self._set_earlier}
        visible = as_variables(
            {**role.defaults, **self._task_vars, **own, **self.assigned, **self._extra_vars, **of_role}
        )
        self._templar.available_variables = visible
        return visible

    def evaluate(self, value: Any) -> Any:
        return self._templar.template(value)

    def arguments(self, given: Dict[str, Any]) -> Dict[str, Any]:
        omit = self._task_vars.get("omit", NotImplemented)
        return {name: value for name, value in self.evaluate(given).items() if value != omit}

    def all_hold(self, conditions: List[Any]) -> bool:
        return all(holds(self._templar, condition) for condition in conditions)
