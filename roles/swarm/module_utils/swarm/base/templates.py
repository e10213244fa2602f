"""Finds the real name of a volume, or the real path of a bind mount, whose definition is a template."""

import re

from typing import Any

from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import JsonObject, Service

ACTION = re.compile(r"(?:\s*\{\{-\s|\{\{)\s*(.*?)\s*(?:\s-\}\}\s*|\}\})")
LABEL = re.compile(r'index\s+\.Service\.Labels\s+(?:"([^"\\]*)"|`([^`]*)`)|\.Service\.Labels\.(\w+)')


def expanded(service: Service, source: str, node: JsonObject, slot: int) -> str:
    """Returns what the next task of the slot will mount. An action that needs more of Go's templates stays as it is."""
    values = {
        ".Task.Slot": slot or node.get("ID", ""),
        ".Service.Name": service.name,
        ".Service.ID": service.id,
        ".Node.ID": node.get("ID", ""),
        ".Node.Hostname": at(node, "Description.Hostname") or node.get("ID", ""),
    }

    def value_of(action: Any) -> str:
        label = LABEL.fullmatch(action.group(1))
        if label:
            return str((service.spec.get("Labels") or {}).get("".join(label.groups("")), ""))
        return str(values.get(action.group(1), action.group()))

    return ACTION.sub(value_of, source)


def real_source(service: Service, mount: JsonObject, node: JsonObject, slot: int, seen: JsonObject) -> str:
    """`seen` is the node's answer of read_storage, or {}.

    What the node's engine has mounted counts if the template cannot be expanded here, or names a label, which can
    change under a running task.
    """
    source = expanded(service, mount["Source"], node, slot) if "{{" in mount["Source"] else mount["Source"]
    if "{{" not in source and ".Service.Labels" not in mount["Source"]:
        return str(source)
    mounted = (seen.get("mounted") or {}).get("%s.%s" % (service.name, slot or node.get("ID", ""))) or {}
    return str(mounted.get(mount.get("Target", "").rstrip("/"), source))
