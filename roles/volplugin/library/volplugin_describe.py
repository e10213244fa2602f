#!/usr/bin/python
"""Describes the volplugin that clusterctl has installed on a machine that may be adopted."""

DOCUMENTATION = r"""
module: volplugin_describe
short_description: Describe volplugin by the files that the role has written
description: It changes nothing. The policies stay in volplugin's store, and are not reported.
options:
  subnet: {type: str, default: "", description: The network that may reach the store without volplugin_networks.}
author: [clusterctl]
"""

import os
import re

from typing import Any, Dict, Tuple, Union

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_before import Before
from ansible.module_utils.clusterctl_description import Description, unusual
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_notes import read_note
from ansible.module_utils.volplugin_names import APISERVER, CONFIG, DATA, DRIVER, HOME, SYSTEMD

# Each row holds a variable, the file and the pattern that show its value, and its default.
SETTINGS: Tuple[Tuple[str, str, str, Union[str, int]], ...] = (
    ("volplugin_driver_name", SYSTEMD + DRIVER, r"--plugin-name (\S+)", "volcontiv"),
    ("volplugin_port", SYSTEMD + APISERVER, r"--listen :(\d+)", 9005),
    ("volplugin_etcd_port", CONFIG + "/etcd.yml", r'advertise-client-urls: "\S+:(\d+)"', 2389),
    ("volplugin_etcd_peer_port", CONFIG + "/etcd.yml", r'listen-peer-urls: "\S+:(\d+)"', 2390),
    ("volplugin_data_dir", CONFIG + "/etcd.yml", r'data-dir: "(.+)"', DATA + "/etcd"),
)


def describe(subnet: str) -> Dict[str, Any]:
    told, release = Description("volplugin"), read_note(HOME + "/release.json")
    if (
        not release.get("version")
        or not Before().is_in_service()
        or not any(os.path.exists(SYSTEMD + unit) for unit in (DRIVER, APISERVER))
    ):
        return dict(told.fields)
    told.found(release["version"])
    told.fields["capabilities"] = ["can-run-user-containers"] if os.path.exists(SYSTEMD + DRIVER) else []
    for name, path, pattern, default in SETTINGS:
        for value in re.findall(pattern, read_text(path))[:1]:
            told.cluster_vars.update(unusual({name: type(default)(value)}, {name: default}))
    networks = re.findall(r" -s (\S+) -j RETURN", read_text(CONFIG + "/rules.v4") + read_text(CONFIG + "/rules.v6"))
    told.vars.update(unusual({"volplugin_networks": networks or None}, {"volplugin_networks": [subnet]}))
    told.cluster_vars.update(
        volplugin_version=release["version"], volplugin_checksums={release["version"]: release.get("checksum", "")}
    )
    told.need("volplugin_archive", "a new machine needs the archive of volplugin")
    return dict(told.fields)


def main() -> None:
    module = AnsibleModule(argument_spec={"subnet": {"type": "str", "default": ""}}, supports_check_mode=True)
    module.exit_json(changed=False, description=describe(module.params["subnet"]))


if __name__ == "__main__":
    main()
