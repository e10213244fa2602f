"""Backups of real programs under load are sound, and have each write that was acknowledged before their pause.

The containers run the host's programs, which they see through read-only mounts. The same programs then open each
restored copy on the host.
"""

import contextlib
import itertools
import mmap
import pathlib
import shutil
import socket
import subprocess
import threading
import time

import psycopg2
import pytest

from backups import Backups, change_the_nodes_program
from owner import Owner, definition
from real_swarm import until

POSTGRES = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default=None)
AS_POSTGRES = ["/usr/bin/setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
BACKUPS = 20

pytestmark = [
    pytest.mark.full,
    pytest.mark.skipif(
        not POSTGRES or not shutil.which("redis-server"), reason="this needs postgresql and redis-server"
    ),
]


def connected(path):
    def attempt():
        client = socket.socket(socket.AF_UNIX)
        return client.makefile("rwb", 0) if not client.connect_ex(str(path)) else client.close()

    return until(attempt, f"{path} answers")


def ask(client, line):
    client.write(line.encode() + b"\r\n")
    return client.readline().decode().strip()


@contextlib.contextmanager
def running(*words):
    with subprocess.Popen(words, cwd="/", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.terminate()


class Postgres:
    """pgbench moves money between accounts, and a checkpoint follows every few writes of ours."""

    def __init__(self):
        self.cursor = None

    @staticmethod
    def server(data, sockets):
        return [
            *AS_POSTGRES,
            f"{POSTGRES}/postgres",
            "-D",
            f"{data}/pg",
            "-k",
            str(sockets),
            "-c",
            "listen_addresses=",
            "-c",
            "jit=off",
            "-c",
            "shared_buffers=8MB",
            "-c",
            "max_wal_size=8MB",
            "-c",
            "min_wal_size=2MB",
        ]

    def command(self, data, sockets):
        first = (
            f"chown postgres {data}; {' '.join(AS_POSTGRES)} {POSTGRES}/initdb --no-locale --no-sync -k -A trust"
            f" --wal-segsize=1 {data}/pg"
        )
        return ["/busybox", "sh", "-ec", f"{first}; exec {' '.join(self.server(data, sockets))}"]

    @staticmethod
    def connect(sockets, process=None):
        def attempt():
            assert not process or process.poll() is None, "PostgreSQL does not start"
            with contextlib.suppress(psycopg2.OperationalError):
                return psycopg2.connect(host=str(sockets), user="postgres", dbname="postgres")
            return None

        connection = until(attempt, "PostgreSQL answers")
        connection.autocommit = True
        return connection.cursor()

    def begin(self, sockets, stack):
        self.cursor, pgbench = self.connect(sockets), [
            f"{POSTGRES}/pgbench",
            "-h",
            str(sockets),
            "-U",
            "postgres",
            "postgres",
        ]
        self.cursor.execute("create table writes (id int primary key); create extension amcheck")
        subprocess.run(pgbench + ["-iq"], check=True)
        stack.enter_context(running(*pgbench, "-c", "2", "-R", "100", "-T", "3000"))

    def write(self, number):
        self.cursor.execute("insert into writes values (%s)", [number])
        if number % 3 == 0:
            self.cursor.execute("checkpoint")

    def last_write(self, data, sockets):
        (data / "pg/postmaster.pid").unlink()
        with running(*self.server(data, sockets)) as process, contextlib.closing(
            self.connect(sockets, process).connection
        ) as connection:
            cursor = connection.cursor()
            cursor.execute("select bt_index_check('pgbench_accounts_pkey', true), bt_index_check('writes_pkey', true)")
            cursor.execute(
                "select (select sum(abalance) from pgbench_accounts), (select sum(tbalance) from pgbench_tellers),"
                " (select sum(bbalance) from pgbench_branches), (select coalesce(sum(delta), 0) from pgbench_history),"
                " count(*), max(id) from writes"
            )
            *sums, count, last = cursor.fetchone()
            assert len(set(sums)) == 1 and count == (
                last or 0
            ), f"the sums are {sums}, and {count} of {last} rows are there"
            return count


class Redis:
    """It rewrites its log all the time."""

    def __init__(self):
        self.client = None

    @staticmethod
    def command(data, sockets):
        return [
            "/usr/bin/redis-server",
            "--dir",
            str(data),
            "--port",
            "0",
            "--unixsocket",
            f"{sockets}/redis",
            "--appendonly",
            "yes",
        ]

    def begin(self, sockets, _stack):
        self.client = connected(sockets / "redis")

    def write(self, number):
        assert ask(self.client, f"RPUSH writes {number:01000}") == f":{number}"
        if number % 50 == 0:
            ask(self.client, "BGREWRITEAOF")

    def last_write(self, data, sockets):
        with running(*self.command(data, sockets)) as process:
            until(lambda: process.poll() is not None or (sockets / "redis").exists(), "Redis starts")
            assert process.poll() is None, "Redis does not start"
            client = connected(sockets / "redis")
            return int(until(lambda: ask(client, "LLEN writes").partition(":")[2], "Redis has loaded its data"))


class Mapped:
    def __init__(self):
        self.client = None

    @staticmethod
    def command(data, sockets):
        return [
            "/usr/bin/python3",
            "-c",
            pathlib.Path(__file__).with_name("mapped_writer.py").read_text(),
            f"{data}/pages",
            f"{sockets}/mapped",
        ]

    def begin(self, sockets, _stack):
        self.client = connected(sockets / "mapped")

    def write(self, number):
        assert ask(self.client, "") == str(number)

    @staticmethod
    def last_write(data, _sockets):
        numbers = memoryview((data / "pages").read_bytes()).cast("Q")[:: mmap.PAGESIZE // 8].tolist()
        is_in_order = numbers == sorted(numbers, reverse=True)  # pytest -v would take minutes to show the difference.
        assert is_in_order and numbers[0] - numbers[-1] <= 1, f"the pages have the numbers {sorted(set(numbers))}"
        return numbers[-1]


class Load:
    """The program runs as a service, and gets up to fifty numbered writes a second."""

    def __init__(self, swarm, program, folder, stack):
        self.swarm, self.program, self.backups = swarm, program, Backups(swarm, folder)
        self.sockets, self.acknowledged, self.ended = swarm.memory / "sockets", [], threading.Event()
        (self.sockets / "restored").mkdir(parents=True)
        for path in (swarm.memory, swarm.memory / "node1/docker", self.sockets, self.sockets / "restored"):
            path.chmod(0o777)
        spec = definition("db", "rows", labels={"clusterctl.backup-skip": "/sockets"})
        container = spec["TaskTemplate"]["ContainerSpec"]
        container.update(Command=program.command("/data", "/sockets"), Env=["PATH=/usr/bin"])
        container["Mounts"] += [
            {"Type": "bind", "Source": path, "Target": path, "ReadOnly": True}
            for path in ("/usr", "/bin", "/lib", "/lib64", "/etc/passwd", "/etc/group")
        ]
        container["Mounts"] += [{"Type": "bind", "Source": str(self.sockets), "Target": "/sockets"}]
        Owner(swarm).create(spec)
        program.begin(self.sockets, stack)
        self.thread = threading.Thread(target=self.write)
        self.thread.start()
        stack.callback(self.thread.join)
        stack.callback(self.ended.set)
        until(lambda: self.acknowledged, "the first write is acknowledged")

    def write(self):
        for number in itertools.takewhile(lambda _number: not self.ended.wait(0.02), itertools.count(1)):
            self.program.write(number)
            self.acknowledged.append(time.time())

    def back_up_and_check(self):
        node, began = self.swarm.nodes["node1"], time.time()
        assert self.backups.back_up()["db"] == {"saved": True} and self.thread.is_alive()
        paused = max([began, *node.pauses()])
        (data,) = self.backups.drill("db", "node1")
        for path in (data.parent, data.parent.parent):
            path.chmod(0o755)
        found, due = self.program.last_write(data, self.sockets / "restored"), sum(
            when < paused for when in self.acknowledged
        )
        assert found >= due > 0, f"the backup has {found} of the {due} writes before its pause"
        node.engine.delete("/volumes/" + data.parent.name)
        return self.backups.of("db")[0]["paused_ms"]


@pytest.fixture
def load_on(new_swarm, tmp_path):
    with contextlib.ExitStack() as stack:
        yield lambda program: Load(new_swarm(1), program, tmp_path, stack)


@pytest.mark.parametrize("program", [Postgres, Redis, Mapped])
def test_each_backup_under_load_is_sound_and_has_the_acknowledged_writes(load_on, program):
    load = load_on(program())
    pauses = sorted(load.back_up_and_check() for _backup in range(BACKUPS))
    print(
        f"{program.__name__}: {len(load.acknowledged)} writes; pauses of {pauses[0]} to {pauses[-1]} ms, median"
        f" {pauses[len(pauses) // 2]}"
    )
    assert pauses[0] > 0


WITHOUT_THE_PAUSE = """
def try_pause(self, _obstacle):
    return 0 if all(key in one.numbers for one in self.volumes for key in one.keys) else None
InstantCopy.try_pause = try_pause
"""


@pytest.mark.parametrize("program", [Postgres, Mapped])
def test_without_the_pause_a_backup_is_not_sound(load_on, monkeypatch, program):
    change_the_nodes_program(monkeypatch, WITHOUT_THE_PAUSE)
    load = load_on(program())
    with pytest.raises(
        (AssertionError, psycopg2.Error), match="the sums are|does not start|the pages have|index|invalid page"
    ) as fault:
        for _backup in range(3 * BACKUPS):
            load.back_up_and_check()
    print(f"{program.__name__}, backup {len(load.backups.of('db'))}: {fault.value}")
