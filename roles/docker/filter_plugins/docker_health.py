"""Judges whether the engine of a node works."""

import re

from typing import Any, Callable, Dict, List


def docker_verdict(answer: Dict[str, Any], changes: List[str], version: str = "", data_root: str = "") -> Dict[str, Any]:
    wrong = []
    info = answer.get("info") or {}
    if not answer.get("answers"):
        wrong.append(answer.get("message") or "the engine does not answer")
    else:
        if not info.get("driver"):
            wrong.append("the engine has no storage driver")
        if data_root and info.get("root") != data_root:
            wrong.append("the engine keeps its data in %s" % info.get("root"))
        if version and not info.get("version", "").startswith(re.findall(r"^(?:\d+:)?([\d.]*)", str(version))[0]):
            wrong.append("version %s runs, %s is wanted" % (info.get("version"), version))
    if changes:
        wrong.append("to be repaired: " + ", ".join(changes))
    return {"v": 1, "version": info.get("version", ""), "healthy": not wrong, "message": "; ".join(wrong), "driver": info.get("driver", "")}


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"docker_verdict": docker_verdict}
