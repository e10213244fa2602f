"""What a session needs from Ansible's ssh connection. Ansible builds the command line, so all its settings apply."""

import contextlib

from typing import Any, Iterator, List, Tuple


def needs_no_password(connection: Any) -> bool:
    """Returns whether this is an ssh connection on which nobody has to answer a prompt, and which has the options that
    a session reads.
    """
    if connection.transport != "ssh" or not all(
        connection.has_option(name) for name in ("password", "timeout", "reconnection_retries")
    ):
        return False
    become = connection.become
    return not connection.get_option("password") and (
        not become or (become.has_option("become_pass") and not become.get_option("become_pass"))
    )


def login_timeout(connection: Any) -> float:
    """Returns the seconds that Ansible itself waits for the login and for sudo."""
    return float(connection.get_option("timeout")) + 2


def without_random_parts(connection: Any, command: List[bytes]) -> str:
    return repr(command).replace(getattr(connection.become, "success", ""), "")


@contextlib.contextmanager
def only_recording(connection: Any) -> Iterator[List[List[bytes]]]:
    """Collects the command lines that the connection would run."""
    commands: List[List[bytes]] = []

    def record(command: List[bytes], *_arguments: Any, **_named: Any) -> Tuple[int, bytes, bytes]:
        commands.append(command)
        return 0, b"", b""

    connection._run = record  # pylint: disable=protected-access
    try:
        yield commands
    finally:
        del connection._run


@contextlib.contextmanager
def one_attempt_less(connection: Any) -> Iterator[None]:
    retries = int(connection.get_option("reconnection_retries"))
    connection.set_option("reconnection_retries", max(retries - 1, 0))
    try:
        yield
    finally:
        connection.set_option("reconnection_retries", retries)
