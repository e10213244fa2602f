"""Commands of the package manager, of which only one program can change packages or their lists at a time."""

import re
import time

from typing import Any, List, Tuple

# What apt, dnf 4 and 5, and rpm say when another program is at work.
LOCKED = re.compile(r"could not get lock|already locked by|(obtain \w+|create) transaction lock", re.I)
PAUSE = 2.0


def run_when_free(module: Any, command: List[str], seconds: float, **options: Any) -> Tuple[int, str, str]:
    """(exit code, output, errors).

    While another program holds the lock, the command is tried again, for so many seconds.
    """
    until = time.monotonic() + seconds
    while True:
        code, out, error = module.run_command(command, **options)
        left = until - time.monotonic()
        if code == 0 or left <= 0 or not LOCKED.search(out + error):
            return code, out, error
        time.sleep(min(PAUSE, left))
