"""What would be in the way of a member on this node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.clusterctl_disks import DataDisk
from ansible.module_utils.clusterctl_before import has_traces
from ansible.module_utils.clusterctl_machine import free_mb
from ansible.module_utils.clusterctl_network import listening
from ansible.module_utils.clusterctl_offered import installed_version, version_to_be
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.common.text.converters import to_native
from ansible.module_utils.etcd_cluster import others_have_majority
from ansible.module_utils.etcd_own_programs import current_version, has_release
from ansible.module_utils.etcd_releases import releases

UNMANAGED = "http://127.0.0.1:2379"  # where a distribution's etcd listens with its own defaults


def check(node):
    problems = []

    def add(code, message, hint):
        problems.append({"service": "etcd", "code": code, "message": message, "hint": hint})

    try:
        node.address = node.find_address()
    except Problem as problem:
        node.address = ""
        add("etcd_address", to_native(problem), "set etcd_address of this node to an address of its own that the other managers reach")
    # On a new node, the role base reports what the machine holds.
    existing = node.module.params.get("existing")
    try:
        data = None if existing == "wipe" else node.data()
    except Problem as problem:
        data = {}
        if existing or not node.managed():
            add("etcd_data_damaged", to_native(problem), "move %s away, and commission the node again" % node.member_folder)
        elif not others_have_majority(node):
            add("etcd_data_damaged", to_native(problem), "it can join anew only while the other members have the majority: `clusterctl status` shows the way")
    original = node.recorded_for(data["member"]) if data else ""
    if original:
        add("etcd_copied_disk", "the machine is a copy of %s: it holds the data of its member of etcd" % original,
            "on this copy only, delete %s and %s (its copy of etcd's data and keys), or reinstall it, which erases everything"
            % (node.s["data_dir"], node.s["config_dir"]))
    active = node.runs()
    if active and not existing and has_traces() and not node.managed() and holds_foreign_keys(node):
        add("etcd_unmanaged", "an etcd that clusterctl does not manage runs here and holds data",
            "move its data elsewhere and remove it, or give the cluster another machine")
    if not active:
        taken = listening()
        for port in (node.s["client_port"], node.s["peer_port"]):
            if port in taken:
                add("etcd_port_taken", "port %d is in use by another program" % port,
                    "stop that program or set etcd_client_port and etcd_peer_port")
    problems += DataDisk(node.s["unit"], node.s["data_dir"]).problems("etcd", is_new=not node.managed())
    free, folder = free_mb(node.s["data_dir"])
    if data is None and free < node.s["min_free_mb"]:
        add("etcd_disk_space", "%d MiB are free in %s, etcd wants %d" % (free, folder, node.s["min_free_mb"]),
            "free some space or set etcd_data_dir to a bigger file system")
    return {"problems": problems, "releases": releases(node), "changed": False, **versions_of(node)}


def versions_of(node) -> dict:
    """Returns the `version` that the member will have, and the `current` one if the node is a member already."""
    params, is_member = node.module.params, node.managed() and not node.module.params.get("existing")
    release, family, package = params["release"], params["family"], params["package"]
    version = release["version"] if release else version_to_be(node.module, family, package, params["version"]) if package else ""
    current = (current_version() or installed_version(node.module, family, package)) if is_member else ""
    return {"version": version, "is_member": is_member, "current": current, "needs_archive": bool(release) and not has_release(release)}


def holds_foreign_keys(node):
    """An unmanaged etcd with the distribution's defaults that was never written to is nobody's."""
    answer, _reason = node.client.call(UNMANAGED, ["endpoint", "status"], timeout=3, plain=True)
    if not answer:
        return True
    return answer[0]["Status"]["header"].get("revision", 0) > 1
