"""Watches the SSH port of a node that restarts. A connection that fails is far cheaper than a login that does."""

import errno
import socket
import time

from typing import Any, Optional

from clusterctl_bundle.refusals import RECEIVE_ERRORS

OPEN, CLOSED, REJECTED = "open", "closed", "rejected"
PROBE_SECONDS, PAUSE = 1, 0.1
MOST_OPEN_PROBES = 8  # sshd logs each of them.


class SshPort:
    def __init__(self, host: str, port: int) -> None:
        self._family, _, _, _, self._address = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)[0]

    def state(self) -> str:
        """A closed port answers with a TCP reset, and a firewall with an ICMP error."""
        with socket.socket(self._family, socket.SOCK_STREAM) as probe:
            probe.setsockopt(*RECEIVE_ERRORS[self._family], 1)
            probe.settimeout(PROBE_SECONDS)
            error = probe.connect_ex(self._address)
            if error != errno.ECONNREFUSED:
                return CLOSED if error else OPEN
            probe.setblocking(False)
            try:
                probe.recvmsg(1, 512, socket.MSG_ERRQUEUE)
            except OSError:
                return CLOSED
            return REJECTED

    def await_closed(self) -> None:
        for number in range(1, MOST_OPEN_PROBES + 1):
            time.sleep(number * PAUSE)
            if self.state() != OPEN:
                return

    def await_open(self, until: float) -> bool:
        """Returns False if it has not opened.

        It gives up at once if a firewall rejects it, whose rate limit would stay reached.
        """
        while True:
            state = self.state()
            if state != CLOSED or time.monotonic() >= until:
                return state == OPEN
            time.sleep(PAUSE)


def direct_port(connection: Any) -> Optional[SshPort]:
    """Returns None unless this machine reaches the port without a jump host."""
    if connection.transport != "ssh":
        return None
    options = " ".join(connection.get_option(name) or "" for name in ("ssh_args", "ssh_common_args", "ssh_extra_args"))
    try:
        port = (
            None
            if "Proxy" in options or "-J" in options
            else SshPort(connection.get_option("host"), int(connection.get_option("port") or 22))
        )
        return port if port and port.state() == OPEN else None
    except OSError:
        return None
