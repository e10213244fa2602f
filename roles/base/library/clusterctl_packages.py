#!/usr/bin/python
"""Packages of all services of a node in one step, with a record of what was not there before."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: clusterctl_packages
short_description: Install packages, or remove what was installed earlier
description:
  - Does nothing but one query when everything is there. Services of new packages are not started by their package.
  - What was installed, dependencies included, is recorded in O(record); O(state=absent) removes exactly that.
  - O(state=offered) changes nothing. It tells what could not be installed.
options:
  names:
    description:
      - Package names, C(name) or C(name=version). A version is also met by a longer one that begins with it.
      - C(name?) and C(name?=version) are left out where no repository offers the package.
    type: list
    elements: str
    default: []
  state:
    description: Whether the packages must be there, must be there or in a repository, or all recorded ones must be gone.
    type: str
    choices: [present, offered, absent]
    default: present
  family:
    description: Family of the operating system.
    type: str
    choices: [Debian, RedHat]
    required: true
  record:
    description: Where it is recorded what was installed.
    type: path
    default: /var/lib/clusterctl-node/installed.json
  max_age:
    description: Seconds after which the package lists are read anew before something is installed.
    type: int
    default: 3600
  lock_wait:
    description: Seconds to wait for another program that changes packages or reads their lists.
    type: int
    default: 300
  retries:
    description: How often a failed download is tried again.
    type: int
    default: 3
author: [clusterctl]
"""

EXAMPLES = r"""
- name: Install packages
  clusterctl_packages:
    names: [docker.io, etcd-server=3.4.23]
    family: Debian
"""

RETURN = r"""
installed: {description: packages that were installed, type: list, elements: str, returned: always}
removed: {description: packages that were removed, type: list, elements: str, returned: always}
missing:
  description: Packages that no repository has, with C(name), C(version), the versions C(offered), and the C(reason) why lists are missing.
  type: list
  elements: dict
  returned: with O(state=offered)
versions: {description: versions of the named packages, type: dict, returned: always}
"""

import os
import re
import time

from ansible.module_utils import clusterctl_apt_lists
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_installed import read_record
from ansible.module_utils.clusterctl_locks import run_when_free
from ansible.module_utils.clusterctl_notes import write_note
from ansible.module_utils.clusterctl_offered import not_offered, version_matches
from ansible.module_utils.clusterctl_problem import Problem

POLICY = "/usr/sbin/policy-rc.d"
POLICY_HEAD = "#!/bin/sh\n# clusterctl: packages being installed do not start their services\n"
# Another program may install packages while we wait for its lock. Its services start and restart as usual.
POLICY_TEXT = POLICY_HEAD + '[ -z "$CLUSTERCTL_INSTALLING" ] || exit 101\n'


def parsed(text):
    """(name, version or "", whether the package may be missing from the repositories)"""
    name, _, version = text.partition("=")
    return name.rstrip("?"), version, name.endswith("?")


class Apt(object):
    def __init__(self, module):
        self.module = module
        self.refreshed = False
        self.environment = {"DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8", "NEEDRESTART_SUSPEND": "1"}

    def installed(self):
        code, out, error = self.module.run_command(["dpkg-query", "-W", "-f", "${Package}\t${Version}\t${db:Status-Abbrev}\n"])
        if code != 0:
            raise Problem("dpkg-query: %s" % error.strip())
        rows = (line.split("\t") for line in out.splitlines())
        return dict((row[0], row[1]) for row in rows if len(row) == 3 and row[2][1:2] == "i")

    def apt(self, *arguments):
        # apt has an option to wait for the lock of dpkg, and none for those of its lists and downloads.
        command = ["apt-get", "-q", "-y", "-o", "Acquire::Retries=%d" % self.module.params["retries"]] + list(arguments)
        code, out, error = run_when_free(self.module, command, self.module.params["lock_wait"], environ_update=self.environment)
        if code != 0:
            lines = [line for line in (out + error).splitlines() if re.match(r"(E:|W:|dpkg: error|.*unmet dep| \S+ : )", line)]
            raise Problem("apt-get %s: %s" % (arguments[0], " | ".join(lines[-6:]) or (error or out).strip()[-500:]))

    def refresh(self):
        if not self.refreshed and not clusterctl_apt_lists.are_recent(self.module.params["max_age"]):
            self.update()

    def update(self) -> None:
        self.refreshed = True
        self.apt("update")
        clusterctl_apt_lists.note_update()

    def offered(self, name):
        """The versions in the repositories, as far as the package lists know."""
        _code, out, _error = self.module.run_command(["apt-cache", "madison", name])
        return [line.split("|")[1].strip() for line in out.splitlines() if line.count("|") >= 2]

    def resolve(self, name, version):
        if not version:
            return name
        offered = self.offered(name)
        for candidate in offered:
            if version_matches(candidate, version):
                return "%s=%s" % (name, candidate)
        raise Problem("there is no version %s of %s; offered: %s" % (version, name, ", ".join(offered) or "none"))

    def install(self, wanted):
        try:
            self.install_from_lists(wanted)
        except Problem as problem:
            if self.refreshed or not clusterctl_apt_lists.may_have_caused(str(problem)):
                raise
            self.update()
            self.install_from_lists(wanted)

    def install_from_lists(self, wanted: list) -> None:
        policy = not os.path.exists(POLICY) or self.is_ours()
        if policy:
            with open(POLICY, "w") as handle:
                handle.write(POLICY_TEXT)
            os.chmod(POLICY, 0o755)
            # Each package would reload systemd, although none may start its service. One reload follows below.
            self.environment.update(SYSTEMD_OFFLINE="1", CLUSTERCTL_INSTALLING="1")
        try:
            options = ["-o", "Dpkg::Options::=--force-confdef", "-o", "Dpkg::Options::=--force-confold", "--no-install-recommends", "--allow-downgrades"]
            self.apt("install", *(options + [self.resolve(*pair) for pair in wanted]))
        finally:
            if policy:
                os.unlink(POLICY)
                del self.environment["SYSTEMD_OFFLINE"], self.environment["CLUSTERCTL_INSTALLING"]
                if os.path.isdir("/run/systemd/system"):
                    self.module.run_command(["systemctl", "daemon-reload"])

    @staticmethod
    def is_ours():
        with open(POLICY) as handle:
            return handle.read() in (POLICY_TEXT, POLICY_HEAD + "exit 101\n")  # An interrupted run of an older release leaves the second.

    def remove(self, names):
        # --auto-remove would also take what was unused before us.
        self.apt("purge", *names)


