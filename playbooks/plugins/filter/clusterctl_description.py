"""Joins the results of the doors `describe` into the report of describe.yml."""

import copy

from typing import Any, Callable, Dict, Mapping

# A service of the managers says nothing about the cluster if it is found on a worker.
EVERYWHERE = ("remarks", "problems")


def clusterctl_description(variables: Mapping[str, Any]) -> Dict[str, Any]:
    """Lists are joined and maps are merged, in the order of the catalog."""
    report: Dict[str, Any] = {
        "v": 1,
        "host_name": variables["clusterctl_hardware"]["host_name"],
        "versions": {},
        "found": [],
        "capabilities": [],
        "vars": {},
        "cluster_vars": {},
        "needs": [],
        "remarks": [],
        "problems": [],
    }
    if variables.get("clusterctl_node", {}).get("term"):
        report["term"] = variables["clusterctl_node"]["term"]
    parts = [variables.get("clusterctl_description_" + service) or {} for service in variables["clusterctl_services"]]
    is_manager = any((part.get("swarm") or {}).get("manager") for part in parts)
    for part in parts:
        for key in EVERYWHERE if part.get("of_managers") and not is_manager else set(part) - {"of_managers"}:
            known, value = report.get(key), copy.copy(part.get(key, []))
            report[key] = (
                known + list(value)
                if isinstance(known, list)
                else {**known, **value}
                if isinstance(known, dict)
                else value
            )
    return report


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"clusterctl_description": clusterctl_description}
