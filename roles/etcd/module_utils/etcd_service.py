"""The member's unit: enabled, started, stopped, and watched until the member serves."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re
import time

from ansible.module_utils.clusterctl_failures import last_failure
from ansible.module_utils.clusterctl_problem import Problem


class NotYet(Problem):
    """A member that runs and has found no majority."""


class KeepsEnding(Problem):
    """The member ends by itself at each start."""


def journal(node):
    # The last start only, and of that what etcd calls an error.
    _code, out, _error = node.run("journalctl", "-u", node.s["unit"], "-n", "40", "--no-pager", "-o", "cat")
    lines = [line.strip() for line in out.splitlines() if line.strip()]
    chosen = [line for line in lines if re.search(r'"level":"(error|fatal|panic)"|cannot|failed|refused|removed', line)] or lines
    found = []
    for line in chosen[-4:]:
        try:
            value = json.loads(line)
            line = ": ".join(str(value[key]) for key in ("msg", "error") if value.get(key))
        except ValueError:
            pass
        if line not in found:
            found.append(line)
    return " | ".join(found)[-600:]


def stop(node):
    if node.unit().get("ActiveState") not in ("inactive", "failed"):
        node.must("systemctl", "stop", "--", node.s["unit"])
        node.changes.append("stopped %s" % node.s["unit"])
    node.run("systemctl", "reset-failed", "--", node.s["unit"])


def discard(node, why):
    stop(node)
    node.record.forget()
    node.remove_data()
    node.changes.append(why)


def start(node, verb="start"):
    node.record.forget()
    node.run("systemctl", "reset-failed", "--", node.s["unit"])
    node.must("systemctl", verb, "--no-block", "--", node.s["unit"])
    node.changes.append("%sed %s" % (verb, node.s["unit"]))
    node.crash_count = None


def ensure_enabled(node):
    state = node.unit()
    if state.get("LoadState") == "masked":
        node.must("systemctl", "unmask", "--quiet", "--", node.s["unit"])
        node.changes.append("unmasked %s" % node.s["unit"])
        state = node.unit()
    if state.get("UnitFileState") != "enabled":
        node.must("systemctl", "enable", "--quiet", "--", node.s["unit"])
        node.changes.append("enabled %s" % node.s["unit"])


def crashing(node, state):
    """True when the unit keeps ending by itself since it was started by us."""
    count = int(state.get("NRestarts") or 0)
    if node.crash_count is None or count < node.crash_count:
        node.crash_count = count
    return state.get("ActiveState") == "failed" or count - node.crash_count >= 3


def wait_healthy(node, seconds=None):
    """Waits until this member serves (a learner: until it follows a leader)."""
    seconds = seconds or node.s["wait"]
    deadline, reason = time.time() + seconds, "not started"
    while True:
        status = node.client.status(node.endpoint)
        if "error" in status:
            reason = status["error"]
        elif status["learner"]:
            if status["leader"]:
                return status
            reason = "the learner has found no leader"
        else:
            reason = node.client.healthy(node.endpoint)
            if not reason and node.unit().get("ActiveState") == "active":
                node.founding.remove()
                return status
        state = node.unit()
        if crashing(node, state):
            failure = last_failure(node.module, node.s["unit"])
            raise KeepsEnding("%s keeps ending: %s" % (node.s["unit"], failure.reason if failure else journal(node) or reason))
        if time.time() >= deadline:
            break
        time.sleep(0.3)
    log = journal(node) if "error" in status else ""
    raise NotYet("etcd is not healthy after %d s: %s%s" % (seconds, reason, " (%s)" % log if log else ""))
