"""Three controllers as machines of their own: each has a network namespace on one bridge, and can be killed, frozen and
cut off.

The bridge stands for the rest of the network. The clients ask from there, and the stand-in of ansible-playbook must
reach it to reach a node.
"""

import contextlib
import fcntl
import os
import signal
import socket
import subprocess
import sys
import threading

import harness
from group import Controller, Group
from storm import command_of, end

NETWORK = "10.77.0."
BRIDGE = NETWORK + "254"
NODES_PORT = 22
ETCD_PORTS = "9008,9009"
# A cut is a list of rules for iptables on one host. Its own etcd stays within its reach.
CUTS = {
    "from_etcd": [
        f"INPUT -i eth0 -p tcp -m multiport --ports {ETCD_PORTS}",
        f"OUTPUT -o eth0 -p tcp -m multiport --ports {ETCD_PORTS}",
    ],
    "from_nodes": [f"OUTPUT -o eth0 -p tcp --dport {NODES_PORT}"],
    "from_all": ["INPUT -i eth0", "OUTPUT -o eth0"],
    "inwards": [f"INPUT -i eth0 ! -s {BRIDGE}"],  # It sends to the other controllers, and hears nothing of them.
    "outwards": [f"OUTPUT -o eth0 ! -d {BRIDGE}"],
    "from_calls": [
        f"INPUT -i eth0 -p tcp -m multiport --dports {ETCD_PORTS}"
    ],  # Its own connections to their etcds work.
    "from_calling": [f"OUTPUT -o eth0 -p tcp -m multiport --dports {ETCD_PORTS}"],
}


def enter_namespaces():
    """Starts this program anew with its own network, mounts and processes.

    So it reaches no other machine and leaves nothing behind.
    """
    if os.getppid() == 1 and socket.if_nameindex() == [(1, "lo")] and "storm-init" in command_of(1):
        return
    # The shell stays, to collect the shims and etcds that have outlived their daemons.
    os.execvp(
        "unshare",
        [
            "unshare",
            "--mount",
            "--net",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
            "bash",
            "-c",
            'mount -t tmpfs none /run && "$@"; exit $?',
            "storm-init",
            sys.executable,
            *sys.argv,
        ],
    )


def ip(*commands, namespace=None):
    subprocess.run(
        ["ip", *(["-n", namespace] if namespace else []), "-batch", "-"],
        input="\n".join(commands),
        text=True,
        check=True,
    )


class Host(Controller):
    def __init__(self, group, number):
        super().__init__(group, f"c{number}", NETWORK + str(number), (9007, 9008, 9009))
        self.wrapper = ["nsenter", "--net=/run/netns/" + self.name]
        ip(
            f"netns add {self.name}",
            f"link add name {self.name} type veth peer name eth0 netns {self.name}",
            f"link set dev {self.name} master br0 up",
        )
        ip("link set dev lo up", f"address add {self.address}/24 dev eth0", "link set dev eth0 up", namespace=self.name)

    @contextlib.contextmanager
    def cut(self, kind):
        def apply(rules):
            text = "*filter\n" + "".join(f"-A {rule} -j DROP\n" for rule in rules) + "COMMIT\n"
            subprocess.run([*self.wrapper, "iptables-restore"], input=text, text=True, check=True)

        apply(CUTS[kind])
        yield
        apply([])

    def stop_all(self, word=""):
        """Stops the processes whose command line has this word, and returns their pids. The stand-in's locks are taken
        meanwhile: a stopped run that held one would stop the runs of the other hosts, which no real node does."""
        stopped = set()
        with contextlib.ExitStack() as locks:
            for path in [self.double.directory / ".cluster.lock", *sorted(self.double.directory.glob("gates/*"))]:
                fcntl.flock(locks.enter_context(open(path, "a")), fcntl.LOCK_EX)
            while fresh := {pid for pid in self.processes() if word in command_of(pid)} - stopped:
                for pid in fresh:
                    end(pid, signal.SIGSTOP)
                stopped |= fresh
        return stopped

    @contextlib.contextmanager
    def frozen(self, word=""):
        stopped = self.stop_all(word)
        yield
        for pid in stopped:
            end(pid, signal.SIGCONT)

    @contextlib.contextmanager
    def powered_off(self):
        """A machine without power does not even refuse connections."""
        with self.cut("from_all"):
            self.stop_all()
            self.power_cut()
            yield
        self.start()

    def runs(self):
        return [pid for pid in self.processes() if str(harness.DOUBLE) in command_of(pid)]


class Hosts(Group):
    def __init__(self, directory, lease_seconds):
        ip(
            "link set dev lo up",
            "link add name br0 type bridge",
            f"address add {BRIDGE}/24 dev br0",
            "link set dev br0 address 02:00:00:00:00:01 up",
        )
        super().__init__(directory, 3, lease_seconds)
        self.nodes = socket.create_server((BRIDGE, NODES_PORT), backlog=128)
        threading.Thread(target=self.answer_for_the_nodes, daemon=True).start()

    def make_controller(self, number):
        host = Host(self, number)
        host.config["ansible"]["env"]["CLUSTERCTL_DOUBLE_NODES"] = f"{BRIDGE}:{NODES_PORT}"
        return host

    def answer_for_the_nodes(self):
        while True:
            self.nodes.accept()[0].close()

    def own_processes(self):
        return [pid for host in self.controllers for pid in (host.process.pid, host.etcd_pid())]
