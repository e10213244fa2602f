"""Files that make an engine trust a registry, and its client log in there."""

import base64
import json
import os
import pwd

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem

# The engine reads the folder of a registry at each connection, so no restart is needed.
AUTHORITIES = "/etc/docker/certs.d"
NOTE = "/var/lib/clusterctl-node/services/registry.json"


class Client:
    """What one node knows of one registry. The note says for which address files were written, and which."""

    def __init__(
        self, module: Any, only_look: bool = False, authorities: str = AUTHORITIES, note: str = NOTE, home: str = ""
    ) -> None:
        self.files = Files(module, lambda: None)
        self.files.check = self.files.check or only_look
        self.authorities, self.note = authorities, note
        self.config = os.path.join(home or pwd.getpwuid(0).pw_dir, ".docker", "config.json")

    @property
    def changes(self) -> List[str]:
        """Everything that was done, or would be."""
        return self.files.changes

    def converge(self, settings: Dict[str, str], password: str) -> None:
        """Brings the files in line with the settings.

        The note is written first: what a broken-off run leaves is known.
        """
        address = settings["address"]
        wanted = {"address": address, "authority": bool(settings["authority"]), "login": bool(settings["username"])}
        before = read_note(self.note)
        if before.get("address") and before["address"] != address:
            self.remove()
            before = {}
        if not address:
            return
        kept = self.kept_parts(settings, password)
        wanted.update((part, bool(before.get(part))) for part in kept)
        if not wanted["authority"] and before.get("authority"):
            self.remove_authority(address)
        if not wanted["login"] and before.get("login"):
            self.remove_login(address)
        if before != wanted and not self.files.check:
            # The operator may have the very same files, which are then never written. They must not pass for ours.
            if wanted["authority"] and "authority" not in kept:
                self.files.before.save(os.path.join(self.authorities, address, "ca.crt"))
            if wanted["login"] and "login" not in kept:
                self.files.before.save(self.config, shared=True)
            write_note(self.note, wanted)
        if wanted["authority"] and "authority" not in kept:
            self.write(os.path.join(self.authorities, address, "ca.crt"), settings["authority"].strip() + "\n", "0644")
        if wanted["login"] and "login" not in kept:
            self.write_login(address, settings["username"], password)

    def kept_parts(self, settings: Dict[str, str], password: str) -> List[str]:
        """An adopted node keeps its authority and its login until the operator gives others.

        An authority that the controller made is none.
        """
        if not self.files.before.adoption():
            return []
        has_authority = os.path.exists(os.path.join(self.authorities, settings["address"], "ca.crt"))
        return (["authority"] if has_authority and not settings.get("given_authority") else []) + (
            [] if password else ["login"]
        )

    def was_set_up_for(self, settings: Dict[str, str]) -> bool:
        """Returns whether the engine should be able to reach this registry without an update.

        Call it after `converge`.
        """
        before = read_note(self.note)
        if not before and self.files.before.adoption():
            return False  # The operator may never have meant this node to use the registry.
        applied = before.get("address") == settings["address"] and (
            before.get("authority") or not settings["authority"]
        )
        return bool(settings["address"] and (applied or not self.changes))

    def remove(self) -> None:
        """Takes away what converge has written."""
        before = read_note(self.note)
        if before.get("authority"):
            self.remove_authority(before["address"])
        if before.get("login"):
            self.remove_login(before["address"])
        self.files.absent(self.note)

    def write(self, path: str, content: str, mode: str) -> None:
        """Writes a file of root."""
        self.files.file(
            {
                "path": path,
                "content": content,
                "mode": mode,
                "owner": "root",
                "group": "root",
                "in_place": False,
                "restart": False,
                "shared": path == self.config,
            }
        )

    def remove_authority(self, address: str) -> None:
        """The folder stays while there is something of somebody else in it."""
        folder = os.path.join(self.authorities, address)
        self.files.absent(os.path.join(folder, "ca.crt"))
        if not self.files.check and os.path.isdir(folder) and not os.listdir(folder):
            os.rmdir(folder)

    def read_config(self) -> Dict[str, Any]:
        """Settings of root's engine client, which are the operator's except for one login."""
        text = self.files.read(self.config) or b"{}"
        try:
            found = json.loads(text.decode("utf-8"))
        except ValueError:
            found = None
        if not isinstance(found, dict) or not isinstance(found.get("auths", {}), dict):
            raise Problem("%s is damaged: mend or remove it" % self.config)
        return found

    def write_login(self, address: str, username: str, password: str) -> None:
        """Adds the login, or replaces it."""
        config = self.read_config()
        if config.get("credsStore"):
            raise Problem(
                "%s leaves passwords to the program docker-credential-%s: remove credsStore there, or leave"
                " registry_username empty and log in by hand" % (self.config, config["credsStore"])
            )
        login = base64.b64encode(("%s:%s" % (username, password)).encode("utf-8")).decode("ascii")
        if config.get("auths", {}).get(address) == {"auth": login} and os.stat(self.config).st_mode & 0o077 == 0:
            return
        config.setdefault("auths", {})[address] = {"auth": login}
        if not os.path.isdir(os.path.dirname(self.config)):
            self.files.directory(
                {"path": os.path.dirname(self.config), "mode": "0700", "owner": "root", "group": "root"}
            )
        self.write(self.config, json.dumps(config, indent="\t") + "\n", "0600")

    def remove_login(self, address: str) -> None:
        """Removes the login, and the file if nothing else is in it.

        A login that the operator had for the same address returns.
        """
        saved = self.files.before.originals().get(self.config)
        if saved and self.files.before.is_back(self.config, saved):
            return
        config = self.read_config()
        if address not in config.get("auths", {}):
            return
        original = json.loads(self.files.before.content(saved).decode("utf-8") or "{}")
        del config["auths"][address]
        config["auths"].update((name, login) for name, login in original.get("auths", {}).items() if name == address)
        if config == dict({"auths": {}}, **original):
            self.files.absent(self.config)
        else:
            self.write(self.config, json.dumps(config, indent="\t") + "\n", "0600")
