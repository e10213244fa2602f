"""Reads from systemd and the kernel which services the host runs, and on which ports they listen."""

import contextlib
import glob
import os
import re
import time

from typing import Any, Dict, Iterator, List, Sequence, Set, Tuple

from ansible.module_utils.base_old_libraries import UNIT, is_session
from ansible.module_utils.clusterctl_machine import read_text

PROC = "/proc"
SYSTEMD = "/run/systemd/system"
PROPERTIES = (
    "Id LoadState ActiveState SubState UnitFileState InvocationID Result NRestarts MainPID Job ConditionResult"
    " ConditionTimestampMonotonic InactiveExitTimestampMonotonic ActiveEnterTimestampMonotonic"
    " ActiveExitTimestampMonotonic ExecMainExitTimestampMonotonic ExecMainStatus TriggeredBy BusName WantedBy"
    " RequiredBy Requires BindsTo PartOf After Before DefaultDependencies WorkingDirectory ExecStartPre ExecStart"
    " ExecStartPost"
)
LISTENS = {"tcp": "0A", "udp": "07"}  # The kernel's tables have this state for a socket that waits for clients.
LOOPBACK = re.compile(
    r"((0{16}FFFF0000)?[0-9A-F]{6}7F|0{24}01000000):"
)  # Each word of an address is in the processor's byte order.
ON_LOOPBACK = " on loopback"
RANDOM_UDP = range(600, 1024)  # RPC programs take another of these at each start.
STARTUP_SECONDS = (
    120  # A process that a unit starts later is a piece of work, such as a build, and its ports end with it.
)


class Unit:
    def __init__(self, properties: Dict[str, str]) -> None:
        self.properties = dict(
            properties, Job=properties.get("Job", "").lstrip("0")
        )  # Older versions write 0 for none.
        self.name, self.state = self["Id"], self["ActiveState"]

    def __getitem__(self, key: str) -> str:
        return self.properties.get(key, "")

    def when(self, event: str) -> float:
        """Returns the seconds on the monotonic clock, or 0 if it has not happened in this boot."""
        return int(self[event + "TimestampMonotonic"] or 0) / 1e6

    def age(self) -> float:
        return time.monotonic() - self.when("ActiveEnter")

    def restarts(self) -> int:
        return int(self["NRestarts"] or 0)

    def is_enabled(self) -> bool:
        """A generator enables PostgreSQL's clusters and the scripts in /etc/init.d."""
        return self["UnitFileState"] in ("enabled", "enabled-runtime", "generated") and bool(
            self["WantedBy"] or self["RequiredBy"]
        )

    def was_stopped(self) -> bool:
        """A program that ends by itself is gone before its unit stops."""
        return bool(self.when("ActiveExit")) and (
            self.name.endswith(".socket") or not 0 < self.when("ExecMainExit") <= self.when("ActiveExit")
        )

    def commands(self) -> str:
        """Returns its commands, its folder, and the scripts that the commands name."""
        text = " ".join(self[key] for key in ("ExecStartPre", "ExecStart", "ExecStartPost", "WorkingDirectory"))
        paths = set(re.findall(r"path=(/\S+)", text) + re.findall(r"(?<![\w/])/[\w./-]+\.sh\b", text))
        return (
            "\n".join([text] + [script_at(path) for path in sorted(paths) if not re.match(r"(/usr)?/s?bin/", path)])
            + "\n"
        )

    def needs_docker(self) -> bool:
        needs = " ".join(self[key] for key in ("Requires", "BindsTo", "PartOf", "After")).split()
        return bool({"docker.service", "docker.socket"} & set(needs) or re.search(r"\bdocker\b", self.commands()))


def script_at(path: str) -> str:
    """A network file system might hang, so it is not entered."""
    shares = re.findall(
        r"^\S+ (\S+) (?:nfs|cifs|smb|ceph|fuse|autofs|glusterfs)", read_text(PROC + "/self/mounts"), re.M
    )
    if any(path.startswith(point + "/") for point in shares):
        return ""
    with contextlib.suppress(OSError):
        if os.path.isfile(path) and os.path.getsize(path) < 65536:
            text = str(read_text(path))
            return text if text.startswith("#!") or path.endswith(".sh") else ""
    return ""


def read_units(module: Any, names: Sequence[str] = ("*.service", "*.socket")) -> Dict[str, Unit]:
    """A pattern finds only the units that are not inactive."""
    if not names or not os.path.isdir(SYSTEMD):
        return {}
    code, out, error = module.run_command(["systemctl", "show", "-p", PROPERTIES.replace(" ", ","), "--", *names])
    if code != 0:
        raise OSError(0, error.strip(), "systemctl show")
    found = {}
    for block in filter(str.strip, out.split("\n\n")):
        properties: Dict[str, str] = {}
        for key, _sign, value in (line.partition("=") for line in block.splitlines()):
            properties[key] = (properties.get(key, "") + " " + value).strip()  # Each command has a line of its own.
        found[properties.get("Id", "")] = Unit(properties)
    return found


def invocations(module: Any) -> Dict[str, str]:
    """Returns an id for each running service, which changes when it is restarted.

    It is "" if systemd has done that by itself.
    """
    with contextlib.suppress(OSError):
        return {
            name: "" if unit.restarts() or ".timer" in unit["TriggeredBy"] else unit["InvocationID"]
            for name, unit in read_units(module, ["*.service"]).items()
            if unit["SubState"] == "running"
        }
    return {}


def listening() -> Dict[str, str]:
    """Returns a port such as 80/tcp for the inode of each listening socket.

    Ports that differ from start to start are left out.
    """
    low, high = map(int, read_text(PROC + "/sys/net/ipv4/ip_local_port_range").split() or (32768, 60999))
    random = range(max(low, 32768), high + 1)  # Busy servers widen this range over their own ports.
    found = {}
    for protocol, state in LISTENS.items():
        for row in (
            line.split()
            for suffix in ("", "6")
            for line in read_text("%s/net/%s%s" % (PROC, protocol, suffix)).splitlines()[1:]
        ):
            port = int(row[1].rpartition(":")[2], 16)
            if (
                row[3] == state
                and port not in random
                and not (protocol == "udp" and (port in RANDOM_UDP or low <= port <= high))
            ):
                found[row[9]] = "%d/%s%s" % (port, protocol, ON_LOOPBACK if LOOPBACK.match(row[1]) else "")
    return found


def lasting_processes(units: Dict[str, Unit]) -> Iterator[Tuple[str, str]]:
    """Yields the unit and the folder of each process that came with the start of one of these units."""
    for folder in glob.glob(PROC + "/[0-9]*"):
        named = UNIT.search(read_text(folder + "/cgroup"))
        unit = units.get(named.group(1)) if named else None
        fields = read_text(folder + "/stat").rpartition(") ")[2].split()
        if not unit or not fields or is_session(folder, unit.name):
            continue
        if (
            os.path.basename(folder) == unit["MainPID"]
            or int(fields[19]) / os.sysconf("SC_CLK_TCK") < unit.when("ActiveEnter") + STARTUP_SECONDS
        ):
            yield unit.name, folder


def ports_of(units: Dict[str, Unit]) -> Dict[str, List[str]]:
    sockets = {"socket:[%s]" % inode: port for inode, port in listening().items()}
    found: Dict[str, Set[str]] = {}
    for name, folder in lasting_processes(units):
        for path in glob.glob(folder + "/fd/*"):
            with contextlib.suppress(OSError, KeyError):
                port = sockets[os.readlink(path)]
                found.setdefault(name, set()).add(port)
    return {name: sorted(ports) for name, ports in found.items()}
