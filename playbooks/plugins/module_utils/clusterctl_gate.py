"""The files of the node's gate, which playbooks/shell_plugins/gate.sh writes."""

import os
import shutil

from ansible.module_utils.clusterctl_machine import read_text

LIVE, KEPT = "/run/clusterctl-gate", "/var/lib/clusterctl-gate"


def term_to_beat() -> int:
    """Returns the term above which any controller passes, or 0 without a gate."""
    lines = (read_text(os.path.join(folder, "term")).split() for folder in (LIVE, KEPT))
    return max((int(word) for words in lines for word in words[:1] + words[3:4] if word.isdecimal()), default=0)


def release() -> None:
    """Frees the machine for other clusters.

    The copy in memory keeps older controllers of this cluster out until the next boot.
    """
    shutil.rmtree(KEPT, ignore_errors=True)
