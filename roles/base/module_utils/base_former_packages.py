"""Notes what an upgrade changes, and keeps the Debian packages that it replaces, so that their rollback needs no
repository.
"""

import glob
import os
import re
import shutil
import tempfile

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_notes import read_note, sync_paths, write_note
from ansible.module_utils.clusterctl_problem import Problem

FOLDER = "/var/cache/clusterctl-former-packages"
SCRIPTS = ("preinst", "postinst", "prerm", "postrm", "config", "templates", "triggers", "shlibs", "symbols", "md5sums")


def output_of(module: Any, *command: str) -> str:
    code, out, error = module.run_command(list(command))
    if code != 0:
        raise Problem("%s: %s" % (command[0], error.strip()[-300:]))
    return str(out)


def copy_installed_files(paths: List[str], tree: str) -> List[str]:
    """Returns the paths that exist. With a merged /usr, a folder of the package such as /lib is a link on the node."""
    parents = {os.path.dirname(path) for path in paths}
    copied = [path for path in paths if os.path.lexists(path)]
    for path in copied:
        target = tree + path
        if path in parents or (os.path.isdir(path) and not os.path.islink(path)):
            os.makedirs(target, exist_ok=True)
            continue
        os.makedirs(os.path.dirname(target), exist_ok=True)
        shutil.copy2(path, target, follow_symlinks=False)
        found = os.lstat(path)
        os.chown(target, found.st_uid, found.st_gid, follow_symlinks=False)
    return copied


def repack(module: Any, name: str, folder: str) -> None:
    """Builds the package from its installed files, because a repository drops a version as soon as it has a
    newer one.
    """
    with tempfile.TemporaryDirectory(dir=folder) as tree:
        os.chmod(tree, 0o755)
        copied = copy_installed_files(
            re.findall(r"^/(?!\.$).*", output_of(module, "dpkg-query", "--listfiles", name), re.M), tree
        )
        os.mkdir(tree + "/DEBIAN")
        status = output_of(module, "dpkg-query", "--status", name)
        settings = [path for path in re.findall(r"^ (/\S+) [0-9a-f]{32}$", status, re.M) if path in copied]
        texts = {
            "control": re.sub(r"^(Status|Config-Version|Conffiles):.*\n( .*\n)*", "", status, flags=re.M),
            "conffiles": "".join(path + "\n" for path in settings),
        }
        for part, text in texts.items():
            with open("%s/DEBIAN/%s" % (tree, part), "w", encoding="utf-8") as handle:
                handle.write(text)
        for path in output_of(module, "dpkg-query", "--control-path", name).split():
            if path.rpartition(".")[2] in SCRIPTS:
                shutil.copy2(path, "%s/DEBIAN/%s" % (tree, path.rpartition(".")[2]))
        output_of(module, "dpkg-deb", "-Znone", "--build", tree, "%s/%s.deb" % (folder, name))


def keep(module: Any, service: str, versions: Dict[str, str]) -> None:
    """Replaces the service's kept packages by these installed ones."""
    folder = os.path.join(FOLDER, service)
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    for name, version in sorted(versions.items()):
        if (
            module.run_command(["env", "--chdir=" + folder, "apt-get", "-qq", "download", "%s=%s" % (name, version)])[0]
            != 0
        ):
            repack(module, name, folder)
    sync_paths(*kept(service), folder)


def kept(service: str) -> List[str]:
    return sorted(glob.glob(os.path.join(FOLDER, service, "*.deb")))


def note_upgrade(service: str, replaced: Dict[str, str], added: List[str]) -> None:
    write_note(os.path.join(FOLDER, service + ".json"), {"replaced": replaced, "added": added}, durable=True)


def noted_upgrade(service: str) -> Dict[str, Any]:
    """The fetch of an earlier release has left no note."""
    return {"replaced": {}, "added": [], **read_note(os.path.join(FOLDER, service + ".json"))}
