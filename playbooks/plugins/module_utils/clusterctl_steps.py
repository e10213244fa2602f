"""Versions of a vendor's product: their order, and which one can follow which."""

import re

from typing import Dict, Optional, Tuple

Version = Tuple[int, int, int]


def parsed(text: str) -> Optional[Version]:
    """(3, 2, 0) for 3.2.0 and 3.2.0-rc1; None for everything that is not a whole version."""
    found = re.match(r"(\d+)\.(\d+)\.(\d+)(?:[-+.][\w.+-]*)?\Z", text or "")
    return (int(found.group(1)), int(found.group(2)), int(found.group(3))) if found else None


def next_minor(version: Version, last_minors: Dict[int, int]) -> Tuple[int, int]:
    """The minor version after this one. `last_minors`: {2: 2} when 3.0 follows 2.2."""
    major, minor = version[:2]
    return (major + 1, 0) if last_minors.get(major) == minor else (major, minor + 1)


def step_problem(product: str, installed: Version, wanted: Version, last_minors: Dict[int, int]) -> Tuple[str, str]:
    """(the problem, what to do) when the installed version cannot become the wanted one in one step, else ("", "")."""
    following = next_minor(installed, last_minors)
    if wanted[:2] == following or (wanted[:2] == installed[:2] and wanted >= installed):
        return "", ""
    names = (product, ".".join(map(str, installed)), ".".join(map(str, wanted)))
    if wanted < installed:
        return (
            "%s %s runs, and an older one (%s) cannot replace it" % names,
            "set the version to %s or a newer one" % names[1],
        )
    return (
        "%s cannot go from %s to %s: no minor version may be left out" % names,
        "upgrade to the newest %d.%d first" % following,
    )
