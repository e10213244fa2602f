#!/usr/bin/python
"""Signs the certificates of etcd's members on the control host, and replaces their authority."""

DOCUMENTATION = r"""
module: etcd_ca
short_description: The certificate authority of etcd
description:
  - Runs on the control host. The private key of a member never comes here.
  - C(sign) returns what a converge gives the node. A member keeps its certificate if the key of its authority is not
    here. Only C(sign) has a check mode.
  - C(revoke) ends the certificates of the nodes in O(revoke).
  - C(begin) creates a new authority, unless a rotation is under way. C(trusted) returns the authorities that the
    members have to trust now.
  - C(sign_anew) signs with the new authority, C(advance) notes that O(phase) has become safe, and C(finish) makes the
    new authority the present one.
options:
  operation: {type: str, default: sign, choices: [sign, revoke, begin, trusted, sign_anew, advance, finish]}
  directory: {type: path, required: true, description: The directory of the authority.}
  name: {type: str, default: "", description: The member's name.}
  address: {type: str, default: "", description: The member's address.}
  extra_names: {type: list, elements: str, default: [], description: Further addresses and host names for the
    certificate.}
  csr: {type: str, default: "", description: The member's certificate request (PEM).}
  certificate: {type: str, default: "", description: The certificate that the node has.}
  authority: {type: str, default: "", description: The authorities that the node trusts.}
  revoked: {type: str, default: "", description: "The node's list of revoked certificates (DER, in base64)."}
  has_data: {type: bool, default: false, description: The node holds data of a cluster.}
  is_member: {type: bool, default: false, description: The controller has recorded or adopted the node's member.}
  days: {type: int, default: 1095, description: The validity of a new certificate.}
  authority_days: {type: int, default: 3650, description: The validity of a new authority.}
  renew_days: {type: int, default: 90, description: A certificate with fewer days left is renewed.}
  revoke: {type: list, elements: str, default: [], description: The nodes whose certificates end.}
  members: {type: list, elements: dict, default: [], description: "What C(show_trust) of etcd_node has returned on each
    member (C(begin), C(finish))."}
  keep: {type: bool, default: false, description: The members go on trusting the old authorities (C(begin)).}
  order: {type: str, default: "", description: "One order makes one authority, however often it is given."}
  phase: {type: str, default: trust, choices: [trust, issue, drop], description: The phase that has become safe
    (C(advance)).}
author: [clusterctl]
"""

import contextlib
import os

from ansible.module_utils import etcd_rotation as rotation
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_authority import Authority
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words
from ansible.module_utils.clusterctl_process import INHERITED_UMASK
from ansible.module_utils.etcd_authorities import Authorities

OPERATIONS = {
    "sign": Authorities.sign,
    "revoke": Authorities.revoke,
    "begin": rotation.begin,
    "trusted": rotation.tell_trusted,
    "sign_anew": rotation.sign_anew,
    "advance": rotation.advance,
    "finish": rotation.finish,
}
TEXT, FLAG, WORDS = (
    {"type": "str", "default": ""},
    {"type": "bool", "default": False},
    {"type": "list", "elements": "str", "default": []},
)
ARGUMENTS = {
    "operation": {"type": "str", "default": "sign", "choices": list(OPERATIONS)},
    "directory": {"type": "path", "required": True},
    "name": TEXT,
    "address": TEXT,
    "csr": TEXT,
    "certificate": TEXT,
    "authority": TEXT,
    "revoked": TEXT,
    "order": TEXT,
    "has_data": FLAG,
    "is_member": FLAG,
    "keep": FLAG,
    "extra_names": WORDS,
    "revoke": WORDS,
    "days": {"type": "int", "default": 1095},
    "authority_days": {"type": "int", "default": 3650},
    "renew_days": {"type": "int", "default": 90},
    "members": {"type": "list", "elements": "dict", "default": []},
    "phase": {"type": "str", "default": "trust", "choices": list(rotation.PHASES)},
}


def main() -> None:
    os.umask(INHERITED_UMASK)  # This module runs on the control host, where a strict umask does no harm.
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    params = module.params
    params["alternatives"] = [params["name"], params["address"], "localhost", "127.0.0.1", "::1"] + params[
        "extra_names"
    ]
    if module.check_mode and params["operation"] != "sign":
        module.exit_json(changed=True, certificate="", authority="", revoked="")
    try:
        with contextlib.ExitStack() if module.check_mode else Authority(module).lock():
            result = OPERATIONS[params["operation"]](Authorities(module))
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error, params["directory"]), **code_of(error))
    module.exit_json(**result)


if __name__ == "__main__":
    main()
