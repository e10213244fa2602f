"""Brings back, on a node, the containers that belong to no service."""

import json
import os
import time

from typing import Any, List, NamedTuple, Optional

from ansible.module_utils.clusterctl_engine import EngineError, is_probe
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.swarm.base.downtime import container_downtime
from ansible.module_utils.swarm.base.placement import at, listing
from ansible.module_utils.swarm.base.service import seconds_of
from ansible.module_utils.swarm.base.storage import SERVICE_LABEL, JsonObject, is_plain, may_be_started, runs_by_itself

MOST_CONTAINERS = 200
NETWORK_PATIENCE = 60  # seconds
WATCH_SECONDS = 5  # For so long a container has to run before it counts as back.


class Trouble(NamedTuple):
    why: str
    may_pass: bool = False


def inspect(engine: Any, name: str) -> Optional[JsonObject]:
    try:
        return dict(engine.get("/containers/%s/json" % name))
    except EngineError as error:
        if error.status != 404:
            raise
        return None


def age_of(container: JsonObject) -> float:
    return float(time.time() - seconds_of(container["State"]["StartedAt"]))


def list_plain(engine: Any) -> List[JsonObject]:
    """`works` marks those that have to come back. `fleeting` ones are removed when they stop."""
    listed = [
        one
        for one in engine.get("/containers/json")
        if SERVICE_LABEL not in (one.get("Labels") or {}) and not is_probe(one)
    ]
    found = []
    for one in listed[:MOST_CONTAINERS]:
        whole = inspect(engine, one["Id"])
        if whole:
            ill = at(whole, "State.Status") != "running" or at(whole, "State.Health.Status") == "unhealthy"
            loops = whole.get("RestartCount") and age_of(whole) < WATCH_SECONDS
            found.append(
                {
                    "id": one["Id"][:12],
                    "name": whole["Name"].lstrip("/"),
                    "fleeting": bool(at(whole, "HostConfig.AutoRemove")),
                    "works": is_plain(one) and runs_by_itself(whole) and not ill and not loops,
                    "seen": time.time(),
                }
            )
    return found


def was_stopped_by_hand(engine: Any, container: JsonObject, in_doubt: bool = False) -> bool:
    """Only the engine's own file tells this from a stop of the engine."""
    path = os.path.join(engine.info()["DockerRootDir"], "containers", container["Id"], "config.v2.json")
    try:
        return bool(json.loads(read_text(path))["HasBeenManuallyStopped"])
    except (ValueError, KeyError):
        return in_doubt


def start(engine: Any, container_id: str, until: float) -> str:
    """Returns the error, or "". An overlay network is not found while the engine's own attempt from the boot still
    waits for it.
    """
    while True:
        try:
            engine.post("/containers/%s/start" % container_id, timeout=90)
            return ""
        except EngineError as error:
            if "network" not in str(error) or time.monotonic() >= until:
                return str(error)
        time.sleep(2)


def why_not_running(engine: Any, container: JsonObject, attended: bool, until: float, changes: List[str]) -> str:
    """The engine cannot start a container on an overlay network while its node is drained, and does not try again."""
    found = inspect(engine, container["name"])
    if not found or at(found, "State.Running"):
        return "" if found else "it was removed"
    if at(found, "HostConfig.RestartPolicy.Name") not in ("always", "unless-stopped") and not is_a_server(
        container, found
    ):
        return "its restart policy does not start it"
    if not at(found, "State.Error") and was_stopped_by_hand(engine, found, attended):
        return "it was stopped"
    problem = start(engine, found["Id"], until)
    changes += [] if problem else ["started the container " + container["name"]]
    return problem


def is_a_server(container: JsonObject, found: JsonObject) -> bool:
    return bool(container.get("works") and found["Id"].startswith(container["id"]) and may_be_started(found))


def resume_plain(engine: Any, containers: List[JsonObject], attended: bool, awaited: bool = False) -> JsonObject:
    """If they are `awaited`, a later step reports those that have to come back."""
    changes: List[str] = []
    until = time.monotonic() + NETWORK_PATIENCE
    reasons = [(one, why_not_running(engine, one, attended, until, changes)) for one in containers]
    stopped = ["%s (%s)" % (one["name"], why) for one, why in reasons if why and not (awaited and one.get("works"))]
    finding = {
        "code": "containers_stopped",
        "message": "containers that ran before the work do not run: " + listing(stopped),
        "hint": "start those that you need on the node, with docker start, or with docker run if they were removed",
    }
    return {"changed": bool(changes), "changes": changes, "findings": [finding] if stopped else []}


def trouble_of(engine: Any, container: JsonObject) -> Optional[Trouble]:
    """One that its owner has stopped, removed or made anew is in order."""
    found = inspect(engine, container["name"])
    if not found or not found["Id"].startswith(container["id"]):
        return (
            Trouble("it was started with --rm, so Docker has removed it")
            if container["fleeting"] and not found
            else None
        )
    state, health = found["State"], at(found, "State.Health.Status")
    if state.get("Restarting"):
        return Trouble("it keeps ending with the exit code %d" % state["ExitCode"], True)
    if not state["Running"]:
        return (
            None
            if not state.get("Error") and was_stopped_by_hand(engine, found)
            else Trouble(state.get("Error") or "it is stopped")
        )
    if health in ("starting", "unhealthy"):
        return Trouble("it is " + health, True)
    return (
        Trouble("it keeps ending", True)
        if age_of(found) < WATCH_SECONDS * (3 if found.get("RestartCount") else 1)
        else None
    )


def await_plain(engine: Any, containers: List[JsonObject], host: str, wait: int, attended: bool = False) -> JsonObject:
    """Returns the findings as `not_back`, and as `missing` the containers that a resume has to ask for again.

    If the work was `attended`, a container that is stopped or gone may be meant to be, and resume_plain names it.
    """
    until = time.monotonic() + wait
    while True:
        found = [
            (one, trouble)
            for one, trouble in ((one, trouble_of(engine, one)) for one in containers if one.get("works"))
            if trouble and (trouble.may_pass or not attended)
        ]
        if time.monotonic() >= until or not any(trouble.may_pass for _one, trouble in found):
            break
        time.sleep(0.5)
    hint = "on {0}, see `docker logs {1}`, and run `docker start {1}` or remove it"
    missing = [one for one, _trouble in found]
    downtimes = [
        container_downtime(one, inspect(engine, one["name"]), one not in missing)
        for one in containers
        if one.get("works") and "seen" in one
    ]
    return {
        "missing": [one for one in missing if not one["fleeting"]],
        "downtimes": [one for one in downtimes if one],
        "not_back": [
            {
                "code": "not_back",
                "message": "the container %s has not come back on %s: %s" % (one["name"], host, trouble.why),
                "hint": "if you need it, make a new one with docker run"
                if one["fleeting"]
                else hint.format(host, one["name"]),
            }
            for one, trouble in found
        ],
    }
