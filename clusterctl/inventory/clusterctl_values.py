"""An inventory plugin with which the command line has Ansible decrypt values and evaluate templates. It adds no hosts.

The request is a JSON object. Each of its "questions" is {"decrypt": TEXT} or {"host": NAME or null, "variable": NAME}.
For the second kind it holds "globals", "hosts" with the own variables of each, and "groups" and "hostvars" if a
template names them.
"""

import json
import os
from typing import Any, Dict, Optional

from ansible import template
from ansible.plugins.inventory import BaseInventoryPlugin

# From 2.19 on, Ansible evaluates only the strings that are marked as templates. Before, it evaluates all that are not
# marked unsafe.
if hasattr(template, "trust_as_template"):
    as_template, as_text = getattr(template, "trust_as_template"), str
else:
    from ansible.utils.unsafe_proxy import wrap_var

    as_template, as_text = str, wrap_var


class Evaluated(Dict[str, Any]):
    """Ansible before 2.19 would otherwise search all of this for templates whenever it is used."""

    __UNSAFE__ = True


def for_ansible(value: Any) -> Any:
    if isinstance(value, dict) and list(value) == ["__ansible_unsafe"]:
        return as_text(value["__ansible_unsafe"])
    if isinstance(value, dict):
        return {key: for_ansible(item) for key, item in value.items()}
    if isinstance(value, list):
        return [for_ansible(item) for item in value]
    return as_template(value) if isinstance(value, str) else value


class InventoryModule(BaseInventoryPlugin):  # type: ignore[misc]
    NAME = "clusterctl_values"

    def __init__(self) -> None:
        super().__init__()
        self.shared: Dict[str, Any] = {}
        self.hosts: Dict[str, Any] = {}

    def verify_file(self, path: str) -> bool:
        return True

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path)
        with open(os.environ["CLUSTERCTL_REQUEST"], encoding="utf-8") as file:
            request = json.load(file)
        self.shared = for_ansible(request.get("globals", {}))
        self.hosts = for_ansible(request.get("hosts", {}))
        finished = Evaluated if as_template is str else dict
        if "groups" in request:
            self.shared["groups"] = finished(request["groups"])
        if request.get("hostvars"):
            self.shared["hostvars"] = finished({host: self.values_of(host) for host in self.hosts})
        answers = [self.answer(question) for question in request["questions"]]
        with open(os.environ["CLUSTERCTL_ANSWER"], "w", encoding="utf-8") as file:
            json.dump(answers, file)

    def values_of(self, host: str) -> Dict[str, Any]:
        names = ({*self.shared} | {*self.hosts[host]}) - {"groups"}
        answers = {name: self.answer({"host": host, "variable": name}) for name in names}
        return {name: answer["value"] for name, answer in answers.items() if "value" in answer}

    def answer(self, question: Dict[str, Any]) -> Dict[str, Any]:
        try:
            if "decrypt" in question:
                return {"value": str(self.loader.load(json.dumps({"__ansible_vault": question["decrypt"]})))}
            return {
                "value": json.loads(json.dumps(self.evaluate(question["host"], question["variable"]), allow_nan=False))
            }
        except Exception as error:  # pylint: disable=broad-except  # A filter may raise anything.
            return {"error": str(error) or type(error).__name__}

    def evaluate(self, host: Optional[str], name: str) -> Any:
        variables = self.shared if host is None else {**self.shared, **self.hosts[host]}
        self.templar.available_variables = variables
        return self.templar.template(variables[name])
