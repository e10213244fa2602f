"""Finds the units that run outside the slice of the infrastructure."""

import os

from typing import Any, List


def misplaced(module: Any, units: List[str]) -> List[str]:
    places = module.run_command(
        ["systemctl", "show", "--property=ControlGroup", "--value", "--"] + units, check_rc=True
    )[1]
    return [os.path.basename(place) for place in places.splitlines() if place and "/clusterctl.slice/" not in place]
