"""The Docker Engine's API over its Unix socket: no client binary, nothing on a command line."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import re
import socket
import subprocess
import time

try:
    from http.client import HTTPConnection, HTTPException
    from urllib.parse import quote, urlencode
except ImportError:  # pragma: no cover
    HTTPConnection = object
    HTTPException = Exception

SOCKET = "/var/run/docker.sock"
# The newest version of the engine's API that this code was run with.
KNOWN_API = "1.45"
# Marks the container that verify starts for a moment. It is none of the operator's.
PROBE_LABEL = "clusterctl.probe"
# With this value, the label marks a container that keeps volumes in use while their node is out of service.
HOLDER = "holder"
# look.yml sets this variable of the environment.
LOOKING = "CLUSTERCTL_LOOKING"


class EngineError(Exception):
    """The engine said no (status > 0), or does not answer (status 0)."""

    def __init__(self, message, status=0):
        super(EngineError, self).__init__(message)
        self.status = status


class _UnixConnection(HTTPConnection):
    def __init__(self, path, timeout):
        super(_UnixConnection, self).__init__("localhost", timeout=timeout)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)


def would_be_started(path: str) -> bool:
    """Returns whether a connection would start a stopped engine, and its containers with it, that has to stay stopped.

    That is any engine during a look, and otherwise the engine of a machine that clusterctl has not configured.
    """
    if path == SOCKET and os.environ.get(LOOKING):
        return subprocess.call(["systemctl", "is-active", "--quiet", "docker.service"]) != 0
    signs = ("/run/docker.pid", "/run/systemd/units/invocation:docker.service", "/var/lib/clusterctl-node/services/docker")
    return path == SOCKET and os.path.exists(path) and not any(os.path.lexists(sign) for sign in signs)


def as_numbers(version):
    return tuple(int(part) for part in version.split("."))


def common_api(version):
    """The newest API version that the engine and this code know, from the engine's answer to /version."""
    newest = min(version.get("ApiVersion") or KNOWN_API, KNOWN_API, key=as_numbers)
    return max(newest, version.get("MinAPIVersion") or newest, key=as_numbers)


class Engine(object):
    def __init__(self, path=SOCKET, timeout=30):
        self.path = path
        self.timeout = timeout
        self.api = None

    def call(self, method, path, body=None, query=None, timeout=None):
        """The decoded answer; EngineError for everything that is not a success."""
        if self.api is None:
            self.api = self.api_from_ping() or common_api(self.version())
        return self.request(method, "/v%s%s" % (self.api, path), body, query, timeout)

    def api_from_ping(self) -> str:
        """Returns the engine's newest API version if this code knows it, or else "". Unlike /version, a ping starts no programs."""
        newest = self.exchange("GET", "/_ping")[0].getheader("Api-Version", "")
        return newest if re.fullmatch(r"\d+\.\d+", newest) and as_numbers(newest) <= as_numbers(KNOWN_API) else ""

    def version(self):
        try:
            return self.request("GET", "/version")
        except EngineError as error:
            if not error.status:
                raise
        # An engine that takes no request without an API version any more.
        return self.request("GET", "/v%s/version" % KNOWN_API)

    def exchange(self, method: str, target: str, data=None, timeout=None) -> tuple:
        """Returns the response and its text."""
        if would_be_started(self.path):
            raise EngineError("the engine does not answer at %s: docker.service is stopped" % self.path)
        connection = _UnixConnection(self.path, timeout or self.timeout)
        try:
            connection.request(method, target, data, {"Content-Type": "application/json"} if data else {})
            answer = connection.getresponse()
            return answer, answer.read().decode("utf-8", "replace")
        except (OSError, HTTPException) as error:
            raise EngineError("the engine does not answer at %s: %s" % (self.path, error or type(error).__name__))
        finally:
            connection.close()

    def request(self, method, path, body=None, query=None, timeout=None):
        target = path + ("?" + urlencode(query) if query else "")
        answer, text = self.exchange(method, target, None if body is None else json.dumps(body), timeout)
        status = answer.status
        try:
            value = json.loads(text) if text.strip() else None
        except ValueError:
            value = text
        if status >= 400:
            message = value.get("message") if isinstance(value, dict) else text.strip()
            raise EngineError(message or "HTTP status %d" % status, status)
        return value

    def get(self, path, query=None, timeout=None):
        return self.call("GET", path, query=query, timeout=timeout)

    def post(self, path, body=None, query=None, timeout=None):
        return self.call("POST", path, body=body, query=query, timeout=timeout)

    def delete(self, path, query=None):
        return self.call("DELETE", path, query=query)

    def info(self, wait=0):
        """GET /info, tried again for `wait` seconds while nobody answers."""
        until = time.time() + wait
        while True:
            try:
                return self.get("/info")
            except EngineError as error:
                if error.status or time.time() >= until:
                    raise
            time.sleep(0.1)


def segment(text):
    """One segment of a path."""
    return quote(text, safe="")


def remove_container(engine, container: str, seconds: float = 60) -> None:
    """Returns when the container is gone, and its volumes are free. The engine answers 409 while it is removing the container itself."""
    until = time.time() + seconds
    while True:
        try:
            engine.delete("/containers/" + container, {"force": "true"})
            return
        except EngineError as error:
            if error.status == 404:
                return
            if error.status != 409 or time.time() > until:
                raise
        time.sleep(0.2)


def is_probe(container: dict) -> bool:
    """Returns whether this entry of /containers/json is the test container of verify."""
    return PROBE_LABEL in (container.get("Labels") or {})
