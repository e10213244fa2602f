"""Decides whether apt's package lists are recent enough to install from, whoever has fetched them."""

import glob
import os
import re
import time

from typing import List

from ansible.module_utils.clusterctl_machine import read_text

LISTS = "/var/lib/apt/lists"
SOURCES = "/etc/apt/sources.list"
# An update that finds nothing new leaves no trace in the lists, so our own updates touch this file.
STAMP = "/var/lib/apt/periodic/clusterctl-update"
OUTDATED = re.compile(
    r"Failed to fetch|Unable to fetch|Unable to locate package|no installation candidate|was not found|there is no"
    r" version|unmet dep"
)


def last_change(*patterns: str) -> float:
    """Returns the newest modification time of the matching paths, or 0."""
    return max(
        [os.stat(path).st_mtime for pattern in patterns for path in glob.glob(pattern) if os.path.exists(path)] or [0]
    )


def are_recent(max_age: int) -> bool:
    """Returns whether there are lists that are younger than both `max_age` seconds and the list of repositories."""
    fetched = last_change(LISTS, STAMP)  # The files in the folder carry the server's times.
    configured = last_change(SOURCES, SOURCES + ".d", SOURCES + ".d/*")
    return bool(glob.glob(LISTS + "/*Packages*")) and fetched > configured and 0 <= time.time() - fetched < max_age


def note_update() -> None:
    """Records that the lists have just been fetched."""
    os.makedirs(os.path.dirname(STAMP), exist_ok=True)
    with open(STAMP, "w", encoding="ascii"):
        pass


def may_have_caused(error: str) -> bool:
    """Returns whether newer lists could make a failed installation succeed."""
    return bool(OUTDATED.search(error))


def disc_sources() -> List[str]:
    """Returns the place and text of each source that is a CD or DVD. An installation from a disc leaves one behind."""
    paths = [SOURCES] + sorted(glob.glob(SOURCES + ".d/*.list") + glob.glob(SOURCES + ".d/*.sources"))
    return [
        "%s line %d: %s" % (path, number, line.strip())
        for path in paths
        for number, line in enumerate(read_text(path).splitlines(), 1)
        if re.match(r"\s*(deb|deb-src|URIs:)\s[^#]*\bcdrom:", line)
    ]
