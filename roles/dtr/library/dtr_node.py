#!/usr/bin/python
"""One replica of Docker Trusted Registry on one node: everything the doors of the role need, each door in one module
run.
"""

DOCUMENTATION = r"""
module: dtr_node
short_description: Check, run, verify and remove one replica of Docker Trusted Registry
description:
  - C(trust) tells, on a manager, the authority of UCP as it lies there. All other operations talk to UCP with it.
  - C(check) looks for what would be in the way and changes nothing.
  - C(images) brings the images of the wanted version from the operator's mirror.
  - C(prepare) makes a key and a certificate request when the registry needs a new certificate.
  - C(converge) makes the node carry a healthy replica. The first one installs the registry, others join it through any
    healthy replica.
    What is there is brought in line, upgraded where C(version) says so, and what an earlier run had started is
      followed.
  - C(compare) lists in C(changes) what C(prepare) and C(converge) would do, and changes nothing.
  - C(verify) reports the replica as seen from the node, and changes nothing.
  - C(backup) writes the vendor's archive to the file in C(path).
  - C(revive) starts what is stopped. C(repair) then gives the registry a healthy replica if it can without the backup,
    and C(restore) with it.
  - C(leave) takes the replica of this node out of the registry, through another one.
  - C(forget) takes lost replicas out.
options:
  operation: {type: str, required: true, choices: [trust, check, images, prepare, converge, compare, verify, backup,
    revive, repair, restore, leave, forget]}
  settings: {type: dict, required: true, description: Where things are and how long to wait. See the role's
    vars/main.yml.}
  certificate: {type: str, default: "", description: "Certificate of the registry (PEM). Empty: it keeps the one it
    has."}
  key: {type: str, default: "", description: "Key of the certificate (PEM). Empty: the one that C(prepare) has made."}
  members: {type: list, elements: dict, default: [], description: "Lost members, each with name and id, which may be
    empty."}
  saved: {type: dict, default: {}, description: "The backup's version, member_id and storage; empty if it holds no
    registry."}
  archive: {type: str, default: "", description: "The backup's file on the node, which is removed afterwards."}
  force: {type: bool, default: false, description: The backup may replace data that cannot be repaired or reached.}
  recovers: {type: bool, default: false, description: "The job is a recovery of the managers, which rebuilds no
    registry."}
author: [clusterctl]
"""

RETURN = r"""
changes: {description: what was done, type: list, elements: str, returned: always}
authority: {description: "certificate of UCP's authority, empty if the node has none", type: str, returned: by trust}
csr: {description: "certificate request, empty if none is needed", type: str, returned: by prepare}
problems: {description: entries for clusterctl_problems, type: list, elements: dict, returned: by check}
notes: {description: entries for clusterctl_warnings, type: list, elements: dict, returned: by check}
fact: {description: the verify fact, type: dict, returned: by verify}
lost: {description: "id of a replica that this machine had, and that a manager has to take out", type: str, returned: by
  leave}
kept: {description: says that the replica stays because it was there before the commission, type: str, returned: by
  leave}
path: {description: the archive on the node, type: str, returned: by backup}
name: {description: its name on the control host, type: str, returned: by backup}
report: {description: the entry for clusterctl_report, type: dict, returned: by backup}
member_id: {description: id of the replica, type: str, returned: by converge}
"""

from typing import Any, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.dtr_backup import backup
from ansible.module_utils.dtr_certificate import prepare
from ansible.module_utils.dtr_check import check
from ansible.module_utils.dtr_converge import compare, converge
from ansible.module_utils.dtr_node import Node
from ansible.module_utils.dtr_remove import forget, leave
from ansible.module_utils.dtr_restore import repair, restore, revive
from ansible.module_utils.dtr_trust import trust
from ansible.module_utils.dtr_verify import verify
from ansible.module_utils.dtr_watch import WATCHING, is_only_watched

OPERATIONS = {
    "trust": trust,
    "check": check,
    "images": Node.fetch_images,
    "prepare": prepare,
    "converge": converge,
    "compare": compare,
    "verify": verify,
    "backup": backup,
    "revive": revive,
    "repair": repair,
    "restore": restore,
    "leave": leave,
    "forget": forget,
}
TEXT: Dict[str, Any] = {"type": "str", "default": ""}
SECRET: Dict[str, Any] = {"type": "str", "default": "", "no_log": True}
NUMBER: Dict[str, Any] = {"type": "int", "required": True}
TRUTH: Dict[str, Any] = {"type": "bool", "default": False}
WORDS: Dict[str, Any] = {"type": "list", "elements": "str", "default": []}
SETTINGS = {
    "run_id": TEXT,
    "order": TEXT,
    "recorded": TEXT,
    "others": {"type": "dict", "default": {}},
    "node_address": TEXT,
    "manager": TRUTH,
    "managers": WORDS,
    "may_install": TRUTH,
    "remove_last": TRUTH,
    "wipe": TRUTH,
    "controllers": WORDS,
    "ucp_port": NUMBER,
    "ucp_version": TEXT,
    "ucp_authority": TEXT,
    "ucp_username": TEXT,
    "ucp_password": SECRET,
    "version": TEXT,
    "image": TEXT,
    "pull": TEXT,
    "image_username": TEXT,
    "image_password": SECRET,
    "options": WORDS,
    "registry": TEXT,
    "host": TEXT,
    "authority": TEXT,
    "own_authority": TRUTH,
    "own_certificate": TRUTH,
    "http_port": NUMBER,
    "https_port": NUMBER,
    "data_port": NUMBER,
    "extra_packages": WORDS,
    "storage": TEXT,
    "nfs_url": TEXT,
    "volume": TEXT,
    "volume_driver": TEXT,
    "storage_settings": SECRET,
    "volume_options": {"type": "dict", "default": {}},
    "policies": {"type": "dict", "default": {}},
    "force_minimums": TRUTH,
    "has_archives": TRUTH,
    "availability": {"type": "str", "default": "active"},
    "certificate_renew_days": NUMBER,
    "certificate_min_days": NUMBER,
    "wait": NUMBER,
    "start_wait": NUMBER,
    "verify_wait": NUMBER,
}
ARGUMENTS = {
    "operation": {"type": "str", "required": True, "choices": list(OPERATIONS)},
    "settings": {"type": "dict", "required": True, "options": SETTINGS},
    "certificate": TEXT,
    "key": SECRET,
    "saved": {"type": "dict", "default": {}},
    "archive": TEXT,
    "force": TRUTH,
    "recovers": TRUTH,
    "members": {"type": "list", "elements": "dict", "default": []},
}


def main() -> None:
    """Runs the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS)
    node = Node(module)
    try:
        operation = module.params["operation"]
        result = (WATCHING if operation in WATCHING and is_only_watched(node) else OPERATIONS)[operation](node)
    except (Problem, EngineError, OSError) as error:
        module.fail_json(msg=in_words(error), changes=node.changes)
    finally:
        node.session.end()
    result.setdefault("changed", bool(node.changes))
    module.exit_json(changes=node.changes, **result)


if __name__ == "__main__":
    main()
