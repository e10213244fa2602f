"""Filters that tell whether a drain or a restart concerns the virtual address."""

from typing import Any, Callable, Dict, List, Mapping


def clusterctl_services_of(hostvars: Mapping[str, Any], hosts: List[str]) -> List[str]:
    return sorted(
        {service for name in hosts if name in hostvars for service in hostvars[name].get("clusterctl_services") or []}
    )


def clusterctl_answered_in(departures: Mapping[str, Any]) -> List[Dict[str, Any]]:
    """Returns what had answered at the address before the hosts left, if anything had."""
    return [report["answered"] for report in departures.values() if (report.get("answered") or {}).get("ports")]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"clusterctl_services_of": clusterctl_services_of, "clusterctl_answered_in": clusterctl_answered_in}
