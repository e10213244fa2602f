"""Applies the catalog's `engine_faults` on a node, which knows the versions and sizes that a plan may lack."""

import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_problem import Problem


def numbers_of(version: str) -> List[int]:
    found = re.match(r"\d+(\.\d+){0,2}", version)
    return [int(number) for number in found.group().split(".")] if found else []


def refuse_loss(faults: List[Dict[str, Any]], version: str, size: int, advice: str) -> None:
    """Fails if a leader with this engine cannot pass so many bytes to a new manager.

    `advice` has a place for the mended version.
    """
    numbers = numbers_of(version)
    for fault in faults:
        ranges = [(numbers_of(first), numbers_of(last)) for first, last in fault["versions"]]
        if size >= fault["loses_data_from"] and any(
            first <= numbers and numbers[: len(last)] <= last for first, last in ranges
        ):
            raise Problem(
                "the swarm has %.1f MiB of data, and Docker %s %s (%s): %s"
                % (size / 2**20, version, fault["effect"], fault["source"], advice % fault["mended"])
            )
