"""Notes which of the host's own services work before a batch, and waits until they work again after it
(docs/dev/decisions/nodes.md).

The note stays on the node until they do. It has these keys:

order, boot: the job and the boot in which it was made
units:       {name: {invocation, age, enabled, ports, containers}}
earlier:     the units of an older note that was never compared, as before a reboot in maintenance
"""

import contextlib
import fnmatch
import os
import time

from typing import Any, Dict, List, NamedTuple, Optional, Set

from ansible.module_utils.base_unit_containers import containers_of, plain_containers, state_of
from ansible.module_utils.base_units import ON_LOOPBACK, Unit, listening, ports_of, read_units
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_notes import read_note, write_note

Item = Dict[str, Any]

NOTE = "/var/lib/clusterctl-node/host.json"
BOOT_ID = "/proc/sys/kernel/random/boot_id"
# The roles verify the cluster's own units, and a controller closes its port when another one leads. The others serve no
# application, and often fail at a boot without any effect.
NEVER_WATCHED = [
    "docker",
    "containerd",
    "etcd",
    "clusterctl",
    "clusterctl-*",
    "*-wait-online",
    "*-wait-online@*",
    "*-wait-sync",
    "chrony-wait",
    "*getty@*",
    "console-setup",
    "keyboard-setup",
    "cloud-init*",
    "cloud-config",
    "cloud-final",
]
WATCH_SECONDS = (
    5  # For so long a program has to run before it counts as back; three times as long if it has ended before.
)
HIGH_PORT = 10000  # A program that moves from one such port to another chooses them by itself.
LASTING_SECONDS = 3600  # A program that has run for so long is not meant to end.


class Trouble(NamedTuple):
    why: str
    may_pass: bool = False


def is_watched(name: str, exempt: List[str]) -> bool:
    return not any(
        fnmatch.fnmatchcase(form, pattern)
        for pattern in NEVER_WATCHED + exempt
        for form in (name, name.rpartition(".")[0])
    )


def is_young(unit: Unit) -> bool:
    return (
        unit["SubState"] == "running"
        and unit.name.endswith(".service")
        and unit.age() < WATCH_SECONDS * (3 if unit.restarts() else 1)
    )


def working_units(module: Any) -> Item:
    """A unit that is not enabled counts only if it listens on a port."""
    units = {
        name: unit
        for name, unit in read_units(module).items()
        if unit.state in ("active", "reloading")
        and (unit.is_enabled() or unit["UnitFileState"] == "disabled")
        and is_watched(name, [])
        and ".timer" not in unit["TriggeredBy"]
        and not (unit.restarts() and is_young(unit))
    }
    ports, starters = ports_of(units), {
        name: unit.commands() for name, unit in units.items() if unit.is_enabled() and unit.needs_docker()
    }
    containers = plain_containers(module.params["socket"]) if starters else []
    return {
        name: {
            "invocation": unit["InvocationID"],
            "age": int(unit.age()),
            "enabled": unit.is_enabled(),
            "ports": ports.get(name, []),
            "containers": containers_of(starters[name], containers) if name in starters else [],
        }
        for name, unit in units.items()
        if unit.is_enabled() or name in ports
    }


def note_what_works(module: Any) -> Item:
    """The first note of a job stays, because a patch may have broken something before the drain."""
    old, order = read_note(NOTE), module.params["order"]
    if order and old.get("order") == order:
        return {"units": len(old["units"])}
    units, earlier = working_units(module), sorted({*old.get("units", {}), *old.get("earlier", [])})
    write_note(
        NOTE, {"v": 1, "order": order, "boot": read_text(BOOT_ID), "units": units, "earlier": earlier}, durable=True
    )
    return {"units": len(units)}


def failure_of(unit: Unit) -> str:
    """systemd names the exit code only of the main program."""
    if unit["Result"] != "exit-code":
        return "it has failed (%s)" % unit["Result"]
    return "it has failed" + (
        " (exit code %s)" % unit["ExecMainStatus"] if unit["ExecMainStatus"] not in ("", "0") else ""
    )


def is_on_its_first_start(unit: Unit) -> bool:
    return not unit.restarts() and (
        (unit.state == "activating" and unit["SubState"].startswith("start"))
        or (unit.state == "inactive" and bool(unit["Job"]))
    )


