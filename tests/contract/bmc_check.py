"""Compares a real UCS Manager or BMC with what clusterctl assumes, and writes a report to send.

clusterctl was tested only against stand-ins. This program scans as `clusterctl bmc scan` does: it only reads, and logs
out. With --nodes, it also compares the serials, UUIDs and chassis with what the nodes say of themselves. The report has
models and counts, but no names, addresses, serials or passwords. The password comes from the environment variable
BMC_PASSWORD, or is asked for.
"""

import argparse
import collections
import getpass
import json
import os
import pathlib
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "playbooks" / "plugins" / "lib"))
from clusterctl_bmcs.identity import Node, pick, same_serial, same_uuid, usable, usable_uuid
from clusterctl_bmcs.model import UNKNOWN, BadArguments, Bmc, Problem
from clusterctl_bmcs.work import DRIVERS, logged_in, reported

Known = collections.namedtuple("Known", "serial uuid macs chassis")


def read_nodes(path):
    """Returns what the nodes have said of themselves."""
    try:
        found = [
            (node["status"].get("identity") or {}, node["status"].get("hardware") or {})
            for node in json.loads(path.read_text())
        ]
        return [
            Known(
                own.get("serial") or "",
                own.get("uuid") or "",
                set(own.get("macs") or []),
                hardware.get("chassis") or "",
            )
            for own, hardware in found
        ]
    except OSError as error:
        raise BadArguments(f"{path}: {error.strerror}") from None
    except (ValueError, KeyError, TypeError, AttributeError):
        raise BadArguments(f"{path} is not the output of clusterctl node ls -o json") from None


def pairs_of(nodes, machines):
    """Any evidence makes a pair, so that a value which differs can be seen."""
    return [
        (node, machine)
        for node in nodes
        for machine in machines
        if same_serial(node.serial, machine.serial)
        or same_uuid(node.uuid, machine.uuid)
        or node.macs & set(reported(machine)["macs"])
    ]


# Each comparison returns None if it does not apply, "" if all is as expected, and else what was seen.


def serial_is_unique(machine, machines):
    if not usable(machine.serial):
        return "it has none, or a placeholder"
    return (
        "another machine has it too" if sum(same_serial(machine.serial, other.serial) for other in machines) > 1 else ""
    )


def power_is_known(machine, _):
    return machine.power_said if machine.power == UNKNOWN else ""


def blade_has_a_place(machine, _):
    if machine.form != "blade":
        return None
    return "" if usable(machine.chassis) and machine.slot else "the enclosure's serial or the slot is missing"


def serials_agree(node, machine):
    return "" if same_serial(node.serial, machine.serial) else "they differ" if usable(node.serial) else "DMI has none"


def uuids_agree(node, machine):
    if not usable_uuid(node.uuid) or not usable_uuid(machine.uuid):
        return None
    if same_uuid(node.uuid, machine.uuid):
        return ""
    return (
        "DMI has originalUuid instead"
        if same_uuid(node.uuid, machine.source.get("originalUuid", ""))
        else "they differ"
    )


def enclosures_agree(node, machine):
    if not usable(machine.chassis):
        return None
    if same_serial(node.chassis, machine.chassis):
        return ""
    return (
        "DMI has the blade's own serial"
        if same_serial(node.chassis, machine.serial)
        else "they differ"
        if usable(node.chassis)
        else "DMI has none"
    )


OF_MACHINES = (
    ("each machine has a serial of its own", serial_is_unique),
    ("each machine is on or off", power_is_known),
    ("each blade has an enclosure and a slot", blade_has_a_place),
)
OF_PAIRS = (
    ("the BMC's serial is the one in DMI", serials_agree),
    ("the BMC's UUID is the one in DMI", uuids_agree),
    ("the serial of a blade's enclosure is the chassis serial in DMI", enclosures_agree),
)


