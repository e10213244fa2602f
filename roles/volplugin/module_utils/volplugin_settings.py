"""Global settings and policies, brought to volplugin through its interface on this manager."""

import hashlib
import json

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.etcd_data import data_of
from ansible.module_utils.volplugin_layout import DATA
from ansible.module_utils.volplugin_tool import volcli

NOTE = DATA + "/settings.json"


def digest(value: Any) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()


class Settings:
    """A note holds what was uploaded, and what volplugin made of it.

    volplugin fills in defaults and writes some values differently, so its answers cannot be compared with the
    variables. And each upload of a policy leaves a revision behind, so nothing is uploaded twice. The note is for one
    store: another one begins empty.
    """

    def __init__(self, settings: Dict[str, Any], dry: bool = False) -> None:
        self.dry = dry
        self.settings = settings
        store = (data_of(settings["data_dir"]) or {}).get("cluster", 0)
        self.apiserver = "127.0.0.1:%d" % settings["api_port"]
        note = read_note(NOTE)
        self.note = note if note.get("store") == store else {"store": store, "global": "", "policies": {}}

    def silent(self) -> str:
        """ "" when the interface answers, else the reason."""
        worked, text = volcli(self.apiserver, ["global", "get"], seconds=5)
        return "" if worked else text

    def shown(self, policy: str) -> str:
        """Stands for what volplugin has under this name."""
        worked, text = volcli(self.apiserver, ["policy", "get", policy])
        return digest(text) if worked else "missing"

    def changed_policies(self) -> List[str]:
        """Policies that were never uploaded from here, or are not as they were left."""
        left = self.note["policies"]
        return [
            name
            for name, policy in sorted(self.settings["policies"].items())
            if left.get(name) != [digest(policy), self.shown(name)]
        ]

    def was_uploaded(self, name: str) -> bool:
        """Returns whether the policy was uploaded from here as it is wanted now."""
        return bool(self.note["policies"].get(name, [""])[0] == digest(self.settings["policies"][name]))

    def upload(self, title: str, words: List[str], value: Any) -> str:
        worked, text = (True, "") if self.dry else volcli(self.apiserver, words, json.dumps(value))
        if not worked:
            raise Problem("volplugin refuses the %s: %s" % (title, text))
        return "uploaded the %s" % title

    def save(self) -> None:
        if not self.dry:
            write_note(NOTE, self.note)

    def converge(self) -> List[str]:
        """What was uploaded, or would be in a dry run."""
        wait = 0 if self.dry else self.settings["wait"]
        wrong = still_wrong(self.silent, wait)
        if wrong:
            raise Problem("the interface of volplugin does not answer within %d s: %s" % (wait, wrong))
        done = []
        wanted = digest(self.settings["global"])
        if self.note["global"] != wanted:
            done.append(self.upload("global settings", ["global", "upload"], self.settings["global"]))
            self.note["global"] = wanted
            self.save()
        for name in self.changed_policies():
            policy = self.settings["policies"][name]
            done.append(self.upload("policy %s" % name, ["policy", "upload", name], policy))
            self.note["policies"][name] = [digest(policy), self.shown(name)]
            self.save()
        return done
