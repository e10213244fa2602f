"""Units of systemd: stopped, started, and restarted when what they were started with is not what is there now."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from ansible.module_utils.clusterctl_journal import why_it_failed
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_systemd import Record, replaced, show_all


class Units(object):
    def __init__(self, module, names, settle):
        self.module = module
        self.names = names
        self.states = {}  # What systemd showed of all units. It is asked again after each command, change of files or wait.
        self.check = module.check_mode
        self.settle = settle
        self.changes = []
        self.started = []
        self.restarted = []
        self.forgotten = set()  # In check mode the records stay, and this tells which restarts would be due.
        self.spared = set()  # These units need no restart although their records name other files.
        self.settling = []  # (name, digest, what systemd showed, when it began): started now, to be looked at once more

    def systemctl(self, *arguments):
        self.states = {}
        return self.module.run_command(["systemctl"] + list(arguments))

    def must(self, *arguments):
        code, _out, error = self.systemctl(*arguments)
        if code != 0:
            raise Problem("systemctl %s: %s" % (" ".join(arguments), error.strip() or "exit code %d" % code))

    def show(self, name):
        if not self.states:
            self.read_states()
        return self.states[name]

    def read_states(self) -> None:
        states, error = show_all(self.module, self.names) if self.names else ({}, None)
        if error is not None:
            raise Problem("systemctl show %s: %s" % (" ".join(self.names), error))
        self.states = states

    def forget(self, name):
        self.forgotten.add(name)
        if not self.check:
            Record(name).forget()

    def spare(self, names: set) -> None:
        self.forgotten -= names
        self.spared |= names

    def remember(self, name, digest):
        if not self.check:
            Record(name).remember(digest, self.show(name))

    def stop(self, unit):
        name, now = unit["name"], self.show(unit["name"])
        if unit["state"] == "stopped":
            if now.get("ActiveState") not in ("inactive", "failed"):
                self.changes.append("stopped %s" % name)
                if not self.check:
                    self.must("stop", "--", name)
            if not self.check and self.show(name).get("ActiveState") == "failed":
                self.systemctl("reset-failed", "--", name)
            self.forget(name)
        if unit["enabled"] is False and now.get("UnitFileState") in ("enabled", "enabled-runtime"):
            self.changes.append("disabled %s" % name)
            if not self.check:
                self.must("disable", "--quiet", "--", name)

    def enable_before_reload(self, names: list) -> None:
        """Enables units without a reload of their own. systemd shows the new state only after the caller's reload."""
        self.changes += ["enabled %s" % name for name in names]
        self.must("enable", "--quiet", "--no-reload", "--", *names)

    def unmask(self, name: str) -> None:
        if self.show(name).get("LoadState") == "masked":
            self.changes.append("unmasked %s" % name)
            if not self.check:
                self.must("unmask", "--quiet", "--", name)

    def start(self, unit, digest, newest):
        name = unit["name"]
        now = self.show(name)
        if now.get("LoadState") == "not-found":
            if self.check:
                self.changes.append("started %s" % name)
                return
            raise Problem("there is no unit %s" % name)
        self.unmask(name)
        if unit["enabled"] and now.get("UnitFileState") in ("disabled", "enabled-runtime", "masked", "linked"):
            self.changes.append("enabled %s" % name)
            if not self.check:
                self.must("enable", "--quiet", "--", name)
        active = now.get("ActiveState") in ("active", "reloading")
        if unit["state"] is None and not active:
            return
        outdated = name in self.forgotten or (name not in self.spared and Record(name).outdated(now, digest, newest))
        stale = unit["restart"] and (outdated or (unit.get("program") and replaced(now)))
        if active and not stale:
            if unit["restart"]:
                self.remember(name, digest)
            return
        verb = "restart" if active else "start"
        self.changes.append("%sed %s" % (verb, name))
        (self.restarted if active else self.started).append(name)
        if self.check:
            return
        if now.get("ActiveState") != "inactive" or now.get("InvocationID"):  # A unit that has never run has no failures.
            self.systemctl("reset-failed", "--", name)
        began = time.time()
        # A unit that systemd is about to start again by itself ("activating (auto-restart)") needs a restart, too.
        verb = "restart" if now.get("ActiveState") == "activating" else verb
        code, _out, error = self.systemctl(verb, "--", name)
        after = self.show(name)
        if code != 0 or after.get("ActiveState") not in ("active", "reloading"):
            raise Problem("%s did not start: %s" % (name, self.reason(name, began) or error.strip()))
        if after.get("Type") == "notify" or name.endswith(".socket"):  # It has reported that it is ready, or it has no program.
            self.remember(name, digest)
        else:
            self.settling.append((name, digest, after, began))

    def settle_all(self):
        """Waits once for all started units. A program that has ended meanwhile is inactive or has been restarted."""
        if self.settling and self.settle:
            time.sleep(self.settle)
            self.read_states()
        for name, _digest, first, began in self.settling:
            now = self.show(name)
            if now.get("ActiveState") not in ("active", "reloading") or now.get("NRestarts") != first.get("NRestarts"):
                raise Problem("%s did not start: %s" % (name, self.reason(name, began)))
        for name, digest, _first, _began in self.settling:
            self.remember(name, digest)

    def reason(self, name, began):
        return why_it_failed(self.module, name, began)
