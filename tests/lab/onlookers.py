"""Threads that look on while jobs run: one asks a service again and again, one reads the process list."""

import datetime
import http.client
import pathlib
import ssl
import threading
import time


class Onlooker(threading.Thread):
    """Looks until the block ends."""

    pause = 0.2

    def __init__(self):
        super().__init__(daemon=True)
        self.over = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_error):
        self.over.set()
        self.join()

    def run(self):
        while not self.over.wait(self.pause):
            self.look()

    def look(self):
        raise NotImplementedError


class Load(Onlooker):
    """Asks for a page, one request after the other, at the first of some addresses that takes the connection, as a
    client does with a name that has several.
    """

    def __init__(self, name, addresses, path="/_ping", tls=True):
        super().__init__()
        self.name_of_service, self.addresses, self.path, self.tls = name, addresses, path, tls
        self.answers = []  # (when the request began, what went wrong or "")
        self.context = ssl.create_default_context()
        self.context.check_hostname, self.context.verify_mode = False, ssl.CERT_NONE

    def look(self):
        began = time.monotonic()
        self.answers.append((began, self.ask()))
        if (seconds := time.monotonic() - began) > 1:  # pytest shows this after a failure.
            print(time.strftime("%T"), f"a request to {self.name_of_service} ended after {seconds:.1f} s")

    def ask(self):
        wrong = ""
        for address in self.addresses:
            connection = (
                http.client.HTTPSConnection(address, timeout=5, context=self.context)
                if self.tls
                else http.client.HTTPConnection(address, timeout=5)
            )
            try:
                connection.connect()
            except OSError as error:
                wrong = f"no connection: {error}"
                continue
            try:
                connection.request("GET", self.path)
                status = connection.getresponse().status
                return "" if status == 200 else f"status {status}"
            except (OSError, http.client.HTTPException) as error:
                return f"no answer: {str(error) or type(error).__name__}"
            finally:
                connection.close()
        return wrong

    def failures(self):
        return [wrong for _, wrong in self.answers if wrong]

    def first_failure(self):
        """Returns the time of day, for a comparison with the journals of the nodes."""
        began = next(when for when, wrong in self.answers if wrong)
        return datetime.datetime.fromtimestamp(time.time() - time.monotonic() + began).time().isoformat("milliseconds")

    def longest_gap(self):
        """Seconds between the last good answer before and the first one after the longest failure."""
        good = [when for when, wrong in self.answers if not wrong]
        return max((after - before for before, after in zip(good, good[1:])), default=float("inf"))

    def __str__(self):
        failed = self.failures()
        reasons = ", ".join(f"{failed.count(reason)} × {reason}" for reason in sorted(set(failed)))
        counted = f"{len(failed)} of {len(self.answers)} requests failed, longest gap {self.longest_gap():.1f} s"
        return f"{self.name_of_service}: {counted}" + (
            f" ({reasons}; the first began at {self.first_failure()})" if failed else ""
        )


class ProcessList(Onlooker):
    """Looks for secrets on command lines.

    Nodes of the lab share the kernel of this machine, so their processes are in its list, too.
    """

    def __init__(self, secrets):
        super().__init__()
        self.secrets = [secret.encode() for secret in secrets]
        self.found = set()
        self.looks = 0

    def look(self):
        self.looks += 1
        for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
            try:
                line = path.read_bytes()
            except OSError:
                continue
            for secret in self.secrets:
                if secret in line:
                    self.found.add(line.replace(secret, b"***").replace(b"\0", b" ").decode(errors="replace")[:300])
