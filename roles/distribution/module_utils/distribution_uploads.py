"""Stops and resumes the uploads of one replica without failing a pull.

The registry reads this setting only when it starts. A timer on the node ends the read-only mode even if nobody comes back to do so.
"""

import contextlib
import os
import re
import socket
import time

from typing import Any, List

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem

UNIT = "clusterctl-registry.service"
CONFIG = "/etc/clusterctl-registry/config.yml"
FOLDER = "/run/systemd/system/%s.d" % UNIT
DROP_IN = FOLDER + "/read-only.conf"
READ_ONLY = "# Written by clusterctl for a prune.\n[Service]\nEnvironment='REGISTRY_STORAGE_MAINTENANCE={readonly: {enabled: true}}'\n"
TIMER = "clusterctl-registry-writable"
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
        self.module.run_command(["systemctl", "stop", TIMER + ".timer"])

    def set_timer(self, seconds: int) -> None:
        self.cancel_timer()
        steps: List[str] = ["(iptables -w -D %s || true)" % self.hold, "rm " + DROP_IN, "systemctl daemon-reload", "systemctl try-restart " + UNIT]
        # After a reload, systemd 252 has put a backslash before each semicolon of a transient unit.
        self.must("systemd-run", "--collect", "--quiet", "--unit=" + TIMER, "--on-active=%d" % seconds, "--timer-property=AccuracySec=1s",
                  "sh", "-c", " && ".join(steps))

    def stop(self) -> bool:
        os.makedirs(FOLDER, exist_ok=True)
        with open(DROP_IN, "w", encoding="utf-8") as file:
            file.write(READ_ONLY)
        self.restart()
        return True

    def resume(self) -> bool:
        """Returns whether the replica was read-only."""
        was_read_only = os.path.exists(DROP_IN)
        if was_read_only:
            os.remove(DROP_IN)
            self.restart()
        self.cancel_timer()
        return was_read_only
