"""Removes what keeps the engine from starting.

Nothing is deleted that the swarm could not give back. Each function returns its changes.
"""

import contextlib
import json
import os
import signal
import time

from typing import Any, List

from ansible.module_utils import clusterctl_dockerd as dockerd
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_failures import cause_of, last_failure
from ansible.module_utils.clusterctl_journal import why_it_failed
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import answers_tls
from ansible.module_utils.clusterctl_systemd import show
from ansible.module_utils.clusterctl_units import Units
from ansible.module_utils.docker_failures import CONTAINERD, SIGNS, is_about_tasks, lacks_containerd
from ansible.module_utils.docker_found import SERVICE
from ansible.module_utils.swarm.base.engine_folder import SwarmFolder
from ansible.module_utils.swarm_verdict import DAMAGED_TASKS

PID_FILE = "/run/docker.pid"
LEADER_WAIT = 30  # seconds


def start_containerd(module: Any) -> List[str]:
    if not lacks_containerd(module):
        return []
    units = Units(module, [CONTAINERD], 0)
    units.start({"name": CONTAINERD, "state": "started", "enabled": None, "restart": False}, "", 0)
    return list(units.changes)


def continue_engine(pid: str) -> List[str]:
    """An engine that a signal has stopped goes on without a restart, which spares its containers."""
    if "\nState:\tT" not in read_text("/proc/%s/status" % pid):
        return []
    os.kill(int(pid), signal.SIGCONT)
    return ["continued the engine, which a signal had stopped"]


def remove_stale_pid_file() -> List[str]:
    """The engine refuses to start while any process has the id in that file."""
    pid = read_text(PID_FILE).strip()
    program = read_text("/proc/%s/comm" % pid).strip() if pid.isdigit() else ""
    if not program or program.startswith("docker"):
        return []
    os.unlink(PID_FILE)
    return ["removed the stale " + PID_FILE]


def remove_tasks_file(folder: SwarmFolder) -> List[str]:
    """The managers send the node its tasks again."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(os.path.join(folder.path, "worker", "tasks.db"))
    return ["removed the swarm's damaged tasks.db"]


def remove_tasks_of_only_manager() -> List[str]:
    """The engine has to restart afterwards. Any other node joins anew instead, which needs no restart."""
    folder = SwarmFolder(dockerd.configured_root())
    if [manager["id"] for manager in folder.managers()] != [own_id(folder)]:
        return []
    try:
        error = (Engine().info().get("Swarm") or {}).get("Error") or ""
    except EngineError:
        return []
    return remove_tasks_file(folder) if DAMAGED_TASKS.search(error) else []


def own_id(folder: SwarmFolder) -> str:
    try:
        return str(dockerd.common_name(read_text(os.path.join(folder.path, "certificates", "swarm-node.crt"))))
    except ValueError:
        return ""


def other_managers_have_majority(folder: SwarmFolder) -> bool:
    try:
        addresses = {
            one.get("node_id"): one["addr"].rpartition(":")
            for one in json.loads(read_text(os.path.join(folder.path, "state.json")))
        }
    except (ValueError, KeyError, TypeError, AttributeError):
        return False
    others = [address for node_id, address in addresses.items() if node_id != own_id(folder)]
    return 2 * sum(answers_tls(host.strip("[]"), port) for host, _colon, port in others) > len(addresses)


def follows_a_leader() -> bool:
    try:
        swarm = Engine(timeout=2).info().get("Swarm") or {}
    except EngineError:
        return False
    return swarm.get("LocalNodeState") not in ("active", "pending") or bool(swarm.get("Managers"))


def require_first_heartbeat(module: Any) -> None:
    """A manager without its raft log reports that it is ready, and ends when the leader first reaches it.

    That raises Problem.
    """
    folder = SwarmFolder(dockerd.configured_root())
    if own_id(folder) not in [manager["id"] for manager in folder.managers()] or not other_managers_have_majority(
        folder
    ):
        return
    started, end = show(module, SERVICE)[0].get("InvocationID"), time.monotonic() + LEADER_WAIT
    while True:
        follows, now = follows_a_leader(), show(module, SERVICE)[0]
        if now.get("ActiveState") != "active" or now.get("InvocationID") != started:
            raise Problem(
                "%s has ended just after its start: %s"
                % (SERVICE, why_it_failed(module, SERVICE, time.time() - 2 * LEADER_WAIT))
            )
        if follows or time.monotonic() > end:
            return
        time.sleep(0.2)


def get_past_swarm_files(module: Any) -> List[str]:
    """This is for an engine that has just failed to start.

    If it then starts outside the swarm, the role swarm lets the node join anew.
    """
    module.run_command(["journalctl", "--sync"])
    failure, folder = last_failure(module, SERVICE), SwarmFolder(dockerd.configured_root())
    if failure and is_about_tasks(failure):
        return remove_tasks_file(folder)
    if not failure or cause_of(failure, SIGNS) not in dict(SIGNS) or not other_managers_have_majority(folder):
        return []
    module.run_command(
        ["systemctl", "stop", "docker.socket", SERVICE]
    )  # An engine that keeps restarting writes its start file again.
    folder.hide_start_file()
    return ["took the engine out of the swarm, because it fails there: " + failure.reason]
