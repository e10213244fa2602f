#!/usr/bin/python3
"""Speaks the protocol of quick looks (docs/dev/look-contract.md) to a lab node, as the daemon does, and prints each
answer.

CLUSTERCTL_LAB_NAME and CLUSTERCTL_LAB_DIR choose the lab. A node with etcd is taken for a manager.
"""

import argparse
import json
import pathlib
import re
import select
import shlex
import subprocess
import time

TOP = pathlib.Path(__file__).resolve().parents[2]
START = ["-I", "-c", "import json, sys; exec(json.loads(sys.stdin.readline()))"]
MARK = "clusterctl-look "
IMPORT = re.compile(r"^ *from ansible\.module_utils(?:\.([\w.]+) import| import (\w+))", re.M)
FOLDERS = [TOP / "playbooks/look", TOP / "playbooks/plugins/module_utils", *sorted(TOP.glob("roles/*/module_utils"))]
DUE = 15


def files_for(services):
    """Returns {name: text} of the second line."""
    paths = {
        ".".join(path.relative_to(folder).with_suffix("").parts): path
        for folder in FOLDERS
        for path in folder.rglob("*.py")
    }
    files, pending = {}, [path.stem for path in FOLDERS[0].glob("*.py") if path.stem != "main"] + [
        service + "_look" for service in services
    ]
    while pending:
        name = pending.pop()
        if name in paths and name not in files:
            files[name] = paths[name].read_text(encoding="utf-8")
            pending += ["".join(found) for found in IMPORT.findall(files[name])]
    return files


def lab_login(node, *words):
    return [str(TOP / "scripts" / "lab"), "ssh", node, shlex.join(words)]


class Session:
    """`command` starts Python with the arguments START."""

    def __init__(self, command, files, environment=None, **request):
        self.request = {"v": 1, "availability": "active", "recorded": {}, "peers": {}, "vars": {}, **request}
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment, encoding="utf-8"
        )
        self.send((TOP / "playbooks/look/main.py").read_text())
        self.send(files)

    @classmethod
    def on_lab_node(cls, node, services, environment=None, **request):
        return cls(
            lab_login(node, "sudo", "-n", "/usr/bin/python3", *START),
            files_for(services),
            environment,
            **{"name": node, "services": services, "role": "manager" if "etcd" in services else "worker", **request}
        )

    def send(self, value):
        self.process.stdin.write(json.dumps(value, ensure_ascii=False) + "\n")
        self.process.stdin.flush()

    def look(self, seconds=4 * DUE, **more):
        """Returns the answer. The limit is generous, because it includes the login."""
        self.send(dict(self.request, **more))
        line = ""
        while not line.startswith(MARK):
            line = self.process.stdout.readline() if select.select([self.process.stdout], [], [], seconds)[0] else ""
            if not line:
                raise RuntimeError("%s has not answered" % self.request.get("name"))
        return json.loads(line[len(MARK) :])

    def __enter__(self):
        return self

    def __exit__(self, *_error):
        try:
            self.process.communicate(timeout=DUE)
        finally:
            self.process.kill()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("node")
    parser.add_argument("services", nargs="+", metavar="service")
    parser.add_argument(
        "--peer",
        nargs=4,
        action="append",
        default=[],
        metavar=("SERVICE", "ID", "NAME", "ADDRESS"),
        help="another voting member",
    )
    parser.add_argument(
        "--var", nargs=2, action="append", default=[], metavar=("NAME", "VALUE"), help="a variable of the operator"
    )
    parser.add_argument("--times", type=int, default=1, help="the number of looks in the session")
    for name in ("workloads", "usage"):
        parser.add_argument("--" + name, action="store_true", help="ask for this, too")
    given = parser.parse_args()
    peers = {}
    for service, *member in given.peer:
        peers.setdefault(service, []).append(dict(zip(("id", "name", "addr"), member)))
    address = subprocess.run(
        lab_login(given.node, "printenv", "SSH_CONNECTION"),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    ).stdout.split()[2]
    with Session.on_lab_node(given.node, given.services, address=address, peers=peers, vars=dict(given.var)) as session:
        for _turn in range(given.times):
            began = time.monotonic()
            answer = session.look(**{name: True for name in ("workloads", "usage") if getattr(given, name)})
            print(json.dumps(dict(answer, seconds=round(time.monotonic() - began, 2)), indent=1, sort_keys=True))


if __name__ == "__main__":
    main()
