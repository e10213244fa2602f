"""Filters of the role swarm for moving tasks."""

from typing import Any, Callable, Dict, List


def swarm_ill_slots(state: Dict[str, Any]) -> List[str]:
    """Returns the slots that had no healthy task before the drain whose state this is."""
    return [slot for service in state.get("services", {}).values() for slot in service["ill"]]


def swarm_stranded(hostvars: Dict[str, Any], hosts: List[str]) -> List[str]:
    """Returns the services that one of the hosts has found unable to move."""
    return sorted({service for name in hosts for service in (hostvars[name].get("swarm_foreseen") or {}).get("stranded", [])})


def swarm_tuning_failures(results: List[Dict[str, Any]]) -> List[str]:
    """Returns each host on which the step tune_ipvs has not run to its end, with the reason."""
    def reason(result: Dict[str, Any]) -> str:
        return "it did not answer" if result.get("unreachable") else str(result.get("msg", "")).strip().partition("\n")[0][:100]

    return ["%s (%s)" % (result["swarm_untuned"], reason(result)) for result in results if "changes" not in result]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"swarm_ill_slots": swarm_ill_slots, "swarm_stranded": swarm_stranded, "swarm_tuning_failures": swarm_tuning_failures}
