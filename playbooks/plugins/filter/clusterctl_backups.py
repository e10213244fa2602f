"""These filters serve the playbooks that save and restore the cluster's data."""

import os

from typing import Any, Callable, Dict, List, Mapping

ROLES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../roles")


def clusterctl_with_door(services: List[str], door: str) -> List[str]:
    """Returns the services whose roles have this optional door."""
    return [service for service in services if os.path.exists(os.path.join(ROLES, service, "tasks", door + ".yml"))]


def clusterctl_backup_report(variables: Mapping[str, Any], services: List[str]) -> Dict[str, Any]:
    """Collects the facts clusterctl_backup_<service> of a host."""
    facts = {service: variables.get("clusterctl_backup_" + service) for service in services}
    return {"v": 1, "services": {service: fact for service, fact in facts.items() if fact and fact.get("files")}}


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"clusterctl_with_door": clusterctl_with_door, "clusterctl_backup_report": clusterctl_backup_report}
