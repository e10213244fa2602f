"""Runs volsupervisor on the one manager that holds a lease in volplugin's store.

    supervise NAME PORT COMMAND...

The role installs this file as a program on every manager, so it imports only the standard library. Verify imports it to
read the lease.
"""

import contextlib
import http.client
import json
import os
import signal
import socket
import subprocess
import sys
import time
import urllib.parse

from typing import Any, Dict, List, Optional

FOLDER = "/clusterctl"
LEASE = FOLDER + "/supervisor"
# The lock that volsupervisor itself takes after v0.3.0. It has no time limit during its first seconds, so it can
# outlive its owner for ever.
LOCK = "/volplugin/users/volsupervisor/volsupervisor"
LABEL = "clusterctl:"  # The host labels of the supervisors that this program starts begin with it.

TICK = 2  # seconds between two renewals, and the limit of one request
GRACE = 8  # A supervisor is killed this long after the last renewal, well before the lease ends.
TTL = 20
REST = 6  # Other managers get this long to take over from a supervisor that has ended.
LOCK_TTL = 60

Record = Dict[str, Any]


class StoreError(Exception):
    """The store does not answer, or it has no majority."""


class Store:
    """A member of the store, through the v2 API of etcd. A key that does not exist is the empty record."""

    def __init__(self, host: str, port: int) -> None:
        self.host, self.port = host, port

    def ask(self, method: str, key: str, fields: Dict[str, Any]) -> Record:
        connection = http.client.HTTPConnection(self.host, self.port, timeout=TICK)
        try:
            connection.request(method, "/v2/keys%s?%s" % (key, urllib.parse.urlencode(fields)))
            response = connection.getresponse()
            answer = json.loads(response.read().decode())
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise StoreError(str(error)) from None
        finally:
            connection.close()
        if response.status >= 500:
            raise StoreError(answer.get("message") or "HTTP status %d" % response.status)
        return answer.get("node") or {}

    def get(self, key: str) -> Record:
        return self.ask("GET", key, {})

    def replace(self, key: str, seen: Record, value: str, ttl: int) -> bool:
        """Writes the key only if it is still as it was seen."""
        condition = {"prevIndex": seen["modifiedIndex"]} if seen else {"prevExist": "false"}
        return bool(self.ask("PUT", key, dict(condition, value=value, ttl=ttl)))

    def remove(self, key: str, seen: Record) -> None:
        self.ask("DELETE", key, {"prevIndex": seen["modifiedIndex"]})


def field(record: Record, name: str) -> Any:
    """Returns a field of the record's JSON value, or ""."""
    try:
        return json.loads(record["value"])[name]
    except (KeyError, TypeError, ValueError):
        return ""


def foreign_owner(lock: Record) -> str:
    """Returns the host of a supervisor that holds volplugin's lock and was not started under the lease, or ""."""
    owner = str(field(lock, "Hostname"))
    return "" if owner.startswith(LABEL) else owner


class Candidate:
    """One manager's part in the election."""

    def __init__(self, store: Store, name: str, command: List[str]) -> None:
        self.store, self.name, self.command = store, name, command
        self.child: Optional[Any] = None
        self.renewed = self.rests_until = 0.0
        self.said = ""

    def say(self, text: str) -> None:
        if text != self.said:
            print(text, flush=True)
        self.said = text

    def step(self) -> None:
        if self.child and self.child.poll() is not None:
            self.give_way("volsupervisor has ended with code %d" % self.child.returncode)
        if time.monotonic() < self.rests_until:
            return
        try:
            self.contend()
        except StoreError as error:
            self.say("the store does not answer: %s" % error)
        except OSError as error:
            self.give_way("volsupervisor does not start: %s" % error)
        if time.monotonic() - self.renewed > GRACE:
            self.kill()

    def give_way(self, reason: str) -> None:
        self.say(reason)
        self.resign()
        self.rests_until = time.monotonic() + REST

    def contend(self) -> None:
        began = time.monotonic()
        lease = self.store.get(LEASE)
        other = field(lease, "name") if lease else ""
        if other in ("", self.name):
            other = "" if self.child else self.foreign_supervisor()
        if other:
            self.kill()
            self.say("%s supervises" % other)
        elif self.store.replace(LEASE, lease, json.dumps({"name": self.name, "running": bool(self.child)}), TTL):
            self.renewed = began
            if not self.child:
                self.clear_lock()
                self.child = subprocess.Popen(self.command)
            self.say("this manager supervises")

    def foreign_supervisor(self) -> str:
        """Gives such a supervisor's lock a time limit if it has none. A living owner renews the lock."""
        lock = self.store.get(LOCK)
        if foreign_owner(lock) and "ttl" not in lock:
            self.store.replace(LOCK, lock, lock["value"], LOCK_TTL)
        return foreign_owner(lock)

    def clear_lock(self) -> None:
        """Only the holder of the lease calls this, so the supervisor of an earlier holder is dead."""
        lock = self.store.get(LOCK)
        if lock and not foreign_owner(lock):
            self.store.remove(LOCK, lock)

    def kill(self) -> None:
        """After SIGTERM, volsupervisor would go on taking snapshots for up to a minute."""
        if self.child:
            self.child.kill()
            self.child.wait()
            self.child = None

    def resign(self) -> None:
        self.kill()
        with contextlib.suppress(StoreError):
            lease = self.store.get(LEASE)
            if field(lease, "name") == self.name:
                self.clear_lock()
                self.store.remove(LEASE, lease)


def feed_watchdog() -> None:
    """systemd kills the supervisor if this program hangs, because the lease would end without it."""
    address = os.environ.get("NOTIFY_SOCKET", "")
    if address:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as channel, contextlib.suppress(OSError):
            channel.sendto(b"WATCHDOG=1", "\0" + address[1:] if address.startswith("@") else address)


def main() -> None:
    candidate = Candidate(Store("127.0.0.1", int(sys.argv[2])), sys.argv[1], sys.argv[3:])
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    try:
        while True:
            feed_watchdog()
            candidate.step()
            time.sleep(TICK)
    finally:
        candidate.resign()


if __name__ == "__main__":
    main()
