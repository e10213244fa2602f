"""Moves a container of UCP or DTR from the users' slice to its own, just before runc creates it.

    edit_bundle ARGUMENTS-OF-RUNC

The vendor's tools create these containers and have no option for their cgroup, and a running container cannot change
it. So this program edits config.json in the container's OCI bundle. The role installs this file on the node, so it
imports only the standard library.
"""

import json
import os
import re
import sys

from typing import Any, Dict, List

USERS, DATACENTER = "workloads.slice", "datacenter.slice"
IMAGE = re.compile(r"(?:docker\.io/)?(?:docker|mirantis|registry\.mirantis\.com/\w+)/(?:ucp|dtr)\b")
# When the whole node runs out of memory, the kernel counts a quarter of the node's memory less against these processes.
OOM_SCORE_ADJ = -250

Spec = Dict[str, Any]


def read(path: str) -> Spec:
    with open(path, encoding="utf-8") as file:
        return dict(json.load(file))


def image_of(spec: Spec, container: str) -> str:
    """The spec does not name the image.

    Its mount of /etc/hosts or the like shows where the engine keeps its records of containers.
    """
    for mount in spec.get("mounts") or []:
        found = re.fullmatch(r"(.*/containers)/[0-9a-f]{64}/(?:hostname|hosts|resolv\.conf)", mount.get("source", ""))
        if found:
            return str(read(os.path.join(found.group(1), container, "config.v2.json"))["Config"]["Image"])
    return ""


def may_lower_oom_score() -> bool:
    """runc refuses to start a container whose score it cannot set."""
    try:
        with open("/proc/self/oom_score_adj", "w", encoding="ascii") as file:
            file.write(str(OOM_SCORE_ADJ))
    except OSError:
        return False
    return True


def edit_bundle(arguments: List[str]) -> None:
    path, container = os.path.join(arguments[arguments.index("--bundle") + 1], "config.json"), arguments[-1]
    spec = read(path)
    # The first form is that of the cgroup driver systemd, and the second that of cgroupfs. A container with another
    # parent keeps it.
    place = spec["linux"].get("cgroupsPath", "")
    if not place.startswith((USERS + ":", "/" + USERS + "/")) or not IMAGE.match(image_of(spec, container)):
        return
    spec["linux"]["cgroupsPath"] = place.replace(USERS, DATACENTER, 1)
    if not spec["process"].get("oomScoreAdj") and may_lower_oom_score():
        spec["process"]["oomScoreAdj"] = OOM_SCORE_ADJ
    # The spec holds the container's environment. On a full disk, the original stays whole.
    with open(os.open(path + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="utf-8") as file:
        json.dump(spec, file)
    os.replace(path + ".new", path)


if __name__ == "__main__":
    edit_bundle(sys.argv[1:])
