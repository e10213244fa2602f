"""Asks a BMC or UCS Manager for its machines, and switches those that are nodes. docs/dev/run-contract.md has the
arguments and results.

It works inside Ansible's own process on the control host. So no node is contacted, and the password reaches no file or
command line.
"""

import os
import sys
import traceback

from typing import Any, Dict

from ansible.plugins.action import ActionBase
from ansible.utils.unsafe_proxy import wrap_var

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "lib"))
from clusterctl_bmcs.model import BadArguments
from clusterctl_bmcs.work import perform


class ActionModule(ActionBase):  # type: ignore[misc]
    _VALID_ARGS = frozenset(("bmc", "action", "machines", "wait"))
    _supports_check_mode = False
    _requires_connection = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> Dict[str, Any]:
        result: Dict[str, Any] = dict(super().run(tmp, task_vars), changed=False)
        try:
            # A BMC's text must never be taken for a template.
            return dict(result, **wrap_var(perform(self._task.args)))
        except BadArguments as error:
            return dict(result, failed=True, msg=str(error))
        except Exception as error:  # pylint: disable=broad-except
            # The text of an unforeseen exception could hold the password, so only its place is shown.
            place = traceback.extract_tb(error.__traceback__)[-1]
            return dict(
                result,
                failed=True,
                msg="clusterctl_bmc has a bug: %s in %s, line %s"
                % (type(error).__name__, place.filename, place.lineno),
            )
