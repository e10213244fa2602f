"""The quick look at volplugin: its programs are there, its units run, and on a manager the member of its store is
healthy.
"""

import importlib
import os

from typing import List

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_notes import read_note
from ansible.module_utils.look_node import Fact, Fault, Node, fact, stamp_of
from ansible.module_utils.volplugin_names import (
    APISERVER,
    CONFIG,
    DRIVER,
    ETCD,
    FIREWALL,
    FIREWALL_WATCH,
    HELPERS,
    HOME,
    SUPERVISOR,
    SYSTEMD,
)

UNITS = (FIREWALL, FIREWALL_WATCH, ETCD, APISERVER, SUPERVISOR, DRIVER)
FILES = (HOME + "/*", CONFIG + "/*", SYSTEMD + "clusterctl-volplugin*.service")
DEFAULTS = {"volplugin_etcd_port": 2389, "volplugin_data_dir": "/var/lib/clusterctl-volplugin/etcd"}


def store_fact(node: Node) -> Fact:
    etcd = importlib.import_module(
        "ansible.module_utils.etcd_look"
    )  # Every manager has this file, and workers need not get it.
    given = node.variables(DEFAULTS)
    settings = {
        "unit": ETCD,
        "own_unit": True,
        "secure": False,
        "config_dir": CONFIG,
        "client_port": given["volplugin_etcd_port"],
        "data_dir": given["volplugin_data_dir"],
        "min_free_mb": etcd.DEFAULTS["etcd_min_free_mb"],
    }
    found = etcd.member_fact(node, settings, node.peers("volplugin") or node.peers("etcd"))
    kept = {key: value for key, value in found.items() if key not in ("members", "inactive")}
    return dict(kept, message="the store: " + found["message"] if found["message"] else "")


def running_units() -> List[str]:
    """The supervisor of an earlier release exits while another one has volplugin's lock."""
    has_lease = HELPERS[SUPERVISOR] in read_text(SYSTEMD + SUPERVISOR)
    return [
        name for name in UNITS if name != ETCD and os.path.exists(SYSTEMD + name) and (name != SUPERVISOR or has_lease)
    ]


def look(node: Node) -> Fact:
    release = read_note(HOME + "/release.json")
    sizes = release.get("programs") or {}
    there = {
        os.path.basename(path): size for path, size, *_more in stamp_of(os.path.join(HOME, name) for name in sizes)
    }
    if not sizes or there != sizes:
        return fact("volplugin is not installed, or not all of it", "stopped")
    found = dict(
        store_fact(node) if node.request.get("role") == "manager" else fact(), version=str(release.get("version", ""))
    )
    try:
        if found["healthy"]:
            node.require_units(running_units())
    except Fault as fault:
        found.update(fault.fact())
    return found
