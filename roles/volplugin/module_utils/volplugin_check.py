"""What would be in the way of volplugin on this node."""

import contextlib
import os
import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_network import listening
from ansible.module_utils.clusterctl_offered import version_to_be
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.volplugin_driver import socket_of
from ansible.module_utils.volplugin_layout import DATA, HOME
from ansible.module_utils.volplugin_networks import outsiders
from ansible.module_utils.volplugin_node import Node
from ansible.module_utils.volplugin_policies import names_with_points, wrong_policies
from ansible.module_utils.volplugin_supervisor import FOLDER, Store, StoreError
from ansible.module_utils.volplugin_surroundings import Finding, plain_etcd, unfit_shares

LAST_WITH_V2 = (3, 5)  # of etcd
CHECKSUM = re.compile(r"^[0-9a-f]{64}\Z")
SET_ARCHIVE = "set volplugin_archive to a URL, or to the whole path of the archive on the control host"


def check(node: Node) -> Dict[str, List[Dict[str, Any]]]:
    """Returns the problems and warnings of the door `check`; Ansible reserves the key `warnings`.

    Nothing is changed.
    """
    problems = wrong_release(node.s) + wrong_networks(node.s) + in_use(node.s)
    problems += [
        ("volplugin_policy", message, hint) for message, hint in wrong_policies(node.s["policies"], node.s["trials"])
    ]
    if node.s["store"]:
        problems += wrong_etcd(node) + taken_ports(node)
    warnings = []
    if node.s["url"] and not node.s["archive"]:
        warnings.append(
            (
                "volplugin_archive",
                "volplugin_archive is not set, and its former default %s may not exist" % node.s["url"],
                SET_ARCHIVE,
            )
        )
    limits = broken_limits(node)
    if limits and node.module.params["newcomer"] and not joins_earlier_cluster(node.s):
        problems += limits
    else:
        warnings += limits
    return {
        "problems": [as_entry(finding) for finding in problems],
        "notices": [as_entry(finding) for finding in warnings],
    }


def as_entry(finding: Finding) -> Dict[str, Any]:
    return dict(zip(("code", "message", "hint"), finding), service="volplugin")


def broken_limits(node: Node) -> List[Finding]:
    """Earlier releases did not look for these, so they must not block the work on their clusters."""
    found = [("volplugin_policy", message, hint) for message, hint in names_with_points(node.s["policies"])]
    found += unfit_shares(node) if node.s["driver"] else []
    return found + ([] if node.module.params["existing"] == "wipe" else plain_etcd(node.s))


def joins_earlier_cluster(settings: Dict[str, Any]) -> bool:
    """Returns whether the cluster has a store in which no manager has ever held the supervisor's lease."""
    for manager in settings["managers"] if settings["in_cluster"] else []:
        with contextlib.suppress(StoreError):
            return not Store(manager["address"], settings["etcd_port"]).get(FOLDER)
    return False


def in_use(settings: Dict[str, Any]) -> List[Finding]:
    """Returns what of the operator's the role would take over, and delete at its cleanup, on a node that it has not set
    up.
    """
    if os.path.isdir(HOME):
        return []
    found = []
    if settings["driver"] and os.path.exists(socket_of(settings["plugin_name"])):
        found.append(
            (
                "volplugin_in_use",
                "another volume driver has the socket %s" % socket_of(settings["plugin_name"]),
                "stop that driver and remove its socket, or set volplugin_driver_name to another name",
            )
        )
    if (
        settings["store"]
        and not settings["data_dir"].startswith(DATA + "/")
        and os.path.exists(os.path.join(settings["data_dir"], "member"))
    ):
        found.append(
            (
                "volplugin_in_use",
                "%s holds data of an etcd that clusterctl did not make" % settings["data_dir"],
                "set volplugin_data_dir to another folder",
            )
        )
    return found


def wrong_release(settings: Dict[str, Any]) -> List[Finding]:
    found = []
    if not settings["url"] and not settings["archive_found"]:
        message = (
            "there is no file %s on the control host" % settings["archive"]
            if settings["archive"]
            else "volplugin_archive is not set"
        )
        found.append(("volplugin_archive", message, SET_ARCHIVE))
    if not CHECKSUM.match(settings["checksum"]):
        found.append(
            (
                "volplugin_checksum",
                "volplugin_checksums has no SHA-256 for version %s" % settings["version"],
                'set volplugin_checksums: {"%s": …} to what `sha256sum` says of the archive' % settings["version"],
            )
        )
    return found


def wrong_networks(settings: Dict[str, Any]) -> List[Finding]:
    hint = "set volplugin_networks, for all nodes, to every subnet in which the cluster has nodes"
    addresses = dict((manager["name"], manager["address"]) for manager in settings["managers"])
    addresses[settings["name"]] = settings["address"]
    try:
        outside = outsiders(settings["networks"], addresses)
    except Problem as problem:
        return [("volplugin_networks", str(problem), hint)]
    if not outside:
        return []
    return [
        (
            "volplugin_networks",
            "%s would not reach the store of volplugin, or not be reached: only %s may"
            % (", ".join(outside), ", ".join(settings["networks"])),
            hint,
        )
    ]


def wrong_etcd(node: Node) -> List[Finding]:
    """volplugin speaks only the interface v2, which etcd lost with 3.6."""
    p = node.module.params
    version = p["etcd_found"] or version_to_be(node.module, p["family"], p["package"], p["etcd_version"])
    found = re.match(r"(?:\d+:)?(\d+)\.(\d+)", version)
    if not found or tuple(int(part) for part in found.groups()) <= LAST_WITH_V2:
        return []
    return [
        (
            "volplugin_etcd",
            "etcd %s would run here, and volplugin needs the interface v2, which etcd has up to 3.5" % version,
            (
                "set etcd_version to one up to 3.5 that the repositories have, take managers with an older release of"
                " the system, or unset volplugin_version"
            ),
        )
    ]


def taken_ports(node: Node) -> List[Finding]:
    if node.has_store():
        return []
    taken = set(listening())
    names = (
        ("volplugin_etcd_port", "etcd_port"),
        ("volplugin_etcd_peer_port", "peer_port"),
        ("volplugin_port", "api_port"),
    )
    return [
        (
            "volplugin_port_taken",
            "port %d is in use by another program" % node.s[key],
            "stop that program or set %s" % variable,
        )
        for variable, key in names
        if node.s[key] in taken
    ]