class Host:
    """The host at one moment, beside the note."""

    def __init__(self, module: Any, note: Item) -> None:
        self.params, self.noted = module.params, note["units"]
        self.has_rebooted = note["boot"] != read_text(BOOT_ID)
        names = [
            name for name in sorted({*self.noted, *note.get("earlier", [])}) if is_watched(name, self.params["exempt"])
        ]
        units = read_units(module, names)
        self.units = {name: units.get(name, Unit({"Id": name, "LoadState": "not-found"})) for name in names}
        self.ports = {form for port in listening().values() for form in (port, port + ON_LOOPBACK)}
        self.containers = (
            plain_containers(self.params["socket"]) if any(one["containers"] for one in self.noted.values()) else []
        )

    def is_excused(self, unit: Unit) -> bool:
        """Its owner has disabled it, or it is meant to be off: it waits for its socket or for D-Bus, or its condition
        is not met.
        """
        before = self.noted[unit.name]
        if unit["LoadState"] == "masked" or (
            unit["LoadState"] == "loaded" and not unit.is_enabled() and (before["enabled"] or self.has_rebooted)
        ):
            return True
        if (
            self.params["attended"]
            and unit.state != "failed"
            and not unit.restarts()
            and (not self.has_rebooted or unit.was_stopped())
        ):
            return True
        skipped = unit["ConditionResult"] == "no" and bool(unit.when("Condition"))
        return unit.state == "inactive" and (
            skipped or bool(unit["TriggeredBy"]) or (bool(unit["BusName"]) and not unit.was_stopped())
        )

    def trouble_of_unit(self, unit: Unit) -> Optional[Trouble]:
        """One that a package has renamed is judged by its ports alone."""
        before = self.noted[unit.name]
        if unit["LoadState"] == "not-found":
            return None
        if unit.state == "failed":
            return Trouble(failure_of(unit))
        if unit.state == "inactive" and not unit["Job"]:
            if not unit.when("InactiveExit"):
                return Trouble(
                    "systemd cannot load it"
                    if unit["LoadState"] != "loaded"
                    else "it was not started"
                    if self.has_rebooted
                    else "it was stopped"
                )
            if unit.was_stopped():
                return Trouble("it was stopped", time.monotonic() - unit.when("ActiveExit") < WATCH_SECONDS)
            return (
                Trouble("it has ended")
                if before["age"] >= LASTING_SECONDS and unit["InvocationID"] != before["invocation"]
                else None
            )
        if unit.state not in ("active", "reloading") or (
            is_young(unit) and unit["InvocationID"] != before["invocation"]
        ):
            return Trouble(
                (
                    "it keeps ending"
                    if unit.restarts() or unit["SubState"].startswith("auto-restart")
                    else "it is still starting"
                ),
                True,
            )
        return None

    def missing_containers(self, unit: Unit) -> Dict[str, str]:
        """Unless the unit has run again, it is their owner who has removed them."""
        before = self.noted.get(unit.name)
        names = before["containers"] if before and unit["InvocationID"] != before["invocation"] else []
        return {name: state for name, state in ((name, state_of(name, self.containers)) for name in names) if state}

    def closed_ports(self, unit: Unit) -> List[str]:
        def high(ports: List[str]) -> List[str]:
            return [port for port in ports if int(port.partition("/")[0]) >= HIGH_PORT]

        before = self.noted[unit.name]["ports"]
        closed = [port for port in before if port not in self.ports]
        chosen = (
            high([port for port in ports_of({unit.name: unit}).get(unit.name, []) if port not in before])
            if high(closed)
            else []
        )
        return [port for port in closed if len(chosen) < len(high(closed)) or port not in high(closed)]

    def why_closed(self, ports: List[str]) -> str:
        if ports[0] + ON_LOOPBACK in self.ports:
            return "its port %s is open only on loopback" % ports[0]
        return "nothing listens on its port " + ", ".join(ports[:5])

    def trouble_of(self, unit: Unit) -> Optional[Trouble]:
        if unit.name not in self.noted or self.is_excused(unit):
            return None
        found = self.trouble_of_unit(unit)
        closed = self.closed_ports(unit)
        if not found and closed:
            found = Trouble(self.why_closed(closed), unit.state != "inactive")
        missing = [] if found else ["%s is %s" % entry for entry in sorted(self.missing_containers(unit).items())]
        return found or (Trouble("its container " + ", ".join(missing[:5]), True) if missing else None)

    def needs_another_start(self, unit: Unit) -> bool:
        """A drained node has no overlay networks, and a stop of Docker stops the units that require it.

        The units of the network and the firewall are never started: a second start of one can cut the node off. Nor is
        an active unit restarted, because its stop may remove containers and volumes.
        """
        if not unit.is_enabled() or unit["DefaultDependencies"] != "yes" or "network" in unit["Before"] or unit["Job"]:
            return False
        if unit.state == "failed" and self.params["drained"]:
            return True
        if unit.name not in self.noted or self.is_excused(unit) or not unit.needs_docker():
            return False
        return unit.state in ("failed", "inactive") and self.trouble_of(unit) is not None

    def switched_off(self) -> List[str]:
        """Returns the units that stop no job, because they are not enabled or no longer so.

        A package may have disabled them.
        """

        def is_missed(unit: Unit, before: Item) -> bool:
            if before["enabled"]:
                return (
                    not self.params["attended"] and unit["LoadState"] in ("loaded", "masked") and not unit.is_enabled()
                )
            return self.has_rebooted and not unit["TriggeredBy"] and bool(set(before["ports"]) - self.ports)

        return [
            name
            for name, unit in self.units.items()
            if name in self.noted and unit.state == "inactive" and is_missed(unit, self.noted[name])
        ]


