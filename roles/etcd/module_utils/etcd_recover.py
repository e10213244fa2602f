"""Assesses a member that may have lost its majority, and makes it the only member of its cluster."""

import contextlib
import os

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.etcd_applied import use_applied_settings
from ansible.module_utils.etcd_config import etcd_path
from ansible.module_utils.etcd_grpc import GrpcClient
from ansible.module_utils.etcd_names import hexadecimal
from ansible.module_utils.etcd_service import ensure_enabled, stop, wait_healthy
from ansible.module_utils.etcd_wal import accepting, position


def quick_client(node: Any) -> Any:
    """Unlike etcdctl from 3.5 on, this client gets the member list without a majority."""
    return GrpcClient(node.s, node.loopback, lambda seconds: seconds)


def voters_of(client: Any, endpoint: str) -> List[Dict[str, str]]:
    try:
        members = client.members(endpoint)
    except Problem:
        return []
    return [
        {"id": hexadecimal(one["id"]), "addr": host_of(one["peer_urls"][0])}
        for one in members
        if one["peer_urls"] and not one["learner"]
    ]


def assess(node: Any) -> Dict[str, Any]:
    use_applied_settings(node)
    client = quick_client(node)
    status = client.status(node.loopback)
    answers = "error" not in status
    voters = voters_of(client, node.loopback) if answers else []
    standing = dict(
        position(os.path.join(node.member_folder, "wal")),
        voters=voters,
        leader=answers and not client.healthy(node.loopback),
        state="running" if answers or node.runs() else "stopped",
        running=accepting([one["addr"] for one in voters] + node.module.params["addresses"], node.s["peer_port"]),
    )
    if status.get("learner"):
        standing.update(problem="its member is only a learner", hint="recover from another manager")
    return {"standing": standing, "changed": False}


def force_new_cluster(node: Any, unit: str) -> None:
    """Runs etcd once with force-new-cluster.

    Its unit and settings exist only below /run, so no later start can force a cluster again.
    """
    settings = "/run/%s.yml" % unit
    with open(settings, "w", encoding="utf-8") as file:
        file.write(read_text(node.s["config"]).rstrip("\n") + "\nforce-new-cluster: true\n")
    try:
        node.must(
            "systemd-run",
            "--quiet",
            "--collect",
            "--unit",
            unit,
            "--uid",
            node.s["user"],
            "--property",
            "UMask=0077",
            "--property",
            "Conflicts=" + node.s["unit"],
            etcd_path(node),
            "--config-file",
            settings,
        )
        node.changes.append("forced a new cluster")
        wrong = still_wrong(lambda: quick_client(node).healthy(node.loopback), node.s["wait"], 0.2)
    finally:
        node.run("systemctl", "stop", "--", unit)
        with contextlib.suppress(OSError):
            os.unlink(settings)
    if wrong:
        raise Problem(
            "etcd did not come up alone within %d s (%s): see `journalctl -u %s`" % (node.s["wait"], wrong, unit)
        )


def recover(node: Any) -> Dict[str, Any]:
    use_applied_settings(node)
    node.address = node.find_address()
    unit = "clusterctl-recover-" + node.s["role"]
    node.run("systemctl", "stop", "--", unit)  # An interrupted run may have left it.
    if not quick_client(node).healthy(node.loopback):
        return {}
    if not node.data():
        raise Problem("%s holds no data of etcd: recover from another manager, or from a backup" % node.s["data_dir"])
    stop(node)
    try:
        force_new_cluster(node, unit)
    finally:
        ensure_enabled(node)
        node.must("systemctl", "start", "--", node.s["unit"])
    wait_healthy(node)
    return {}
