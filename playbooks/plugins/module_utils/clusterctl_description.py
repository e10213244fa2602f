"""What the door `describe` of one service has found on a machine. docs/dev/run-contract.md describes the fields."""

from typing import Any, Dict, Optional

from ansible.module_utils.clusterctl_engine import Engine, EngineError


class Description:
    def __init__(self, service: str, of_managers: bool = False) -> None:
        self.service = service
        self.vars: Dict[str, Any] = {}
        self.cluster_vars: Dict[str, Any] = {}
        self.fields: Dict[str, Any] = {
            "of_managers": of_managers,
            "vars": self.vars,
            "cluster_vars": self.cluster_vars,
            "versions": {},
            "found": [],
            "needs": [],
            "remarks": [],
            "problems": [],
        }

    def found(self, version: str = "") -> None:
        """Says that the role can manage the service as it runs here."""
        self.fields["found"] = [self.service]
        self.fields["versions"].update({self.service: version} if version else {})

    def need(self, variable: str, why: str) -> None:
        self.fields["needs"].append({"variable": variable, "why": why})

    def remark(self, code: str, message: str, hint: str = "") -> None:
        self.fields["remarks"].append({"code": code, "message": message, "hint": hint})

    def problem(self, code: str, message: str, hint: str) -> None:
        """A problem keeps the machine from being adopted."""
        self.fields["problems"].append({"code": code, "message": message, "hint": hint})


def unusual(values: Dict[str, Any], defaults: Dict[str, Any]) -> Dict[str, Any]:
    """Returns the values that are known and differ from their defaults."""
    return {name: value for name, value in values.items() if value is not None and value != defaults[name]}


def engine_info() -> Optional[Dict[str, Any]]:
    """Returns None if the engine does not answer, which the role docker reports."""
    try:
        return dict(Engine().info())
    except EngineError:
        return None
