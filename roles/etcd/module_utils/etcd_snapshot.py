"""Saves the keys of a member in a snapshot."""

import contextlib
import glob
import os
import shutil
import tarfile

from typing import Any, Dict

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_transfer import discard, outgoing
from ansible.module_utils.etcd_applied import use_applied_settings
from ansible.module_utils.etcd_corruption import is_corrupt
from ansible.module_utils.etcd_names import hexadecimal
from ansible.module_utils.etcd_own_programs import own_program

SNAPSHOT_SECONDS = 900


def stream_snapshot(node: Any, path: str) -> None:
    """A member gives a snapshot of its own database, with or without a majority."""
    tls = ["--cacert=" + node.s["ca"], "--cert=" + node.s["crt"], "--key=" + node.s["key"]] if node.s["secure"] else []
    command = [
        own_program("etcdctl") or "etcdctl",
        "snapshot",
        "save",
        path,
        "--endpoints=" + node.loopback,
        "--command-timeout=%ds" % SNAPSHOT_SECONDS,
    ]
    code, out, error = node.module.run_command(command + tls, environ_update={"ETCDCTL_API": "3"})
    if code != 0:
        discard(path + ".part")
        raise Problem("etcd gave no snapshot: %s" % node.client.reason(None, error or out))


def save_files(node: Any) -> Dict[str, str]:
    """Copies the database of a member that does not answer. Its log comes too, because it may hold the last writes."""
    database = os.path.join(node.member_folder, "snap", "db")
    if not os.path.exists(database):
        return {}
    with outgoing("snapshot.db") as copy, outgoing("log.tar.gz") as log:
        before = os.stat(database).st_mtime_ns
        shutil.copyfile(database, copy)
        if os.stat(database).st_mtime_ns != before:
            raise Problem("etcd does not answer but writes to %s: stop %s and try again" % (database, node.s["unit"]))
        with tarfile.open(log, "w:gz", compresslevel=1) as archive:
            for pattern in ("wal/*.wal", "snap/*.snap"):
                for path in sorted(glob.glob(os.path.join(glob.escape(node.member_folder), pattern))):
                    archive.add(path, os.path.relpath(path, node.member_folder))
    return {"snapshot.db": copy, "log.tar.gz": log}


def save(node: Any) -> Dict[str, Any]:
    use_applied_settings(node)
    cold = node.module.params["cold"]
    status, paths = node.client.status(node.loopback), {}
    if is_corrupt(status) and not cold:  # Such a member still serves reads, and its data may be the wrong data.
        raise Problem("etcd cannot be saved on this node: it has the alarm CORRUPT; update the managers first")
    # A read through the majority ends only when this member has applied all earlier writes.
    wrong = status.get("error") or ("" if cold else node.client.healthy(node.loopback))
    if wrong and not cold:
        raise Problem("etcd cannot be saved on this node: %s" % wrong)
    if not wrong:
        with contextlib.suppress(*([Problem] if cold else [])), outgoing("snapshot.db") as path:
            stream_snapshot(node, path)
            paths = {"snapshot.db": path}
    paths = paths or save_files(node)
    report = {"version": status.get("version", ""), "files": sorted(paths)}
    if "cluster" in status:
        report["cluster_id"] = hexadecimal(status["cluster"])
    return {"paths": paths, "report": report, "changed": False}
