"""Turns the registered results of dry runs into the list that a door `compare` reports."""

from typing import Any, Callable, Dict, List, Mapping, Sequence


def clusterctl_would_change(results: Sequence[Mapping[str, Any]]) -> List[str]:
    """Lists the `changes` of modules and the `missing` files of clusterctl_send. A failed task counts as a difference."""
    found: List[str] = []
    for result in results:
        found += result.get("changes") or []
        found += ["loaded %s" % name for name in result.get("missing") or []]
        if result.get("failed"):
            found.append("cannot compare: %s" % (result.get("msg") or "the task failed"))
    return found


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"clusterctl_would_change": clusterctl_would_change}
