"""Words the stack, ports, mounts and constraints of a service as a stack file does.

Options of volumes stay out, because they may hold a password.
"""

from typing import Any, Dict, List

from ansible.module_utils.swarm.base.placement import at

JsonObject = Dict[str, Any]

MOST_ENTRIES, LONGEST_ENTRY = 20, 200


def port_text(port: JsonObject) -> str:
    numbers = ":".join(str(port[key]) for key in ("PublishedPort", "TargetPort") if port.get(key))
    protocol = port.get("Protocol") or "tcp"
    return (
        numbers
        + ("" if protocol == "tcp" else "/" + protocol)
        + (" (host)" if port.get("PublishMode") == "host" else "")
    )


def mount_text(mount: JsonObject) -> str:
    return ":".join(filter(None, [mount.get("Source"), mount.get("Target"), "ro" if mount.get("ReadOnly") else ""]))


def limited(entries: List[str]) -> List[str]:
    if len(entries) > MOST_ENTRIES:
        entries = entries[: MOST_ENTRIES - 1] + ["and %d more" % (len(entries) - MOST_ENTRIES + 1)]
    return [entry[:LONGEST_ENTRY] for entry in entries]


def settings_of(service: JsonObject) -> JsonObject:
    """It leaves out what is empty."""
    found = {
        "stack": (at(service, "Spec.Labels") or {}).get("com.docker.stack.namespace"),
        "ports": limited(
            [port_text(one) for one in at(service, "Endpoint.Ports") or at(service, "Spec.EndpointSpec.Ports") or []]
        ),
        "mounts": limited(
            [
                mount_text(one)
                for one in at(service, "Spec.TaskTemplate.ContainerSpec.Mounts") or []
                if one.get("Type") != "tmpfs"
            ]
        ),
        "constraints": limited(at(service, "Spec.TaskTemplate.Placement.Constraints") or []),
    }
    return {key: value for key, value in found.items() if value}
