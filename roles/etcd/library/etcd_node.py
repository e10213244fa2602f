#!/usr/bin/python
"""One etcd member on one node: everything the doors of the role need, each door in one module run."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: etcd_node
short_description: Prepare, run, verify and remove one member of an etcd cluster
description:
  - C(check) looks for what would be in the way and changes nothing. It tells the C(version) that the node has or would get, too.
  - C(releases) tells the versions of the cluster and of its members, through the member on this node, and changes nothing.
  - C(prepare) makes the member's key and certificate request, and says what its data directory holds.
  - C(probe) says whether the node holds data of a cluster, and changes nothing.
  - C(converge) makes the node a healthy voting member. Whether it is new is decided by its data directory and by the member
    list of a usable other member, never by a marker. It joins as a learner and is promoted when it is in sync; a join that
    fails takes its own entry away again. The unit is restarted when what it was started with differs from what is on disk.
  - C(found) starts a member of a new cluster at the same time as the others, and C(finish_founding) waits until it is healthy.
  - C(compare) names what C(converge) would write or restart, and changes nothing.
  - C(verify) reports one member as seen from the node, and changes nothing.
  - C(remove) takes members off the list, through the member that runs on this node.
  - C(distrust) gives the member the list of revoked certificates, which it reads at each connection.
  - C(save) writes a snapshot on the node, and returns the C(paths) of its files and a C(report).
  - C(show_trust), C(trust), C(request_anew), C(try_certificate), C(use_certificate) and C(try_authority) are the steps of a rotation of the authority.
  - C(restore) makes the data of a cluster of one member from O(snapshot), and removes that file.
  - C(assess) reports the member's data and whether it has a majority. C(recover) makes a member without a majority the only one.
  - C(prune) shrinks the member's database if it is large, and ends the alarm NOSPACE. With O(preview) it only says so.
  - C(wipe) stops the member and removes what the level promises.
  - Other roles run etcd clusters of their own with it. Their settings name the C(role), a unit that is wholly theirs (C(own_unit)), and whether
    members show certificates (C(secure)) and have the old interface (C(v2)).
options:
  operation:
    type: str
    required: true
    choices: [check, releases, prepare, probe, found, finish_founding, converge, compare, verify, remove, distrust, wipe, save,
    show_trust, trust, request_anew, try_certificate, use_certificate, try_authority, restore,
    assess, recover, prune]
  settings: {type: dict, required: true, description: Where things are and how long to wait. See the role's vars/main.yml.}
  peers: {type: list, elements: dict, default: [], description: The other managers, each with name and address.}
  addresses: {type: list, elements: str, default: [], description: The addresses of all managers (C(assess)).}
  certificate: {type: str, default: "", description: The member's certificate (PEM).}
  authority: {type: str, default: "", description: The authority's certificate (PEM).}
  revoked: {type: str, default: "", description: "The list of revoked certificates (DER, in base64)."}
  pending: {type: list, elements: str, default: [], description: Other managers that are converged after this one in the same run.}
  holders: {type: list, elements: str, default: [], description: Other managers whose data directory belongs to a cluster.}
  founding: {type: dict, default: {}, description: "The id, token and members ({name: peer URL}) of the new cluster (C(found))."}
  remaining: {type: list, elements: str, default: [], description: The founders that have not failed in this run (C(finish_founding)).}
  dissolving: {type: bool, default: false, description: "All members are wiped, so this one may stay listed (C(wipe))."}
  bootstrap: {type: bool, default: false, description: The node may start a new cluster when it finds none.}
  others: {type: dict, default: {}, description: "{id: node} of members that are recorded for other nodes. They are neither changed nor removed."}
  members: {type: list, elements: dict, default: [], description: "Members to remove, each with name, address and id (hexadecimal); with by_name the name alone is enough."}
  family: {type: str, default: "", description: Family of the operating system (C(check)).}
  package: {type: str, default: "", description: The package that holds etcd (C(check)).}
  version: {type: str, default: "", description: The version that is wanted of it (C(check)).}
  release: {type: dict, default: {}, description: "The version and checksum of the release archive, if etcd comes from one (C(check), C(prepare), C(compare))."}
  cold: {type: bool, default: false, description: The member may be stopped or lack a majority (C(save)).}
  preview: {type: bool, default: false, description: Change nothing (C(prune)).}
  followers_only: {type: bool, default: false, description: A leader that is due only returns C(leads) (C(prune)).}
  snapshot: {type: dict, default: {}, description: "The path, sha256 and version of a snapshot on the node (C(restore))."}
  level: {type: str, default: state, choices: [membership, state, packages, images]}
author: [clusterctl]
"""

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import NAME
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words
from ansible.module_utils.etcd_check import check
from ansible.module_utils.etcd_compare import compare
from ansible.module_utils.etcd_converge import converge
from ansible.module_utils.etcd_found import finish_founding, found
from ansible.module_utils.etcd_node import Node
from ansible.module_utils.etcd_prepare import prepare
from ansible.module_utils.etcd_prune import prune
from ansible.module_utils.etcd_recover import assess, recover
from ansible.module_utils.etcd_releases import releases
from ansible.module_utils.etcd_remove import remove
from ansible.module_utils.etcd_restore import restore
from ansible.module_utils.etcd_snapshot import save
from ansible.module_utils.etcd_trust import distrust, request_anew, show_trust, trust, try_authority, try_certificate, use_certificate
from ansible.module_utils.etcd_verify import verify
from ansible.module_utils.etcd_wipe import wipe


