#!/usr/bin/python
"""Lists the containers and volumes that a cleanup would delete."""

DOCUMENTATION = r"""
module: docker_contents
short_description: List the containers and local volumes that a cleanup would delete
description:
  - It changes nothing. If the engine does not answer, the names are read from its data folder.
options:
  adopted:
    description: The controller has adopted the node, so a cleanup deletes nothing unless it wipes.
    type: bool
    default: false
  wipe:
    description: The cleanup was told to wipe the node. Otherwise it keeps the volumes that have content.
    type: bool
    default: false
  socket:
    description: The engine's socket.
    type: path
    default: /var/run/docker.sock
author: [clusterctl]
"""

EXAMPLES = r"""
- name: List what a cleanup would delete
  docker_contents:
  register: docker_listed
"""

RETURN = r"""
contents: {description: the fact clusterctl_contents, type: dict, returned: always}
"""

import re

from typing import Any, Dict, List, Tuple

from ansible.module_utils import clusterctl_dockerd as dockerd
from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_before import Before, spared
from ansible.module_utils.clusterctl_engine import Engine, EngineError, is_probe
from ansible.module_utils.clusterctl_kept_volumes import UCP_VOLUME, volumes_with_content

MOST_NAMES = 1000  # The size of a fact is limited.
GUARD_LABELS = {"clusterctl.guard", "clusterctl.moved-to"}
# The engine makes up the names of anonymous volumes and of the containers of tasks.
GENERATED = re.compile(r"[0-9a-f]{64}$|.*\.[0-9a-z]{25}$")


def from_engine(engine: Any) -> Tuple[Dict[str, str], List[str]]:
    """Returns the names of the containers by id, and the names of the local volumes."""
    containers = {
        one["Id"]: (one.get("Names") or [one["Id"]])[0]
        for one in engine.get("/containers/json", {"all": "true"})
        if not is_probe(one)
    }
    volumes = (engine.get("/volumes") or {}).get("Volumes") or []
    return containers, [one["Name"] for one in volumes if one.get("Driver") == "local" and not is_guard(one)]


def is_guard(volume: Dict[str, Any]) -> bool:
    """The role swarm places these volumes, which cannot be mounted and hold no data."""
    return bool(GUARD_LABELS & set(volume.get("Labels") or {})) and (volume.get("Options") or {}).get(
        "device", ""
    ).startswith("/proc/")


def chosen_names_first(names: List[str]) -> List[str]:
    return sorted(names, key=lambda name: (GENERATED.match(name) is not None, name))[:MOST_NAMES]


def contents(engine: Any, root: str, adopted: bool = False, wipe: bool = False) -> Dict[str, Any]:
    before = Before()
    try:
        by_id, all_volumes = from_engine(engine)
    except EngineError:
        held = dockerd.contents(root)
        by_id, all_volumes = held["containers"], held["volumes"]
    kept_containers, kept_volumes = spared("containers"), spared("volumes")
    if before.spares_engine(adopted, wipe):
        kept_containers, kept_volumes = set(by_id), set(all_volumes)
    elif before.last.get("adopted"):
        kept_containers, kept_volumes = set(), set()
    containers = [
        name.lstrip("/")
        for container_id, name in by_id.items()
        if not kept_containers & {container_id, name.lstrip("/")}
    ]
    volumes = [name for name in all_volumes if name not in kept_volumes]
    filled = set() if wipe else volumes_with_content(root) & set(volumes)
    # Without a wipe, the plan calls the others empty.
    volumes = [name for name in volumes if name not in filled and (wipe or not UCP_VOLUME.fullmatch(name))]
    return {
        "v": 1,
        "kept": chosen_names_first(list(filled)),
        "containers": chosen_names_first(containers),
        "container_count": len(containers),
        "volumes": chosen_names_first(volumes),
        "volume_count": len(volumes),
    }


def main() -> None:
    flag = {"type": "bool", "default": False}
    module = AnsibleModule(
        argument_spec={"socket": {"type": "path", "default": "/var/run/docker.sock"}, "adopted": flag, "wipe": flag},
        supports_check_mode=True,
    )
    engine = Engine(module.params["socket"], timeout=8)
    module.exit_json(
        changed=False,
        contents=contents(engine, dockerd.configured_root(), module.params["adopted"], module.params["wipe"]),
    )


if __name__ == "__main__":
    main()
