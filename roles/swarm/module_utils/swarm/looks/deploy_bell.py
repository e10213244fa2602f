"""Asks the daemon for a look as soon as a deploy has met a guard, because the service is down until it gets its pin.

The engine has no events for tasks, so the event of a service begins a short watch of its tasks. The events are polled,
since an open stream delays the end of the engine.
"""

import contextlib
import json
import threading
import time

from http.client import HTTPException
from typing import Any, Callable, Dict, FrozenSet, Iterable, Optional
from urllib.parse import urlencode

from ansible.module_utils.clusterctl_tasks import WANTED, reason_of, state_of
from ansible.module_utils.look_node import ring
from ansible.module_utils.swarm.base.service import MISSING_PATH, hit_guard, seconds_of
from ansible.module_utils.swarm.data.pin_rule import DEPLOY_SECONDS

PAUSE = 0.5
FIRST_TASK_SECONDS = 5  # An update that has made no task by then has changed nothing.
ANSWER_SECONDS = 10

Get = Callable[[str, Dict[str, str]], str]  # It takes a path and a query, and returns the text of the answer.


class DeployBell:
    def __init__(self) -> None:
        self.services: FrozenSet[str] = frozenset()
        self.deploys: Dict[str, float] = {}  # when the update of each watched service began
        self.heard_until = time.time()
        self.thread: Optional[threading.Thread] = None

    def watch(self, engine: Any, services: Iterable[str]) -> None:
        """`services` are the ids of those that guards may stop. It is called in each look, with its LookEngine."""
        self.services = frozenset(services)
        if self.services and not (self.thread and self.thread.is_alive()):
            with contextlib.suppress(OSError):
                self.thread = threading.Thread(target=self.listen, args=(engine.connect(), engine.api), daemon=True)
                self.thread.start()

    def listen(self, connection: Any, api: str) -> None:
        """It ends with its connection, because a new one might start a stopped engine."""

        def get(path: str, query: Dict[str, str]) -> str:
            connection.request("GET", "/v%s%s?%s" % (api, path, urlencode(query)))
            answer = connection.getresponse()
            if answer.status != 200:
                raise HTTPException(answer.status)
            return str(answer.read().decode("utf-8", "replace"))

        connection.sock.settimeout(ANSWER_SECONDS)
        with contextlib.closing(connection), contextlib.suppress(OSError, HTTPException, ValueError, KeyError):
            while self.services:
                time.sleep(PAUSE)
                if self.has_news(get):
                    ring()

    def has_news(self, get: Get) -> bool:
        """Returns True when a deploy meets a guard, but not for each retry of its task."""
        since, now = self.heard_until, time.time()
        self.heard_until = now
        span = {"since": "%.6f" % min(since, now), "until": "%.6f" % now, "filters": '{"type": ["service"]}'}
        for event in map(json.loads, get("/events", span).splitlines()):
            if event["Action"] == "create" or (event["Actor"]["ID"] in self.services and event["Action"] == "update"):
                self.deploys.setdefault(event["Actor"]["ID"], event["time"])
        if not self.deploys:
            return False
        wanted = {"filters": json.dumps({"service": sorted(self.deploys)})}
        deploys, self.deploys = self.deploys, {}  # The engine refuses the question if one of them has been removed.
        new = [
            task
            for task in json.loads(get("/tasks", wanted)) or []
            if seconds_of(task["CreatedAt"]) >= deploys.get(task["ServiceID"], now) - 1
        ]
        stopped = {task["ServiceID"] for task in new if hit_guard(task) or MISSING_PATH in reason_of(task)}
        starting = {task["ServiceID"] for task in new if task["DesiredState"] in WANTED and state_of(task) != "running"}
        self.deploys = {
            key: began
            for key, began in deploys.items()
            if key not in stopped and now - began < (DEPLOY_SECONDS if key in starting else FIRST_TASK_SECONDS)
        }
        return bool(stopped)
