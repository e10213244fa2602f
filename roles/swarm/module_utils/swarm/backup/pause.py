"""Pauses the containers that write to some volumes, and sees to it that they go on as they were."""

import calendar
import concurrent.futures
import contextlib
import json
import os
import re
import select
import signal
import subprocess
import time

from typing import Any, Iterator, List

from ansible.module_utils.clusterctl_engine import Engine, EngineError, is_probe
from ansible.module_utils.swarm.base.storage import is_within
from ansible.module_utils.swarm.base.volumes import ENDED, JsonObject, service_of
from ansible.module_utils.swarm.copying.control_folder import CopyFolder

CGROUPS = "/sys/fs/cgroup"
ENGINE_PATIENCE = 3600  # seconds for which the end of a pause waits for an engine that restarts
CHECK_MARGIN, CHECK_PATIENCE = 1, 5  # seconds
DEFAULT_INTERVAL, DEFAULT_RETRIES = 30, 3  # Docker's, for a health check


def writers(engine: Any, places: List[JsonObject]) -> List[JsonObject]:
    """A container that mounts a folder above a place, as monitoring agents do, does not count."""

    def writes(mount: JsonObject) -> bool:
        return bool(mount.get("RW")) and any(
            mount.get("Name") == place["source"] or is_within(mount.get("Source") or "", path)
            for place in places
            for path in (place["path"], place["source"])
        )

    return [
        one
        for one in engine.get("/containers/json")
        if one["State"] not in ENDED and not is_probe(one) and any(map(writes, one.get("Mounts") or []))
    ]


def seconds_of(timestamp: str) -> float:
    *numbers, fraction, sign, hours, minutes = re.findall(
        r"(\d+)-(\d+)-(\d+)T(\d+):(\d+):(\d+)(\.\d+|)(?:Z|([+-])(\d+):(\d+))", timestamp
    )[0]
    ahead = int(sign + hours) * 3600 + int(sign + minutes) * 60 if sign else 0
    return calendar.timegm(tuple(map(int, numbers))) + float(fraction or 0) - ahead


def with_health(engine: Any, containers: List[str]) -> List[JsonObject]:
    found = []
    for container in containers:
        with contextlib.suppress(EngineError):
            found.append(engine.get("/containers/%s/json" % container))
    return [one for one in found if one["State"].get("Health") and one["State"]["Running"]]


def check_setting(container: JsonObject, name: str) -> int:
    return int((container["Config"].get("Healthcheck") or {}).get(name) or 0)


def begins_a_check(container: JsonObject, now: float) -> bool:
    """containerd 1.6 ends a pause that has met the start of a health check only at that check's timeout."""
    interval = check_setting(container, "Interval") / 1e9 or DEFAULT_INTERVAL
    ends = [one["End"] for one in container["State"]["Health"].get("Log") or []]
    age = now - max(map(seconds_of, [container["State"]["StartedAt"], *ends[-1:]]))
    return max(interval - CHECK_MARGIN, interval / 4) < age < interval + CHECK_MARGIN


def await_gap_between_checks(engine: Any, containers: List[str]) -> List[JsonObject]:
    """Returns the containers that have a health check."""
    until = time.monotonic() + CHECK_PATIENCE
    while True:
        checked = with_health(engine, containers)
        if time.monotonic() > until or not any(begins_a_check(one, time.time()) for one in checked):
            return checked
        time.sleep(0.01)


def thaw(container: str) -> None:
    """On cgroup v2, runc leaves a container frozen when it gives a pause up, and Docker then refuses to end that."""
    for folder, _folders, files in os.walk(CGROUPS):
        if container in os.path.basename(folder) and "cgroup.freeze" in files:
            with contextlib.suppress(OSError), open(folder + "/cgroup.freeze", "wb", buffering=0) as switch:
                switch.write(b"0")


def hold(engine: Any, container: str) -> bool:
    """A container that Docker calls paused is never thawed behind its back, because it would go on saying so."""
    try:
        engine.post("/containers/%s/pause" % container, timeout=ENGINE_PATIENCE)
        return True
    except EngineError:
        with contextlib.suppress(EngineError):
            if not engine.get("/containers/%s/json" % container)["State"]["Paused"]:
                thaw(container)
        return False


