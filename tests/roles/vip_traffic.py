"""A server and its clients, which run on lab nodes while the virtual address moves.

vip_traffic.py serve PORT
vip_traffic.py call ADDRESS PORT...   keeps connections open until 3 s after another server has answered, and prints
                                      what has failed
"""

import json
import pathlib
import socket
import socketserver
import sys
import threading
import time
import uuid

NAME = uuid.uuid4().hex.encode()
BLOCK = 50000


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(NAME)
            while line in (b"download\n", b"stream\n"):
                self.wfile.write(NAME * (BLOCK if line == b"download\n" else 1))
                time.sleep(0.1)


def read(reader, count=1):
    data = reader.read(len(NAME) * count)
    if len(data) < len(NAME) * count:
        raise OSError("the connection has ended")
    return data


def use(target, kind, done, servers):
    with socket.create_connection(target, 10) as link, link.makefile("rb") as reader:
        link.sendall(kind.encode() + b"\n")
        servers.add(read(reader))
        while kind != "short" and not done.is_set():
            if kind in ("keep-alive", "idle"):
                done.wait(0.1 if kind == "keep-alive" else None)
                link.sendall(b"again\n")
            read(reader, BLOCK if kind == "download" else 1)


def call(address, ports):
    done, servers, failed = threading.Event(), set(), []

    def client(port, kind):
        while not done.wait(0.05):
            try:
                use((address, int(port)), kind, done, servers)
            except OSError as error:
                failed.append(f"{kind} at {port}: {error}")

    threads = [
        threading.Thread(target=client, args=(port, kind))
        for port in ports
        for kind in ("short", "download", "stream", "keep-alive", "idle")
    ]
    for thread in threads:
        thread.start()
    time.sleep(1)
    pathlib.Path("/tmp/calling").touch()
    until = time.monotonic() + 90
    while len(servers) <= len(ports) and time.monotonic() < until:
        time.sleep(0.1)
    time.sleep(3)
    done.set()
    for thread in threads:
        thread.join()
    print(json.dumps({"failed": failed, "servers": len(servers) / len(ports)}))


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        socketserver.ThreadingTCPServer(("", int(sys.argv[2])), Handler).serve_forever()
    else:
        call(sys.argv[2], sys.argv[3:])
