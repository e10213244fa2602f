#!/usr/bin/python3
"""Concurrent work on a fleet while its three controllers are killed, frozen and cut off. checker.py says what became of
it. It needs root.

  storm      goes through --faults faults
  failovers  cuts the leader's power --tries times, and prints how long it takes until another one answers
  overlap    cuts the leader off from etcd in the middle of a run, and lets that run go on after the new leader's
"""

import argparse
import contextlib
import pathlib
import random
import shutil
import sys
import tempfile
import threading
import time

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TOP / "tests" / "api"), str(TOP / "tests" / "crash")]

import checker
import harness
import storm
from hosts import CUTS, Hosts, enter_namespaces

DEFAULT_LEASE = 15
FAILOVER_LIMIT = 25
LABELS = 20


class Witness(threading.Thread):
    """Changes the labels of a spare node and follows the events, through all changes of the leader."""

    def __init__(self, group):
        super().__init__(daemon=True)
        self.group = group
        self.acknowledged, self.changes, self.events, self.wrong = {}, 0, [], []
        self.over = threading.Event()

    def run(self):
        while not self.over.wait(0.2):
            self.changes += 1
            label = f"l{self.changes % LABELS}"
            self.group.send("PATCH", "/v1/nodes/spare", {"spec": {"labels": {label: str(self.changes)}}}).ok()
            self.acknowledged[label] = self.changes
            self.look()

    def look(self):
        self.wrong += checker.lost_changes(self.acknowledged, self.group.node("spare")["spec"]["labels"])
        since = self.events[-1]["seq"] if self.events else 0
        self.events += self.group.get(f"/v1/events?since={since}&limit=10000").ok()["events"]


class GroupStorm(storm.Storm):
    def __init__(self, group, given):
        super().__init__(group, given.seed, set(sum(storm.KINDS.values(), [])), operators=2)
        self.given = given
        self.witness = Witness(group)
        self.crashes = []
        self.takeovers = 0
        for host in group.controllers:
            host.config["jobs"] = group.config["jobs"]
        threading.excepthook = lambda crash: self.crashes.append(f"a client gave up: {crash.exc_value!r}")

    def orders(self, **more):
        self.daemon.double.orders(terms="gates" not in self.given.without, **more)

    def begin(self):
        super().begin()
        self.orders(**{"*": "slow:1"})
        self.daemon.add("spare")
        self.witness.start()

    # Each fault lasts for the body of its `with`.

    @contextlib.contextmanager
    def daemon_down(self, host):
        host.kill()
        yield
        host.start()

    def host_killed(self, host):
        return host.powered_off()

    def host_frozen(self, host):
        return host.frozen()

    def daemon_frozen(self, host):
        return host.frozen(" serve ")

    def etcd_frozen(self, host):
        return host.frozen("--data-dir=")

    @contextlib.contextmanager
    def majority_frozen(self, host):
        with contextlib.ExitStack() as faults:
            for other in set(self.daemon.controllers) - {host}:
                faults.enter_context(other.frozen())
            yield

    def fault(self, what, host):
        faults = contextlib.ExitStack()
        if (
            "deadline" in self.given.without
        ):  # A shim that stands still does not read the lease file, while its run goes on.
            faults.enter_context(host.frozen("run-shim"))
        faults.enter_context(
            host.cut(what.removeprefix("cut_")) if what.startswith("cut_") else getattr(self, what)(host)
        )
        return faults

    def plan(self):
        """Every kind of fault gets its turn before one is repeated."""
        kinds = (
            self.given.kinds.split(",")
            if self.given.kinds
            else (
                3 * ["daemon_down", "host_killed", "host_frozen"]
                + ["daemon_frozen", "etcd_frozen", "majority_frozen", "cut_from_etcd"]
                + ["cut_" + kind for kind in CUTS]
            )
        )
        plan = []
        while len(plan) < self.given.faults:
            plan += self.dice.sample(kinds, len(kinds))
        return plan[: self.given.faults]

    def go_through_faults(self):
        lease = self.given.lease
        leader = self.daemon.leader()
        for number, what in enumerate(self.plan(), 1):
            time.sleep(self.dice.uniform(0.5, 2.5))
            host = leader if self.dice.random() < 0.8 else self.dice.choice(self.daemon.controllers)
            # The short ones end before the deadline, or between it and the end of the lease.
            seconds = (
                self.dice.uniform(0, lease)
                if self.dice.random() < 0.4
                else self.dice.uniform(1.1 * lease, 1.4 * lease) + 2
            )
            print(
                f"{time.strftime('%T')} {number:3}: {what} on {host.name} for {seconds:.1f} s; {leader.name} leads",
                flush=True,
            )
            self.deaths[what] = self.deaths.get(what, 0) + 1
            with self.fault(what, host):
                time.sleep(seconds)
            self.daemon.wait_whole()
            before, leader = leader, self.daemon.leader()
            self.takeovers += leader is not before
            if what in ("cut_from_nodes", "cut_from_all"):
                self.verify_managers()
            if self.crashes:
                return

    def ask_for_each(self, kind, names):
        for name in names:
            self.daemon.send("POST", "/v1/jobs", {"kind": kind, "nodes": [name]})

    def verify_managers(self):
        """A controller that was cut off has seen them down, and refuses most work until they are verified."""
        nodes = self.daemon.get("/v1/nodes").ok()["nodes"]
        self.ask_for_each(
            "verify",
            [node["name"] for node in nodes if (node["status"]["applied"] or {}).get("host_group") == "service-master"],
        )

    def way_on(self):
        """Begins with what the refusals advise for nodes that did not answer during a cut."""
        self.orders()
        self.ask_for_each("check", storm.MANAGERS + storm.WORKERS)
        self.calm()
        self.verify_managers()
        self.calm()
        return super().way_on()

    def violations(self):
        self.witness.over.set()
        self.witness.join()
        self.witness.look()
        stored = self.daemon.get("/v1/events?since=0&limit=10000").ok()["events"]
        return (
            self.crashes
            + list(dict.fromkeys(self.witness.wrong))
            + checker.broken_sequence([event["seq"] for event in self.witness.events])
            + checker.rewritten_events(self.witness.events, stored)
            + super().violations()
        )

    def report(self):
        return (
            f"{super().report()}\nnew leaders: {self.takeovers}\nchanges of labels: {self.witness.changes}\nevents:"
            f" {len(self.witness.events)}"
        )