def unpause(engine: Any, container: str) -> None:
    until = time.monotonic() + ENGINE_PATIENCE
    while time.monotonic() < until:
        with contextlib.suppress(EngineError):
            engine.post("/containers/%s/unpause" % container)
            return
        with contextlib.suppress(EngineError):
            if not any(one["Id"] == container and one["State"] == "paused" for one in engine.get("/containers/json")):
                return
        time.sleep(0.2)


def stop_if_broken(engine: Any, containers: List[str]) -> None:
    """A pause makes a container unhealthy without the event on which swarm acts, and failed checks then send none.

    So this stops such a task as swarm would, unless a check succeeds first.
    """
    while containers:
        time.sleep(1)
        unhealthy = [one for one in with_health(engine, containers) if one["State"]["Health"]["Status"] == "unhealthy"]
        containers = [one["Id"] for one in unhealthy]
        for one in unhealthy:
            if one["State"]["Health"]["FailingStreak"] >= (check_setting(one, "Retries") or DEFAULT_RETRIES):
                with contextlib.suppress(EngineError):
                    engine.post("/containers/%s/stop" % one["Id"], timeout=ENGINE_PATIENCE)


def pause(folder: CopyFolder, *containers: str) -> None:
    """Pauses the containers until its input ends or the limit is reached.

    It is a process of its own, so that it outlives the run. It prints one line when the pause has begun, and one after.
    """

    def hold_until_the_end(container: str, is_held: "concurrent.futures.Future[bool]") -> None:
        try:
            is_held.set_result(hold(engine, container))
            concurrent.futures.wait([ended])
        finally:
            unpause(engine, container)

    def say(answer: JsonObject) -> None:
        with contextlib.suppress(OSError):  # The copy has been killed.
            os.write(1, json.dumps(answer).encode() + b"\n")

    order = folder.read("order")
    engine = Engine(order["socket"])
    woken, wake = os.pipe()
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, lambda *_details: os.write(wake, b"!"))
    checked = await_gap_between_checks(engine, list(containers))
    began, in_time = time.monotonic(), False
    ended: Any = concurrent.futures.Future()
    holds: List[Any] = [concurrent.futures.Future() for _container in containers]
    with concurrent.futures.ThreadPoolExecutor(len(containers) or 1) as threads:
        try:
            threads.map(hold_until_the_end, containers, holds)
            is_stuck = bool(concurrent.futures.wait(holds, order["max_pause"]).not_done)
            is_held = not is_stuck and all(one.result() for one in holds)
            say({"is_held": is_held, "is_stuck": is_stuck or (not is_held and time.monotonic() > began + 5)})
            left = max(0, began + order["max_pause"] - time.monotonic()) * is_held
            in_time = 0 in select.select([0, woken], [], [], left)[0]
        finally:
            ended.set_result(None)
    say({"in_time": in_time, "paused_ms": int((time.monotonic() - began) * 1000) if containers else 0})
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    tasks = [one for one in checked if service_of(one["Config"]) and one["State"]["Health"]["Status"] == "healthy"]
    stop_if_broken(engine, [one["Id"] for one in tasks])


@contextlib.contextmanager
def paused(folder: CopyFolder, containers: List[str]) -> Iterator[JsonObject]:
    """The result has `is_held` and `is_stuck` at once, and `in_time` and `paused_ms` afterwards.

    The process lacks the marks by which a later run would kill it.
    """
    process: Any = subprocess.Popen(
        folder.command("pause") + containers,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
        cwd="/",
        env={"PATH": os.environ["PATH"]},
    )
    result: JsonObject = {"is_held": False, "is_stuck": False, "in_time": False}
    try:
        result.update(json.loads(process.stdout.readline() or "{}"))
        yield result
    finally:
        process.stdin.close()
        result.update(json.loads(process.stdout.readline() or "{}"))
        for container in containers if "paused_ms" not in result else ():
            unpause(Engine(folder.read("order")["socket"]), container)
