"""Copies the file `src` from a node to `dest` on the control host, where only its owner can read it.

Ansible's `fetch` holds a whole file in memory when it needs `become`. This action reads it in pieces, and compares the digests of both sides.
"""

import base64
import binascii
import contextlib
import hashlib
import os
import shlex

from typing import Any, BinaryIO, Dict, Optional

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

PIECE_MIB = 8
MARK = "clusterctl-answer:"  # A login script may print other text before the answer.


class ActionModule(ActionBase):  # type: ignore[misc]
    TRANSFERS_FILES = False
    _VALID_ARGS = frozenset(("src", "dest"))

    def run(self, tmp: Any = None, task_vars: Optional[Dict[str, Any]] = None) -> Dict[str, Any]:
        result: Dict[str, Any] = super().run(tmp, task_vars)
        source, target = str(self._task.args["src"]), os.path.expanduser(str(self._task.args["dest"]))
        if self._task.check_mode:
            return dict(result, skipped=True, msg="nothing is copied in check mode")
        partial = target + ".part"
        try:
            os.makedirs(os.path.dirname(target) or ".", 0o700, exist_ok=True)
            with os.fdopen(os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, 0o600), "wb") as out:
                self.copy(source, out)
            os.replace(partial, target)
        except OSError as error:
            raise AnsibleActionFail("cannot write %s on the control host: %s" % (target, error.strerror)) from None
        finally:
            with contextlib.suppress(OSError):
                os.unlink(partial)
        return dict(result, changed=False, dest=target, size=os.path.getsize(target))

    def copy(self, source: str, out: BinaryIO) -> None:
        wanted = self.answer("sha256sum <%s" % shlex.quote(source), source)[:64]
        digest, done, piece = hashlib.sha256(), 0, b""
        while done == 0 or len(piece) == PIECE_MIB << 20:
            text = self.answer("dd if=%s bs=1M skip=%d count=%d status=none | base64 -w0" % (shlex.quote(source), done, PIECE_MIB), source)
            try:
                piece = base64.b64decode(text)
            except binascii.Error:
                break
            digest.update(piece)
            out.write(piece)
            done += PIECE_MIB
        if digest.hexdigest() != wanted:
            raise AnsibleActionFail("%s has changed while it was copied, or the copy is damaged: try again" % source)

    def answer(self, command: str, source: str) -> str:
        """Returns the one line that the command prints. With a terminal, errors arrive on standard output, too."""
        done = self._low_level_execute_command("printf %s && %s && echo" % (MARK, command))
        line = str(done["stdout"]).partition(MARK)[2].partition("\n")[0].strip()
        if done["rc"] != 0:
            raise AnsibleActionFail("cannot read %s on the node (exit code %d)" % (source, done["rc"]))
        return line
