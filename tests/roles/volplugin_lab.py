"""Lab nodes with volplugin and without a scheduler."""

import json
import subprocess
import sys

from harness import TOP, Lab

sys.path += [str(TOP / "tests" / "contract"), str(TOP / "tests" / "lab")]

from product import Product  # noqa: E402
from volplugin_archive import (  # pylint: disable=unused-import
    POLICY,
    SERVE_SHARE,
    SHARE,
    SHARE_FOLDER,
    Archive,
    box,
    needs_stand_in,
)

HOME = "/usr/local/lib/clusterctl-volplugin"
ETCD = "clusterctl-volplugin-etcd"
CTL = "set -a; . /etc/clusterctl-volplugin/etcdctl.env; set +a; "
ONLY = {"clusterctl_only_services": ["volplugin"]}

until = Product.until


class Volplugin(Lab):
    """`managers` are those of the cluster now. The last node begins as a worker, and `domain` ends every name."""

    def __init__(self, name, nodes, stand_in, domain=""):
        super().__init__(name, nodes)
        self.hosts, self.groups = {}, {}
        self.domain, self.archive = domain, Archive(stand_in)
        self.managers = [f"node{number}{domain}" for number in range(1, nodes)]
        self.settings_of_role = dict(
            self.archive.variables(),
            volplugin_policies={"shared": POLICY},
            volplugin_trials={"shared": {"mount": SHARE}},
        )

    def up(self):
        super().up()
        self.hosts = {name + self.domain: values for name, values in self.hosts.items()}
        self.groups = {group: [name + self.domain for name in names] for group, names in self.groups.items()}
        for node in self.hosts:
            self.on(node, SERVE_SHARE)

    def lab(self, *arguments, check=True):
        return super().lab(
            *arguments[:1], *(node.removesuffix(self.domain) for node in arguments[1:2]), *arguments[2:], check=check
        )

    def run(self, playbook, targets=None, extra=None, **more):
        """As the controller would: the other managers are peers."""
        targets = targets or list(self.hosts)
        managers = more.pop("clusterctl_managers", self.managers)
        peers = [name for name in self.managers if name not in targets]
        inventory = self.inventory(
            targets,
            peers,
            None,
            {name: self.settings_of_role for name in self.hosts},
            clusterctl_managers=managers,
            **more,
        )
        for name, host in inventory["all"]["hosts"].items():
            manages = name in self.managers
            host["clusterctl_role"] = "manager" if manages else "worker"
            host["clusterctl_services"] = ["base", "docker"] + (["etcd"] if manages else []) + ["volplugin"]
        if not peers and "clusterctl_leaving" not in more:
            inventory["all"]["vars"]["clusterctl_initiator"] = managers[0]
        return self.play(playbook, inventory, extra)

    def converge(self, targets=None, **more):
        return self.run("site", targets, **more)

    def facts(self, targets=None, **more):
        return self.run("verify", targets, dict(ONLY, volplugin_verify_wait=2), **more).facts(
            "clusterctl_service_volplugin"
        )

    def wrong(self, node, **more):
        fact = self.facts([node], **more)[node]
        assert fact["healthy"] is False and "\n" not in fact["message"]
        print("verify of %s: %s" % (node, fact["message"]))
        return fact["message"]

    def leave(self, node, **more):
        self.managers = [name for name in self.managers if name != node] + [node]  # It is a manager until it has left.
        stay = self.managers[:-1]
        run = self.run("cleanup", [node], clusterctl_managers=stay, clusterctl_leaving=[node], **more)
        self.managers = stay
        return run

    def leftovers(self, node):
        return self.on(
            node,
            (
                "ls -d /etc/clusterctl-volplugin /var/lib/clusterctl-volplugin /run/clusterctl-volplugin"
                f" {HOME} /etc/systemd/system/clusterctl-volplugin* /run/docker/plugins/volcontiv.sock 2>/dev/null;"
                " pgrep -a '^vol';getent passwd clusterctl-volplugin; iptables -S | grep VOLPLUGIN; ss -Hltn 'sport ="
                " :2389 or sport = :2390 or sport = :9005'"
            ),
            check=False,
        )

    def give(self, node, command, data):
        """Runs a command on a node with data as its input."""
        subprocess.run(
            [self.script, "exec", node.removesuffix(self.domain), *command],
            env=self.environment,
            input=data,
            check=True,
            stdout=subprocess.DEVNULL,
        )

    def as_left(self):
        """Everything runs, is closed to strangers and has its policy, as far as can be seen without a playbook."""
        for node in self.hosts:
            parts = ["-apiserver", "-etcd", "-firewall", "-supervisor"] if node in self.managers else ["", "-firewall"]
            units = " ".join("clusterctl-volplugin" + part for part in parts)
            looks = "systemctl is-active %s | sort -u; systemctl is-enabled %s | sort -u; %s/firewall check" % (
                units,
                units,
                HOME,
            )
            if self.on(node, looks, check=False) != "active\nenabled":
                return False
        policy = self.on(self.managers[0], HOME + "/volcli policy get shared 2>/dev/null", check=False)
        return (
            policy.startswith("{")
            and "unlocked" not in json.loads(policy)
            and set(self.members(self.managers[0])) == set(self.managers)
        )

    def make_managers(self, *names):
        """Makes these nodes the managers, whatever tests before have done."""
        if set(self.managers) != set(names):
            self.managers = list(names)
            self.converge().must()

    def bring_box(self, node):
        self.give(node, ["docker", "import", "-", "box:1"], box())

    def order(self, node, fault, value):
        self.on(node, "mkdir -p /var/lib/standin-faults; echo '%s' >/var/lib/standin-faults/%s" % (value, fault))

    def members(self, node="node1"):
        text = self.on(node, CTL + "etcdctl member list -w json")
        return {member.get("name", ""): "%x" % member["ID"] for member in json.loads(text)["members"]}

    def supervisors(self):
        """A manager's name for each process."""
        return [node for node in self.managers for _pid in self.on(node, "pgrep -x volsupervisor", check=False).split()]

    def supervisor(self):
        """Waits until a supervisor runs, and returns its manager."""
        found = until(self.supervisors, 90, "a supervisor")
        assert len(found) == 1, found
        return found[0]
