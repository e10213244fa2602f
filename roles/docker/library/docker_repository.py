#!/usr/bin/python
"""Makes the operator's packages of the engine known to the node's package manager."""

DOCUMENTATION = r"""
module: docker_repository
short_description: A repository, or a folder of packages, for apt or dnf
description:
  - Either O(url), or O(files) that the action C(clusterctl_send) brings from the control host. These become a
    repository of the node's own.
  - After a change the package manager reads its lists anew.
options:
  family: {type: str, required: true, choices: [Debian, RedHat], description: Family of the operating system.}
  url: {type: str, default: "", description: Address of the repository.}
  suite: {type: str, default: "", description: "Suite of an apt repository. Empty is the code name of the node's
    release."}
  components: {type: list, elements: str, default: [], description: Components of an apt repository.}
  key: {type: str, default: "", description: The public key that signs the repository (armored).}
  files: {type: list, elements: dict, default: [], description: "Packages that are wanted, each with C(name) and
    C(size)."}
  copies: {type: dict, default: {}, description: "Paths of packages on the node, by name. They are moved into the node's
    own repository."}
  folder: {type: path, default: /var/lib/clusterctl-node/docker-packages, description: "The node's own repository."}
  root: {type: path, default: /, description: Where the configuration of the package manager is.}
author: [clusterctl]
"""

EXAMPLES = r"""
- name: Use Docker's own packages
  docker_repository:
    family: Debian
    url: https://download.docker.com/linux/debian
    components: [stable]
    key: "{{ lookup('file', '/etc/clusterctl/docker.asc') }}"
"""

RETURN = r"""
missing: {description: names of packages that have to be brought, type: list, elements: str, returned: always}
changes: {description: what was done, type: list, elements: str, returned: always}
"""

import glob
import hashlib
import os
import re
import shutil

from typing import Any, Dict, List

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem, in_words

KEYS = {"Debian": "etc/apt/keyrings/clusterctl-docker.asc", "RedHat": "etc/pki/rpm-gpg/clusterctl-docker.asc"}
SOURCES = {
    "Debian": "etc/apt/sources.list.d/clusterctl-docker.list",
    "RedHat": "etc/yum.repos.d/clusterctl-docker.repo",
}
STAMP = "var/lib/apt/periodic/clusterctl-update"  # the time at which the role base last fetched the lists


def code_name(root: str) -> str:
    found = re.search(r'^VERSION_CODENAME="?([\w-]+)', str(read_text(os.path.join(root, "etc/os-release"))), re.M)
    if not found:
        raise Problem("the release of this system has no code name: set docker_repository_suite")
    return found.group(1)


def source_of(params: Dict[str, Any]) -> str:
    """The entry for the package manager."""
    key = os.path.join(params["root"], KEYS[params["family"]]) if params["key"] else ""
    if params["family"] == "RedHat":
        lines = ["[clusterctl-docker]", "name=Docker engine", "baseurl=" + params["url"], "enabled=1", "gpgcheck=1"]
        return "\n".join(lines + (["gpgkey=file://" + key] if key else [])) + "\n"
    if not params["url"]:
        # The packages came through our own connection, so nobody has to sign them.
        return "deb [trusted=yes] file:%s ./\n" % params["folder"]
    option = "[signed-by=%s] " % key if key else ""
    words = [params["url"], params["suite"] or code_name(params["root"])] + params["components"]
    return "deb %s%s\n" % (option, " ".join(words))


def has_own_entry(params: Dict[str, Any]) -> bool:
    """Returns whether the node's own sources name the repository. apt stops working if a second entry names another key
    for it.
    """
    if (
        params["family"] != "Debian"
        or not params["url"]
        or os.path.exists(os.path.join(params["root"], SOURCES["Debian"]))
    ):
        return False
    wanted = {params["url"].rstrip("/"), (params["suite"] or code_name(params["root"])).rstrip("/")}
    for pattern, separator in (
        ("sources.list", r"\n"),
        ("sources.list.d/*.list", r"\n"),
        ("sources.list.d/*.sources", r"\n\s*\n"),
    ):
        for path in glob.glob(os.path.join(params["root"], "etc/apt", pattern)):
            for entry in re.split(separator, re.sub(r"#.*", "", read_text(path))):
                if wanted | {"deb"} <= {word.rstrip("/") for word in entry.split()} and not re.search(
                    r"^Enabled:\s*no", entry, re.I | re.M
                ):
                    return True
    return False


