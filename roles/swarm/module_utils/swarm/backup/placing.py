"""Puts restored files where the present ones are, by renaming alone. Each step can be repeated after a power cut."""

import contextlib
import os
import stat

from typing import Iterator, List, Tuple

from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.backup.space import delete
from ansible.module_utils.swarm.backup.units import OURS
from ansible.module_utils.swarm.copying.tree import extended_attributes

HALF_PLACED = ".placing"  # The restored folder has this ending once the present entries are out of the way.


def move_folder(source: str, target: str) -> None:
    """The kernel refuses this if the target has content."""
    os.rename(source, target)
    sync_paths(os.path.dirname(source), os.path.dirname(target), os.path.dirname(os.path.dirname(target)))


def data_in(top: str) -> List[str]:
    return [name for name in os.listdir(top) if name != "lost+found" and not name.startswith(OURS)]


def has_data(path: str) -> bool:
    return bool(data_in(path)) if os.path.isdir(path) else os.path.lexists(path)


def copy_attributes(source: str, target: str) -> None:
    found, attributes = os.lstat(source), dict(extended_attributes(source))
    os.chown(target, found.st_uid, found.st_gid)
    for name, _value in extended_attributes(target):
        os.removexattr(target, name)
    for name, value in attributes.items():
        os.setxattr(target, name, value)
    os.chmod(target, stat.S_IMODE(found.st_mode))


def replace_content(top: str, restored: str, aside: str) -> None:
    """`top` cannot be renamed, so the other two folders lie within it. `aside` is made only if it gets something."""
    if os.path.isdir(restored):
        for name in data_in(top):
            os.makedirs(aside, 0o700, exist_ok=True)
            os.rename(os.path.join(top, name), os.path.join(aside, name))
        move_folder(restored, restored + HALF_PLACED)
    copy_attributes(restored + HALF_PLACED, top)
    for name in os.listdir(restored + HALF_PLACED):
        if name != "lost+found" or not os.path.lexists(os.path.join(top, name)):
            os.rename(os.path.join(restored + HALF_PLACED, name), os.path.join(top, name))
    sync_paths(top)
    delete([restored + HALF_PLACED])


def keep_only(top: str, path: str) -> bool:
    """Deletes all of a restored copy that is not on the way to this path. Returns False if it lacks the path."""
    for name in path.split("/"):
        if os.path.islink(top) or not os.path.isdir(top) or name not in os.listdir(top):
            return False
        others = [os.path.join(top, other) for other in os.listdir(top) if other != name]
        for start in range(0, len(others), 200):
            delete(others[start : start + 200])
        top = os.path.join(top, name)
    return True


@contextlib.contextmanager
def deepest_folder(top: str, names: List[str]) -> Iterator[Tuple[int, int]]:
    """Yields it open, and its depth. A running service could lead a path out of its volume by a link."""
    descriptor, depth = os.open(top, os.O_RDONLY | os.O_DIRECTORY), 0
    try:
        with contextlib.suppress(FileNotFoundError):
            for name in names:
                if not stat.S_ISDIR(os.lstat(name, dir_fd=descriptor).st_mode):
                    raise Problem("%s is no folder now; restore that, or add --drill" % "/".join(names[: depth + 1]))
                outer = descriptor
                descriptor, depth = os.open(name, os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=outer), depth + 1
                os.close(outer)
        yield descriptor, depth
    finally:
        os.close(descriptor)


def has_path(top: str, path: str) -> bool:
    *folders, name = path.split("/")
    with deepest_folder(top, folders) as (folder, depth):
        return depth == len(folders) and name in os.listdir(folder)


def replace_path(top: str, path: str, restored: str, aside: str) -> None:
    """Brings the folders above the path too if they are gone. What is there goes into the folder `aside`."""
    names = path.split("/")
    with deepest_folder(top, names[:-1]) as (folder, depth):
        if names[depth] in os.listdir(folder):
            if os.path.lexists(os.path.join(aside, names[depth])) or not os.path.isdir(aside):
                raise Problem("the service has just made %s anew; repeat the restore" % path)
            os.rename(names[depth], os.path.join(aside, names[depth]), src_dir_fd=folder)
        os.rename(os.path.join(restored, *names[: depth + 1]), names[depth], dst_dir_fd=folder)
        os.fsync(folder)
