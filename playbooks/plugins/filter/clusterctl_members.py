"""Whose members there are in the services of the cluster."""

from typing import Any, Callable, Dict, Mapping


def clusterctl_recorded_elsewhere(hostvars: Mapping[str, Any], host: str, service: str) -> Dict[str, str]:
    """{member id: node} of the other nodes. A machine that has one of these ids was copied from the disk of that node.

    The controller has recorded them. `clusterctl_members` is one text with a line "service id node" for each, because
    Ansible looks for templates in every text of a list, and a large fleet has many members.
    """
    mine = hostvars[host]
    gone = [host] + [member.get("name") for member in mine.get("clusterctl_lost") or []]
    rows = [line.split(" ") for line in (mine.get("clusterctl_members") or "").splitlines()]
    return dict((str(row[1]), str(row[2])) for row in rows if row[0] == service and row[2] not in gone)


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"clusterctl_recorded_elsewhere": clusterctl_recorded_elsewhere}