class Dnf(object):
    def __init__(self, module):
        self.module = module

    def installed(self):
        code, out, error = self.module.run_command(["rpm", "-qa", "--qf", "%{NAME}\t%{VERSION}-%{RELEASE}\n"])
        if code != 0:
            raise Problem("rpm: %s" % error.strip())
        return dict(line.split("\t") for line in out.splitlines() if "\t" in line)

    def dnf(self, *arguments):
        # By itself it waits for ever.
        command = ["dnf", "-q", "-y", "--setopt=exit_on_lock=True"] + list(arguments)
        code, out, error = run_when_free(self.module, command, self.module.params["lock_wait"])
        if code != 0:
            raise Problem("dnf %s: %s" % (arguments[0], (error or out).strip()[-500:]))

    def refresh(self):
        """dnf reads its lists anew by itself."""

    def offered(self, name):
        _code, out, _error = self.module.run_command(["dnf", "-q", "repoquery", "--qf", "%{version}\n", name])
        return out.split()

    def install(self, wanted):
        self.dnf("install", *["%s-%s*" % pair if pair[1] else pair[0] for pair in wanted])

    def remove(self, names):
        self.dnf("remove", "--noautoremove", *names)


def settle(module, record, now):
    """What an earlier transaction that was broken off has brought is ours, too."""
    if "before" not in record:
        return
    for name in sorted(set(now) - set(record.pop("before"))):
        record["packages"].setdefault(name, {"version": now[name], "time": int(time.time())})
    if not module.check_mode:
        write_note(module.params["record"], record)


def to_install(module, before):
    """Those of the named packages that are not there, or in another version."""
    packages = [parsed(text) for text in module.params["names"]]
    return [p for p in packages if p[0] not in before or (p[1] and not version_matches(before[p[0]], p[1]))]


def offered(module, manager):
    wanted = [(name, version) for name, version, optional in to_install(module, manager.installed()) if not optional]
    return not_offered(module, module.params["family"], wanted)


def present(module, manager):
    before = manager.installed()
    record = read_record(module.params["record"])
    settle(module, record, before)
    missing = to_install(module, before)
    if any(not optional for _name, _version, optional in missing) and not module.check_mode:
        manager.refresh()
    wanted = [(name, version) for name, version, optional in missing if not optional or manager.offered(name)]
    if not wanted:
        return [], before
    if module.check_mode:
        return [p[0] for p in wanted], before
    manager.refresh()
    # Written down first: also who is killed in the middle leaves behind what is ours to take away.
    write_note(module.params["record"], dict(record, before=sorted(before)))
    try:
        manager.install(wanted)
    finally:
        after = manager.installed()
        record["before"] = sorted(before)
        settle(module, record, after)
    new = set(after) - set(before)
    return sorted(set(new) | set(p[0] for p in wanted)), after


def absent(module, manager):
    record = read_record(module.params["record"])
    now = manager.installed()
    settle(module, record, now)
    names = sorted(set(record["packages"]) & set(now))
    if module.check_mode:
        return names
    if names:
        manager.remove(names)
    left = sorted(set(names) & set(manager.installed()))
    if left:
        raise Problem("still installed: %s" % ", ".join(left))
    if record["packages"]:
        record["packages"] = {}
        write_note(module.params["record"], record)
    return names


def main():
    module = AnsibleModule(
        argument_spec=dict(
            names=dict(type="list", elements="str", default=[]),
            state=dict(type="str", choices=["present", "offered", "absent"], default="present"),
            family=dict(type="str", choices=["Debian", "RedHat"], required=True),
            record=dict(type="path", default="/var/lib/clusterctl-node/installed.json"),
            max_age=dict(type="int", default=3600),
            lock_wait=dict(type="int", default=300),
            retries=dict(type="int", default=3),
        ),
        supports_check_mode=True,
    )
    manager = Apt(module) if module.params["family"] == "Debian" else Dnf(module)
    try:
        if module.params["state"] == "offered":
            module.exit_json(changed=False, installed=[], removed=[], versions={}, missing=offered(module, manager))
        if module.params["state"] == "present":
            installed, now = present(module, manager)
            versions = dict((name, now.get(name, "")) for name, _version, _optional in map(parsed, module.params["names"]))
            module.exit_json(changed=bool(installed), installed=installed, removed=[], versions=versions)
        removed = absent(module, manager)
        module.exit_json(changed=bool(removed), installed=[], removed=removed, versions={})
    except Problem as problem:
        module.fail_json(msg=str(problem))


if __name__ == "__main__":
    main()
