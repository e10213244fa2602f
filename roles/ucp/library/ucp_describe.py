#!/usr/bin/python
"""Describes the UCP of a machine that may be adopted."""

DOCUMENTATION = r"""
module: ucp_describe
short_description: Describe UCP on a node by its containers
description: It changes nothing, and does not log in.
options: {}
author: [clusterctl]
"""

import re

from typing import Any, Dict

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_description import Description, unusual
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.ucp_containers import by_name, version_of
from ansible.module_utils.ucp_versions import image_of, version_problem

# Each row holds a variable, the container that publishes the port, the port inside it, and the default.
PORTS = (("ucp_controller_port", "ucp-controller", 8080, 443), ("ucp_swarm_port", "ucp-swarm-manager", 2375, 2376))


def published(container: Dict[str, Any], inner: int) -> Any:
    return next(
        (
            port["PublicPort"]
            for port in container.get("Ports") or []
            if port.get("PrivatePort") == inner and port.get("PublicPort")
        ),
        None,
    )


def describe(found: Dict[str, Dict[str, Any]]) -> Dict[str, Any]:
    """`found` holds UCP's containers by name."""
    told = Description("ucp")
    version = version_of(found["ucp-proxy"]) if "ucp-proxy" in found else ""
    if version and version_problem(version):
        told.fields["versions"]["ucp"] = version
        told.remark("ucp_version", "UCP %s runs here, which clusterctl cannot manage, and is left alone" % version)
    elif version:
        told.found(version)
    if told.fields["found"] and "ucp-controller" in found:
        image = re.sub(r"-(agent|proxy):[^/]*$", "", found["ucp-proxy"].get("Image", ""))
        told.cluster_vars.update(
            unusual(
                {name: published(found.get(owner, {}), inner) for name, owner, inner, _default in PORTS},
                {name: default for name, _owner, _inner, default in PORTS},
            ),
            scheduler_provider="ucp-swarm",
            ucp_version=version,
        )
        if image.endswith("/ucp") and image_of(version, image) != image_of(version):
            told.cluster_vars["ucp_image"] = image
        told.need(
            "ucp_admin_password",
            (
                "without it UCP is judged only by its containers and its health page, and can be neither upgraded nor"
                " backed up"
            ),
        )
    return dict(told.fields)


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    try:
        found = by_name(Engine().get)
    except EngineError:
        found = {}  # The role docker reports that.
    module.exit_json(changed=False, description=describe(found))


if __name__ == "__main__":
    main()
