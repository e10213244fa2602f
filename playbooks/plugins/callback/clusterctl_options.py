"""Refuses the options of ansible-playbook that our playbooks cannot honour, and an empty inventory.

Other playbooks are left alone.
"""

import pathlib
import sys

from typing import Any

from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
name: clusterctl_options
type: aggregate
short_description: Refuses --check, --tags and an empty inventory for the playbooks of clusterctl
description:
  - Ends the run with one line that names the alternative.
"""

PLAYBOOKS = pathlib.Path(__file__).resolve().parents[2]
READ_ONLY = ("check.yml", "look.yml", "observe.yml", "show.yml", "verify.yml")
ONLY_PARSED = "load_site_steps.yml"
EVERY_TASK = {"all", "untagged"}
BAD_OPTIONS = 5  # Ansible's own exit code for them


def refuse(message: str) -> None:
    print("error: " + message, file=sys.stderr, flush=True)
    sys.exit(BAD_OPTIONS)


def is_named_on_command_line(path: pathlib.Path) -> bool:
    """A playbook that imports ours may use tags for its own plays."""
    return any(word.endswith(".yml") and pathlib.Path(word).resolve() == path for word in sys.argv[1:])


def has_hosts(play: Any) -> bool:
    return bool(play.get_variable_manager()._inventory.hosts)  # pylint: disable=protected-access


class CallbackModule(CallbackBase):  # type: ignore[misc]
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "clusterctl_options"
    CALLBACK_NEEDS_ENABLED = False

    def v2_playbook_on_play_start(self, play: Any) -> None:
        path = pathlib.Path(play.get_path().rpartition(":")[0]).resolve()
        if path.parent != PLAYBOOKS:
            return
        if play.check_mode and path.name not in READ_ONLY:
            refuse(
                "%s does not support --check; run check.yml with -e clusterctl_compare=true to see what would change"
                % path.name
            )
        if path.name != ONLY_PARSED and not has_hosts(play):
            refuse("the inventory has no machines; fill in inventory/lab.yml, or name another inventory with -i")
        services = {role.name for role in PLAYBOOKS.parent.glob("roles/*")}
        selects = not EVERY_TASK & set(play.only_tags) or (EVERY_TASK | services) & set(play.skip_tags)
        if selects and is_named_on_command_line(path):
            refuse("""%s has no tags; select services with -e '{"clusterctl_only_services": ["docker"]}'""" % path.name)
