#!/usr/bin/python
"""Certificate authorities on the control host: makes one, and signs the certificates of a service with it."""

DOCUMENTATION = r"""
module: clusterctl_ca
short_description: Certificate authority of one service
description:
  - Runs on the control host. Makes the authority once (C(ca.key), mode 0600, and C(ca.crt)) and signs certificate
    requests.
  - A certificate is kept as long as it fits the request, the names and the authority and does not expire within
    O(renew_days).
  - In check mode it reports a change, and returns empty texts, if it would create, sign or record anything.
  - Several runs at once are safe (a lock on the directory). The private key of a certificate never comes here.
options:
  directory: {description: Directory of the authority., type: path, required: true}
  common_name: {description: Common name of the authority., type: str, required: true}
  name: {description: "Name in the certificate. Empty: only the authority is wanted.", type: str, default: ""}
  alternatives: {description: Addresses and host names for the certificate., type: list, elements: str, default: []}
  csr: {description: Certificate request for O(name) (PEM)., type: str, default: ""}
  certificate: {description: The certificate that is in use now., type: str, default: ""}
  authority: {description: The authority's certificate that is in use now., type: str, default: ""}
  has_data: {description: The node holds data of a cluster whose authority must be this one., type: bool, default:
    false}
  days: {description: Validity of a new certificate., type: int, default: 1095}
  authority_days: {description: Validity of a new authority., type: int, default: 3650}
  renew_days: {description: Renew when fewer days than this are left., type: int, default: 90}
  revocable: {description: "Remember whose certificates there are, and tell those that are C(revoked).", type: bool,
    default: false}
  revoke: {description: "Nodes whose certificates end now, with O(revocable).", type: list, elements: str, default: []}
author: [clusterctl]
"""

EXAMPLES = r"""
- name: Sign the certificate
  clusterctl_ca:
    directory: "{{ clusterctl_pki_dir }}/registry"
    common_name: clusterctl registry
    name: "{{ inventory_hostname }}"
    alternatives: ["{{ inventory_hostname }}", "127.0.0.1"]
    csr: "{{ prepared.csr }}"
  delegate_to: localhost
  become: false
"""

RETURN = r"""
certificate: {description: "the certificate, or an empty text without O(name)", type: str, returned: always}
authority: {description: certificate of the authority, type: str, returned: always}
revoked: {description: "the list of revoked certificates (DER, in base64), or an empty text without O(revocable)", type:
  str, returned: always}
"""

import os

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_authority import Authority
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words
from ansible.module_utils.clusterctl_process import INHERITED_UMASK

TEXT = {"type": "str", "default": ""}
ARGUMENTS = {
    "directory": {"type": "path", "required": True},
    "common_name": {"type": "str", "required": True},
    "name": TEXT,
    "csr": TEXT,
    "certificate": TEXT,
    "authority": TEXT,
    "alternatives": {"type": "list", "elements": "str", "default": []},
    "has_data": {"type": "bool", "default": False},
    "days": {"type": "int", "default": 1095},
    "authority_days": {"type": "int", "default": 3650},
    "renew_days": {"type": "int", "default": 90},
    "revocable": {"type": "bool", "default": False},
    "revoke": {"type": "list", "elements": "str", "default": []},
}


def main() -> None:
    """Runs the module."""
    os.umask(INHERITED_UMASK)  # This module runs on the control host, where a strict umask does no harm.
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    authority = Authority(module)
    try:
        module.exit_json(**(authority.preview() if module.check_mode else authority.run()))
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error, module.params["directory"]), **code_of(error))


if __name__ == "__main__":
    main()
