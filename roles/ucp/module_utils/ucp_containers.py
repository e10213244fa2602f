"""What the list of a node's containers tells about UCP."""

import base64
import json
import re

from typing import Any, Callable, Dict

from ansible.module_utils.clusterctl_machine import read_text

VERSION_LABEL = "com.docker.ucp.version"
AGENTS = ("ucp-agent", "ucp-manager-agent", "ucp-worker-agent")
SERVER_CERTIFICATES = "ucp-controller-server-certs"
OWN_AUTHORITY = re.compile(rb"(UCP|MKE) Client Root CA")


def by_name(ask: Callable[[str, Dict[str, str]], Any], prefix: str = "ucp-") -> Dict[str, Dict[str, Any]]:
    """Returns the containers whose names begin with the prefix, also those that do not run.

    `ask` sends a question to the engine.
    """
    listed = ask("/containers/json", {"all": "true", "filters": json.dumps({"name": [prefix]})}) or []
    named = ((str(container["Names"][0]).lstrip("/"), container) for container in listed if container.get("Names"))
    return {name: container for name, container in named if name.startswith(prefix)}


def version_of(container: Dict[str, Any]) -> str:
    """The version of UCP that a container belongs to."""
    return str((container.get("Labels") or {}).get(VERSION_LABEL) or container.get("Image", "").rpartition(":")[2])


def agent_runs(found: Dict[str, Dict[str, Any]]) -> bool:
    """`found` are the containers of a node."""
    return any(name.startswith(AGENTS) and container.get("State") == "running" for name, container in found.items())


def operators_certificate(found: Dict[str, Dict[str, Any]]) -> str:
    """Returns the file of the controller's certificate if the operator has to renew it, or "". UCP renews those that it
    has signed.
    """
    mounts = (found.get("ucp-controller") or {}).get("Mounts") or []
    path = next(
        (
            mount["Source"] + "/cert.pem"
            for mount in mounts
            if mount.get("Name") == SERVER_CERTIFICATES and mount.get("Source")
        ),
        "",
    )
    first = re.search(r"-----BEGIN CERTIFICATE-----(.*?)-----END", read_text(path), re.S)
    try:
        return path if first and not OWN_AUTHORITY.search(base64.b64decode(first.group(1))) else ""
    except ValueError:
        return ""
