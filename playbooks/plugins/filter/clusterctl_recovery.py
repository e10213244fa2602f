"""Filters that choose the services of a recovery."""

import pathlib

from typing import Any, Callable, Dict, List, Mapping

ROLES = pathlib.Path(__file__).resolve().parents[3] / "roles"


def clusterctl_recoverable(services: List[str], first: List[str]) -> List[str]:
    """Returns the services whose role has the door `recover`, beginning with those in `first`."""
    return sorted(
        (name for name in services if (ROLES / name / "tasks" / "recover.yml").exists()),
        key=lambda name: name not in first,
    )


def clusterctl_intact_services(reports: Mapping[str, Any], host: str) -> List[str]:
    """Returns the services in which the assessment has found `host` in a majority with others.

    An election must not get them rebuilt.
    """
    standings = reports.get("assess", {}).get(host, {}).get("services", {})
    return [
        name for name, standing in standings.items() if standing.get("leader") and len(standing.get("voters", [])) != 1
    ]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {
            "clusterctl_recoverable": clusterctl_recoverable,
            "clusterctl_intact_services": clusterctl_intact_services,
        }
