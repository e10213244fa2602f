#!/usr/bin/python
"""Describes the etcd of a machine that may be adopted."""

DOCUMENTATION = r"""
module: etcd_describe
short_description: Describe the member that clusterctl has made, or report an etcd of the operator
description: It changes nothing.
options:
  address: {type: str, default: "", description: The address that the member would get without etcd_address.}
  authority: {type: str, default: "", description: The certificate of the controller's own authority for etcd.}
author: [clusterctl]
"""

import base64
import contextlib
import hashlib
import json
import os
import re

from typing import Any, Dict, List

from ansible.module_utils import clusterctl_in_use as in_use
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_certificate import X509
from ansible.module_utils.clusterctl_description import Description, unusual
from ansible.module_utils.clusterctl_machine import etcd_processes, read_text
from ansible.module_utils.clusterctl_network import as_address, host_of
from ansible.module_utils.clusterctl_notes import read_note
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_systemd import show
from ansible.module_utils.etcd_client import Client
from ansible.module_utils.etcd_names import port_of, url, with_paths
from ansible.module_utils.etcd_own_programs import current_version, note_path

SETTINGS = with_paths(
    {
        "config_dir": "/etc/etcd",
        "unit": "etcd.service",
        "own_unit": False,
        "secure": True,
        "command_timeout": 5,
        "dial_timeout": 2,
    }
)
# Each row holds a variable, its key in etcd.yml, and its default.
KEYS = (
    ("etcd_data_dir", "data-dir", "/var/lib/etcd/clusterctl"),
    ("etcd_heartbeat_ms", "heartbeat-interval", 250),
    ("etcd_election_ms", "election-timeout", 2500),
    ("etcd_quota_bytes", "quota-backend-bytes", 2147483648),
    ("etcd_compaction_retention", "auto-compaction-retention", "8h"),
    ("etcd_log_level", "log-level", "info"),
)
PORTS = (("etcd_client_port", "advertise-client-urls", 2379), ("etcd_peer_port", "initial-advertise-peer-urls", 2380))


def own_configuration(text: str) -> Dict[str, Any]:
    """Returns the top-level keys of an etcd.yml that the role has written, or {} for any other file."""
    found = {}
    for key, value in (
        re.findall(r"^([a-z-]+): (.+)$", text, re.M) if text.startswith("# Written by clusterctl") else []
    ):
        with contextlib.suppress(ValueError):
            found[key] = json.loads(value)
    return found if all(key in found for _variable, key, _default in PORTS) else {}


def settings_of(config: Dict[str, Any]) -> Dict[str, Any]:
    values = {
        **{name: config.get(key) for name, key, _default in KEYS},
        **{name: port_of(config[key]) for name, key, _default in PORTS},
    }
    return dict(unusual(values, {name: default for name, _key, default in KEYS + PORTS}))


def fingerprints(text: str) -> List[str]:
    return [
        hashlib.sha256(base64.b64decode(block)).hexdigest()
        for block in re.findall(r"-----BEGIN CERTIFICATE-----(.*?)-----END", text, re.S)
    ]


def extra_names(module: Any, usual: List[str]) -> List[str]:
    text = (
        module.run_command([*X509, "-in", SETTINGS["crt"], "-noout", "-text"])[1]
        if module.get_bin_path("openssl")
        else ""
    )
    names = [str(as_address(name) or name) for name in re.findall(r"(?:DNS|IP Address):([^,\s]+)", text)]
    return [name for name in names if name not in usual + ["localhost", "127.0.0.1", "::1"]]


def describe_own(module: Any, told: Description, config: Dict[str, Any]) -> None:
    address, client = host_of(config["advertise-client-urls"]), Client(SETTINGS)
    endpoint = url("127.0.0.1", port_of(config["advertise-client-urls"]))
    told.found(client.status(endpoint).get("version", ""))
    told.cluster_vars.update(settings_of(config), etcd_provider="clusterctl")
    told.vars.update(
        unusual(
            {"etcd_address": address, "etcd_extra_names": extra_names(module, [config.get("name", ""), address])},
            {"etcd_address": module.params["address"], "etcd_extra_names": []},
        )
    )
    try:
        members = sorted(member["name"] for member in client.members(endpoint))
    except Problem as problem:
        members = []
        told.remark(
            "etcd_stopped",
            "the member of etcd does not answer: %s" % problem,
            "`clusterctl node update` starts it after the adoption",
        )
    authorities = fingerprints(read_text(SETTINGS["ca"]))
    is_own = bool(set(authorities) & set(fingerprints(module.params["authority"])))
    told.fields["etcd"] = {
        "made_by_clusterctl": True,
        "name": config.get("name", ""),
        "members": members,
        "authority": "".join(authorities[:1]),
        "own_authority": is_own,
    }
    if current_version():
        told.cluster_vars.update(
            etcd_version=current_version(),
            etcd_checksums={current_version(): read_note(note_path()).get("checksum", "")},
        )
        told.need(
            "etcd_archive",
            (
                "etcd comes from a release archive, and without its path an update would install the distribution's"
                " package"
            ),
        )


def runs_etcd() -> bool:
    """An etcd in a container, such as that of UCP, is a workload.

    The store of volplugin has a configuration of clusterctl.
    """
    for pid, words in etcd_processes():
        with contextlib.suppress(OSError):
            if "/etc/clusterctl-" not in " ".join(words):
                if os.readlink("/proc/%d/ns/pid" % pid) == os.readlink("/proc/self/ns/pid"):
                    return True
    return False


def describe(module: Any) -> Dict[str, Any]:
    told, config = Description("etcd", of_managers=True), own_configuration(read_text(SETTINGS["config"]))
    # A cleanup at the level membership leaves the files, and disables the unit.
    if (
        config
        and os.path.exists(SETTINGS["unit_file"])
        and (runs_etcd() or show(module, SETTINGS["unit"])[0].get("UnitFileState") == "enabled")
    ):
        describe_own(module, told, config)
    elif runs_etcd() and not in_use.packaged_etcd_is_empty():
        told.cluster_vars["etcd_provider"] = "external"
        told.fields["etcd"] = {"made_by_clusterctl": False, "members": [], "own_authority": False}
        told.remark("etcd_external", "an etcd that clusterctl did not make runs here, and is left alone")
    else:
        told.cluster_vars["etcd_provider"] = "none"
    return dict(told.fields)


def main() -> None:
    module = AnsibleModule(
        argument_spec={"address": {"type": "str", "default": ""}, "authority": {"type": "str", "default": ""}},
        supports_check_mode=True,
    )
    module.exit_json(changed=False, description=describe(module))


if __name__ == "__main__":
    main()
