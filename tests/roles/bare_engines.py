"""Runs real Docker engines without a lab. Each has namespaces of its own, in which the modules find it at the usual
paths.

Their network has no way to the host. They run no containers, and a script stands in for systemctl.
"""

import json
import subprocess
import sys
import time

from harness import TOP

SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
SETTINGS = {
    "iptables": False,
    "ip6tables": False,
    "bridge": "none",
    "storage-driver": "vfs",
    "containerd": "/run/containerd/containerd.sock",
}
CONTAINERD = 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]\n'
BOOT = """
hostname "$(basename "$HOME")"
mount -t tmpfs run /run
mount --bind "$HOME/etc" /etc/docker
mount --bind "$HOME/lib" /var/lib
mount -t tmpfs units /etc/systemd
ip link set lo up
containerd --config /etc/docker/containerd.toml >"$HOME/containerd.log" 2>&1 &
"""
SYSTEMCTL = """#!/bin/sh
pid=$(cat /run/docker.pid 2>/dev/null)
case $1 in
  show)
    echo "InvocationID=$pid"
    if curl -sf -m 2 -o /dev/null --unix-socket /run/docker.sock http://engine/version; then echo ActiveState=active; else echo ActiveState=inactive; fi ;;
  kill) kill -KILL "$pid" ;;
  restart) (kill "$pid"; while kill -0 "$pid"; do sleep 0.1; done; exec dockerd) </dev/null >>"$HOME/dockerd.log" 2>&1 & ;;
esac
"""
RUN_MODULE = """
import glob, runpy, sys, ansible.module_utils
name, top = sys.argv.pop(), sys.argv.pop()
ansible.module_utils.__path__ += [top + "/playbooks/plugins/module_utils", *glob.glob(top + "/roles/*/module_utils")]
runpy.run_path(f"{top}/roles/swarm/library/{name}.py", run_name="__main__")
"""


def until(condition, what):
    end = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < end, "this has not happened: " + what
        time.sleep(0.2)


class Namespaces:
    """All processes inside are killed when the input of the first one is closed, so none outlives the tests."""

    def __init__(self, script, environment):
        self.environment = environment
        self.process = subprocess.Popen(  # pylint: disable=consider-using-with
            [
                "unshare",
                "--net",
                "--uts",
                "--pid",
                "--kill-child",
                "--mount-proc",
                "sh",
                "-ec",
                script + "\necho ready; cat; exit",
            ],
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        assert self.process.stdout.readline() == "ready\n"

    def run(self, *command, check=True, data=""):
        enter = [
            "nsenter",
            f"--target={self.process.pid}",
            "--net",
            "--uts",
            "--mount",
            f"--pid=/proc/{self.process.pid}/ns/pid_for_children",
        ]
        done = subprocess.run(
            [*enter, *command],
            env=self.environment,
            input=data,
            capture_output=True,
            text=True,
            timeout=600,
            check=False,
        )
        assert done.returncode == 0 or not check, done.stdout + done.stderr
        return done.stdout.strip()

    def sh(self, script, check=True):
        return self.run("sh", "-ec", script, check=check)

    def switch_off(self):
        if self.process.poll() is None:
            self.process.communicate(timeout=120)


class Switch(Namespaces):
    def __init__(self):
        super().__init__("ip link add switch up type bridge", {"PATH": SYSTEM_PATH})

    def connect(self, machine):
        port = machine.folder.name
        subprocess.run(
            [
                "ip",
                "link",
                "add",
                port,
                "netns",
                str(self.process.pid),
                "type",
                "veth",
                "peer",
                "eth0",
                "netns",
                str(machine.process.pid),
            ],
            check=True,
        )
        self.sh(f"ip link set {port} master switch up")
        machine.sh(f"ip address add {machine.address}/24 dev eth0; ip link set eth0 up")


class Machine(Namespaces):
    def __init__(self, folder, programs, address):
        self.folder, self.address = folder, address
        for name in ("bin", "etc", "lib"):
            (folder / name).mkdir(parents=True)
        (folder / "etc/daemon.json").write_text(json.dumps(SETTINGS))
        (folder / "etc/containerd.toml").write_text(CONTAINERD)
        (folder / "bin/systemctl").write_text(SYSTEMCTL)
        (folder / "bin/systemctl").chmod(0o755)
        super().__init__(BOOT, {"HOME": str(folder), "PATH": f"{folder}/bin:{programs}:{SYSTEM_PATH}"})

    def state(self):
        return self.sh("docker info -f '{{.Swarm.LocalNodeState}}'", check=False)

    def restart_engine(self):
        before = self.sh("cat /run/docker.pid", check=False)
        self.sh("systemctl restart docker")
        until(
            lambda: self.sh("cat /run/docker.pid", check=False) not in ("", before) and self.state(),
            f"the engine answers; see {self.folder}",
        )

    def crash_engine(self):
        """What the engine has not written to its files is lost, as in a power cut."""
        self.sh("systemctl kill docker")

    def module(self, name, /, check=True, **arguments):
        """Runs a module of the role swarm, and returns its result."""
        data = json.dumps({"ANSIBLE_MODULE_ARGS": {"wait": 90, **arguments}})
        return json.loads(self.run(sys.executable, "-B", "-c", RUN_MODULE, TOP, name, check=check, data=data))
