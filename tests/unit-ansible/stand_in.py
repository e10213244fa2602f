"""A stand-in for the Docker engine."""

import json
import re
import socket
import threading


class Engine(object):
    """Speaks just enough HTTP on a Unix socket; `answers` maps (method, path) to values or functions of the body.

    Paths are told without their API version and query; `versions` holds the version of each call, "" for none,
    `targets` all of it.
    """

    def __init__(self, path, answers, oldest="1.12", newest="1.41", needs_version=False):
        self.answers, self.calls, self.versions, self.targets = answers, [], [], []
        self.oldest, self.newest, self.needs_version = oldest, newest, needs_version
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(path)
        self.listener.listen(8)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return
            with connection, connection.makefile("rb") as reader:
                method, path, _ = reader.readline().decode().split()
                self.targets.append(path)
                length = 0
                for line in iter(reader.readline, b"\r\n"):
                    if line.lower().startswith(b"content-length:"):
                        length = int(line.split(b":")[1])
                body = json.loads(reader.read(length)) if length else None
                value = self.answer(method, path.split("?")[0], body)
                status, value = value if isinstance(value, tuple) else (200, value)
                data = json.dumps(value).encode()
                connection.sendall(
                    b"HTTP/1.1 %d X\r\nApi-Version: %s\r\nContent-Length: %d\r\n\r\n"
                    % (status, self.newest.encode(), len(data))
                    + data
                )

    def answer(self, method, path, body):
        version, path = re.match(r"(?:/v([0-9.]+))?(/.*)", path).groups()
        if (
            version
            and not number(self.oldest) <= number(version) <= number(self.newest)
            or self.needs_version
            and not version
        ):
            return 400, {"message": "client version %s does not fit" % version}
        if path == "/_ping":
            return "OK"
        if path == "/version":
            return {"ApiVersion": self.newest, "MinAPIVersion": self.oldest}
        self.calls.append((method, path, body))
        self.versions.append(version or "")
        value = {("GET", "/services"): [], **self.answers}.get(
            (method, path), (404, {"message": "no such thing: " + path})
        )
        return value(body) if callable(value) else value


def number(version):
    return [int(part) for part in version.split(".")]
