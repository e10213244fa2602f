"""Keeps the record of the packages that clusterctl installed (see clusterctl_installed), and decides which of them may
be removed.
"""

import contextlib
import os
import time

from typing import Any, Dict, List, Set, Tuple

from ansible.module_utils.clusterctl_installed import arrivals_file, read_arrivals
from ansible.module_utils.clusterctl_notes import write_note
from ansible.module_utils.clusterctl_problem import Problem

Record = Dict[str, Any]
GROUP = "/var/lib/clusterctl/group"  # Only a controller of a group has it.
ETCD_PACKAGES = {"etcd", "etcd-server"}


def begin(path: str, record: Record, manager: Any, requested: List[str]) -> None:
    """Notes an installation before it starts, so that a later run can finish the record of an interrupted one."""
    write_note(arrivals_file(path), {})  # Creates the folder, and shows the time as the file system has it.
    began = os.stat(arrivals_file(path)).st_ctime
    os.truncate(arrivals_file(path), 0)
    record["transaction"] = {"began": began, "requested": requested, "configured": sorted(manager.only_configured())}
    write_note(path, record, durable=True)


def settle(path: str, record: Record, manager: Any, named: Set[str], check_mode: bool = False) -> List[str]:
    """Adds what the last installation has brought to the record, and returns its names.

    `named`: the packages that the roles ask for.
    """
    if "transaction" not in record and "before" not in record:
        return []
    present = manager.installed(unfinished=True)
    transaction = record.pop("transaction", None)
    if transaction:
        new = sorted(read_arrivals(path) & set(present))
        had_files = set(transaction["configured"]) | manager.with_older_configuration(new, transaction["began"])
        requested = set(transaction["requested"])
        requested = requested.union(*manager.providers(sorted(requested - set(present))).values())
        details = {name: {"requested": name in requested, "keep_files": name in had_files} for name in new}
        for name in requested & set(record["packages"]):
            record["packages"][name]["requested"] = True
    else:
        # An earlier release noted only what was there. The operator may have installed any of the rest since.
        since = sorted(set(present) - set(record.pop("before")))
        manual = manager.manual()
        new = [
            name
            for name in since
            if name in named or (name not in manual and manager.simulate_removal([name]).removes & named)
        ]
        details = {name: {"requested": name in named} for name in new}
    for name in new:
        record["packages"][name] = dict(details[name], version=present[name], time=int(time.time()))
    if not check_mode:
        write_note(path, record, durable=True)
        with contextlib.suppress(FileNotFoundError):
            os.unlink(arrivals_file(path))
    return new


def was_requested(name: str, record: Record, manager: Any, named: Set[str]) -> bool:
    """Returns whether our own installation marked the package as manually installed."""
    if "requested" in record["packages"][name]:
        return bool(record["packages"][name]["requested"])
    # An earlier release did not record this. What no other package of ours needs cannot have come as a dependency.
    return name in named or not manager.simulate_removal([name]).removes & (set(record["packages"]) - {name})


def removable(record: Record, manager: Any, named: Set[str]) -> Tuple[List[str], Dict[str, str]]:
    """Returns our packages that can go without any other, and for each that has to stay the reason."""
    ours = set(record["packages"]) & set(manager.installed(unfinished=True))
    if not ours:
        return [], {}
    kept = {
        name: "marked as manually installed"
        for name in ours & manager.manual()
        if not was_requested(name, record, manager, named)
    }
    if os.path.exists(GROUP):
        kept.update(dict.fromkeys(ours & ETCD_PACKAGES, "needed by the controller on this machine"))
    candidates = ours - set(kept)

    def obstacle(names: List[str]) -> str:
        simulation = manager.simulate_removal(names)
        others = sorted(simulation.removes - candidates)
        if others:
            return "needed by " + ", ".join(others[:5])
        return simulation.error or ("needed by another package" if simulation.installs else "")

    if not candidates or not obstacle(sorted(candidates)):
        return sorted(candidates), kept
    broken = manager.inconsistency()
    if broken:
        raise Problem(broken)
    going: List[str] = []
    for name in sorted(candidates):
        reason = obstacle(going + [name])
        if reason:
            kept[name] = reason
        else:
            going.append(name)
    return going, kept
