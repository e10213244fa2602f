"""Tells how far a machine has come in its boot, and how long a boot takes."""

import fnmatch
import glob
import re
import time

from typing import Any, Callable, Dict, List, Tuple

STARTING = ("", "initializing", "starting")
NEEDED_BY_TASKS = (
    "*.mount",
    "*-fs.target",
    "network-online.target",
    "containerd.service",
    "docker.service",
    "cloud-init*.service",
)
# These units change neither mounts nor the firewall, so the verification may begin while they start.
HARMLESS = (
    "containerd.service",
    "docker.service",
    "etcd.service",
    "clusterctl-*",
    "multi-user.target",
    "graphical.target",
    "systemd-update-utmp-runlevel.service",
    "getty*",
    "console-getty.service",
    "session-*.scope",
    "user@*",
    "user-*",
)
GRACE_SECONDS = 3  # Any other unit holds up the tasks for so long after the engine has started.


def due_units(module: Any) -> List[str]:
    code, out, _error = module.run_command(["systemctl", "list-jobs", "--no-legend", "--full"])
    return [line.split()[1] for line in out.splitlines() if line.split()[1:]] if code == 0 else ["docker.service"]


def is_among(unit: str, patterns: Tuple[str, ...]) -> bool:
    return any(fnmatch.fnmatchcase(unit, pattern) for pattern in patterns)


def can_run_tasks(module: Any) -> bool:
    return not any(is_among(unit, NEEDED_BY_TASKS) for unit in due_units(module))


def can_be_verified(module: Any) -> bool:
    if all(is_among(unit, HARMLESS) for unit in due_units(module)):
        return True
    started = module.run_command(
        ["systemctl", "show", "--value", "--property=ActiveEnterTimestampMonotonic", "docker.service"]
    )[1]
    return time.monotonic() - int(started.strip() or 0) / 1e6 >= GRACE_SECONDS and can_run_tasks(module)


GOALS: Dict[str, Callable[[Any], bool]] = {
    "verify": can_be_verified,
    "tasks": can_run_tasks,
    "system": lambda _module: False,
}


def await_start(module: Any, seconds: float, goal: str) -> Tuple[str, bool]:
    """Returns what systemd says of the system, and whether it has come far enough for the goal."""
    until = time.monotonic() + seconds
    while True:
        state = module.run_command(["systemctl", "is-system-running"])[1].strip()
        has_started = state not in STARTING or (state == "starting" and GOALS[goal](module))
        if has_started or time.monotonic() >= until:
            return state, has_started and state != "stopping"
        time.sleep(0.05)


def may_limit_connections(module: Any) -> bool:
    """Returns True if the firewall has any rule that counts packets or connections."""
    if glob.glob("/proc/net/xt_recent/*") or glob.glob("/proc/net/ip*_hashlimit/*"):
        return True
    nft = module.get_bin_path("nft")
    return bool(nft and re.search(r"\blimit\b", module.run_command([nft, "--terse", "list", "ruleset"])[1]))
