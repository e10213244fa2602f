"""The program that systemd runs on each manager, for what cannot wait until a dead or busy controller is back.

It ends the pauses that no job watches, notes the deploys that meet guards, and keeps two tasks off one copy.
"""

import base64
import contextlib
import os
import sys
import time

from typing import Any, Dict, Tuple

from ansible.module_utils.clusterctl_engine import Engine, EngineError, segment
from ansible.module_utils.clusterctl_notes import read_note, sync_paths
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.nodes import TRIES, comes_true, is_ready, labels_of
from ansible.module_utils.swarm.base.pin import LIMITED_LABEL, with_limit
from ansible.module_utils.swarm.base.service import PAUSED_LABEL, UNGUARDED_LABEL, Service
from ansible.module_utils.swarm.base.storage import CLAIMS_NOTE
from ansible.module_utils.swarm.data.pin_rule import can_write_previous, former_image, guard_hits, is_about_to_crowd
from ansible.module_utils.swarm.data.pin_rule import runs_previous
from ansible.module_utils.swarm.data.task_waits import EFFECT_SECONDS, tasks_of
from ansible.module_utils.swarm.data.reconcile import Pins
from ansible.module_utils.swarm.data.record import ROLLBACK_LOST, note_deploys

UNIT = "clusterctl-pauses.service"
PROGRAM, UNIT_FILE = "/var/lib/clusterctl-node/end-pauses", "/etc/systemd/system/" + UNIT
LINK = "/etc/systemd/system/docker.service.wants/" + UNIT
SERVICE = """[Unit]
Description=Ends clusterctl's pauses of swarm nodes, and keeps two tasks off one copy of data
After=docker.service
PartOf=docker.service

[Service]
ExecStart=%s -I %s
Restart=on-failure
RestartSec=5
"""
PATIENCE, WATCH_SECONDS, PAUSES_SECONDS, TICK = 100, 15, 5, 0.5


class Timer:
    def __init__(self, engine: Any) -> None:
        self.pins, self.engine, self.changed = Pins(engine, []), engine, time.time()
        self.ready: Dict[Tuple[str, str, str], float] = {}  # since when the node of each pause has been ready
        self.needed = self.checked = time.monotonic()

    def end_pauses(self) -> None:
        """A label's value is the time of its pause, or "true" if a job ends that."""
        now, before, self.ready = time.monotonic(), self.ready, {}
        for node in (one for one in self.engine.get("/nodes") if one["Spec"]["Availability"] != "drain"):
            for label, since in labels_of(node).items():
                if label in (PAUSED_LABEL, UNGUARDED_LABEL) and since != "true":
                    self.needed, key = now, (node["ID"], label, since)
                    if is_ready(node) and now - self.ready.setdefault(key, before.get(key, now)) >= PATIENCE:
                        self.pins.nodes.unpause({node["ID"]}, label)

    def limit(self, service: Service) -> None:
        """A single replica's rollback version is written first, and so stays. Only one manager's write succeeds.

        Swarm would stop the old task for a new one that has outlasted that write.
        """
        self.pins.use_newest_api()
        path, both = "/services/" + segment(service.id), can_write_previous(service, False)
        now = dict(self.engine.get(path), Version=service.raw["Version"])  # The newest API lists more fields.
        if not self.pins.write(now, with_limit(now["Previous" * both + "Spec"], 1), "previous-" * both + "spec"):
            return
        if both and runs_previous(service):
            comes_true(lambda: len(tasks_of(self.engine, service.id)) < 2, EFFECT_SECONDS, 0.05)
        for fresh in (self.engine.get(path) for _try in range(TRIES * both)):
            is_ours = LIMITED_LABEL in fresh["Spec"]["Labels"]  # Otherwise its owner has deployed.
            if not is_ours or self.pins.write(fresh, with_limit(now["Spec"], 1), "previous-spec"):
                return
        if former_image(service):
            note_deploys(self.engine, {service.name: [ROLLBACK_LOST, former_image(service).partition("@")[0]]})

    def watch(self) -> bool:
        """Returns True while a task meets guards. Its slot's history soon forgets for which deploy it has met them."""
        rule = self.pins.read_unmoved()
        self.pins.note_guard_hits(rule)
        for service in (one for one in rule.services if rule.keeps_data(one) and is_about_to_crowd(one)):
            self.limit(service)
        return any(map(guard_hits, rule.services))

    def tick(self) -> None:
        """The engine has no events for tasks, so one of a service begins the watch."""
        now = time.time()
        span = {"since": "%.6f" % (now - WATCH_SECONDS), "until": "%.6f" % now, "filters": '{"type": ["service"]}'}
        if time.monotonic() >= self.checked + PAUSES_SECONDS:
            self.end_pauses()
            self.checked = time.monotonic()
        if (now < self.changed + WATCH_SECONDS or self.engine.get("/events", span)) and self.watch():
            self.changed = now

    def run(self) -> None:
        """It rests so that a large swarm costs at most a quarter of a processor."""
        while time.monotonic() < self.needed + PATIENCE or read_note(CLAIMS_NOTE).get("timer"):
            began = time.process_time()
            with contextlib.suppress(EngineError, Problem):
                self.tick()
            time.sleep(max(TICK, 3 * (time.process_time() - began)))


def start_timer(module: Any, program: str = "") -> None:
    """It runs while the node's note asks for it or a pause is left. The `program` is this file, packed."""
    files = {PROGRAM: base64.b64decode(program), UNIT_FILE: (SERVICE % (sys.executable, PROGRAM)).encode()}
    if program:
        for path in (*files, LINK):
            os.makedirs(os.path.dirname(path), exist_ok=True)
        for path, content in files.items():
            with open(path + ".new", "wb") as file:
                file.write(content)
            sync_paths(path + ".new")
            os.rename(path + ".new", path)
        with contextlib.suppress(FileExistsError):
            os.symlink(UNIT_FILE, LINK)
        module.run_command(["systemctl", "daemon-reload"])
    module.run_command(["systemctl", "restart" if program else "start", "--no-block", UNIT])


def remove_timer(module: Any) -> None:
    if os.path.exists(UNIT_FILE):
        module.run_command(["systemctl", "stop", UNIT])
        for path in filter(os.path.lexists, (PROGRAM, UNIT_FILE, LINK)):
            os.remove(path)
        with contextlib.suppress(OSError):
            os.rmdir(os.path.dirname(LINK))
        module.run_command(["systemctl", "daemon-reload"])


if __name__ == "__main__":
    Timer(Engine()).run()