def run_storm(weather):
    weather.begin()
    weather.go_through_faults()
    weather.calm()
    found = weather.violations() or weather.way_on() or weather.violations()
    print(weather.report())
    return found


def run_failovers(weather):
    group, times = weather.daemon, []
    weather.begin()
    for _ in range(weather.given.tries):
        time.sleep(weather.dice.uniform(0, weather.given.lease / 5))  # at any instant between two renewals
        leader, others = group.leader(), group.standbys()
        begin = time.monotonic()
        with leader.powered_off():
            harness.wait_for(
                lambda others=others: any(group.ask_one(host, "GET", "/v1/status") for host in others),
                "a new leader",
                120,
            )
            times.append(time.monotonic() - begin)
        group.wait_whole()
    weather.calm()
    print("seconds until a new leader answered: " + ", ".join(f"{seconds:.1f}" for seconds in times))
    late = [f"a new leader answered only after {seconds:.1f} s" for seconds in times if seconds > FAILOVER_LIMIT]
    return late + weather.violations()


def run_overlap(weather):
    group = weather.daemon.start()
    group.add("m1", "service-master")
    weather.orders(site="gate:go:swarm")
    job = group.submit("commission", nodes=["m1"])
    group.double.wait_gate("go")
    weather.orders()
    old = group.leader()
    with weather.fault("cut_from_etcd", old):
        group.wait(job["id"], "interrupted")
        harness.wait_for(lambda: group.lifecycle("m1") == "Allocated", "the new leader to resume the job", 90)
        print("the old run is still there" if old.runs() else "the old run has been stopped")
        group.double.open_gate("go")
        harness.wait_for(lambda: not old.runs(), "the old run to end")
    return checker.interleaved(checker.lines(group.double.directory / "ledger.jsonl"))


PROGRAMS = {"storm": run_storm, "failovers": run_failovers, "overlap": run_overlap}


def read_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", choices=PROGRAMS, nargs="?", default="storm")
    parser.add_argument("--faults", type=int, default=60)
    parser.add_argument("--kinds", help="faults, separated by commas; otherwise every kind")
    parser.add_argument("--tries", type=int, default=10)
    parser.add_argument("--lease", type=int, help=f"in seconds; otherwise the daemon's default, {DEFAULT_LEASE}")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument(
        "--without", action="append", choices=["deadline", "gates"], default=[], help="a guard to take out"
    )
    parser.add_argument("--keep", help="folder that gets the state and the logs when something is wrong")
    return parser.parse_args()


def main():
    given = read_arguments()
    enter_namespaces()
    print(f"seed {given.seed}", flush=True)
    begin, found = time.monotonic(), None
    group = Hosts(pathlib.Path(tempfile.mkdtemp(prefix="s")), given.lease)
    given.lease = given.lease or DEFAULT_LEASE
    try:
        found = PROGRAMS[given.program](GroupStorm(group, given))
    finally:
        group.end_processes()
        if found != [] and given.keep:
            shutil.copytree(
                group.directory,
                given.keep,
                dirs_exist_ok=True,
                ignore=shutil.ignore_patterns("*.sock", "etcd", "child"),
            )
        shutil.rmtree(group.directory, ignore_errors=True)
    print(f"{len(found)} violations in {time.monotonic() - begin:.0f} s")
    for line in found[:40]:
        print("  " + line)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