def probe(node):
    return {"has_data": node.has_data(), "changed": False}


def tell_releases(node):
    return {"releases": releases(node), "authority": read_text(node.s["ca"]), "changed": False}


OPERATIONS = {
    "check": check, "releases": tell_releases, "prepare": prepare, "probe": probe, "converge": converge, "verify": verify, "remove": remove,
    "distrust": distrust, "wipe": wipe, "found": found, "finish_founding": finish_founding, "compare": compare,
    "save": save, "restore": restore,
    "show_trust": show_trust, "trust": trust, "request_anew": request_anew, "try_certificate": try_certificate, "use_certificate": use_certificate,
    "try_authority": try_authority,
    "assess": assess, "recover": recover, "prune": prune,
}
ARGUMENTS = dict(
    operation=dict(type="str", required=True, choices=list(OPERATIONS)),
    settings=dict(type="dict", required=True, options=dict(
        name=dict(type="str", required=True), address=dict(type="str", required=True), explicit=dict(type="bool", default=False),
        interface=dict(type="str", default=""), vip=dict(type="str", default=""), cluster_name=dict(type="str", default="default"),
        client_port=dict(type="int", default=2379), peer_port=dict(type="int", default=2380),
        role=dict(type="str", default="etcd"), secure=dict(type="bool", default=True), v2=dict(type="bool", default=False),
        unit=dict(type="str", default="etcd.service"), own_unit=dict(type="bool", default=False), user=dict(type="str", default="etcd"),
        config_dir=dict(type="path", default="/etc/etcd"), data_dir=dict(type="path", default="/var/lib/etcd/clusterctl"),
        heartbeat_ms=dict(type="int", default=250), election_ms=dict(type="int", default=2500),
        quota_bytes=dict(type="int", default=2147483648), compaction=dict(type="str", default="8h"), log_level=dict(type="str", default="info"),
        wait=dict(type="int", default=60), pending_wait=dict(type="int", default=5), join_wait=dict(type="int", default=60),
        verify_wait=dict(type="int", default=10), retry_delay=dict(type="int", default=2), command_timeout=dict(type="int", default=5),
        dial_timeout=dict(type="int", default=2), remove_retries=dict(type="int", default=5), remove_wait=dict(type="int", default=20),
        cert_min_days=dict(type="int", default=30), min_free_mb=dict(type="int", default=1024))),
    peers=dict(type="list", elements="dict", default=[]),
    addresses=dict(type="list", elements="str", default=[]),
    certificate=dict(type="str", default=""),
    authority=dict(type="str", default=""),
    revoked=dict(type="str", default=""),
    founding=dict(type="dict", default={}),
    remaining=dict(type="list", elements="str", default=[]),
    existing=dict(type="str", default=""),
    dissolving=dict(type="bool", default=False),
    bootstrap=dict(type="bool", default=False),
    pending=dict(type="list", elements="str", default=[]),
    holders=dict(type="list", elements="str", default=[]),
    others=dict(type="dict", default={}),
    members=dict(type="list", elements="dict", default=[]),
    family=dict(type="str", default=""),
    package=dict(type="str", default=""),
    version=dict(type="str", default=""),
    release=dict(type="dict", default={}),
    cold=dict(type="bool", default=False),
    preview=dict(type="bool", default=False),
    followers_only=dict(type="bool", default=False),
    snapshot=dict(type="dict", default={}),
    level=dict(type="str", default="state", choices=["membership", "state", "packages", "images"]),
)


def main():
    module = AnsibleModule(argument_spec=ARGUMENTS)
    node = Node(module)
    try:
        if not NAME.match(node.s["name"]):
            raise Problem("%r cannot be the name of a member" % node.s["name"])
        result = OPERATIONS[module.params["operation"]](node)
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error), changes=node.changes, **code_of(error))
    result.setdefault("changed", bool(node.changes))
    module.exit_json(changes=node.changes, **result)


if __name__ == "__main__":
    main()
