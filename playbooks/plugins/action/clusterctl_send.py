"""Files of the control host go to a module on a node, which says first which of them it lacks.

The module `to` gets `files`, a list of {name, size}, beside `options`. When its result names some in `missing`, they
are copied to the node, and the module runs again with `copies`: {name: path of the copy}, which it may move away.
"""

import os

from typing import Any, Dict, List, Optional

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):  # type: ignore[misc]
    TRANSFERS_FILES = False
    _VALID_ARGS = frozenset(("to", "files", "options"))

    def run(self, tmp: Any = None, task_vars: Optional[Dict[str, Any]] = None) -> Dict[str, Any]:
        result: Dict[str, Any] = super().run(tmp, task_vars)
        paths: List[str] = self._task.args.get("files") or []
        given = dict(self._task.args.get("options") or {}, files=[self.described(path) for path in paths])
        module = self._task.args["to"]
        result.update(self._execute_module(module, module_args=given, task_vars=task_vars))
        missing = result.get("missing") or []
        if result.get("failed") or not missing:
            return result
        if self._task.check_mode:
            return dict(result, changed=True)
        copies = {os.path.basename(path): self.send(path) for path in paths if os.path.basename(path) in missing}
        result.update(self._execute_module(module, module_args=dict(given, copies=copies), task_vars=task_vars))
        return result

    @staticmethod
    def described(path: str) -> Dict[str, Any]:
        try:
            return {"name": os.path.basename(path), "size": os.path.getsize(path)}
        except OSError as error:
            raise AnsibleActionFail("%s: %s" % (path, error.strerror)) from error

    def send(self, path: str) -> str:
        """The path of the copy.

        It goes through sftp: our usual way reads a whole file into memory, and archives of images are gigabytes.
        """
        shell = self._connection._shell  # pylint: disable=protected-access
        if not shell.tmpdir:
            self._make_tmp_path()  # removed when the task ends
        copy: str = shell.join_path(shell.tmpdir, os.path.basename(path))
        option = "ssh_transfer_method"
        try:
            usual = self._connection.get_option(option)
            self._connection.set_option(option, "smart")
        except KeyError:  # not a connection by OpenSSH
            option = ""
        try:
            self._transfer_file(path, copy)
        finally:
            if option:
                self._connection.set_option(option, usual)
        return copy
