"""These helpers give a daemon's nodes machines in the stand-ins for BMCs."""

import pathlib
import sys

from typing import Any, Dict, List

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "doubles"))

# pylint: disable=wrong-import-position
from bmc import Imc, IpmiSim, Server, UcsManager, domain

__all__ = ["Imc", "IpmiSim", "Server", "UcsManager", "add_bmc", "blades", "domain", "machines", "settings_of"]


def blades(*names: str) -> List[Server]:
    """Each has the serial that the stand-in for Ansible gives the node, and a chassis of its own."""
    return [Server("S-" + name, chassis="FOX-" + name, slot=slot, profile=name) for slot, name in enumerate(names, 1)]


def settings_of(stand_in: Any, name: str = "dom1") -> Dict[str, Any]:
    return dict(stand_in.settings(name))


def add_bmc(daemon: Any, stand_in: Any, name: str = "dom1", state: str = "succeeded", **changes: Any) -> Dict[str, Any]:
    """Returns the ended scan."""
    added = daemon.send("POST", "/v1/bmcs", dict(settings_of(stand_in, name), **changes)).ok(201)
    return dict(daemon.wait(added["job"], state))


def machines(daemon: Any) -> Dict[str, Dict[str, Any]]:
    return {machine["serial"]: machine for machine in daemon.get("/v1/machines").ok()["machines"]}
