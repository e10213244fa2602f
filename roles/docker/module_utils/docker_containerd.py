"""Restarts containerd together with the engine, after a package has replaced its program or its slice has changed."""

import re

from typing import Any

from ansible.module_utils.clusterctl_dockerd import unit_flags
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_systemd import replaced, show
from ansible.module_utils.clusterctl_units import Units
from ansible.module_utils.docker_failures import CONTAINERD, CONTAINERD_SOCKET
from ansible.module_utils.docker_found import SERVICE


def serves_engine() -> bool:
    return unit_flags().get("containerd") in (None, CONTAINERD_SOCKET)


def is_outside_its_slice(module: Any) -> bool:
    """systemd moves a unit only after all its processes have ended, and each container has one in containerd's unit."""
    shown = module.run_command(["systemctl", "show", "-p", "Slice,ControlGroup", "--", CONTAINERD])[1]
    state = dict(line.split("=", 1) for line in shown.splitlines() if "=" in line)
    return (
        bool(state.get("ControlGroup"))
        and not state["ControlGroup"].endswith("/%s/%s" % (state.get("Slice"), CONTAINERD))
        and serves_engine()
    )


def replaced_process(module: Any) -> str:
    """Returns the folder in /proc of the engine's containerd if its program was replaced, or else ""."""
    state = show(module, CONTAINERD)[0]
    return "/proc/%s" % state["MainPID"] if replaced(state) and serves_engine() else ""


def major_version(module: Any, program: str) -> int:
    """Returns 0 if the program does not tell."""
    found = re.search(r" v?(\d+)\.\d+\.", module.run_command(["env", program, "--version"])[1])
    return int(found.group(1)) if found else 0


def is_too_old(module: Any, process: str) -> bool:
    """A running containerd 1 cannot start a container with the shim that containerd 2 has installed."""
    return (
        0
        < major_version(module, process + "/exe")
        < major_version(module, read_text(process + "/cmdline").partition("\0")[0])
    )


class UnitsWithContainerd(Units):
    """Restarts containerd whenever it starts the engine."""

    def systemctl(self, *arguments: str) -> Any:
        if arguments == ("start", "--", SERVICE):
            self.must("restart", CONTAINERD)
        elif arguments == ("restart", "--", SERVICE):
            # Given both, systemd stops the engine first and starts it last, and its socket cannot start it in between.
            arguments += (CONTAINERD,)
        else:
            return super().systemctl(*arguments)
        self.changes.append("restarted " + CONTAINERD)
        return super().systemctl(*arguments)
