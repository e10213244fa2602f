"""Gives a member that runs from the release archive the user and the unit that a package would have brought."""

import contextlib
import grp
import os
import pwd

from typing import Any

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.etcd_config import header
from ansible.module_utils.etcd_own_programs import own_program

UNIT_FOLDERS = (
    "/etc/systemd/system",
    "/usr/local/lib/systemd/system",
    "/usr/lib/systemd/system",
    "/lib/systemd/system",
)
USER_COMMENT = "etcd of clusterctl"  # The cleanup recognises our user by this text.
USER_HOME = "/var/lib/etcd"
PACKAGED_ETCD = "/usr/bin/etcd"
UNIT = (
    "%s\n[Unit]\nDescription=etcd\n\n[Service]\nExecStart=%s --config-file"
    " %s\n\n[Install]\nWantedBy=multi-user.target\n"
)


def find(lookup: Any, name: str) -> Any:
    try:
        return lookup(name)
    except KeyError:
        return None


def add_user(node: Any) -> None:
    user = node.s["user"]
    if find(pwd.getpwnam, user):
        return
    # userdel removes a user's primary group, so an existing group does not become that.
    groups = ["--no-user-group", "--groups", user] if find(grp.getgrnam, user) else ["--user-group"]
    node.must(
        "useradd",
        "--system",
        *groups,
        "--comment",
        USER_COMMENT,
        "--no-create-home",
        "--home-dir",
        USER_HOME,
        "--shell",
        "/usr/sbin/nologin",
        user
    )
    node.changes.append("made the user " + user)


def add_unit(node: Any) -> None:
    """The member's settings are in a drop-in, so any existing unit will do."""
    if any(os.path.isfile(os.path.join(folder, node.s["unit"])) for folder in UNIT_FOLDERS):
        return
    node.files.file(
        {
            "path": os.path.join(UNIT_FOLDERS[0], node.s["unit"]),
            "content": UNIT % (header(node), own_program("etcd"), node.s["config"]),
            "mode": "0644",
            "owner": "root",
            "group": "root",
            "in_place": False,
            "restart": False,
        }
    )
    if not node.files.check:
        node.must("systemctl", "daemon-reload")


def remove_user_and_unit(node: Any) -> None:
    """Removes only what the functions above have made.

    The user stays if a package of etcd has been installed since, or if it runs a process.
    """
    unit, user = os.path.join(UNIT_FOLDERS[0], node.s["unit"]), node.s["user"]
    if read_text(unit).startswith(header(node)):
        node.files.absent(unit)
    account = find(pwd.getpwnam, user)
    if (
        not account
        or account.pw_gecos != USER_COMMENT
        or os.path.exists(PACKAGED_ETCD)
        or node.run("userdel", user)[0] != 0
    ):
        return
    node.changes.append("removed the user " + user)
    if os.path.realpath(USER_HOME) not in node.files.before.first.get("folders", {}):
        with contextlib.suppress(OSError):  # It may hold other files, or be a mount point.
            os.rmdir(USER_HOME)
