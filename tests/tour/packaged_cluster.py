"""A cluster as the README installs it: the controller comes from the package and runs on a manager, where root types
the commands.
"""

import json
import shlex
import subprocess
import time

FOUNDERS = ["node1", "node2", "node3"]
REPLACED, SUCCESSOR = "node3", "node6"  # The database starts on the first, and goes along to the second.
MANAGERS = ["node1", "node2", SUCCESSOR]
WORKER = "node4"  # It has the registry and the application's volume.
NODES = MANAGERS + [WORKER]
SPARE = "node5"  # It serves newer packages, and later takes the place of the lost managers.
MACHINES = NODES + [REPLACED, SPARE]


def wait_for(read, expected, seconds=180):
    """Reads a value each second until it is the expected one."""
    end = time.monotonic() + seconds
    while (found := read()) != expected and time.monotonic() < end:
        time.sleep(1)
    assert found == expected


class Cluster:
    def __init__(self, lab):
        self.lab = lab
        self.registry = lab.address(WORKER) + ":5000"
        self.controller = SPARE if lab.sh(SPARE, "ls /etc/clusterctl/clusterctl.yml", check=False) else MANAGERS[0]

    def sh(self, command, on=None):
        """Runs a command as root, by default on the controller's machine, and returns its output."""
        try:
            return self.lab.sh(on or self.controller, "set -e; cd /root; " + command)
        except subprocess.CalledProcessError as error:
            raise AssertionError(
                f"{on or self.controller}# {command}: exit code {error.returncode}\n{error.stdout}{error.stderr}"
            ) from None

    def on_each(self, command, nodes=tuple(NODES)):
        return {node: self.sh(command, on=node) for node in nodes}

    def ask(self, command):
        return json.loads(self.sh(f"clusterctl {command} -o json"))

    def rest(self, method, path, body):
        return json.loads(
            self.sh(
                f"curl -sS --fail-with-body --unix-socket /run/clusterctl/clusterctl.sock -X {method} "
                f"--json {shlex.quote(json.dumps(body))} http://localhost{path}"
            )
        )

    def run(self, command):
        """Runs the job of a command, which must succeed, and returns its record."""
        job = self.sh(f"clusterctl {command} --yes --detach -o name")
        self.sh("clusterctl job wait " + job)
        record = self.ask("job inspect " + job)
        assert record["state"] == "succeeded"
        return record

    def has_ended(self, job):
        """The controller's machine may be rebooting."""
        record = self.lab.sh(self.controller, f"clusterctl job inspect {job} -o json", check=False)
        return record.endswith("}") and bool(json.loads(record).get("ended"))

    def etcdctl(self, arguments):
        return self.sh("set -a; . /etc/etcd/etcdctl.env; etcdctl " + arguments)

    def lifecycles(self):
        return {node["name"]: node["status"]["lifecycle"] for node in self.ask("node ls")}

    def failing_checks(self):
        """Returns the nodes of each failing health check. The exit code of `health` is its verdict."""
        health = json.loads(self.sh("clusterctl health -o json || [ $? -le 3 ]"))
        assert (health["verdict"] == "ok") == (not health["checks"]), health
        return {row["code"]: row["nodes"] for row in health["checks"]}

    def wait_until_healthy(self, **but):
        wait_for(self.failing_checks, but)

    def engine_starts(self):
        return self.on_each("systemctl show -P InvocationID docker", MACHINES)

    def boots(self):
        return self.on_each("cat /proc/sys/kernel/random/boot_id")

    def diagnosis(self):
        commands = [
            "clusterctl health",
            "clusterctl job ls --limit 5",
            "clusterctl job logs last --tail 40",
            "docker node ls",
            "docker stack ps --no-trunc shop",
            "docker service ps --no-trunc shop_db",
            "journalctl -n 30 -u clusterctl",
            "journalctl -n 20 -u clusterctl-haproxy",
        ]
        asked = [(self.controller, command) for command in commands]
        asked += [
            (node, "journalctl -n 20 -u 'clusterctl-ucarp*'") for node in MANAGERS + [REPLACED]
        ]  # It says why the virtual address has moved.
        return "\n".join(
            f"{node}# {command}\n" + self.lab.sh(node, f"timeout 20 {command} 2>&1", check=False)
            for node, command in asked
        )
