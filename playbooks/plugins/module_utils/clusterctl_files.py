"""Files and directories of a service on a node: what is as it should be is left alone, what was done is noted."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import grp
import os
import pwd
import re
import shutil
import stat
import tempfile

from typing import Iterator

from ansible.module_utils.clusterctl_before import Before
from ansible.module_utils.clusterctl_blocks import lines_of_block, with_block
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.common.text.converters import to_bytes, to_native

UNIT_DIRS = ("/etc/systemd/", "/run/systemd/", "/lib/systemd/", "/usr/lib/systemd/", "/etc/init.d/")


@contextlib.contextmanager
def naming(path: str) -> Iterator[None]:
    """Adds the path to an error that names no file, such as that of a full disk."""
    try:
        yield
    except OSError as error:
        error.filename = error.filename or path
        raise


class Files(object):
    """Everything on disk. `before_change` is called ahead of the first write that a restart depends on."""

    def __init__(self, module, before_change):
        self.module = module
        self.check = module.check_mode
        self.before_change = before_change
        self.before = Before()
        self.changes = []
        self.reload = False

    def note(self, what, path):
        self.changes.append("%s %s" % (what, path))
        if path.startswith(UNIT_DIRS):
            self.reload = True

    @staticmethod
    def ids(owner, group):
        try:
            uid = int(owner) if owner.isdigit() else pwd.getpwnam(owner).pw_uid
        except KeyError:
            raise Problem("there is no user %s" % owner)
        try:
            gid = int(group) if group.isdigit() else grp.getgrnam(group).gr_gid
        except KeyError:
            raise Problem("there is no group %s" % group)
        return uid, gid

    def save_target(self, path: str) -> None:
        """A change in place reaches the file to which a link leads."""
        if os.path.islink(path):
            self.before.save(os.path.realpath(path))

    def attributes(self, path, mode, owner, group):
        """Mode and owner of an existing path; true when something had to change."""
        if self.check and not os.path.exists(path):
            return True
        uid, gid = self.ids(owner, group)
        info = os.stat(path)
        changed = False
        if not self.check and (stat.S_IMODE(info.st_mode), info.st_uid, info.st_gid) != (mode, uid, gid):
            self.before.save(path)
            self.save_target(path)
        if stat.S_IMODE(info.st_mode) != mode:
            changed = True
            if not self.check:
                os.chmod(path, mode)
        if (info.st_uid, info.st_gid) != (uid, gid):
            changed = True
            if not self.check:
                os.chown(path, uid, gid)
        return changed

    def directory(self, item):
        path, mode = item["path"], int(item["mode"], 8)
        if os.path.islink(path) and not os.path.exists(path):
            raise Problem("%s is a dangling link" % path)
        if not os.path.isdir(path):
            if os.path.exists(path):
                raise Problem("%s exists and is not a directory" % path)
            self.note("made", path)
            if self.check:
                return
            os.makedirs(path, 0o755)
            os.chown(path, *self.ids(item["owner"], item["group"]))
            os.chmod(path, mode)
        elif self.attributes(path, mode, item["owner"], item["group"]):
            self.note("set mode or owner of", path)

    @staticmethod
    def read(path):
        try:
            with open(path, "rb") as handle:
                return handle.read()
        except IOError as error:
            if error.errno in (errno.ENOENT, errno.ENOTDIR):
                return None
            raise

    def as_it_stands(self, item):
        """The item with the present text of its file, when that is as good as the wanted one."""
        text = to_native(self.read(item["path"]) or b"") if item.get("accepts") else ""
        return dict(item, content=text) if text and re.match("(?:%s)\\Z" % item["accepts"], text) else item

    def file(self, item):
        path, mode, data = item["path"], int(item["mode"], 8), to_bytes(item["content"])
        if item.get("private"):  # Unlike another `mode`, this is no reason for a restart.
            mode &= 0o700
        if os.path.isdir(path):
            raise Problem("%s is a directory, a file was wanted" % path)
        if self.read(path) != data:
            if item["restart"]:
                self.before_change()
            self.note("wrote", path)
            if self.check:
                return
            self.before.save(path, item.get("shared", False))
            if item["in_place"] and os.path.exists(path):
                self.save_target(path)
                self.write_in_place(path, data)
            else:
                self.replace(path, data, mode, item["owner"], item["group"])
            self.attributes(path, mode, item["owner"], item["group"])
        elif self.attributes(path, mode, item["owner"], item["group"]):
            self.note("set mode or owner of", path)

    def replace(self, path, data, mode, owner, group):
        uid, gid = self.ids(owner, group)
        folder = os.path.dirname(path)
        if not os.path.isdir(folder):
            os.makedirs(folder, 0o755)
        descriptor, temporary = tempfile.mkstemp(prefix=".clusterctl-", dir=folder)
        try:
            with naming(path), os.fdopen(descriptor, "wb") as handle:
                handle.write(data)
                handle.flush()
                os.fchmod(handle.fileno(), mode)
                os.fchown(handle.fileno(), uid, gid)
                os.fsync(handle.fileno())
            os.rename(temporary, path)
        except Exception as error:
            if os.path.exists(temporary):
                os.unlink(temporary)
            if isinstance(error, OSError):
                error.filename = path  # The rename onto an immutable file would name the temporary one.
            raise

    @staticmethod
    def write_in_place(path, data):
        """On a full disk the old text returns. It fits, because its blocks are freed only after the new text is written."""
        old = Files.read(path)
        try:
            overwrite(path, data)
        except OSError:
            with contextlib.suppress(OSError):
                overwrite(path, old)
            raise

    def block(self, item):
        path, name = item["path"], item["name"]
        old = self.read(path)
        if old is None and not item["content"]:
            return
        text = to_native(old or b"", errors="surrogateescape")
        if item.get("enough") and set(item["enough"]) <= set(lines_of_block(text, name)):
            return
        new = with_block(text, name, item["content"])
        new = to_bytes(new, errors="surrogateescape")
        if new == old:
            return
        self.note("wrote block %s in" % name, path)
        if self.check:
            return
        if old is None:
            self.replace(path, new, 0o644, "root", "root")
        else:
            self.write_in_place(path, new)

    def give_back(self, path: str, original: dict) -> None:
        if not self.before.is_back(path, original):
            self.note("restored", path)
            if not self.check:
                self.before.restore(path, original)

    def absent(self, path):
        """Removes the path. If clusterctl has replaced a file of the operator there, that file returns instead."""
        path = os.path.normpath(path)
        if path.count("/") < 2:
            raise Problem("refusing to remove %s" % path)
        original = self.before.originals().get(path)
        if original:
            self.give_back(path, original)
            return
        if not os.path.lexists(path):
            return
        mount = os.path.ismount(path) and not os.path.islink(path)
        if mount and not os.listdir(path):
            return
        self.note("emptied" if mount else "removed", path)
        if self.check:
            return
        if os.path.islink(path) or not os.path.isdir(path):
            os.unlink(path)
            folder = os.path.dirname(path)
            if folder.startswith("/etc/systemd/system/") and folder.endswith(".d") and not os.listdir(folder):
                os.rmdir(folder)
            return
        self.unmount_below(path)
        if mount:
            empty(path)
        else:
            remove(path)

    def unmount_below(self, path):
        for point in sorted(mounts_below(path), reverse=True):
            code, _out, error = self.module.run_command(["umount", point])
            if code != 0:
                code, _out, error = self.module.run_command(["umount", "-l", point])
            if code != 0:
                raise Problem("cannot unmount %s: %s" % (point, error.strip()))


def overwrite(path: str, data: bytes) -> None:
    with naming(path), open(path, "r+b") as handle:
        handle.write(data)
        handle.truncate()
        handle.flush()
        os.fsync(handle.fileno())


def remove(path):
    if os.path.islink(path) or not os.path.isdir(path):
        os.unlink(path)
    else:
        shutil.rmtree(path)


def empty(folder):
    """Removes what is in a directory that may be a mount point; true when there was something."""
    names = os.listdir(folder) if os.path.isdir(folder) else []
    for name in names:
        remove(os.path.join(folder, name))
    return bool(names)


def mounts_below(path):
    real = os.path.realpath(path)
    found = []
    with open("/proc/self/mountinfo", "rb") as handle:
        for line in handle:
            point = line.split(b" ")[4].decode("unicode_escape").encode("latin-1").decode("utf-8", "surrogateescape")
            if point.startswith(real + "/"):
                found.append(point)
    return found
