"""Finds, reads and replaces the files of authorized keys that sshd reads for a login."""

import contextlib
import os
import pwd
import re
import shlex
import stat
import tempfile

from typing import Any, List, Optional

from ansible.module_utils.clusterctl_problem import Problem

DEFAULT_FILES = ".ssh/authorized_keys .ssh/authorized_keys2"
# `cluster join` notes here which key `cluster leave` has to remove.
MEMBERSHIP = "/etc/clusterctl/joined.json"
OPTIONS = r'(?:[^\s"#]|"(?:\\"|[^"])*")(?:[^\s"]|"(?:\\"|[^"])*")*[ \t]+'


def options_of(line: str, key: str) -> Optional[str]:
    """Returns what precedes the key if the line lets that key log in.

    A key in a comment, in an option or as an authority does not.
    """
    found = re.match(r"[ \t]*(%s)?%s(?:\s|$)" % (OPTIONS, r"[ \t]+".join(map(re.escape, key.split()))), line)
    if not found:
        return None
    options = found.group(1) or ""
    return None if "cert-authority" in re.split(r"[,\s]", re.sub(r'"(?:\\"|[^"])*"', "", options).lower()) else options


def lines_of(text: str) -> List[str]:
    return re.findall(r"[^\n]*\n|[^\n]+", text)


def holds(text: str, key: str) -> bool:
    return any(options_of(line, key) is not None for line in lines_of(text))


def read(path: str) -> str:
    with open(path, encoding="latin-1", newline="") as file:
        return file.read()


def replace(path: str, text: str) -> None:
    """sshd sees the whole old or the whole new file, with the same owner, mode, ACL and SELinux label."""
    before = os.stat(path)
    descriptor, draft = tempfile.mkstemp(prefix=".clusterctl-", dir=os.path.dirname(path))
    try:
        with open(descriptor, "w", encoding="latin-1", newline="") as file:
            file.write(text)
            file.flush()
            os.fchown(descriptor, before.st_uid, before.st_gid)
            os.fchmod(descriptor, stat.S_IMODE(before.st_mode))
            with contextlib.suppress(OSError):
                for name in os.listxattr(path):
                    os.setxattr(descriptor, name, os.getxattr(path, name))
            os.fsync(descriptor)
        os.rename(draft, path)
    except OSError as error:
        os.unlink(draft)
        error.filename = path
        raise
    folder = os.open(os.path.dirname(path), os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def this_connection() -> List[str]:
    """Returns the addresses and ports of this login. sudo hides them, so they come from the nearest parent that has
    them.
    """
    process = str(os.getpid())
    with contextlib.suppress(OSError):
        while process != "0":
            found = re.search(r"(?:^|\0)SSH_CONNECTION=([^\0]*)", read("/proc/%s/environ" % process))
            if found and len(found.group(1).split()) == 4:
                return found.group(1).split()
            process = read("/proc/%s/stat" % process).rpartition(")")[2].split()[1]
    return ["127.0.0.1", "0", "127.0.0.1", "22"]


def paths_in(setting: str, account: Any) -> List[str]:
    tokens = {"%": "%", "h": account.pw_dir, "u": account.pw_name, "U": str(account.pw_uid)}
    names = [
        re.sub(r"%(.)", lambda token: tokens.get(str(token.group(1)), ""), name)
        for name in shlex.split(setting)
        if name != "none"
    ]
    return sorted({os.path.realpath(os.path.join(account.pw_dir, re.sub(r"^~/", "", name))) for name in names})


def sshd_settings(module: Any, user: str) -> str:
    """Returns the settings for this user's login, also where a Match block decides them."""
    client, _, server, port = this_connection()
    sshd = module.get_bin_path("sshd")
    return (
        module.run_command(
            [sshd, "-T", "-C", "user=%s,host=%s,addr=%s,laddr=%s,lport=%s" % (user, client, client, server, port)]
        )[1]
        if sshd
        else ""
    )


def key_files(module: Any, user: str) -> List[str]:
    try:
        account = pwd.getpwnam(user)
    except KeyError as error:
        raise Problem("there is no user %s" % user) from error
    found = re.search(r"(?mi)^authorizedkeysfile (.*)$", sshd_settings(module, user))
    return [path for path in paths_in(found.group(1) if found else DEFAULT_FILES, account) if os.path.isfile(path)]
