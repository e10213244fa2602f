"""Asks members what verify asks them, but without etcdctl, whose start costs more than a whole quick look.

Only gRPC tells a member's status in all versions of etcd. One call with a small answer needs very little of HTTP/2 (RFC
9113).
"""

import contextlib
import re
import socket
import ssl
import struct

from typing import Any, Callable, Dict, List, Optional, Tuple

from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_client import Client
from ansible.module_utils.etcd_data import protobuf, protobuf_fields
from ansible.module_utils.etcd_names import port_of

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY = 0, 1, 3, 4, 6, 7
END_STREAM, ACK, END_HEADERS = 1, 1, 4
SECONDS = 3


class NoConnection(socket.timeout):
    """Not even the member's kernel has answered."""


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return len(payload).to_bytes(3, "big") + struct.pack("!BBI", kind, flags, stream) + payload


def request(method: str, message: bytes, secure: bool) -> bytes:
    headers = (
        (":method", "POST"),
        (":scheme", "https" if secure else "http"),
        (":path", "/etcdserverpb." + method),
        (":authority", "etcd"),
        ("content-type", "application/grpc"),
        ("te", "trailers"),
    )
    block = b"".join(b"\0" + b"".join(bytes([len(text)]) + text.encode() for text in header) for header in headers)
    return (
        PREFACE
        + frame(SETTINGS, 0, 0)
        + frame(HEADERS, END_HEADERS, 1, block)
        + frame(DATA, END_STREAM, 1, struct.pack("!BI", 0, len(message)) + message)
    )


def receive(channel: socket.socket, count: int) -> bytes:
    data = b""
    while len(data) < count:
        more = channel.recv(count - len(data))
        if not more:
            raise ConnectionResetError()
        data += more
    return data


def response(channel: socket.socket) -> bytes:
    """Returns the message, which is empty if the member has answered with an error."""
    body = b""
    while True:
        head = receive(channel, 9)
        kind, flags, payload = head[3], head[4], receive(channel, int.from_bytes(head[:3], "big"))
        if kind in (RESET, GOAWAY):
            raise ConnectionResetError()
        if kind in (SETTINGS, PING) and not flags & ACK:
            channel.sendall(frame(kind, ACK, 0, payload if kind == PING else b""))
        body += payload if kind == DATA else b""
        if kind in (DATA, HEADERS) and flags & END_STREAM:
            return body[5:]


def call(endpoint: str, context: Optional[ssl.SSLContext], method: str, message: bytes, seconds: float) -> bytes:
    with contextlib.ExitStack() as stack:
        try:
            channel = stack.enter_context(socket.create_connection((host_of(endpoint), port_of(endpoint)), seconds))
        except socket.timeout:
            raise NoConnection() from None
        channel.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if context:
            channel = stack.enter_context(context.wrap_socket(channel, server_hostname=host_of(endpoint)))
        channel.sendall(request(method, message, bool(context)))
        answer = response(channel)
        with contextlib.suppress(OSError):  # Unread bytes would reset the connection, and etcd logs that.
            channel.shutdown(socket.SHUT_WR)
            while channel.recv(4096):
                pass
    return answer


def texts(fields: List[Tuple[int, Any]], number: int) -> List[str]:
    return [value.decode("utf-8", "replace") for key, value in fields if key == number]


