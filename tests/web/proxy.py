"""A reverse proxy that serves the daemon under a path prefix. It counts streams, and can break them or lose a response.
"""

import contextlib
import re
import select
import socket
import socketserver

PREFIX = b"/ops/fleet/"


class Forwarder(socketserver.StreamRequestHandler):
    def handle(self):
        head = b""
        while (line := self.rfile.readline()).strip():
            head += b"" if line.lower().startswith(b"connection:") else line
        if PREFIX not in head.split(b"\n", 1)[0]:
            return
        length = re.search(rb"(?im)^content-length: (\d+)", head)
        body = self.rfile.read(int(length[1])) if length else b""
        if b"follow=true" in head:
            self.server.streams.add(self.request)
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.daemon_port)) as daemon:
            daemon.sendall(head.replace(PREFIX, b"/", 1) + b"Connection: close\r\n\r\n" + body)
            while self.request not in select.select([daemon, self.request], [], [])[0] and (data := daemon.recv(65536)):
                if self.server.loses_responses and head.startswith(b"POST"):
                    break
                self.request.sendall(data)
        self.server.streams.discard(self.request)


class Proxy(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, daemon_port):
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.daemon_port = daemon_port
        self.streams = set()
        self.loses_responses = False
        self.base = "http://127.0.0.1:%d%s" % (self.server_address[1], PREFIX.decode())

    def break_streams(self):
        for stream in list(self.streams):
            stream.shutdown(socket.SHUT_RDWR)
