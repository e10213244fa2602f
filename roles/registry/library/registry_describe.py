#!/usr/bin/python
"""Describes the registry for which clusterctl has set up a machine that may be adopted."""

DOCUMENTATION = r"""
module: registry_describe
short_description: Describe the registry that clusterctl has made known to the engine
description: It changes nothing. Authorities and logins that the operator has added are not reported.
options: {}
author: [clusterctl]
"""

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_before import Before
from ansible.module_utils.clusterctl_description import Description
from ansible.module_utils.clusterctl_notes import read_note
from ansible.module_utils.registry_client import NOTE


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    told, note = Description("registry"), read_note(NOTE) if Before().is_in_service() else {}
    if note.get("address"):
        told.found()
        told.cluster_vars["registry_address"] = note["address"]
    if note.get("authority"):
        told.need("registry_ca_file", "this node keeps the registry's authority, but a new machine needs the file")
    if note.get("login"):
        told.need(
            "registry_password",
            "this node keeps its login at the registry, but a new machine needs this and registry_username",
        )
    module.exit_json(changed=False, description=told.fields)


if __name__ == "__main__":
    main()