class GrpcClient(Client):
    """Serves one examination of the member at `own`.

    It only reads, so unlike `etcdctl alarm list` it adds nothing to the members' logs.
    """

    def __init__(self, settings: Dict[str, Any], own: str, left: Callable[[float], float]) -> None:
        super().__init__(settings)
        self.own, self.left = own, left
        self.statuses: Dict[str, Dict[str, Any]] = {}
        self.context: Optional[ssl.SSLContext] = None
        self.timed_out = False  # The own member has taken too long.
        self.peer_is_late = False  # Another one has accepted the connection, and then taken too long.

    def tls(self) -> Optional[ssl.SSLContext]:
        if self.s["secure"] and not self.context:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname = False  # The authority signs only members, and Python 3.6 compares addresses badly.
            context.load_verify_locations(self.s["ca"])
            context.load_cert_chain(self.s["crt"], self.s["key"])
            context.set_alpn_protocols(["h2"])
            self.context = context
        return self.context

    def ask(self, endpoint: str, method: str, message: bytes = b"") -> List[Tuple[int, Any]]:
        try:
            return list(protobuf_fields(call(endpoint, self.tls(), method, message, self.left(SECONDS))))
        except socket.timeout as error:
            if endpoint == self.own:
                self.timed_out = True
            elif not isinstance(error, NoConnection):
                self.peer_is_late = True
            raise Problem("%s is silent" % endpoint) from None
        except ssl.SSLError:
            raise Problem("%s: TLS fails" % endpoint) from None
        except (OSError, ValueError, IndexError):
            raise Problem("%s is silent" % endpoint) from None

    def status(self, endpoint: str) -> Dict[str, Any]:
        if endpoint not in self.statuses:
            try:
                fields = self.ask(endpoint, "Maintenance/Status")
                value, header = dict(fields), protobuf(dict(fields).get(1, b""))
                found = {
                    "member": header[2],
                    "cluster": header[1],
                    "leader": value.get(4, 0),
                    "learner": bool(value.get(10)),
                    "version": "".join(texts(fields, 2)),
                    "errors": texts(fields, 8),
                    "size": value.get(3, 0),
                }
            except Problem as problem:
                found = {"error": str(problem)}
            except KeyError:
                found = {"error": "%s refuses to tell its status" % endpoint}
            self.statuses[endpoint] = dict(found, endpoint=endpoint)
        return self.statuses[endpoint]

    def healthy(self, endpoint: str) -> str:
        """A read that is refused has still gone through the majority.

        The other members prove themselves in their own looks.
        """
        if not self.status(endpoint).get("leader"):
            return "the member has no leader"
        try:
            if endpoint == self.own:
                self.ask(endpoint, "KV/Range", b"\x0a\x06health")
        except Problem:
            return "a read does not end"
        return ""

    def alarms(self, endpoint: str) -> List[Tuple[int, str]]:
        found = re.findall(r"(?:memberID:\s*(\d+)\s+)?alarm:\s*(\w+)", "\n".join(self.status(endpoint)["errors"]))
        return sorted((int(member or 0), kind) for member, kind in found)

    def hash_of_keys(self, endpoint: str, seconds: int) -> Tuple[Any, ...]:
        try:
            value = {} if "error" in self.status(endpoint) else dict(self.ask(endpoint, "Maintenance/HashKV"))
        except Problem:
            return ()
        return (protobuf(value[1]).get(3), value.get(2)) if 1 in value else ()

    def members(self, endpoint: str) -> List[Dict[str, Any]]:
        entries = [protobuf_fields(value) for key, value in self.ask(endpoint, "Cluster/MemberList") if key == 2]
        if not entries:
            raise Problem("%s refuses to list the members" % endpoint)
        return [
            {
                "id": dict(one)[1],
                "name": "".join(texts(one, 2)),
                "peer_urls": texts(one, 3),
                "client_urls": texts(one, 4),
                "learner": bool(dict(one).get(5)),
            }
            for one in entries
        ]


class VerifyClient(Client):
    """Reads the lists of members and the status of other members without etcdctl, which still does all else and
    explains each failure.
    """

    def __init__(self, settings: Dict[str, Any], own: Callable[[], str]) -> None:
        super().__init__(settings)
        self.own = own

    def quickly(self) -> GrpcClient:
        return GrpcClient(self.s, "", lambda _seconds: 1)

    def status(self, endpoint: str) -> Any:
        found = None if endpoint == self.own() else self.quickly().status(endpoint)
        return found if found and "error" not in found else super().status(endpoint)

    def members(self, endpoint: str) -> Any:
        try:
            return self.quickly().members(endpoint)
        except Problem:
            return super().members(endpoint)
