"""Answers the requests of one session. Each service is looked at in a thread of its own."""

import glob
import hashlib
import importlib
import json
import threading
import time

from functools import partial
from typing import Any, Callable, Dict, List, Optional

from ansible.module_utils import look_load
from ansible.module_utils.look_node import Fact, Fault, Node, fact, stamp_of

MARK = "clusterctl-look "
SECONDS = 10
USAGE_SECONDS = 12
PAUSE = 1
LONGEST_LINE = 16 * 1024 * 1024 - 1024
CAUSES = (
    "stopped",
    "not_member",
    "no_majority",
    "disk_full",
    "quota_full",
    "address_unheld",
    "address_shared",
    "slow",
    "storage",
    "storage_empty",
    "start_failed",
    "start_blocked",
    "data_lost",
    "data_incomplete",
    "bad_identity",
    "locked",
    "data_disk",
    "corrupt",
    "corrupt_peer",
    "corrupt_disputed",
)
DROP_INS = (
    "/etc/systemd/system/%s.d/*.conf",
    "/run/systemd/system/%s.d/*.conf",
    "/etc/systemd/system.control/%s.d/*.conf",
)
FIELDS = ("version", "endpoint", "member_id", "role", "members", "certificate_ends", "snapshot_bytes", "inactive")


def crash(service: str, error: BaseException) -> Fact:
    return fact(
        "the look at %s failed with %s: %s" % (service, type(error).__name__, " ".join(str(error).split())[:300])
    )


def finished(found: Fact) -> Fact:
    """Returns the fact as the contract has it."""
    result = {
        "v": 1,
        "healthy": found["healthy"],
        "message": found["message"],
        "covers": found.get("covers", []),
        "warnings": found.get("warnings", []),
    }
    result.update((name, found[name]) for name in FIELDS if found.get(name))
    return dict(result, cause=found["cause"]) if not found["healthy"] and found.get("cause") in CAUSES else result


def look_files(services: List[str]) -> Dict[str, Any]:
    """Returns the module of each service that has a look file, or the error of its import."""
    found: Dict[str, Any] = {}
    for service in services:
        name = "ansible.module_utils.%s_look" % service
        try:
            found[service] = importlib.import_module(name)
        except Exception as error:  # pylint: disable=broad-except
            if not isinstance(error, ImportError) or getattr(error, "name", "") != name:
                found[service] = error
    return found


def files_digest(node: Node, modules: List[Any]) -> str:
    paths = {path for module in modules for pattern in getattr(module, "FILES", ()) for path in glob.glob(pattern)}
    paths.update(path for module in modules if hasattr(module, "files") for path in module.files(node))
    paths.update(path for unit in node.units for pattern in DROP_INS for path in glob.glob(pattern % unit))
    try:
        if node.units:
            node.unit(node.units[0])
    except Fault:
        pass  # The states of the last look stand in.
    enabled = [node.memory.get("enabled", {}).get(unit) for unit in node.units]
    return hashlib.sha256(json.dumps([stamp_of(sorted(paths)), enabled]).encode()).hexdigest()[:32]


