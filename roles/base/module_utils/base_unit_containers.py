"""Finds the containers that a unit starts. Such a unit stays active when they are gone, and removes them when it stops.
"""

import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import Engine, EngineError

Item = Dict[str, Any]
COMPOSE = "com.docker.compose."


def plain_containers(socket: str) -> List[Item]:
    """Returns none if the engine does not answer, which the check of the engine reports."""
    try:
        listed = Engine(socket).get("/containers/json", {"all": "1"})
    except EngineError:
        return []
    return [one for one in listed if one.get("Names") and "com.docker.swarm.task.id" not in (one.get("Labels") or {})]


def name_of(container: Item) -> str:
    """Compose gives a container another name when its version or the scale changes."""
    labels = container.get("Labels") or {}
    if COMPOSE + "service" in labels and labels.get(COMPOSE + "oneoff") != "True":
        return "%s/%s" % (labels.get(COMPOSE + "project"), labels[COMPOSE + "service"])
    return str(min(container["Names"], key=len).lstrip("/"))


def is_started_by(container: Item, commands: str) -> bool:
    labels, name = container.get("Labels") or {}, name_of(container)
    if "/" not in name:
        return bool(
            re.search(r"(--name[ =]|docker (container )?start (\S+ )*?)['\"]?%s(?![\w.-])" % re.escape(name), commands)
        )
    folder = labels.get(COMPOSE + "project.working_dir", "").rstrip("/")
    in_folder = folder and re.search(r"(?<![\w/.-])%s(/[\w.-]*)?(?![\w/.-])" % re.escape(folder), commands)
    by_name = re.search(r"(-p|--project-name)[ =]%s(?![\w.-])" % re.escape(name.partition("/")[0]), commands)
    return "compose" in commands and bool(in_folder or by_name)


def works(container: Item) -> bool:
    return container["State"] == "running" and not re.search(r"unhealthy|health: starting", container.get("Status", ""))


def containers_of(commands: str, containers: List[Item]) -> List[str]:
    return sorted({name_of(one) for one in containers if works(one) and is_started_by(one, commands)})


def state_of(name: str, containers: List[Item]) -> str:
    """Returns "" if it works or has finished its work, and else Docker's word for its state, or "gone"."""
    same = [one for one in containers if name_of(one) == name]
    if any(works(one) or one.get("Status", "").startswith("Exited (0)") for one in same):
        return ""
    if any(one["State"] == "running" for one in same):
        return "unhealthy" if any("unhealthy" in one["Status"] for one in same) else "starting"
    return str(same[0]["State"]) if same else "gone"
