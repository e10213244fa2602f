"""Logs in to a host anew from the control host, and finds out which key its sshd has accepted.

A login alone proves nothing, because a shared connection, an agent or a key from ssh's own configuration may have made
it. So this one shares nothing, and ssh's log names the key. The other keys are offered too, so that a refused one is no
failed login for fail2ban.
"""

import base64
import hashlib
import re
import shlex
import subprocess

from typing import Any, Dict, List

from ansible.plugins.action import ActionBase

OWN_LOGIN = [
    "ControlMaster=no",
    "BatchMode=yes",
    "IdentitiesOnly=yes",
    "IdentityAgent=none",
    "PreferredAuthentications=publickey",
]
LOGIN_SECONDS = 120


def fingerprint(public_key: str) -> str:
    return "SHA256:" + base64.b64encode(
        hashlib.sha256(base64.b64decode(public_key.split()[1])).digest()
    ).decode().rstrip("=")


def accepted_key(log: str) -> str:
    """Returns the fingerprint of the last key that a server has accepted. A jump host's comes earlier."""
    found = re.findall(r"(?m)^debug1: Server accepts key: .*?(SHA256:[A-Za-z0-9+/]+)", log)
    return found[-1] if found else ""


def objection(rotation: Dict[str, Any], proves: str, jump: str, code: int, log: str) -> str:
    """Returns why the rotation cannot go on, or "". A node that logs in with none of the controller's keys does not
    depend on them.
    """
    public_file = rotation["new"]["file"] + ".pub"
    if code != 0:
        said = [line.strip() for line in log.splitlines() if line.strip() and not re.match(r"debug\d: |OpenSSH_", line)]
        if jump and any("Permission denied" in line for line in said):
            return "the jump host %s does not accept the new key: add %s to its authorized keys" % (jump, public_file)
        return "a login with the new key has failed: " + ("; ".join(said[-3:]) or "ssh ended with code %d" % code)
    accepted = accepted_key(log)
    if not accepted:
        return "ssh did not say with which key it has logged in"
    old = [key for key in rotation["old"] if fingerprint(key["public"]) == accepted]
    if not old:
        return ""
    if proves == "new_works":
        return (
            "sshd does not accept the new key, so the old one stays: authorize %s in the same way as the old key"
            % public_file
        )
    return (
        "sshd still accepts the old key %s, which no AuthorizedKeysFile holds: remove it where sshd gets it from"
        % accepted
    )


class ActionModule(ActionBase):  # type: ignore[misc]
    _VALID_ARGS = frozenset(("rotation", "proves"))

    def run(self, tmp: Any = None, task_vars: Any = None) -> Dict[str, Any]:
        result: Dict[str, Any] = dict(super().run(tmp, task_vars), changed=False)
        rotation, proves = self._task.args["rotation"], self._task.args["proves"]
        first = [key["file"] for key in rotation["old"] if key["retires"] and proves == "old_refused"]
        if proves == "old_refused" and not first:
            return result
        jump = rotation["jumps"].get(task_vars["inventory_hostname"], {})
        command = self.ssh_command(first + [rotation["new"]["file"]], OWN_LOGIN + ([jump["option"]] if jump else []))
        try:
            done = subprocess.run(
                command, stdin=subprocess.DEVNULL, capture_output=True, timeout=LOGIN_SECONDS, check=False
            )
        except subprocess.TimeoutExpired:
            return dict(result, failed=True, msg="a login with the new key did not end within %d s" % LOGIN_SECONDS)
        message = objection(
            rotation, proves, jump.get("host", ""), done.returncode, done.stderr.decode(errors="replace")
        )
        return dict(result, failed=True, msg=message) if message else result

    def ssh_command(self, keys: List[str], options: List[str]) -> List[str]:
        """Of two values for -o the first one wins, and for -S and -v the last."""
        setting = self._connection.get_option
        words = [setting("ssh_executable"), "-T"]
        for key in keys:
            words += ["-i", key]
        for option in options + ["ConnectTimeout=%s" % setting("timeout"), "Port=%s" % (setting("port") or 22)]:
            words += ["-o", option]
        if setting("remote_user"):
            words += ["-l", setting("remote_user")]
        for name in ("ssh_args", "ssh_common_args", "ssh_extra_args"):
            words += shlex.split(setting(name) or "")
        return [str(word) for word in words + ["-S", "none", "-v", "--", setting("host"), "true"]]
