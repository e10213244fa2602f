#!/usr/bin/python
"""Describes the virtual address of a machine that may be adopted, and lets a new controller manage the one that
clusterctl has made.
"""

DOCUMENTATION = r"""
module: ucarp_adoption
short_description: Describe a virtual address, or take over the one that clusterctl has made
description:
  - O(op=describe) returns the C(description), and O(op=secret) the group's C(secret), so that task needs C(no_log).
    Neither changes anything.
  - O(op=adopt) notes that the O(units) run with O(files) and O(inputs), if the node has those files. It restarts
    nothing.
options:
  op: {type: str, required: true, choices: [describe, secret, adopt], description: The step.}
  files: {type: list, elements: dict, default: [], description: "Files, as for M(clusterctl_unit)."}
  units: {type: list, elements: dict, default: [], description: "Units, as for M(clusterctl_unit)."}
  inputs: {type: dict, default: {}, description: "Further values that a restart depends on, as for M(clusterctl_unit)."}
author: [clusterctl]
"""

import glob
import os
import re

from typing import Any, Dict, Iterator, List, Tuple

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_description import Description, unusual
from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_machine import processes, read_text
from ansible.module_utils.clusterctl_network import as_address
from ansible.module_utils.clusterctl_parts import PART_ARGUMENTS, as_needed_by, digest_of
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.clusterctl_systemd import Record, show
from ansible.module_utils.ucarp_network import carriers, links
from ansible.module_utils.ucarp_providers import CONFIG, PROVIDERS, UNIT, applied
from ansible.module_utils.ucarp_verify import package_version

ARGUMENTS = {
    "op": {"type": "str", "required": True, "choices": ["describe", "secret", "adopt"]},
    **{name: PART_ARGUMENTS[name] for name in ("files", "units", "inputs")},
}
Rows = Tuple[Tuple[str, str, Any], ...]
# Each row holds a variable, its key in config.json, and its default. All managers share the first ones, and the others
# may differ by node.
SHARED = (
    ("service_vip", "vip", ""),
    ("vip_provider", "provider", "ucarp"),
    ("ucarp_vhid", "vhid", 0),
    ("ucarp_advbase", "advbase", 1),
    ("ucarp_deadratio", "deadratio", 3),
)
OWN: Rows = (
    ("control_interface", "interface", ""),
    ("ucarp_program", "ucarp", "/usr/sbin/ucarp"),
    ("ucarp_advskew", "skew", 0),
    ("ucarp_keepalived_program", "keepalived", "/usr/sbin/keepalived"),
    ("ucarp_interval", "interval", 2),
    ("ucarp_check_command", "check_command", []),
    ("ucarp_check_interval", "check_interval", 3),
    ("ucarp_check_timeout", "check_timeout", 5),
    ("ucarp_check_failures", "check_failures", 2),
)


def variables_of(config: Dict[str, Any], rows: Rows) -> Dict[str, Any]:
    """Ansible before 2.19 has written the numbers as texts."""
    values = {
        name: int(config[key]) if isinstance(default, int) else config[key]
        for name, key, default in rows
        if key in config
    }
    return dict(unusual(values, {name: default for name, _key, default in rows}))


def keepalived_addresses(text: str) -> List[str]:
    blocks = re.findall(r"virtual_ipaddress\s*\{(.*?)\}", re.sub(r"[#!].*", "", text), re.S)
    return [
        address
        for block in blocks
        for address in re.findall(r"^\s*([0-9a-fA-F.:]+)", block, re.M)
        if as_address(address)
    ]


def foreign_addresses() -> Iterator[Tuple[str, str]]:
    """Yields the provider and the address, which may be empty, of each instance that the operator runs."""
    ours = {pid for provider in PROVIDERS.values() for pid in provider.pids()}
    for pid, words in processes():
        name, line = os.path.basename(words[0]), " ".join(words)
        if name == "ucarp" and pid not in ours:
            yield name, "".join(re.findall(r" (?:-a ?|--addr[= ])([0-9.]+)", line)[:1])
        elif name == "keepalived" and pid not in ours:
            paths = re.findall(r" (?:-f ?|--use-file[= ])(/\S+)", line) or sorted(
                glob.glob("/etc/keepalived/**/*.conf", recursive=True)
            )
            yield name, "".join(
                keepalived_addresses("\n".join(read_text("/proc/%d/root%s" % (pid, path)) for path in paths))[:1]
            )


def describe(module: Any) -> Dict[str, Any]:
    told, config, state = Description("ucarp", of_managers=True), applied(), show(module, UNIT)[0]
    is_ours = bool(config) and (state.get("ActiveState") == "active" or state.get("UnitFileState") == "enabled")
    provider, address = (config["provider"], config["vip"]) if is_ours else next(foreign_addresses(), ("", ""))
    if is_ours:
        told.found(package_version(module, provider))
        told.cluster_vars.update(variables_of(config, SHARED))
        told.vars.update(variables_of(config, OWN))
    elif provider:
        told.cluster_vars["vip_provider"] = "external"
        told.remark(
            "vip_external",
            "a %s that clusterctl did not set up runs here%s, and is left alone"
            % (provider, " for " + address if address else ""),
            "maintenance does not hand its address over",
        )
    if provider:
        told.fields["vip"] = {
            "address": address,
            "provider": provider,
            "made_by_clusterctl": is_ours,
            "holder": bool(carriers(links(module), address)),
        }
    return {"description": told.fields}


def secret(_module: Any) -> Dict[str, Any]:
    return {"secret": read_text(os.path.join(os.path.dirname(CONFIG), "secret")).rstrip("\n")}


def adopt(module: Any) -> Dict[str, Any]:
    """The inputs depend on the cluster's name, which the new controller may spell differently."""
    for unit in [] if module.check_mode else module.params["units"]:
        files = Files(module, lambda: None)
        files.check = True
        wanted = as_needed_by(unit["name"], [files.as_it_stands(item) for item in module.params["files"]])
        for item in wanted:
            files.file(item)
        if not files.changes:
            Record(unit["name"]).remember(digest_of(wanted, [], module.params["inputs"]), show(module, unit["name"])[0])
    return {}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    try:
        module.exit_json(
            changed=False, **{"describe": describe, "secret": secret, "adopt": adopt}[module.params["op"]](module)
        )
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error))


if __name__ == "__main__":
    main()
