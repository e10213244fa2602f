"""The side of a copy that has the data.

For a while, one key may log in as the controller does, and may only read the paths of the move.
"""

import contextlib
import json
import os
import re
import shlex
import sys
import threading
import time

from typing import Any, Callable, Dict, Iterable

from ansible.module_utils.clusterctl_engine import Engine
from ansible.module_utils.clusterctl_key_files import read, replace
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.volumes import running_users
from ansible.module_utils.swarm.copying.control_folder import CopyFolder
from ansible.module_utils.swarm.copying.tree import checksum, entries, fingerprint

# No option here writes, follows links or names a file. The number selects one of the paths.
RSYNC = re.compile(
    r"(rsync --server --sender -[lHogDtpAXrS]+e[\w.]*(?: --(?:numeric-ids|inplace|info=[\w,]+))*) \. (\d+)/?"
)
PUBLIC_KEY = re.compile(r"[\w-]+ [A-Za-z0-9+/=]+")


def trust(folder: CopyFolder, key_file: str, key: str, through_sudo: bool) -> None:
    """The key can run only the program in the folder, so the line is of no use after a restart."""
    if not PUBLIC_KEY.fullmatch(key):
        raise Problem("the other node has sent no public key")
    words = (["sudo", "-n"] if through_sudo else []) + folder.command("serve")
    line = 'restrict,command="%s \\"$SSH_ORIGINAL_COMMAND\\"" %s %s\n' % (
        " ".join(map(shlex.quote, words)),
        key,
        folder.path.name,
    )
    replace(key_file, line + read(key_file))


def distrust(folder: CopyFolder, key_file: str) -> None:
    text = read(key_file)
    rest = re.sub(r"(?m)^restrict,.* %s\n" % re.escape(folder.path.name), "", text)
    if rest != text:
        replace(key_file, rest)


def guard(folder: CopyFolder) -> None:
    """Ends the trust when the lease ends."""
    key_file = folder.read("order").get("key_file")
    while folder.is_leased():
        time.sleep(0.1)
    folder.remove()
    if key_file:
        distrust(folder, key_file)


def serve(folder: CopyFolder, command: str) -> None:
    """sshd runs this for every login with the key."""
    if not folder.is_leased():
        raise Problem("the move has ended")
    paths, asked = [place["path"] for place in folder.read("order")["places"]], RSYNC.fullmatch(command)
    if command == "describe":
        threading.Thread(target=keep_leased, args=(folder,), daemon=True).start()
        describe(folder.read("order"))
    elif asked and int(asked.group(2)) < len(paths):
        path = paths[int(asked.group(2))]
        is_folder = os.path.isdir(path)
        os.chdir(path if is_folder else os.path.dirname(path))
        os.execvp("rsync", asked.group(1).split() + [".", "./" if is_folder else "./" + os.path.basename(path)])
    else:
        raise Problem("this key may only read the data of its move, not run " + ascii(command[:200]))


def keep_leased(folder: CopyFolder) -> None:
    """The receiver stays connected for as long as the controller renews its own lease."""
    with contextlib.suppress(Problem, OSError):
        while True:
            folder.renew()
            time.sleep(1)


def describe(order: Dict[str, Any]) -> None:
    """Answers each line with lines of JSON and an empty one."""
    paths = [place["path"] for place in order["places"]]
    answers: Dict[str, Callable[[str, Any], Iterable[Any]]] = {
        "users": lambda top, _nothing: running_users(Engine(order["socket"]), order["places"][paths.index(top)]),
        "entries": entries,
        "fingerprint": lambda top, _nothing: [fingerprint(entries(top))],
        "checksums": lambda top, names: (
            checksum(top + name) if os.path.realpath(top + "/" + name) == top + name else "" for name in names
        ),
    }
    print(flush=True)
    for line in sys.stdin:
        question, number, argument = json.loads(line)
        for answer in answers[question](paths[number], argument):
            print(json.dumps(answer))
        print(flush=True)
