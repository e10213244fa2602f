#!/usr/bin/python
"""Ends the management of a machine. It is one module, because no second one could log in."""

DOCUMENTATION = r"""
module: base_release
short_description: Remove the controller's access and its blocks on updates
description:
  - Changes no service. Fails before any change if nobody else could become root afterwards.
  - Returns C(notices) for the job, and sets the facts of the run unless in check mode.
options:
  user: {type: str, default: "", description: The controller's account. Empty means the one that has logged in.}
  own_keys: {type: list, elements: str, default: [], description: The public keys that the controller has made.}
  controller: {type: str, default: "", description: "The controller's id, which ends the lines that it has written."}
  previewing: {type: bool, default: false, description: "In check mode, the notices say what would go and stay."}
author: [clusterctl]
"""

import glob
import os
import shutil
import signal

from typing import Any, Dict, List

from ansible.module_utils.base_access import Access
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_before import FOLDER, Before, has_traces
from ansible.module_utils.clusterctl_blocks import lines_of_block
from ansible.module_utils.clusterctl_key_files import MEMBERSHIP, replace
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.clusterctl_unattended import BLACKLIST, NEEDRESTART, NO_REBOOTS

ARGUMENTS = {
    "user": {"type": "str", "default": ""},
    "own_keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
    "controller": {"type": "str", "default": ""},
    "previewing": {"type": "bool", "default": False},
}
ONLY_FOR_THE_CONTROLLER = [
    MEMBERSHIP,
    "/var/cache/clusterctl-former-packages",
    "/var/lib/apt/periodic/clusterctl-update",
    "/var/lib/clusterctl-gate",
    "/run/clusterctl-gate",
    FOLDER + "/host.json",
    FOLDER + "/sources.json",
]
# Each of these keeps the node from an address or a load balancer, also after a reboot.
ASIDE = [FOLDER + "/*-aside", "/var/lib/clusterctl-*.aside"]
# These show that clusterctl has set up something on an adopted machine, or keeps files of the operator.
SET_UP = [
    "/etc/clusterctl-*/*",
    "/etc/systemd/system/clusterctl-*",
    "/etc/systemd/system/*.service.d/clusterctl*",
    FOLDER + "/firewall.json",
    FOLDER + "/services/*.json",
    FOLDER + "/before/*",
    FOLDER + "/*-backup*/*",
    FOLDER + "/docker-packages/*",
]


def notice(code: str, message: str, hint: str = "") -> Dict[str, Any]:
    return {"service": "base", "code": code, "message": message, "hint": hint, "once": True}


def has_hosts_block() -> bool:
    return any(lines_of_block(read_text("/etc/hosts"), "hosts"))


def needs_records() -> bool:
    """The services that clusterctl has set up use their folder, and a later adoption must know what was there before
    them.
    """
    before = Before()
    has_installed = not before.last.get("adopted") and (bool(before.commissions) or has_traces())
    return before.is_damaged or has_installed or has_hosts_block() or any(map(glob.glob, SET_UP))


def remove(path: str) -> None:
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path)
    elif os.path.lexists(path):
        os.unlink(path)


class Release:
    """The constructor decides everything, and changes nothing."""

    def __init__(self, module: Any) -> None:
        self.module = module
        self.access = access = Access(
            module,
            module.params["user"] or os.environ.get("SUDO_USER", "root"),
            module.params["own_keys"],
            module.params["controller"],
        )
        self.key_files = access.files_without_own_keys()
        self.blocks = [path for path in (BLACKLIST, NO_REBOOTS, NEEDRESTART) if os.path.exists(path)]
        self.loses_sudo_rule = access.wrote_sudo_rule() and not (access.made_account() and access.has_other_login())
        self.loses_account = self.loses_sudo_rule and access.made_account() and not access.has_other_files()
        self.keeps_records = needs_records()

    def check(self) -> None:
        if any(map(glob.glob, ASIDE)):
            raise Problem(
                "the node would stay out of its load balancer or virtual address for good: run `clusterctl node"
                " activate NODE`, or `clusterctl node maintenance enter NODE` and `exit` if it is active"
            )
        if (self.key_files or self.loses_sudo_rule) and not self.access.owner_can_become_root(self.loses_sudo_rule):
            raise Problem(
                "nobody could become root after the release: give root, or an account with a sudo rule of its own, your"
                " SSH key or a password"
            )

    def warnings(self) -> List[Dict[str, Any]]:
        access = self.access
        if access.made_account() and not self.loses_account:
            why = (
                "stays, because %s holds other files" % access.home
                if self.loses_sudo_rule
                else "keeps its sudo rule for its other keys or its password"
            )
            return [notice("account_kept", "the account %s %s" % (access.user, why), "remove it if nobody needs it")]
        if os.path.exists(access.sudo_file) and not self.loses_sudo_rule:
            return [
                notice(
                    "account_kept",
                    "%s stays, because somebody has edited it" % access.sudo_file,
                    "remove it if nobody needs it",
                )
            ]
        return []

    def preview(self) -> List[Dict[str, Any]]:
        user = self.access.user
        goes = [
            ("the account " + user, self.loses_account),
            ("the sudo rule for " + user, self.loses_sudo_rule),
            ("the controller's SSH key", bool(self.key_files)),
            ("the blocks on unattended upgrades, which may then restart Docker", bool(self.blocks)),
        ]
        stays = [
            ("the account " + user, not self.loses_account),
            ("your own key, with which the controller logs in", not self.key_files),
            ("the names in /etc/hosts", has_hosts_block()),
            (FOLDER, self.keeps_records),
        ]
        lists = [
            (verb, [what for what, applies in rows if applies]) for verb, rows in (("removes", goes), ("keeps", stays))
        ]
        return [
            notice("would_release", "the release %s %s" % (verb, "; ".join(items))) for verb, items in lists if items
        ]

    def carry_out(self) -> List[str]:
        """Returns what could not be removed after the key.

        That is no failure, because the job cannot be repeated any more.
        """
        for number in (signal.SIGHUP, signal.SIGPIPE):
            signal.signal(number, signal.SIG_IGN)
        for path in self.blocks:
            remove(path)
        for path, text in self.key_files.items():
            replace(path, text)
        paths = (
            ([self.access.sudo_file] if self.loses_sudo_rule else [])
            + ONLY_FOR_THE_CONTROLLER
            + ([] if self.keeps_records else [FOLDER])
        )
        errors = []
        if self.loses_account:
            # Without --force, userdel refuses because of this very login.
            code, _, error = self.module.run_command(
                [self.module.get_bin_path("userdel") or "userdel", "--force", self.access.user]
            )
            errors += [error.strip()] if code else []
            paths += [] if code else [self.access.home]
        for path in paths:
            try:
                remove(path)
            except OSError as failure:
                errors.append(in_words(failure))
        self.module.run_command(["sync", "--file-system", "/etc", "/var/lib", "/home"])
        return errors


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    os.chdir("/")  # The login's folder may be removed.
    try:
        release = Release(module)
        release.check()
        notices = release.warnings()
        if module.check_mode:
            module.exit_json(changed=False, notices=release.preview() + notices if module.params["previewing"] else [])
        notices += [notice("release_incomplete", error, "remove that by hand") for error in release.carry_out()]
        # A cancel may end the run before its next task, so the module itself reports.
        module.exit_json(
            changed=True, notices=notices, ansible_facts={"clusterctl_report": {"v": 1}, "clusterctl_warnings": notices}
        )
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error))


if __name__ == "__main__":
    main()