def start_again(module: Any, host: Host, started: Set[str]) -> bool:
    """Starts each unit at most once. Returns whether there was one."""
    names = (
        [name for name, unit in host.units.items() if name not in started and host.needs_another_start(unit)]
        if module.params["may_start"]
        else []
    )
    if names:
        module.run_command(["systemctl", "reset-failed", "--", *names])  # This also resets their limit of starts.
        module.run_command(["systemctl", "--no-block", "start", "--", *names])
    started.update(names)
    return bool(names)


def await_units(module: Any, note: Item, started: Set[str]) -> Host:
    """Gives up after `patience` seconds in which no unit was on its first start, or after `wait` seconds."""
    began = progress = time.monotonic()
    while True:
        host = Host(module, note)
        troubled = [
            (unit, trouble)
            for unit, trouble in ((unit, host.trouble_of(unit)) for unit in host.units.values())
            if trouble
        ]
        if start_again(module, host, started) or any(is_on_its_first_start(unit) for unit, _trouble in troubled):
            progress = time.monotonic()
        elif not any(trouble.may_pass for _unit, trouble in troubled):
            return host
        if time.monotonic() >= min(began + module.params["wait"], progress + module.params["patience"]):
            return host
        time.sleep(0.5)


def compare_with_note(module: Any) -> Item:
    """Returns `not_back` for a rolling job, which stops for it.

    After an operator's work, the same findings are only among the `notices`.
    """
    note, node, attended = read_note(NOTE), module.params["host"], module.params["attended"]
    if "units" not in note or not (attended or note["order"] == module.params["order"]):
        return {"not_back": [], "notices": []}
    started: Set[str] = set()
    host = await_units(module, note, started)
    troubles = {
        name: trouble
        for name, trouble in ((name, host.trouble_of(unit)) for name, unit in host.units.items())
        if trouble
    }
    hint = "on {0}, see `journalctl -u {1}`, and repair or disable it; base_unwatched_units exempts a unit"
    found = [
        {
            "code": "units_stopped" if attended else "not_back",
            "message": "%s has not come back on %s: %s" % (name, node, trouble.why),
            "hint": hint.format(node, name),
        }
        for name, trouble in sorted(troubles.items())
    ]
    notices = [
        {
            "code": "units_stopped",
            "message": "%s ran before the work, but is now stopped and not enabled" % name,
            "hint": "run `systemctl enable --now %s` on the node if you need it" % name,
        }
        for name in host.switched_off()
    ]
    notices += [
        {
            "code": "unit_restarted",
            "message": "%s could not run during the work on its node, and was started again" % name,
            "hint": "",
        }
        for name in sorted(started - set(troubles))
    ]
    if not found or note["order"] != module.params["order"]:  # A resume asks again.
        with contextlib.suppress(FileNotFoundError):
            os.remove(NOTE)
    return {
        "changed": bool(started),
        "not_back": [] if attended else found,
        "notices": notices + (found if attended else []),
    }