class Session:
    def __init__(self) -> None:
        self.memory: Dict[Any, Any] = {}
        self.threads: Dict[str, threading.Thread] = {}
        self.reported: Dict[str, Fact] = {}
        self.troubled_since: Dict[str, float] = {}
        self.files = ""

    def line(self, request: Dict[str, Any]) -> str:
        answer = self.answer(request)
        text = json.dumps(answer, separators=(",", ":"))
        if len(text) > LONGEST_LINE and "workloads" in answer:
            answer["workloads"].update(tasks=[], truncated=True)
            text = json.dumps(answer, separators=(",", ":"))
        return MARK + text

    def keep_members(self, members: List[Dict[str, str]]) -> None:
        """The daemon sends a member's storage only when it has changed."""
        known = self.memory.get("members", {})
        self.memory["members"] = {one["id"]: dict(known.get(one["id"], {}), **one) for one in members}

    def answer(self, request: Dict[str, Any]) -> Dict[str, Any]:
        if "members" in request:
            self.keep_members(request["members"])
        modules = look_files(request.get("services") or [])
        units = sorted({unit for module in modules.values() for unit in getattr(module, "UNITS", ())})
        node = Node(request, self.memory, units, USAGE_SECONDS if request.get("usage") else SECONDS)
        services = [] if request.get("usage") else list(modules)
        scheduler = next(
            (name for name in services if request.get("workloads") and hasattr(modules[name], "workloads")), ""
        )
        work: Dict[str, Callable[[], Any]] = {
            "service " + name: partial(self.patient_look, node, name, modules[name]) for name in services
        }
        work["files"] = partial(files_digest, node, list(modules.values()))
        if scheduler:
            work["workloads"] = partial(modules[scheduler].workloads, node)
        carrier = next((name for name in services if "overlay" in request and hasattr(modules[name], "overlay")), "")
        if carrier:
            work["overlay"] = partial(modules[carrier].overlay, node)
        keeper = next((name for name in services if request.get("storage") and hasattr(modules[name], "storage")), "")
        if keeper:
            work["storage"] = partial(modules[keeper].storage, node)
        if request.get("usage"):
            work["usage"] = lambda: importlib.import_module("ansible.module_utils.look_usage").usage(node)
        work["disks"] = look_load.disks
        load = look_load.counters()
        done = self.run(work, node.deadline)
        facts = {
            name: finished(done.get("service " + name) or fact("the look at %s does not end in time" % name, "slow"))
            for name in services
        }
        if scheduler and not facts[scheduler].get("members"):
            done.pop("workloads", None)  # They may be those of another cluster.
        if carrier and not facts[carrier]["healthy"]:
            done.pop("overlay", None)
        self.files = done.get("files") or self.files
        extras = {name: done[name] for name in ("workloads", "overlay", "storage", "usage") if done.get(name)}
        return dict(
            extras,
            v=1,
            services=facts,
            files=self.files,
            load=dict(load, disks=done.get("disks", [])),
            time=time.time(),
        )

    def run(self, work: Dict[str, Callable[[], Any]], deadline: float) -> Dict[str, Any]:
        """Returns the results that have come in time.

        Work whose thread still hangs from an earlier look is not started again.
        """
        results: Dict[str, Any] = {}

        def attempt(name: str) -> None:
            results[name] = work[name]()

        started = []
        for name in work:
            if name not in self.threads or not self.threads[name].is_alive():
                self.threads[name] = threading.Thread(target=attempt, args=(name,), daemon=True)
                self.threads[name].start()
                started.append(self.threads[name])
        for thread in started:
            thread.join(max(0, deadline - time.monotonic()))
        return dict(results)

    def patient_look(self, node: Node, service: str, module: Any) -> Fact:
        """Looks again while a fault may pass, as verify does.

        If its patience outlasts this look, the last healthy fact stands.
        """
        while True:
            began = time.monotonic()
            found = one_look(node, service, module)
            if not found.get("patience"):
                self.troubled_since.pop(service, None)
                break
            if time.monotonic() - self.troubled_since.setdefault(service, began) >= found["patience"]:
                break
            if node.left() < PAUSE + 2 * (time.monotonic() - began) + 2:
                last: Optional[Fact] = self.reported.get(service)
                found = last if last and last["healthy"] else found
                break
            time.sleep(PAUSE)
        self.reported[service] = found
        return found


def one_look(node: Node, service: str, module: Any) -> Fact:
    if isinstance(module, Exception):
        return crash(service, module)
    try:
        found = module.look(node)
        return dict(found, healthy=bool(found["healthy"]), message=str(found["message"]))
    except Fault as fault:
        return fault.fact()
    except (Exception, SystemExit) as error:  # pylint: disable=broad-except
        return crash(service, error)
