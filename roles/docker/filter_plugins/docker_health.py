"""Judges whether the engine of a node works."""

import re

from typing import Any, Callable, Dict, List


def docker_verdict(answer: Dict[str, Any], changes: List[str], wanted: str = "", enabled: str = "") -> Dict[str, Any]:
    """Returns the verify fact for the answer of the module docker_health.

    `wanted` is the version of the package, and `enabled` the unit's state.
    """
    findings = answer.get(
        "findings", [{"broken": True, "message": answer.get("msg") or "the engine could not be examined"}]
    )
    wrong = [finding["message"] for finding in findings if finding.get("broken")]
    causes = [finding["code"] for finding in findings if finding.get("broken") and "code" in finding]
    warnings = [finding for finding in findings if not finding.get("broken")]
    version = answer.get("version", "")
    if version and not version.startswith(re.findall(r"^(?:\d+:)?([\d.]*)", str(wanted))[0]):
        warnings.append(
            {
                "code": "other_version",
                "message": "version %s runs, %s is wanted" % (version, wanted),
                "hint": "clusterctl node update installs it",
            }
        )
    if enabled == "disabled" and "enabled docker.service" not in changes:  # The operator had it so before the adoption.
        warnings.append(
            {
                "code": "engine_not_enabled",
                "message": "docker.service is not enabled for boot, so it may stay down after a power cut",
                "hint": "run `systemctl enable docker.service` on the node",
            }
        )
    return {
        "v": 1,
        "version": version,
        "healthy": not wrong,
        "message": "; ".join(wrong),
        "driver": answer.get("driver", ""),
        "warnings": warnings,
        "changes": changes,
        **({"cause": causes[0]} if causes else {}),
    }


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"docker_verdict": docker_verdict}