def verdict(title, outcomes):
    """`outcomes` has a machine and the result of its comparison."""
    outcomes = [(machine, seen) for machine, seen in outcomes if seen is not None]
    different = collections.Counter(f"{machine.model or 'no model'}: {seen}" for machine, seen in outcomes if seen)
    word = "DIFFERENT" if different else "as expected" if outcomes else "not settled"
    return [f"{word}  {title} ({len(outcomes)} compared)"] + [
        f"    {count} of {what}" for what, count in sorted(different.items())
    ]


def is_found(node, machines):
    try:
        return bool(pick("", Node("", node.serial, node.uuid), machines))
    except Problem:
        return False


def compare(nodes, machines):
    pairs = pairs_of(nodes, machines)
    swapped = sum(
        same_uuid(node.uuid, machine.uuid) and usable_uuid(node.uuid) != usable_uuid(machine.uuid)
        for node, machine in pairs
    )
    lines = [
        f"{count} of {model or 'no model'}"
        for model, count in sorted(collections.Counter(machine.model for machine in machines).items())
    ]
    lines += [
        (
            f"{sum(is_found(node, machines) for node in nodes)} of {len(nodes)} nodes would be found; {swapped} UUIDs"
            " have the other order of bytes"
        ),
        "",
    ]
    for title, comparison in OF_MACHINES:
        lines += verdict(title, [(machine, comparison(machine, machines)) for machine in machines])
    for title, comparison in OF_PAIRS:
        lines += verdict(title, [(machine, comparison(node, machine)) for node, machine in pairs])
    return lines


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("url", metavar="URL", help="ucsm://HOST, redfish://HOST or ipmi://HOST, with an optional :PORT")
    parser.add_argument("--user", required=True, help="an account of the BMC; it needs only to read")
    parser.add_argument("--fingerprint", metavar="HEX", help="the SHA-256 of the BMC's certificate")
    parser.add_argument("--ca-file", metavar="FILE", type=pathlib.Path, help="the CA that has signed that certificate")
    parser.add_argument("--old-tls", action="store_true", help="allow TLS 1.0 and weak ciphers")
    parser.add_argument("--cipher-suite", metavar="N", help="for IPMI (default: 3)")
    parser.add_argument(
        "--nodes", metavar="FILE", type=pathlib.Path, help="the output of clusterctl node ls -o json, after node check"
    )
    parser.add_argument(
        "--output",
        metavar="FILE",
        type=pathlib.Path,
        default=pathlib.Path("field-report.txt"),
        help="the report (default: field-report.txt)",
    )
    return parser.parse_args()


def report(given):
    nodes = read_nodes(given.nodes) if given.nodes else []
    ca = given.ca_file.read_text(errors="replace") if given.ca_file else ""
    bmc = Bmc.of(
        dict(
            vars(given),
            ca=ca,
            password=os.environ.get("BMC_PASSWORD") or getpass.getpass(f"Password of {given.user}: "),
        )
    )
    driver, began = DRIVERS[bmc.protocol](bmc), time.monotonic()
    with logged_in(driver):
        machines = driver.scan()
    return [
        f"{bmc.protocol}: {len(machines)} machines in {time.monotonic() - began:.1f} s and {driver.requests} requests"
    ] + compare(nodes, machines)


def main():
    """Returns 1 if something is different, and 2 if nothing could be compared."""
    given = arguments()
    try:
        lines = report(given)
        given.output.write_text("\n".join(lines) + "\n")
    except (BadArguments, Problem, OSError) as error:
        text = f"{error.filename}: {error.strerror}" if isinstance(error, OSError) else str(error)
        hint = "; if that is right, pass it with --fingerprint" if isinstance(error, Problem) and error.more else ""
        print(f"field-check: {text}{hint}", file=sys.stderr)
        return 2
    different = sum(line.startswith("DIFFERENT") for line in lines)
    print(
        f"{given.output}: {different} of {len(OF_MACHINES + OF_PAIRS)} comparisons found a difference; read it before"
        " you send it"
    )
    return 1 if different else 0
