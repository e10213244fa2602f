"""Filters of the role swarm for moving data. Their input is what the action swarm_move returns."""

from typing import Any, Callable, Dict, List

Item = Dict[str, Any]


def swarm_with_moves(hostvars: Item, hosts: List[str]) -> List[str]:
    return [name for name in hosts if (hostvars[name].get("swarm_plan") or {}).get("moves")]


def swarm_chosen_move(measured: Item, examined: List[Item], title: str) -> Item:
    """Returns the move to the best target, or a `refusal`. A node that needs no new constraint comes first, and then the one with most space."""
    able = [one for one in examined if not one["problem"]]
    if measured["problem"] or not able:
        reasons = ["from " + measured["problem"]] if measured["problem"] else ["to " + one["problem"] for one in examined[:3]]
        return {"refusal": "%s cannot be moved %s" % (title, "; ".join(reasons))}
    best = min(able, key=lambda one: (any(one["swarm_candidate"]["pins"].values()), -one["left"]))
    target, move = best["swarm_candidate"], {key: value for key, value in measured["move"].items() if key != "candidates"}
    move.update(target={"id": target["id"], "name": target["host"]}, services=[dict(one, pins=target["pins"][one["id"]]) for one in move["services"]])
    lacking = [dict(result["lacks"], host=move[side]["name"]) for side, result in (("source", measured), ("target", best)) if result["lacks"]]
    return {"move": move, "lacking": lacking if move["places"] else []}


def swarm_move_verdict(comparisons: List[Item]) -> str:
    """Returns the last phase of a move whose services have not started, or "" if the target has not said whether they have written."""
    if any(one.get("written") for one in comparisons):
        return "done"
    return "undone" if all("written" in one for one in comparisons) else ""


def swarm_move_failure(started: Item, move: Item, reasons: List[str]) -> str:
    """Returns what went wrong and which copy is the true one, or "". `started` is the last result of the step start."""
    reason = next((one for one in reasons + [started["problem"], started.get("trouble", "")] if one), "")
    if not reason:
        return ""
    phase = started.get("move", {}).get("phase")
    where = "the next move from that node finds out which copy counts"
    if phase:
        where = "its data is still on " + move["source"]["name"] if phase == "undone" else "its data is now on " + move["target"]["name"]
    return "the move of %s has failed, and %s: %s" % (move["title"], where, reason)


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"swarm_with_moves": swarm_with_moves, "swarm_chosen_move": swarm_chosen_move, "swarm_move_verdict": swarm_move_verdict,
                "swarm_move_failure": swarm_move_failure}
