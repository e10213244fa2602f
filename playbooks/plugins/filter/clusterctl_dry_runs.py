"""Turns registered results into what the doors `check`, `compare` and `verify` report."""

from typing import Any, Callable, Dict, List, Mapping, Sequence

from ansible.module_utils.parsing.convert_bool import boolean


def clusterctl_would_change(results: Sequence[Mapping[str, Any]]) -> List[str]:
    """Lists the `changes` of modules and the `missing` files of clusterctl_send.

    A failed task counts as a difference.
    """
    found: List[str] = []
    for result in results:
        found += result.get("changes") or []
        found += ["loaded %s" % name for name in result.get("missing") or []]
        if result.get("failed"):
            found.append("cannot compare: %s" % (result.get("msg") or "the task failed"))
    return found


def clusterctl_would_write(results: Sequence[Mapping[str, Any]]) -> List[str]:
    """Lists the files that Ansible's own modules file, copy and template would change, also in a loop.

    Operators' roles use this.
    """
    found = []
    for result in (one for task in results for one in task.get("results", [task]) if one.get("changed")):
        arguments = (result.get("invocation") or {}).get("module_args") or {}
        item = result.get("item")
        path = (
            item.get("dest")
            if isinstance(item, Mapping)
            else result.get("dest") or result.get("path") or arguments.get("dest")
        )
        found.append("wrote %s" % (path or "a file"))
    return found


def clusterctl_unit_fact(unit: Mapping[str, Any], faults: Sequence[Mapping[str, Any]] = ()) -> Dict[str, Any]:
    """Makes a verify fact from a result of clusterctl_overridden or systemd, and from the first of the `faults` {wrong,
    message, cause?} that holds.
    """
    status, name = unit.get("status") or {}, unit.get("name", "the service")
    faults = [
        {
            "wrong": status.get("ActiveState") not in ("active", "reloading"),
            "message": "%s is not running" % name,
            "cause": "stopped",
        },
        {"wrong": status.get("UnitFileState") != "enabled", "message": "%s is not enabled for boot" % name},
        *faults,
    ]
    fault: Mapping[str, Any] = next((one for one in faults if one["wrong"]), {})
    return {
        "v": 1,
        "version": "",
        "healthy": not fault,
        "message": fault.get("message", ""),
        "cause": fault.get("cause", ""),
    }


def clusterctl_broken_rules(rules: Sequence[Mapping[str, Any]], service: str) -> List[Dict[str, Any]]:
    """Returns a problem for each of the rules {wrong, code, message, hint} whose `wrong` is true."""
    return [
        {"service": service, "code": rule["code"], "message": rule["message"], "hint": rule["hint"]}
        for rule in rules
        if boolean(rule["wrong"])
    ]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {
            "clusterctl_would_change": clusterctl_would_change,
            "clusterctl_would_write": clusterctl_would_write,
            "clusterctl_unit_fact": clusterctl_unit_fact,
            "clusterctl_broken_rules": clusterctl_broken_rules,
        }
