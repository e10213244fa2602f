"""Gives a vendor's product time to start.

After a reboot or an upgrade, UCP and DTR need minutes until they are healthy.
"""

import os
import time

from typing import Any, Callable, Iterable, Mapping

from ansible.module_utils.clusterctl_problem import still_wrong

ENGINE_PID = "/run/docker.pid"  # The engine writes it at each start.


def time_to_start(containers: Iterable[Mapping[str, Any]], seconds: float) -> float:
    """Returns what is left of `seconds` since the engine has started or the last of the containers was made."""
    moments = [float(container.get("Created") or 0) for container in containers]
    try:
        moments.append(os.stat(ENGINE_PID).st_mtime)
    except OSError:
        return 0
    return max(0.0, min(seconds, max(moments) + seconds - time.time()))


def wrong_in_the_end(look: Callable[[], str], seconds: float, more: Callable[[], float], pause: float) -> str:
    """Works like still_wrong, and then goes on for the seconds that `more` grants.

    It stops as soon as `more` returns 0.
    """
    wrong = str(still_wrong(look, seconds, pause))
    until = time.time() + (more() if wrong else 0)
    while wrong and time.time() < until and more() > 0:
        time.sleep(pause)
        wrong = str(still_wrong(look, 0))
    return wrong
