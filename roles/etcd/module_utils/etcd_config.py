"""The files that the member's unit is started with, and whether it was started with them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import hashlib
import json
import os

from ansible.module_utils.clusterctl_late_disks import require_disk
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.common.text.converters import to_bytes
from ansible.module_utils.etcd_own_programs import HOME, in_use, own_program


def configuration(node, cluster=None, state="existing", token=None):
    """The configuration as text. Without `cluster` it is the lasting one: with it, a member that has lost its data
    directory can neither start a new cluster nor join one, it stops."""
    s = node.s
    tls = {"cert-file": s["crt"], "key-file": s["key"], "client-cert-auth": True, "trusted-ca-file": s["ca"]}
    security = [("client-transport-security", tls), ("peer-transport-security", tls)] if s["secure"] else []
    # These have no names of their own in the file, only those of the fields in the program.
    security += [(name, {"CRLFile": s["revoked"]}) for name in ("ClientTLSInfo", "PeerTLSInfo")] if s["secure"] else []
    entries = [
        ("name", s["name"]),
        ("data-dir", s["data_dir"]),
        ("listen-peer-urls", node.peer_url),
        ("listen-client-urls", "%s,%s" % (node.endpoint, node.loopback)),
        ("initial-advertise-peer-urls", node.peer_url),
        ("advertise-client-urls", node.endpoint),
        ("initial-cluster", cluster or "%s=%s" % (s["name"], node.peer_url)),
        ("initial-cluster-state", state),
    ] + security + [
        ("enable-v2", s["v2"]),
        ("heartbeat-interval", s["heartbeat_ms"]),
        ("election-timeout", s["election_ms"]),
        ("quota-backend-bytes", s["quota_bytes"]),
        ("auto-compaction-mode", "periodic"),
        ("auto-compaction-retention", s["compaction"]),
        ("strict-reconfig-check", True),
        ("logger", "zap"),
        ("log-outputs", ["stderr"]),
        ("log-level", s["log_level"]),
    ]
    if token:
        entries.insert(8, ("initial-cluster-token", token))
    lines = [header(node)]
    for key, value in entries:
        if isinstance(value, dict):
            lines.append("%s:" % key)
            lines += ["  %s: %s" % (name, json.dumps(value[name])) for name in sorted(value)]
        else:
            lines.append("%s: %s" % (key, json.dumps(value)))
    return "\n".join(lines) + "\n"


def header(node):
    return "# Written by clusterctl, role %s: changes are undone." % node.s["role"]


def etcd_path(node) -> str:
    return own_program("etcd") or node.module.get_bin_path("etcd", required=True)


def unit_text(node):
    # Not Type=notify: a member that waits for its majority must not keep the boot of its machine waiting.
    binary = etcd_path(node)
    text = ("%s\n"
            "[Unit]\nWants=network-online.target\nAfter=network-online.target\nStartLimitIntervalSec=0\n\n"
            "[Service]\nType=simple\nEnvironment=\nEnvironmentFile=\nExecStart=\nExecStart=%s --config-file %s\n"
            "User=%s\nRestart=always\nRestartSec=2\nLimitNOFILE=65536\nUMask=0077\n"
            % (header(node), binary, node.s["config"], node.s["user"]))
    return text + ("\n[Install]\nWantedBy=multi-user.target\n" if node.s["own_unit"] else "")


def environment_text(node):
    text = "# etcdctl on this node: set -a; . %s; set +a\nETCDCTL_API=3\nETCDCTL_ENDPOINTS=%s\n" % (node.s["environment"], node.endpoint)
    if node.s["secure"]:
        text += "ETCDCTL_CACERT=%s\nETCDCTL_CERT=%s\nETCDCTL_KEY=%s\n" % (node.s["ca"], node.s["crt"], node.s["key"])
    return text + ("PATH=%s:$PATH\n" % HOME if in_use() else "")


def write(node, name, text, mode="0644", group="root", restart=True):
    node.files.file({"path": node.s[name], "content": text, "mode": mode, "owner": "root", "group": group, "in_place": False, "restart": restart})


def write_configuration(node, **start):
    write(node, "config", configuration(node, **start), "0640", node.s["user"])


def write_revoked(node):
    """The list is read at each connection, and without one nobody is let in."""
    if not node.module.params["revoked"]:
        raise Problem("the list of revoked certificates for %s is empty" % node.s["name"])
    write(node, "revoked", base64.b64decode(node.module.params["revoked"]), restart=False)


def write_certificates(node):
    for name in ("certificate", "authority"):
        if "BEGIN CERTIFICATE" not in node.module.params[name]:
            raise Problem("the %s for %s is empty or damaged" % (name, node.s["name"]))
    write(node, "ca", node.module.params["authority"])
    write(node, "crt", node.module.params["certificate"])
    write_revoked(node)


def write_settings(node, **start) -> None:
    user = node.s["user"]
    write(node, "environment", environment_text(node), restart=False)
    write(node, "unit_file", unit_text(node))
    node.files.directory({"path": node.s["data_dir"], "mode": "0700", "owner": user, "group": user})
    # An ordinary run ends with the lasting configuration; what an interrupted join left is replaced here, too.
    write_configuration(node, **start)


def write_files(node, **start):
    if node.s["secure"]:
        write_certificates(node)
    write_settings(node, **start)
    node.changes += require_disk(node.module, node.s["unit"], node.s["data_dir"])
    if node.files.reload or node.unit().get("NeedDaemonReload") == "yes":
        node.must("systemctl", "daemon-reload")


def digest(node):
    value = hashlib.sha256()
    for name in node.s["certificates"] + ("unit_file",):
        value.update(to_bytes(read_text(node.s[name])) + b"\0")
    value.update(to_bytes(configuration(node)))
    binary = os.stat(etcd_path(node))
    value.update(to_bytes("%d %d" % (binary.st_size, int(binary.st_mtime))))
    return value.hexdigest()


def outdated(node):
    changed = [os.stat(node.s[name]).st_ctime for name in node.s["certificates"] + ("unit_file", "config") if os.path.exists(node.s[name])]
    return node.record.outdated(node.unit(), digest(node), max(changed))


def remember(node):
    node.record.remember(digest(node), node.unit())
