"""Three managers with a virtual address, and a fourth node that looks at it from outside.

The tests of the role ucarp share this.
"""

import contextlib
import json
import re
import subprocess
import time

import pytest
from harness import Lab

MANAGERS = ["node1", "node2", "node3"]
PROVIDERS = ["ucarp", "keepalived"]
ONLY = {"clusterctl_only_services": ["ucarp"]}
UNIT, WATCHDOG = "clusterctl-ucarp.service", "clusterctl-ucarp-watchdog.service"
SHARE = "/usr/local/lib/clusterctl-ucarp"
ASK = """
import json, select, socket, struct, sys, time
raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x0806))
raw.bind(("eth0", 0x0806))
mac, address, found, end = raw.getsockname()[4], socket.inet_aton(sys.argv[1]), set(), time.time() + 0.3
raw.send(b"\\xff" * 6 + mac + b"\\x08\\x06" + struct.pack("!HHBBH", 1, 0x0800, 6, 4, 1) + mac + bytes(10) + address)
while select.select([raw], [], [], max(0, end - time.time()))[0]:
    frame = raw.recv(2048)
    if frame[20:22] == b"\\0\\2" and frame[28:32] == address:
        found.add(frame[22:28].hex())
print(json.dumps(sorted(found)))
"""


class VipLab(Lab):
    def __init__(self, name, provider, services):
        super().__init__("%s-%s" % (name, provider))
        self.provider, self.services = provider, list(services)

    def up(self):
        super().up()
        self.variables["vip_provider"] = self.provider

    def on(self, node, script, check=True):
        """These tests look at the nodes all the time, and `scripts/lab exec` asks the engine three questions more."""
        container = "clusterctl-%s-%s" % (self.settings["LAB_NAME"], node)
        done = subprocess.run(
            ["docker", "-H", self.settings["DOCKER_HOST"], "exec", container, "sh", "-c", script],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=600,
        )
        assert done.returncode == 0 or not check, "%s: %s: %s" % (node, script, done.stdout)
        return done.stdout.strip()


def fixtures(name, services=("base", "ucarp"), before=lambda lab: None):
    """Returns the fixtures `founded`, a new cluster for each provider, and `ucarp`, the same with one holder before
    each test.
    """

    @pytest.fixture(scope="module", name="founded", params=PROVIDERS, ids=["by_" + provider for provider in PROVIDERS])
    def new_cluster(request):
        lab = VipLab(name, request.param, services)
        lab.begin()
        try:
            before(lab)
            lab.play("site", lab.inventory(MANAGERS, (), "node1")).must()
            yield lab
        finally:
            lab.end()

    @pytest.fixture(name="ucarp")
    def settled_cluster(founded):
        if not all(is_set_up(founded, node) for node in MANAGERS):
            converge(founded).must()
        seconds_until(founded, lambda: settled(founded), "one holder before the test")
        return founded

    return new_cluster, settled_cluster


def inventory(lab, targets=None, peers=(), **more):
    return lab.inventory(targets or MANAGERS, peers, None, **dict(ONLY, **more))


def alone(lab, node, **more):
    """Returns the inventory of a run on one manager, with the others as its peers."""
    return inventory(lab, [node], others(node), **more)


def converge(lab, **more):
    return lab.play("site", inventory(lab, **more))


def look(lab, targets=None, extra=None, **more):
    return lab.play("verify", inventory(lab, targets, **more), extra=extra).facts("clusterctl_service_ucarp")


def leave(lab, node, level="state", **more):
    return lab.play(
        "cleanup",
        alone(
            lab,
            node,
            clusterctl_managers=others(node),
            clusterctl_leaving=[node],
            clusterctl_cleanup_level=level,
            **more
        ),
    )


def everywhere(**variables):
    return {"node_vars": {name: variables for name in MANAGERS}}


def others(node):
    return [name for name in MANAGERS if name != node]


def vip(lab, last=None):
    """Returns the virtual address, or the one of its subnet that ends in `last`."""
    address = lab.variables["service_vip"]
    return address if last is None else "%s.%d" % (address.rsplit(".", 1)[0], last)


def holders(lab, nodes=None):
    """Returns the nodes that have the address on an interface. One that does not answer has none that counts."""
    return [
        node for node in nodes or MANAGERS if vip(lab) + "/32" in lab.on(node, "ip -o -4 address show", check=False)
    ]


def holder(lab, nodes=None):
    found = holders(lab, nodes)
    assert len(found) == 1, found
    return found[0]


def moved(lab, node):
    found = holders(lab)
    return len(found) == 1 and found != [node]


def answering(lab):
    """Returns the MACs that answer for the address."""
    return json.loads(lab.on("node4", "python3 -S - %s <<'END'\n%s\nEND" % (vip(lab), ASK)))


def is_set_up(lab, node):
    both = "%s %s" % (UNIT, WATCHDOG)
    return lab.on(node, "systemctl is-active %s; systemctl is-enabled %s" % (both, both), check=False).split() == [
        "active",
        "active",
        "enabled",
        "enabled",
    ]


def settled(lab):
    """There is one holder, nobody is demoted, and the units run and will start at boot."""
    if len(holders(lab)) != 1 or not all(
        is_set_up(lab, node) and "demoted" not in lab.on(node, "ls /run/clusterctl-ucarp", check=False)
        for node in MANAGERS
    ):
        return False
    return len(answering(lab)) == 1


def invocations(lab):
    return {node: lab.on(node, "systemctl show -p InvocationID %s %s" % (UNIT, WATCHDOG)) for node in MANAGERS}


def journals(lab):
    return "\n".join(
        lab.on(node, "journalctl --no-pager -o short-precise -n 15 -u %s -u %s" % (UNIT, WATCHDOG), check=False)
        for node in MANAGERS
    )


def seconds_until(lab, condition, what, limit=40):
    began = time.time()
    while not condition():
        assert time.time() - began < limit, "%s: not within %d s\n%s" % (what, limit, journals(lab))
        time.sleep(0.4)
    print("%s: %.1f s" % (what, time.time() - began))


@contextlib.contextmanager
def timed_silence(lab, silences):
    """Pings the address 50 times a second from node4, and appends the longest time between two answers to
    `silences`.
    """
    # With a deadline of its own, ping would end at the first ICMP error, such as a redirect from the former holder.
    pid = lab.on("node4", "timeout 180 ping -D -n -i 0.02 %s >/tmp/pings 2>&1 & echo $!" % vip(lab))
    answered = "for try in $(seq 40); do ping -n -c 1 -W 1 %s && break; done" % vip(lab)
    try:
        lab.on("node4", answered + "; sleep 0.3")
        began = time.time()
        yield
        ended = time.time()
        lab.on("node4", answered + "; sleep 1.5")  # A second holder that gives way may cause a second gap.
    finally:
        lab.on("node4", "kill " + pid, check=False)
    pings = lab.on("node4", "cat /tmp/pings")
    answers = [float(when) for when in re.findall(r"(?m)^\[([\d.]+)\] \d+ bytes from", pings)]
    assert answers[0] < began and answers[-1] > ended, "no answer before %f or after %f:\n%s\n%s" % (
        began,
        ended,
        pings[-600:],
        journals(lab),
    )
    silences.append(max(after - before for before, after in zip(answers, answers[1:])))
