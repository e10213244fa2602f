"""Moves a file that only root may read from a node to the control host, or copies one the other way.

    clusterctl_fetch: {src: PATH ON THE NODE, dest: PATH HERE}   # removes src, also after a failure, unless `keep` is
    true
    clusterctl_fetch: {src: PATH HERE, to_node: true}            # returns `path`; the module that reads that file
    removes it

Both return `size` and `sha256`, which was computed on both sides. The file travels in pieces through the module of the
same name. So it is never in memory as a whole, the login user cannot read it, and no sftp is needed.
"""

import base64
import contextlib
import hashlib
import os

from typing import Any, Dict, Optional

from ansible.errors import AnsibleActionFail, AnsibleError
from ansible.plugins.action import ActionBase

PIECE = 8 << 20


class ActionModule(ActionBase):  # type: ignore[misc]
    TRANSFERS_FILES = False
    _VALID_ARGS = frozenset(("src", "dest", "keep", "to_node"))
    _supports_check_mode = False
    variables: Optional[Dict[str, Any]] = None

    def run(self, tmp: Any = None, task_vars: Optional[Dict[str, Any]] = None) -> Dict[str, Any]:
        result: Dict[str, Any] = super().run(tmp, task_vars)
        self.variables, args = task_vars, self._task.args
        try:
            return dict(
                result,
                changed=False,
                **(self.send(args["src"]) if args.get("to_node") else self.take(args["src"], args["dest"]))
            )
        except OSError as error:
            raise AnsibleActionFail(
                "%s on the control host: %s" % (error.filename or args.get("dest"), error.strerror)
            ) from error

    def on_node(self, op: str, path: str, **more: Any) -> Dict[str, Any]:
        answer: Dict[str, Any] = self._execute_module(
            "clusterctl_fetch", module_args=dict(more, op=op, path=path), task_vars=self.variables
        )
        if answer.get("failed"):
            # The output of a module that was cut off would hold a piece of the file, so it is not passed on.
            raise AnsibleActionFail(str(answer.get("msg", "the transfer has failed"))[:300])
        return answer

    def remove_quietly(self, path: str) -> None:
        with contextlib.suppress(AnsibleError):
            self.on_node("remove", path)

    def take(self, source: str, target: str) -> Dict[str, Any]:
        keep, part = self._task.args.get("keep"), target + ".part"
        try:
            os.makedirs(os.path.dirname(target), 0o700, exist_ok=True)
            proof = self.download(source, part)
            os.rename(part, target)
        except BaseException:
            with contextlib.suppress(OSError):
                os.unlink(part)
            if not keep:
                self.remove_quietly(source)
            raise
        if not keep:
            self.on_node("remove", source)
        return proof

    def download(self, source: str, part: str) -> Dict[str, Any]:
        there, digest = self.on_node("measure", source), hashlib.sha256()
        with open(os.open(part, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, 0o600), "wb") as handle:
            for offset in range(0, there["size"], PIECE):
                piece = base64.b64decode(self.on_node("read", source, offset=offset, size=PIECE)["data"])
                digest.update(piece)
                handle.write(piece)
        return self.proven(source, there, digest.hexdigest())

    def send(self, source: str) -> Dict[str, Any]:
        digest = hashlib.sha256()
        with open(source, "rb") as handle:
            path = self.on_node("create", os.path.basename(source))["file"]
            try:
                for piece in iter(lambda: handle.read(PIECE), b""):
                    digest.update(piece)
                    self.on_node("append", path, data=base64.b64encode(piece).decode())
                return dict(self.proven(source, self.on_node("measure", path), digest.hexdigest()), path=path)
            except BaseException:
                self.remove_quietly(path)
                raise

    @staticmethod
    def proven(source: str, there: Dict[str, Any], sha256: str) -> Dict[str, Any]:
        if there["sha256"] != sha256:
            raise AnsibleActionFail("the copy of %s differs from the original; try again" % source)
        return {"size": there["size"], "sha256": sha256}
