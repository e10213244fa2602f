"""Stops the member and removes what the level promises."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os

from ansible.module_utils.clusterctl_installed import installed_by_us, read_record
from ansible.module_utils.clusterctl_late_disks import release_disk
from ansible.module_utils.clusterctl_machine import processes
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_cluster import look, remove_through
from ansible.module_utils.etcd_service import stop
from ansible.module_utils.etcd_without_package import remove_user_and_unit


def wipe(node):
    level = node.module.params["level"]
    state = node.unit()
    if ours(node):
        try:
            leave(node)
        except Problem:
            if not node.module.params["dissolving"]:
                raise
        if state.get("LoadState") not in ("not-found", "masked"):
            stop(node)
        if node.unit().get("UnitFileState") in ("enabled", "enabled-runtime"):
            node.must("systemctl", "disable", "--quiet", "--", node.s["unit"])
            node.changes.append("disabled %s" % node.s["unit"])
    node.record.forget()
    if level == "membership":
        return {}
    if node.remove_data():
        node.changes.append("removed the data")
    node.founding.remove()
    node.changes += release_disk(node.module, node.s["unit"])
    before = node.files.before
    data_dir = node.s["data_dir"]
    made = not os.path.islink(data_dir) and os.path.realpath(data_dir) not in before.first.get("folders", {})
    if made and os.path.isdir(data_dir) and not os.listdir(data_dir) and not os.path.ismount(data_dir):
        os.rmdir(data_dir)
    mine = [node.s[name] for name in ("key", "crt", "ca", "revoked", "config", "environment", "unit_file") if before.may_be_ours(node.s[name])]
    for path in mine + glob.glob(os.path.join(node.s["config_dir"], ".clusterctl-*")):
        node.files.absent(path)
    mine = [path for path in mine if not before.originals().get(path)] + ([] if node.has_foreign_data() else [node.member_folder])
    for path in [node.s["config_dir"]] + ([] if node.s["own_unit"] else [os.path.dirname(node.s["unit_file"])]):
        if os.path.isdir(path) and not os.listdir(path) and path not in before.first.get("folders", {}):
            os.rmdir(path)
    if not node.s["own_unit"]:
        remove_user_and_unit(node)
    if node.changes:
        node.must("systemctl", "daemon-reload")
        node.run("systemctl", "reset-failed", "--", node.s["unit"])
    left = [path for path in mine if os.path.exists(path)]
    if running(node) and before.may_be_ours(node.s["config"]):
        left.append("a running etcd")
    if left:
        raise Problem("still there after the cleanup: %s" % ", ".join(left))
    return {}


def ours(node):
    """Did clusterctl configure etcd here, or install it?"""
    record = read_record()
    if node.files.before.last.get("visit"):
        return False
    return node.managed() or (not node.s["own_unit"] and any(installed_by_us(record, name) for name in ("etcd-server", "etcd")))


def leave(node):
    """Nobody has taken this member off the list (there was no peer): it does so itself, through another one."""
    node.address = None
    try:
        node.address = node.find_address()
        members = node.client.members(node.loopback)
        mine = node.client.status(node.loopback)
    except Problem:
        return
    others = [m["client_urls"][0] for m in members if m["id"] != mine.get("member") and m["client_urls"] and not m["learner"]]
    if "error" in mine or node.recorded_for(mine["member"]) or not others:
        return
    views, _others, _errors = look(node.client, others)
    views = [v for v in views if v.cluster == mine["cluster"] and v.by_id(mine["member"])]
    if views:
        remove_through(node, views[0].endpoint, mine["member"])
        node.changes.append("left the cluster")


def running(node):
    """An etcd process with our configuration, whoever started it."""
    return any(os.path.basename(words[0]) == "etcd" and node.s["config"] in words for _pid, words in processes())
