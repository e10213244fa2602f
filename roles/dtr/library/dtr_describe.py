#!/usr/bin/python
"""Describes the replica of DTR on a machine that may be adopted."""

DOCUMENTATION = r"""
module: dtr_describe
short_description: Describe a replica of DTR by its containers and its certificate
description: It changes nothing, and does not log in.
options:
  address: {type: str, required: true, description: The node's address.}
author: [clusterctl]
"""

import re

from typing import Any, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_certificate import X509
from ansible.module_utils.clusterctl_description import Description, unusual
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_network import with_port
from ansible.module_utils.clusterctl_notes import read_note
from ansible.module_utils.dtr_registry import Replica, on_this_node
from ansible.module_utils.dtr_storage import storage_of
from ansible.module_utils.dtr_versions import unsupported
from ansible.module_utils.dtr_web import Web

NOTE = "/var/lib/clusterctl-node/services/dtr.json"
PORTS = {"dtr_https_port": 443, "dtr_http_port": 80}


def registry_address(module: Any, replica: Replica) -> str:
    """Only an administrator may read the registry's settings, but its certificate names the address too."""
    own, port = module.params["address"], replica.https_port or PORTS["dtr_https_port"]
    shown = Web(own, port, own, None).certificate()
    text = (
        module.run_command([*X509, "-noout", "-text"], data=shown)[1]
        if shown and module.get_bin_path("openssl")
        else ""
    )
    names = [
        name
        for name in re.findall(r"(?:DNS|IP Address):([\w.-]+)(?![^,\s])", text)
        if "." in name and not name.startswith("127.")
    ]
    return str((names + [own])[0] if port == PORTS["dtr_https_port"] else with_port((names + [own])[0], port))


def describe(module: Any, engine: Any) -> Dict[str, Any]:
    told = Description("dtr")
    for replica in on_this_node(engine, "")[:1]:
        if unsupported(replica.version):
            told.fields["versions"]["dtr"] = replica.version
            told.remark(
                "dtr_version", "DTR %s runs here, which clusterctl cannot manage, and is left alone" % replica.version
            )
            continue
        told.found(replica.version)
        told.fields["capabilities"] = ["dtr-replica"]
        told.vars.update(
            unusual({"dtr_https_port": replica.https_port or None, "dtr_http_port": replica.http_port or None}, PORTS)
        )
        told.cluster_vars.update(
            storage_of(engine, replica),
            dtr_version=replica.version,
            registry_address=read_note(NOTE).get("address") or registry_address(module, replica),
        )
        if "dtr_storage" not in told.cluster_vars:
            told.need(
                "dtr_storage",
                (
                    "the images are in the replica's own volume or in an object store, and a further replica has to"
                    " know which"
                ),
            )
        told.need(
            "dtr_certificate_file",
            "DTR is only watched until it is set, together with dtr_key_file, registry_ca_file and ucp_admin_password",
        )
    return dict(told.fields)


def main() -> None:
    module = AnsibleModule(argument_spec={"address": {"type": "str", "required": True}}, supports_check_mode=True)
    try:
        description = describe(module, Engine())
    except EngineError as error:
        if error.status:
            module.fail_json(msg="the engine does not tell about the containers of DTR: %s" % error)
        description = {}  # The role docker reports that.
    module.exit_json(changed=False, description=description)


if __name__ == "__main__":
    main()
