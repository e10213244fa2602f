"""The quick look at an etcd member. It is judged by the code of verify, which gets cheaper means to ask."""

import time

from typing import Any, Dict, List, Tuple

from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_applied import applied_places
from ansible.module_utils.etcd_damage import member_trouble
from ansible.module_utils.etcd_data import data_of
from ansible.module_utils.etcd_grpc import GrpcClient
from ansible.module_utils.etcd_names import port_of, url, with_paths
from ansible.module_utils.etcd_verify import certificate_problem, judged
from ansible.module_utils.look_node import DISK_WARNINGS, Fact, Node, fact, is_at_rest, stamp_of
from ansible.module_utils.look_progress import is_slow, note_answer

UNITS = ("etcd.service",)
FILES = tuple(
    "/etc/etcd/" + name for name in ("etcd.yml", "etcdctl.env", "ca.crt", "member.crt", "member.key", "revoked.crl")
) + (
    "/etc/systemd/system/etcd.service",
    "/etc/systemd/system/etcd.service.d/*.conf",
    "/usr/local/libexec/clusterctl-etcd/*",
)
DEFAULTS = {
    "etcd_address": "",
    "etcd_client_port": 2379,
    "etcd_data_dir": "/var/lib/etcd/clusterctl",
    "etcd_cert_min_days": 30,
    "etcd_min_free_mb": 1024,
}
PLACE = {"unit": UNITS[0], "own_unit": False, "secure": True, "config_dir": "/etc/etcd"}
PATIENCE = 10  # An election takes up to 5 s.
PEER_PATIENCE = 30  # By then, the own look of a silent member has said whether it is only slow.


class Member:
    """Stands in for the Node of etcd_node.py.

    The folder and port in `settings` count only if the member's file names none.
    """

    def __init__(self, node: Node, settings: Dict[str, Any], peers: List[Dict[str, str]]) -> None:
        self.node, self.module = node, self
        self.s = with_paths(
            dict(settings, name=node.request.get("name"), verify_wait=0, retry_delay=0, command_timeout=2)
        )
        folder, endpoint = applied_places(self.s["config"])
        self.endpoint = endpoint or self.link(
            node.variables(DEFAULTS)["etcd_address"] or node.request.get("address", ""), self.s["client_port"]
        )
        self.s.update(data_dir=folder or self.s["data_dir"], client_port=port_of(self.endpoint))
        self.peers = [{"name": peer.get("name"), "address": peer.get("addr")} for peer in peers]
        self.client = GrpcClient(self.s, self.endpoint, node.left)

    def link(self, address: str, port: int) -> str:
        return str(url(address, port, "https" if self.s["secure"] else "http"))

    def find_address(self) -> str:
        return str(host_of(self.endpoint))

    def unit(self) -> Dict[str, str]:
        return dict(self.node.unit(self.s["unit"]))

    def data(self) -> Any:
        return data_of(self.s["data_dir"])

    def run_command(self, words: List[str]) -> Tuple[int, str, str]:
        """Verify runs only openssl, whose answers change with the certificates and the date."""
        stamp = stamp_of([self.s["ca"], self.s["crt"]]), time.time() // 3600
        return self.node.remembered(tuple(words), stamp, lambda: self.node.run_command(words))

    def run(self, *words: str) -> Tuple[int, str, str]:
        return self.run_command(list(words))


def member_fact(node: Node, settings: Dict[str, Any], peers: List[Dict[str, str]]) -> Fact:
    member = Member(node, settings, peers)
    at_rest = is_at_rest(member.unit())
    try:
        found = dict(judged(member, {}), covers=DISK_WARNINGS + ["quota_low"])
    except Problem:
        if not member.client.timed_out:
            raise
        found = fact("the member has stopped answering", "stopped")
    if not member.client.timed_out:
        note_answer(node, member.s["unit"])
    elif not found["healthy"] and found.get("cause") in (None, "stopped") and is_slow(node, member.s["unit"]):
        patience = (
            0 if "error" in member.client.status(member.endpoint) else PATIENCE
        )  # An election holds up only reads.
        return dict(
            found, cause="slow", message="%s runs, but does not answer in time" % member.s["unit"], patience=patience
        )
    if found["healthy"] and member.client.peer_is_late:
        return dict(found, patience=PEER_PATIENCE)
    if found.get("cause") == "not_member":  # Its id and its members are those of another cluster.
        found = {key: value for key, value in found.items() if key not in ("members", "member_id", "role")}
    trouble = member_trouble(node, member.s["unit"]) if found.get("cause") == "stopped" else None
    if trouble:
        return dict(found, message=trouble[0], cause=trouble[1], patience=0 if at_rest else PATIENCE)
    passing = found.get("cause") in ("stopped", "not_member") or found["message"].startswith(("not healthy", "http"))
    if not passing or at_rest:
        return found
    if found.get("cause") == "stopped":  # A unit that keeps ending is now active and now activating.
        wrong = certificate_problem(member) if member.s["secure"] else []
        found["message"] = "; ".join(wrong + ["%s does not answer at %s" % (member.s["unit"], member.endpoint)])
    return dict(found, patience=PATIENCE)


def look(node: Node) -> Fact:
    given = node.variables(DEFAULTS)
    wanted = {name: given["etcd_" + name] for name in ("client_port", "data_dir", "cert_min_days", "min_free_mb")}
    return member_fact(node, dict(PLACE, **wanted), node.peers("etcd"))
