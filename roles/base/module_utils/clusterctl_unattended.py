"""Keeps packages out of unattended upgrades, which would restart their services on all nodes in the same night."""

import os
import re

from typing import List

from ansible.module_utils.clusterctl_files import naming
from ansible.module_utils.clusterctl_machine import read_text

BLACKLIST = "/etc/apt/apt.conf.d/52clusterctl-unattended-upgrades"


def blacklist_text(names: List[str]) -> str:
    """apt appends this list to the operator's own. Its entries are regular expressions that match from the start of a name."""
    entries = "".join('  "%s$";\n' % re.sub(r"[.+]", r"[\g<0>]", name) for name in names)
    head = "// Written by clusterctl. Set base_block_unattended_upgrades to false to remove this file.\n"
    return head + "Unattended-Upgrade::Package-Blacklist {\n%s};\n" % entries if names else ""


def set_blacklist(names: List[str], check_mode: bool) -> List[str]:
    """Writes the file, or removes it if there are no names. Returns the changes."""
    text = blacklist_text(names)
    if read_text(BLACKLIST) == text:
        return []
    if text and not check_mode:
        # A half-written file would break apt, which ignores names that end in "~".
        with naming(BLACKLIST), open(BLACKLIST + "~", "w", encoding="utf-8") as handle:
            handle.write(text)
            handle.flush()
            os.fsync(handle.fileno())
        os.rename(BLACKLIST + "~", BLACKLIST)
    elif not check_mode:
        os.unlink(BLACKLIST)
    return [("wrote " if text else "removed ") + BLACKLIST]
