"""Finds the one machine that is a node.

The rules for serial numbers and UUIDs are those of clusterctl/fleet/identity/identity.cpp.
"""

import dataclasses
import re
import uuid

from typing import List

from .model import Machine, Problem

PLACEHOLDERS = frozenset(
    (
        "to be filled by o.e.m.",
        "to be filled by o.e.m",
        "default string",
        "system serial number",
        "chassis serial number",
        "base board serial number",
        "serial number",
        "not specified",
        "not applicable",
        "not available",
        "not settable",
        "not present",
        "not set",
        "none",
        "null",
        "n/a",
        "na",
        "oem",
        "o.e.m.",
        "unknown",
        "invalid",
        "empty",
        "undefined",
        "xxxxxxxxxxx",
        "0123456789",
        "123456789",
        "1234567890",
        "01234567890123456789",
        "01234567890123456789ab",
        "123456789abcdef",
        "tbd by oem",
        "4c4c4544-0000-2010-8020-80c04f202020",
        "03000200-0400-0500-0006-000700080009",
        "12345678-1234-5678-90ab-cddeefaabbcc",
        "03020100-0504-0706-0809-0a0b0c0d0e0f",
    )
)


@dataclasses.dataclass(frozen=True)
class Node:
    name: str
    serial: str
    uuid: str


def usable(text: str) -> str:
    """Returns the value in lower case, or "" for a placeholder."""
    text = text.strip().lower()
    return "" if text in PLACEHOLDERS or len(set(re.sub(r"[-:. _]", "", text))) < 2 else text


def swapped(value: uuid.UUID) -> str:
    """Programs disagree on the order of the bytes in the first three fields."""
    return str(uuid.UUID(bytes=value.bytes_le))


def usable_uuid(text: str) -> str:
    try:
        value = uuid.UUID(text.strip().lower())
    except ValueError:
        return ""
    return usable(str(value)) if usable(swapped(value)) else ""


def same_serial(first: str, second: str) -> bool:
    return bool(usable(first)) and usable(first) == usable(second)


def same_uuid(first: str, second: str) -> bool:
    first, second = usable_uuid(first), usable_uuid(second)
    return bool(first) and second in (first, swapped(uuid.UUID(first)))


def pick(bmc: str, node: Node, machines: List[Machine]) -> Machine:
    """Returns the node's machine, or raises wrong_machine."""

    def wrong(text: str, advice: str = "") -> Problem:
        return Problem("wrong_machine", text, advice)

    by_serial = [machine for machine in machines if same_serial(node.serial, machine.serial)]
    by_uuid = [machine for machine in machines if same_uuid(node.uuid, machine.uuid)]
    found = by_serial or by_uuid
    if len(found) > 1:
        shared = "serial " + node.serial if by_serial else "UUID " + node.uuid
        raise wrong(
            "%s has %d machines with the %s of %s, so none is taken for it" % (bmc, len(found), shared, node.name),
            "correct that in the BMC",
        )
    if not found:
        if not usable(node.serial):
            raise wrong(
                "%s has no usable serial, and no machine of %s has its UUID" % (node.name, bmc),
                "check the node and scan again",
            )
        raise wrong(
            "%s has no machine with the serial %s of %s" % (bmc, node.serial, node.name), "scan again to find it"
        )
    machine = found[0]
    # Only UCS Manager has service profiles, and its places begin with sys/.
    cause = "its service profile has moved" if machine.place.startswith("sys/") else "its hardware has changed"
    advice = "if %s, check the node and scan again" % cause
    if not by_serial and usable(machine.serial):
        raise wrong(
            "%s has the UUID of %s at %s, but with the serial %s instead of %s"
            % (bmc, node.name, machine.place, machine.serial, node.serial or "none"),
            advice,
        )
    if usable_uuid(node.uuid) and usable_uuid(machine.uuid) and machine not in by_uuid:
        raise wrong(
            "%s has the serial of %s at %s, but with the UUID %s instead of %s"
            % (bmc, node.name, machine.place, machine.uuid, node.uuid),
            advice,
        )
    if by_uuid and machine not in by_uuid:
        raise wrong(
            "%s has the serial of %s at %s, but its UUID at %s" % (bmc, node.name, machine.place, by_uuid[0].place),
            advice,
        )
    return machine
