"""The member's key, which never leaves the node, and the request for its certificate."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import os
import pwd
import tempfile

from ansible.module_utils.clusterctl_disks import DataDisk
from ansible.module_utils.clusterctl_machine import read_bytes, read_text
from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_check import holds_foreign_keys
from ansible.module_utils.etcd_own_programs import REQUIRED, in_use, set_in_use
from ansible.module_utils.etcd_without_package import add_unit, add_user


def config_directory(node) -> dict:
    return {"path": node.s["config_dir"], "mode": "0750", "owner": "root", "group": node.s["user"]}


def request_command(node) -> list:
    return ["openssl", "req", "-new", "-key", node.s["key"], "-subj", "/CN=" + node.s["name"]]


def choose_programs(node) -> None:
    """The role base has installed the package or the archive before."""
    from_archive = bool(node.module.params["release"])
    for program in ("openssl",) if from_archive else REQUIRED + ("openssl",):
        if not node.module.get_bin_path(program):
            raise Problem("%s is not installed" % program)
    if not from_archive:
        node.changes += set_in_use(False)
        return
    if not in_use():
        raise Problem("etcd is not installed from etcd_archive: run the door `packages` of the role base first")
    add_user(node)
    add_unit(node)


def prepare(node):
    choose_programs(node)
    try:
        pwd.getpwnam(node.s["user"])
    except KeyError:
        raise Problem("there is no user %s" % node.s["user"])
    node.address = node.find_address()
    if node.has_foreign_data():
        raise Problem("%s holds data of an etcd that clusterctl did not make: set etcd_data_dir to another folder" % node.s["data_dir"])
    adopt(node)
    DataDisk(node.s["unit"], node.s["data_dir"]).remember()
    user = node.s["user"]
    node.files.directory(config_directory(node))
    open_home(node)
    key = node.s["key"]
    if not os.path.exists(key) or node.files.before.is_operators(key) or node.run("openssl", "pkey", "-in", key, "-noout")[0] != 0:
        descriptor, temporary = tempfile.mkstemp(prefix=".clusterctl-", dir=node.s["config_dir"])
        os.close(descriptor)
        node.must("openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", temporary)
        sync_paths(temporary)
        node.files.before.save(key)
        os.rename(temporary, key)
        node.changes.append("made %s" % key)
    if node.files.attributes(key, 0o600, user, user) and "made %s" % key not in node.changes:
        node.changes.append("set mode or owner of %s" % key)
    csr = node.must(*request_command(node))
    founding = node.founding.read().get("id", "")
    certificate, authority = ("" if node.files.before.is_operators(node.s[name]) else read_text(node.s[name]) for name in ("crt", "ca"))
    return {"address": node.address, "csr": csr, "certificate": certificate, "authority": authority,
            "revoked": base64.b64encode(read_bytes(node.s["revoked"])).decode(),
            "has_data": node.has_data(), "peer_url": node.peer_url, "nonce": os.urandom(8).hex(), "founding": founding,
            "serves": bool(founding) and not node.client.listening(node.endpoint) and not node.client.healthy(node.endpoint)}


def open_home(node) -> None:
    """Debian's package closes /var/lib/etcd, but gives it to etcd only if it has created the folder itself."""
    home, user = pwd.getpwnam(node.s["user"]).pw_dir, node.s["user"]
    if not node.member_folder.startswith(home.rstrip("/") + "/") or home == "/" or not os.path.isdir(home):
        return
    found = os.stat(home)
    if found.st_uid == 0 and not found.st_mode & 0o011:
        node.files.directory({"path": home, "mode": "0700", "owner": user, "group": user})


def adopt(node):
    """A distribution's etcd that was started by its package with its own defaults must not stay."""
    if node.managed() or not node.runs():
        return
    if holds_foreign_keys(node):
        raise Problem("an etcd that clusterctl does not manage runs on this machine and holds data: move it away first")
    node.must("systemctl", "stop", "--", node.s["unit"])
    node.changes.append("stopped the unmanaged %s" % node.s["unit"])
