"""Finds out why a hardened host refuses an SSH connection, and waits out a firewall's rate limit."""

import contextlib
import re
import shlex
import socket
import subprocess
import time

from typing import Any, Callable

from ansible.errors import AnsibleConnectionFailure

RATE_LIMIT_SECONDS = 31  # `ufw limit` rejects the sixth connection within 30 seconds, and counts the rejected ones too.
RATE_LIMIT_PAUSES = (
    3  # The daemon's rejected looks can keep the limit reached until it takes the node for gone, after about a minute.
)
REFUSED = re.compile(r"connect to host (\S+) port (\d+): Connection refused")
PROXY_ENDED = "by UNKNOWN port 65535"
JUMP_COMMAND = "ProxyCommand=ssh -W "
# The level and number of IP_RECVERR and IPV6_RECVERR, which older Pythons do not name.
RECEIVE_ERRORS = {socket.AF_INET: (socket.IPPROTO_IP, 11), socket.AF_INET6: (socket.IPPROTO_IPV6, 25)}
SSH_FAILED = 255
TIMEOUT = 15


def rejected_by_firewall(error: str) -> str:
    """Returns the address and port that ssh's error calls refused if a firewall refuses them, or else "".

    A closed port answers with a TCP reset and a firewall with an ICMP error. Only a new connection can tell them apart.
    """
    refused = REFUSED.search(error)
    if not refused:
        return ""
    with contextlib.suppress(OSError):  # Reading the error queue fails when it is empty.
        family, kind, _, _, address = socket.getaddrinfo(refused[1], int(refused[2]), type=socket.SOCK_STREAM)[0]
        with socket.socket(family, kind) as probe:
            probe.setsockopt(*RECEIVE_ERRORS[family], 1)
            probe.settimeout(TIMEOUT)
            probe.connect_ex(address)
            probe.setblocking(False)
            probe.recvmsg(1, 512, socket.MSG_ERRQUEUE)
            return f"{refused[1]} port {refused[2]}"
    return ""


def jump_host_error(connection: Any) -> str:
    """Runs the jump host's command again for its error, which a multiplexing ssh discards.

    Returns "" if there is none.
    """
    option = next(
        (word for word in shlex.split(connection.get_option("ssh_common_args") or "") if word.startswith(JUMP_COMMAND)),
        "",
    )
    if not option:
        return ""
    values = {"%h": str(connection.get_option("host")), "%p": str(connection.get_option("port") or 22), "%%": "%"}
    command = [
        "".join(values.get(part, part) for part in re.split("(%[hp%])", word))
        for word in shlex.split(option.partition("=")[2])
    ]
    try:
        done = subprocess.run(
            command,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=TIMEOUT,
            check=False,
        )
    except (OSError, subprocess.TimeoutExpired):
        return ""
    last_lines = " ".join(done.stderr.splitlines()[-5:])  # A banner or a long warning may come before the reason.
    return (
        f"the jump host {command[-1]} did not forward the connection: {' '.join(last_lines.split())[-500:]}"
        if done.returncode
        else ""
    )


def with_diagnosis(connection: Any, execute: Callable[[], Any], pauses: int = RATE_LIMIT_PAUSES) -> Any:
    """Returns the result of `execute`, which runs a command over the connection.

    It is repeated only if no connection was made.
    """
    try:
        return execute()
    except AnsibleConnectionFailure as failure:
        rejecting = rejected_by_firewall(str(failure))
        if rejecting and not pauses:
            raise AnsibleConnectionFailure(
                f"a firewall rejects the controller's connections to {rejecting}, also after a pause"
            ) from None
        if not rejecting:
            error = jump_host_error(connection) if PROXY_ENDED in str(failure) else ""
            if error:
                raise AnsibleConnectionFailure(error) from None
            raise
    time.sleep(RATE_LIMIT_SECONDS)
    return with_diagnosis(connection, execute, pauses - 1)


def check_login_runs_commands(ssh: "subprocess.Popen[bytes]", output: str, errors: str) -> None:
    """Fails if a login ended with a text of its own instead of running our command.

    More logins would get the same text.
    """
    if not output.strip() or re.search(r"\b(sudo|su|doas)\b", errors):
        return
    with contextlib.suppress(subprocess.TimeoutExpired):
        if 0 <= ssh.wait(TIMEOUT) < SSH_FAILED:
            raise AnsibleConnectionFailure(
                "the login does not run commands; it answers: " + " ".join(output.split())[-500:]
            )
