"""The nodes' gates in the stand-in: the rule of playbooks/shell_plugins/gate.sh, with one file for each machine in
gates/ (README.md).
"""

import contextlib
import fcntl
import json
import os

NONE = {"term": 0, "holder": "-", "controller": "-", "floor": 0, "previous": "-", "released": True}


def passes(seen, term, holder, controller, asked):
    if seen["controller"] == controller:
        return term > seen["term"] or (term, holder) == (seen["term"], seen["holder"])
    return (
        seen["released"]
        or term > max(seen["term"], seen["floor"])
        or asked > seen["floor"]
        or (asked > 0 and seen["previous"] != controller)
    )


class Gates:
    def __init__(self, given, orders):
        self.given, self.folder, self.on = given, os.path.join(orders.folder, "gates"), orders.terms

    @contextlib.contextmanager
    def opened(self, host):
        """Yields the machine's gate under its lock, and stores it if it has changed."""
        os.makedirs(self.folder, exist_ok=True)
        with open(os.open(os.path.join(self.folder, host), os.O_RDWR | os.O_CREAT, 0o644), "r+b", buffering=0) as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            before = json.loads(file.readline() or "null") or NONE
            seen = dict(before)
            yield seen
            if seen != before:
                os.pwrite(file.fileno(), json.dumps(seen).encode() + b"\n", 0)

    def refusal(self, host, inside=lambda: None):
        """Returns why the machine refuses this run, or "" after it has called `inside` before any other run can reach
        the machine.
        """
        words = self.given.hosts.get(host, {}).get("clusterctl_gate", "").split()
        if not words or not self.on:
            inside()
            return ""
        mode, term, holder, controller, asked = words[0], int(words[1]), words[2], words[3], int(words[4])
        with self.opened(host) as seen:
            if not passes(seen, term, holder, controller, asked):
                return (
                    f"the machine serves another controller: its term is {seen['term']}, and that of this controller is"
                    f" {term}"
                )
            if mode == "claim":
                if seen["controller"] != controller:
                    seen.update(previous=seen["controller"], floor=max(seen["floor"], term, asked))
                seen.update(term=term, holder=holder, controller=controller, released=False)
            inside()
        return ""

    def release(self, host):
        with self.opened(host) as seen:
            seen["released"] = True

    def term_to_beat(self, host):
        with self.opened(host) as seen:
            return max(seen["term"], seen["floor"])
