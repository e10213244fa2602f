"""Starts the volume driver, also before the engine.

    start-driver PLUGIN_NAME COMMAND...

The driver opens its socket only after the engine has listed its running containers, and a starting engine waits for
that socket. No container runs before the engine does, so this program answers in its place with an empty list.
Afterwards it starts the containers that the engine has given up on because the driver or its store came too late.

The role installs this file as a program on the node, so it imports only the standard library. Verify imports it to name
such containers.
"""

import contextlib
import http.client
import json
import os
import socket
import subprocess
import sys
import time

from typing import Any, Callable, Dict, List, NamedTuple, Optional, Set

ENGINE = "/var/run/docker.sock"
SUBSTITUTE = "/run/clusterctl-volplugin/engine.sock"
EMPTY_LIST = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\nConnection: close\r\n\r\n[]"
# The engine's words when it could not look a volume up.
LOOKUP_ERRORS = ("no such volume", "error while checking if volume")
PAUSE = 2


class Refused(Exception):
    """The engine or the driver does not answer, or answers with an error."""


class Stranded(NamedTuple):
    """A container that the engine wanted to start again and could not, because of a volume of the driver."""

    name: str
    error: str
    volumes: Set[str]


def socket_of(plugin_name: str) -> str:
    """The place where the engine looks for a volume driver."""
    return "/run/docker/plugins/%s.sock" % plugin_name


def ask(path: str, method: str, target: str) -> Any:
    connection = http.client.HTTPConnection("localhost")
    try:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(60)
        connection.sock.connect(path)
        connection.request(method, target)
        response = connection.getresponse()
        text = response.read().decode()
        if response.status >= 400:
            raise Refused(text.strip())
        return json.loads(text or "{}")
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise Refused(str(error)) from None
    finally:
        connection.close()


def engine_runs() -> bool:
    return subprocess.call(["systemctl", "is-active", "--quiet", "docker.service"]) == 0


def was_stopped_by_hand(root: str, container: str) -> bool:
    """The engine's API does not show this."""
    try:
        with open(os.path.join(root, "containers", container, "config.v2.json"), encoding="utf-8") as handle:
            return bool(json.load(handle).get("HasBeenManuallyStopped"))
    except (OSError, ValueError):
        return True


def stranded(get: Callable[[str], Any], plugin_name: str) -> List[Stranded]:
    """`get` asks the engine for a path."""
    found = []
    for item in get("/containers/json?all=true"):
        volumes = {mount["Name"] for mount in item.get("Mounts") or [] if mount.get("Driver") == plugin_name}
        if not volumes or item["State"] != "exited":
            continue
        details = get("/containers/%s/json" % item["Id"])
        error = details["State"].get("Error") or ""
        restarts = details["HostConfig"]["RestartPolicy"]["Name"] not in ("", "no")
        if restarts and "volume" in error and not was_stopped_by_hand(get("/info")["DockerRootDir"], item["Id"]):
            found.append(Stranded(details["Name"].lstrip("/"), error, volumes))
    return found


def start_stranded(plugin_name: str) -> bool:
    """Returns False while the driver cannot reach its store.

    The driver counts a failed mount as a mount, and gives the next user of an unlocked volume the empty folder. So no
    volume is mounted twice after a failure.
    """
    found = stranded(lambda target: ask(ENGINE, "GET", target), plugin_name)
    waiting = [container for container in found if any(words in container.error for words in LOOKUP_ERRORS)]
    if waiting and ask(socket_of(plugin_name), "POST", "/VolumeDriver.List").get("Err"):
        return False
    failed = {volume for container in found if container not in waiting for volume in container.volumes}
    for container in waiting:
        if container.volumes & failed:
            continue
        try:
            ask(ENGINE, "POST", "/containers/%s/start" % container.name)
            print("started the container %s, which had failed for lack of the driver" % container.name, flush=True)
        except Refused as error:
            failed |= container.volumes
            print("the container %s does not start: %s" % (container.name, error), flush=True)
    return True


def listen() -> socket.socket:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(SUBSTITUTE)
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(SUBSTITUTE)
    listener.listen(1)
    listener.settimeout(0.5)
    return listener


def answer_for_engine(listener: socket.socket) -> None:
    with contextlib.suppress(OSError), listener.accept()[0] as client, client.makefile("rb") as request:
        while request.readline().strip():
            pass
        client.sendall(EMPTY_LIST)


def accompany(listener: Optional[socket.socket], plugin_name: str) -> None:
    """Runs beside the driver until the engine is up and no container waits."""
    while listener and not os.path.exists(socket_of(plugin_name)):
        answer_for_engine(listener)
    while True:
        with contextlib.suppress(Refused):
            if engine_runs() and start_stranded(plugin_name):
                return
        time.sleep(PAUSE)


def main() -> None:
    plugin_name, command = sys.argv[1], sys.argv[2:]
    environment: Dict[str, str] = dict(os.environ)
    listener = None if engine_runs() else listen()
    if listener:
        environment["DOCKER_HOST"] = "unix://" + SUBSTITUTE
    # The driver reaps no children, so the companion becomes a child of systemd.
    if os.fork() == 0:
        if os.fork() == 0:
            accompany(listener, plugin_name)
        return
    os.wait()
    os.execve(command[0], command, environment)


if __name__ == "__main__":
    main()
