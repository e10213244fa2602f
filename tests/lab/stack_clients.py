"""Clients of the services of usual_stacks.py. They call the proxy at the virtual address, and repeat no request."""

import contextlib
import http.client
import time

from onlookers import Onlooker

PORT = 8081
# The proxy itself answers the last two.
PAGES = {
    "www/cgi-bin/via": '#!/busybox sh\necho; /busybox wget -qO- "http://$QUERY_STRING/" 2>&1\n',
    "www/cgi-bin/long": "#!/busybox sh\n: >/busy; /busybox sleep 15; /busybox rm /busy; echo; echo hello\n",
    "www/cgi-bin/stream": "#!/busybox sh\necho; while echo hello; do /busybox sleep 1; done\n",
}


class Client(Onlooker):
    """Each request has a connection of its own. A stream is read until it breaks, and is then opened again."""

    pause = 2

    def __init__(self, address, page, port=PORT):
        super().__init__()
        self.address, self.page, self.port, self.sent, self.failures = address, page, port, 0, []

    def look(self):
        self.sent += 1
        try:
            with contextlib.closing(
                http.client.HTTPConnection(self.address, self.port, timeout=30 if self.page == "long" else 10)
            ) as connection:
                connection.request("GET", "/cgi-bin/" + self.page)
                answer = connection.getresponse()
                while (line := answer.readline()) == b"hello\n" and self.page == "stream" and not self.over.is_set():
                    pass
        except (OSError, http.client.HTTPException) as error:
            line = repr(error)
        if line != b"hello\n":
            self.failures.append((time.strftime("%T"), line))


@contextlib.contextmanager
def clients_of(address, services):
    """Yields a client for each service, and the clients "long" and "stream"."""
    clients = {
        **{name: Client(address, "via?" + name) for name in services},
        **{page: Client(address, page) for page in ("long", "stream")},
    }
    with contextlib.ExitStack() as running:
        for client in clients.values():
            running.enter_context(client)
        yield clients
