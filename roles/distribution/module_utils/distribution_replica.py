"""Sets up a replica of the registry. `module.params` are those of distribution_node."""

import grp
import json
import os
import pwd
import re

from typing import Any, Dict, List, Optional

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_service import Service, stamp_of

ACCOUNT = "clusterctl-registry"
ETC = "/etc/clusterctl-registry"
KEY, USERS = ETC + "/server.key", ETC + "/htpasswd"
PROGRAM = "/usr/bin/docker-registry"
UNIT, BOOT_UNIT, MOUNT_UNIT = (
    "clusterctl-registry.service",
    "clusterctl-registry-boot.service",
    "srv-clusterctl_images.mount",
)


def must(module: Any, words: List[str], data: Optional[str] = None) -> str:
    code, out, error = module.run_command([module.get_bin_path(words[0], required=True)] + words[1:], data=data)
    if code != 0:
        raise Problem("%s has failed: %s" % (words[0], (error or out).strip()))
    return str(out)


def account_commands(uid: int) -> List[List[str]]:
    """Returns the commands that give the service its group, and a user that nobody can log in as."""
    commands, home = [], "/nonexistent"
    try:
        commands += [["groupmod", "-g", str(uid), ACCOUNT]] if grp.getgrnam(ACCOUNT).gr_gid != uid else []
    except KeyError:
        commands += [["groupadd", "-g", str(uid), ACCOUNT]]
    try:
        user = pwd.getpwnam(ACCOUNT)
    except KeyError:
        return commands + [["useradd", "-u", str(uid), "-g", ACCOUNT, "-d", home, "-M", ACCOUNT]]
    if (user.pw_uid, user.pw_gid, user.pw_dir) != (uid, uid, home):
        commands += [["usermod", "-u", str(uid), "-g", ACCOUNT, "-d", home, ACCOUNT]]
    return commands + (
        [["usermod", "-L", ACCOUNT]] if re.search("(?m)^%s:[^!]" % ACCOUNT, read_text("/etc/shadow")) else []
    )


def request(module: Any) -> str:
    """Returns "" if the key cannot be used. A power cut may have left an empty file."""
    code, out, _error = module.run_command(["openssl", "req", "-new", "-key", KEY, "-subj", "/CN=registry"])
    return out if code == 0 else ""


def major_version(module: Any) -> int:
    """Returns 0 if the package is not installed."""
    found = re.match(
        r"(?:\d+:)?(\d+)\.",
        module.run_command(["dpkg-query", "--show", "--showformat=${Version}", "docker-registry"])[1],
    )
    return int(found.group(1)) if found else 0


def prepare(module: Any, service: Service) -> Dict[str, Any]:
    service.turn_off(module.params["package_unit"])
    commands = account_commands(module.params["uid"])
    service.changes += ["made the account " + ACCOUNT] if commands else []
    if commands and module.check_mode:
        return {"csr": "", "certificate": ""}
    for words in commands:
        must(module, words)
    service.make_folder({"path": ETC, "mode": "0750", "group": ACCOUNT})
    if module.params["folder"]:
        service.make_folder({"path": module.params["folder"], "mode": "0750", "owner": ACCOUNT, "group": ACCOUNT})
    csr = request(module)
    is_usable = bool(csr) or module.run_command(["openssl", "pkey", "-noout", "-in", KEY])[0] == 0
    if not is_usable:
        key = (
            ""
            if module.check_mode
            else must(module, ["openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256"])
        )
        service.write({"path": KEY, "content": key or "a new key", "mode": "0640", "group": ACCOUNT})
    elif service.files.attributes(KEY, 0o640, "root", ACCOUNT):
        service.files.note("set mode or owner of", KEY)
    if not csr and not module.check_mode:
        csr = must(module, ["openssl", "req", "-new", "-key", KEY, "-subj", "/CN=registry"])
    return {"csr": csr, "certificate": read_text(ETC + "/server.crt"), "major": major_version(module)}


def users_text(module: Any) -> str:
    """Each hash has a new salt, so they are made only if one is wrong, missing or too many."""
    users, present = [
        (name, str(password)) for name, password in json.loads(module.params["users"]).items()
    ], read_text(USERS)
    if len(present.split()) == len(users) and all(
        module.run_command(["htpasswd", "-vi", USERS, name], data=password)[0] == 0 for name, password in users
    ):
        return str(present)
    return "".join(must(module, ["htpasswd", "-niB", name], password).strip() + "\n" for name, password in users)


def converge(module: Any, service: Service) -> Dict[str, Any]:
    files = module.params["files"]
    for item in files + [{"path": USERS, "content": users_text(module), "mode": "0640", "group": ACCOUNT}]:
        service.write(item)
    units = [os.path.basename(item["path"]) for item in files]
    outdated = service.outdated_files(UNIT, [ETC, PROGRAM])
    if BOOT_UNIT in units:
        service.enable(BOOT_UNIT, service.units(BOOT_UNIT).show(BOOT_UNIT))
    # systemd leaves a share mounted when its unit names another one. The start of the replica mounts the right one.
    if MOUNT_UNIT in units and (ETC + "/place" in outdated or not os.path.exists(stamp_of(UNIT))):
        service.units(MOUNT_UNIT).stop({"name": MOUNT_UNIT, "state": "stopped", "enabled": None})
    service.run(UNIT, bool(outdated))
    return {}
