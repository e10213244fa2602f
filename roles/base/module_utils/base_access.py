"""Tells the controller's access to a machine from that of its owner. packaging/first-contact and `cluster join` make
the former.
"""

import filecmp
import os
import pwd
import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_key_files import holds, key_files, lines_of, read, sshd_settings
from ansible.module_utils.clusterctl_machine import read_text

# A key with a forced command opens no shell, and that of another controller is of no use to a person.
NO_LOGIN = re.compile(r'(^|,)command="|\sclusterctl(-[0-9A-Za-z]+)?$')


def has_password(user: str) -> bool:
    return bool(re.search(r"(?m)^%s:[^!*:]" % re.escape(user), read_text("/etc/shadow")))


class Access:
    """The access of one controller through the account `user`."""

    def __init__(self, module: Any, user: str, own_keys: List[str], controller: str) -> None:
        self.module, self.user, self.own_keys, self.controller = module, user, own_keys, controller
        self.sudo_file = "/etc/sudoers.d/clusterctl-" + user.replace(".", "_")
        self.home = "/home/" + user

    def is_own_line(self, line: str) -> bool:
        """A line with the operator's key counts only if clusterctl has written it."""
        return any(holds(line, key) for key in self.own_keys) or line.rstrip().endswith(
            " clusterctl-" + self.controller
        )

    def files_without_own_keys(self) -> Dict[str, str]:
        found = {path: lines_of(read(path)) for path in key_files(self.module, self.user)}
        return {
            path: "".join(line for line in lines if not self.is_own_line(line))
            for path, lines in found.items()
            if any(map(self.is_own_line, lines))
        }

    def other_keys(self, user: str) -> List[str]:
        lines = [line.strip() for path in key_files(self.module, user) for line in lines_of(read(path))]
        return [line for line in lines if line and not line.startswith("#") and not self.is_own_line(line)]

    def wrote_sudo_rule(self) -> bool:
        return bool(
            re.fullmatch(
                r"# Written by clusterctl .*\n%s ALL=\(ALL:ALL\) NOPASSWD: ALL\n" % re.escape(self.user),
                read_text(self.sudo_file),
            )
        )

    def made_account(self) -> bool:
        account = pwd.getpwnam(self.user)
        return (
            account.pw_uid != 0
            and (account.pw_gecos, account.pw_dir) == ("clusterctl", self.home)
            and self.wrote_sudo_rule()
        )

    def has_other_login(self) -> bool:
        return has_password(self.user) or bool(self.other_keys(self.user))

    def is_as_in_skel(self, name: str) -> bool:
        same, _, _ = filecmp.cmpfiles(self.home, "/etc/skel", [name], shallow=False)
        return bool(same)

    def has_other_files(self) -> bool:
        """useradd, Ansible and the login itself make the files that do not count."""
        usual = {".ssh", ".ssh/authorized_keys", ".sudo_as_admin_successful"}
        for folder, folders, names in os.walk(self.home):
            names += [one for one in folders if os.path.islink(os.path.join(folder, one))]
            for name in (os.path.relpath(os.path.join(folder, one), self.home) for one in names):
                if name not in usual and not name.startswith((".ansible/", ".cache/")) and not self.is_as_in_skel(name):
                    return True
        return False

    def owner_can_become_root(self, loses_sudo_rule: bool) -> bool:
        """A password counts, because it works at the console.

        Accounts from a directory cannot be listed, so they are taken on trust.
        """
        if re.search(
            r"(?m)^passwd:[^#\n]*\b(ldap|winbind|nis|oslogin|aad)\b", read_text("/etc/nsswitch.conf")
        ) or os.path.exists("/etc/sssd/sssd.conf"):
            return True
        people = (one for one in pwd.getpwall() if not one.pw_shell.endswith(("/nologin", "/false", "/sync")))
        return any(
            self.can_log_in(one) and (one.pw_uid == 0 or self.may_use_sudo(one.pw_name, loses_sudo_rule))
            for one in people
        )

    def can_log_in(self, account: Any) -> bool:
        if has_password(account.pw_name):
            return True
        settings = sshd_settings(self.module, account.pw_name)
        if account.pw_uid == 0 and re.search(r"(?mi)^permitrootlogin (no|forced-commands-only)$", settings):
            return False
        has_keys_elsewhere = re.search(r"(?mi)^(authorizedkeyscommand|trustedusercakeys) (?!none$)", settings)
        return bool(has_keys_elsewhere) or any(not NO_LOGIN.search(line) for line in self.other_keys(account.pw_name))

    def may_use_sudo(self, user: str, loses_sudo_rule: bool) -> bool:
        sudo = self.module.get_bin_path("sudo")
        listed = self.module.run_command([sudo, "-n", "-l", "-U", user])[1] if sudo else ""
        rules = [
            rule
            for rule in re.findall(r"(?m)^\s+\((?:ALL|root)\b.*\bALL$", listed)
            if "NOPASSWD" in rule or has_password(user)
        ]
        return len(rules) > int(loses_sudo_rule and user == self.user)
