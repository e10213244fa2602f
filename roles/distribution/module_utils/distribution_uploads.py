"""Stops and resumes the uploads of one replica without failing a pull.

The registry reads this setting only when it starts. The read-only mode outlasts a reboot, because another replica may
still be deleting. A timer on the node ends it even if nobody comes back to do so. After a reboot that timer starts
anew, so no clock has to be right.
"""

import contextlib
import os
import re
import socket
import time

from typing import Any

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem

UNIT = "clusterctl-registry.service"
CONFIG = "/etc/clusterctl-registry/config.yml"
UNITS = "/etc/systemd/system"
DROP_IN = "%s/%s.d/clusterctl-prune.conf" % (UNITS, UNIT)
READ_ONLY = "[Service]\nEnvironment='REGISTRY_STORAGE_MAINTENANCE={readonly: {enabled: true}}'\n"
TIMER = "clusterctl-registry-writable.timer"
TIMER_FILES = (
    UNITS + "/timers.target.wants/" + TIMER,
    UNITS + "/" + TIMER,
    UNITS + "/" + TIMER.replace(".timer", ".service"),
)
ESTABLISHED = "01"
QUIET_SECONDS, HELD_SECONDS, START_SECONDS = 20, 3, 30


def port_of_replica() -> int:
    return int("".join(re.findall(r'addr: ":(\d+)"', read_text(CONFIG))) or 5000)


def await_listener(port: int) -> None:
    until = time.monotonic() + START_SECONDS
    while True:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 2):
            return
        if time.monotonic() >= until:
            raise Problem("the registry does not listen on port %d after its start" % port)
        time.sleep(0.05)


def await_no_connections(port: int, seconds: float) -> None:
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        rows = [line.split() for name in ("tcp", "tcp6") for line in read_text("/proc/net/" + name).splitlines()[1:]]
        if not any(row[3] == ESTABLISHED and int(row[1].partition(":")[2], 16) == port for row in rows):
            return
        time.sleep(0.02)


def write_unit(path: str, text: str) -> None:
    """The file is on the disk when this returns."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write("# Written by clusterctl for a prune.\n" + text)
    sync_paths(path, os.path.dirname(path), UNITS)


class Uploads:
    def __init__(self, module: Any) -> None:
        self.module, self.port = module, port_of_replica()
        # A connection that gets no answer is tried again a second later, whereas a refused one fails.
        self.hold = "INPUT -p tcp --dport %d --syn ! -s 127.0.0.1 -j DROP" % self.port

    def must(self, *words: str) -> None:
        code, out, error = self.module.run_command(list(words))
        if code != 0:
            raise Problem("%s has failed: %s" % (" ".join(words[:2]), (error or out).strip()))

    def firewall(self, verb: str) -> bool:
        program = self.module.get_bin_path("iptables")
        return bool(program and self.module.run_command([program, "-w", verb] + self.hold.split())[0] == 0)

    def restart(self) -> None:
        self.must("systemctl", "daemon-reload")
        await_no_connections(self.port, QUIET_SECONDS)
        self.firewall("-I")
        try:
            await_no_connections(self.port, HELD_SECONDS)
            self.must("systemctl", "restart", UNIT)
            await_listener(self.port)
        finally:
            while self.firewall("-D"):
                pass

    def cancel_timer(self) -> None:
        self.module.run_command(["systemctl", "stop", TIMER])
        for path in filter(os.path.lexists, TIMER_FILES):
            os.remove(path)

    def set_timer(self, seconds: int) -> None:
        """The timer's service removes its own file, so it has only one command."""
        link, timer, service = TIMER_FILES
        steps = [
            "iptables -w -D " + self.hold,
            "systemctl stop " + TIMER,
            "rm -f " + " ".join((DROP_IN,) + TIMER_FILES),
            "rmdir " + os.path.dirname(DROP_IN),
            "systemctl daemon-reload",
            "systemctl try-restart " + UNIT,
            "true",
        ]
        write_unit(service, "[Service]\nType=oneshot\nExecStart=/bin/sh -c '%s'\n" % "; ".join(steps))
        write_unit(timer, "[Timer]\nOnActiveSec=%d\nAccuracySec=1s\n[Install]\nWantedBy=timers.target\n" % seconds)
        self.must("systemctl", "enable", TIMER)
        sync_paths(os.path.dirname(link))
        self.must("systemctl", "restart", TIMER)

    def stop(self) -> bool:
        if not os.path.exists(TIMER_FILES[0]):
            raise Problem("the time for the registry's garbage is over; prune again")
        write_unit(DROP_IN, READ_ONLY)
        self.restart()
        return True

    def resume(self) -> bool:
        """Returns whether the replica was read-only."""
        was_read_only = os.path.exists(DROP_IN)
        if was_read_only:
            os.remove(DROP_IN)
            with contextlib.suppress(OSError):  # The operator may have files there too.
                os.rmdir(os.path.dirname(DROP_IN))
            self.restart()
        self.cancel_timer()
        return was_read_only