def entry_of(module: Any, folder: str, name: str) -> str:
    """What an index of packages says of one of them."""
    path = os.path.join(folder, name)
    code, out, error = module.run_command(["dpkg-deb", "--field", path])
    if code != 0:
        raise Problem(
            "%s is no package: %s"
            % (name, error.strip().splitlines()[-1] if error.strip() else "dpkg-deb does not read it")
        )
    digest = hashlib.sha256()
    with open(path, "rb") as handle:
        for part in iter(lambda: handle.read(1 << 20), b""):
            digest.update(part)
    return "%s\nFilename: ./%s\nSize: %d\nSHA256: %s\n" % (
        out.strip("\n"),
        name,
        os.path.getsize(path),
        digest.hexdigest(),
    )


def lacking(folder: str, files: List[Dict[str, Any]]) -> List[str]:
    return [
        one["name"]
        for one in files
        if not os.path.isfile(os.path.join(folder, one["name"]))
        or os.path.getsize(os.path.join(folder, one["name"])) != one["size"]
    ]


def take(module: Any, folder: str) -> None:
    """Moves the copies into the folder, and removes what is not wanted any more. The index is written last."""
    wanted = [one["name"] for one in module.params["files"]]
    os.makedirs(folder, 0o755, exist_ok=True)
    for name, path in module.params["copies"].items():
        target = os.path.join(folder, name)
        shutil.move(path, target)
        os.chown(target, 0, 0)
        os.chmod(target, 0o644)
        sync_paths(target)
    for name in set(os.listdir(folder)) - set(wanted):
        os.unlink(os.path.join(folder, name))
    index = "\n".join(entry_of(module, folder, name) for name in sorted(wanted))
    with open(os.path.join(folder, "Packages"), "w", encoding="utf-8") as handle:
        handle.write(index)
    sync_paths(handle.name)


def converge(module: Any, files: Any) -> List[str]:
    """Names of packages that are missing."""
    params = module.params
    if params["files"] and params["family"] == "RedHat":
        raise Problem(
            "docker_packages_dir works on Debian and Ubuntu only: make the folder a repository (createrepo_c) and set"
            " docker_repository to it"
        )
    if has_own_entry(params):
        return []
    missing = lacking(params["folder"], params["files"])
    if set(missing) - set(params["copies"]):
        return missing
    if params["files"] and (missing or not files.read(os.path.join(params["folder"], "Packages"))):
        files.note("filled", params["folder"])
        if not module.check_mode:
            take(module, params["folder"])
    plain = {"mode": "0644", "owner": "root", "group": "root", "in_place": False, "restart": False}
    if params["key"]:
        files.file(
            dict(plain, path=os.path.join(params["root"], KEYS[params["family"]]), content=params["key"].strip() + "\n")
        )
    files.file(dict(plain, path=os.path.join(params["root"], SOURCES[params["family"]]), content=source_of(params)))
    if files.changes:
        files.absent(os.path.join(params["root"], STAMP))
        if (
            not module.check_mode
        ):  # The role base fetches lists that are older than a source, even if apt itself fetched them.
            os.utime(os.path.join(params["root"], SOURCES[params["family"]]))
    return []


def main() -> None:
    text = {"type": "str", "default": ""}
    module = AnsibleModule(
        argument_spec={
            "family": {"type": "str", "required": True, "choices": ["Debian", "RedHat"]},
            "url": {"type": "str", "default": "", "no_log": True},
            "suite": text,
            "components": {"type": "list", "elements": "str", "default": []},
            "key": {"type": "str", "default": "", "no_log": False},
            "files": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {"name": {"type": "str", "required": True}, "size": {"type": "int", "required": True}},
            },
            "copies": {"type": "dict", "default": {}},
            "folder": {"type": "path", "default": "/var/lib/clusterctl-node/docker-packages"},
            "root": {"type": "path", "default": "/"},
        },
        supports_check_mode=True,
    )
    files = Files(module, lambda: None)
    try:
        missing = converge(module, files)
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error))
    module.exit_json(changed=bool(files.changes), changes=files.changes, missing=missing)


if __name__ == "__main__":
    main()
