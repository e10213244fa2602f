"""The engine confines containers with AppArmor only if the node has the parser, which its package merely recommends."""

import os

from typing import Any, Dict, Iterable, List

KERNEL_INTERFACE = "/sys/kernel/security/apparmor"
PARSER = "/sbin/apparmor_parser"
ENGINES = {"docker.io", "docker-ce", "docker-ee", "docker-engine"}


def lacks_parser() -> bool:
    return os.path.exists(KERNEL_INTERFACE) and not os.path.exists(PARSER)


def apparmor_packages(wanted: Iterable[str], installed: Iterable[str]) -> List[str]:
    """Only a node's first engine brings the parser.

    The containers of an existing one might stop working once they are confined.
    """
    return ["apparmor"] if not ENGINES.isdisjoint(wanted) and ENGINES.isdisjoint(installed) and lacks_parser() else []


def apparmor_findings() -> List[Dict[str, Any]]:
    if not lacks_parser():
        return []
    return [
        {
            "code": "apparmor",
            "message": "the kernel has AppArmor, but apparmor_parser is missing, so containers run unconfined",
            "hint": "add apparmor to base_extra_packages, then run clusterctl node update and clusterctl node reboot",
        }
    ]
