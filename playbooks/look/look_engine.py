"""Asks the Docker engine during a look, without ever starting it.

A connection to the socket starts a stopped engine. So one is opened only just after systemd has said that the engine
runs, and it is then kept for later looks.
"""

import socket
import time

from http.client import HTTPConnection, HTTPException
from typing import Any, Dict, Optional, Tuple

from ansible.module_utils.clusterctl_engine import SOCKET, Engine
from ansible.module_utils.look_node import Fault, Node
from ansible.module_utils.look_progress import is_slow, note_answer

UNIT = "docker.service"
PATIENCE = 15


def silence(node: Node, error: Exception) -> Fault:
    """An engine with too many waiting connections refuses the next one with EAGAIN."""
    if isinstance(error, (socket.timeout, BlockingIOError)) and is_slow(node, UNIT, stopped_hangs=True):
        return Fault("the engine runs, but does not answer in time", "slow", PATIENCE)
    return Fault("the engine does not answer", "stopped", PATIENCE)


class LookEngine(Engine):
    """Raises a Fault if the engine does not run or does not answer, and an EngineError if it refuses.

    One thread uses it.
    """

    def __init__(self, node: Node, seconds: float = 6) -> None:
        super().__init__(SOCKET, seconds)
        self.node = node
        state = node.require_running(UNIT)
        # This holds what stays true until the engine restarts.
        self.kept: Dict[str, Any] = node.remembered(
            "engine", (state.get("InvocationID"), state.get("MainPID")), lambda: {"idle": []}
        )
        self.api: Optional[str] = self.kept.get("api")

    def connect(self) -> HTTPConnection:
        self.node.require_running(UNIT)
        connection = HTTPConnection("localhost")
        connection.auto_open = 0
        connection.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        try:
            connection.sock.settimeout(self.node.left(self.timeout))
            connection.sock.connect(self.path)
        except OSError:
            connection.close()
            raise
        return connection

    def send(self, connection: HTTPConnection, target: str) -> Tuple[Any, str]:
        try:
            connection.sock.settimeout(self.node.left(self.timeout))
            connection.request("GET", target)
            answer = connection.getresponse()
            text = answer.read().decode("utf-8", "replace")
        except (OSError, HTTPException):
            connection.close()
            raise
        if connection.sock:
            self.kept["idle"].append(connection)
        return answer, text

    def exchange(self, _method: str, target: str, _data: Any = None, _timeout: Any = None) -> Tuple[Any, str]:
        """Only ever sends GET."""
        if self.api:
            self.kept["api"] = self.api
        try:
            try:
                return self.send(self.kept["idle"].pop(), target)
            except IndexError:
                pass
            except ConnectionError:  # The engine has closed it, perhaps because it is just stopping.
                self.node.changed_at = time.monotonic()
            return self.send(self.connect(), target)
        except (OSError, HTTPException) as error:
            raise silence(self.node, error) from None

    def fresh_info(self) -> Dict[str, Any]:
        """It makes the engine start two programs, and on a manager it waits for a leader."""
        self.kept["info"] = self.node.recent("info", lambda: self.get("/info"))
        return dict(self.kept["info"])

    def info(self, _wait: int = 0) -> Dict[str, Any]:
        """Returns the last answer of this engine, whose part about the swarm may be old."""
        return self.kept.get("info") or self.fresh_info()


def answering_engine(node: Node) -> LookEngine:
    """Returns the engine if it lists containers, which it does even while the swarm has no leader."""
    node.recent("containers", lambda: LookEngine(node, 8).get("/containers/json", {"limit": "1"}))
    note_answer(node, UNIT)
    return LookEngine(node)
