"""The role volplugin on two managers and a worker, with a stand-in of volplugin: what it brings, what verify sees, how the store gains and loses members."""

import hashlib
import json
import subprocess

import pytest

from harness import TOP, Lab

HOME = "/usr/local/lib/clusterctl-volplugin"
ETCD = "clusterctl-volplugin-etcd"
CTL = "set -a; . /etc/clusterctl-volplugin/etcdctl.env; set +a; "
POLICY = {"backends": {"crud": "", "mount": "nfs", "snapshot": ""}, "driver": {}, "create": {}, "runtime": {}}


class Volplugin(Lab):
    """Nodes without a scheduler. `managers` are those of the cluster now; node3 begins as a worker."""

    def __init__(self):
        super().__init__("volplugin", 3)
        self.managers = ["node1", "node2"]
        build = [TOP / "tests" / "doubles" / "ddc" / "build", "volplugin", "0.4.0"]
        archive = subprocess.run(build, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
        with open(archive, "rb") as data:
            checksum = hashlib.sha256(data.read()).hexdigest()
        self.settings_of_role = {"volplugin_version": "0.4.0", "volplugin_archive": archive.replace("0.4.0", "{version}"),
                                 "volplugin_checksums": {"0.4.0": checksum}, "volplugin_policies": {"shared": POLICY}}

    def run(self, playbook, targets=None, extra=None, **more):
        """As the controller would: the other managers are peers."""
        targets = targets or list(self.hosts)
        managers = more.pop("clusterctl_managers", self.managers)
        peers = [name for name in self.managers if name not in targets]
        inventory = self.inventory(targets, peers, None, {name: self.settings_of_role for name in self.hosts}, clusterctl_managers=managers, **more)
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
        run = self.run("verify", targets, {"clusterctl_only_services": ["volplugin"], "volplugin_verify_wait": 2}, **more)
        return run.facts("clusterctl_service_volplugin")

    def wrong(self, node, **more):
        fact = self.facts([node], **more)[node]
        assert fact["healthy"] is False and "\n" not in fact["message"]
        print("verify of %s: %s" % (node, fact["message"]))
        return fact["message"]

    def give(self, node, command, data):
        """Runs a command on a node with data as its input."""
        subprocess.run([self.script, "exec", node, *command], env=self.environment, input=data, check=True, stdout=subprocess.DEVNULL)

    def as_left(self):
        """Everything runs, is closed to strangers and has its policy, as far as can be seen without a playbook."""
        for node in self.hosts:
            parts = ["-apiserver", "-etcd", "-firewall", "-supervisor"] if node in self.managers else ["", "-firewall"]
            units = " ".join("clusterctl-volplugin" + part for part in parts)
            looks = "systemctl is-active %s | sort -u; systemctl is-enabled %s | sort -u; %s/firewall check" % (units, units, HOME)
            if self.on(node, looks, check=False) != "active\nenabled":
                return False
        policy = self.on(self.managers[0], HOME + "/volcli policy get shared", check=False)
        return policy.startswith("{") and json.loads(policy) == POLICY and set(self.members(self.managers[0])) == set(self.managers)

    def make_managers(self, *names):
        """Makes these nodes the managers, whatever tests before have done."""
        if set(self.managers) != set(names):
            self.managers = list(names)
            self.converge().must()

    def bring_box(self, node):
        """An image for containers: engines of the lab reach no registry."""
        archive = subprocess.run(["tar", "-C", "/bin", "-c", "busybox"], check=True, stdout=subprocess.PIPE).stdout
        self.give(node, ["docker", "import", "-", "box:1"], archive)

    def order(self, node, fault, value):
        self.on(node, "mkdir -p /var/lib/standin-faults; echo '%s' >/var/lib/standin-faults/%s" % (value, fault))

    def members(self, node="node1"):
        text = self.on(node, CTL + "etcdctl member list -w json")
        return {member.get("name", ""): "%x" % member["ID"] for member in json.loads(text)["members"]}


@pytest.fixture(scope="module", name="nodes")
def three_nodes():
    made = Volplugin()
    made.begin()
    # Nothing is mounted, but the role asks first whether a server of NFS answers.
    made.on("node1", "systemctl is-active -q nfs-server || systemd-run -q --unit nfs-server python3 -m http.server 2049")
    made.settings_of_role["volplugin_trials"] = {"shared": {"mount": made.hosts["node1"]["ansible_host"] + ":/export"}}
    yield made
    made.end()


@pytest.fixture(name="healthy")
def mended(nodes):
    """The state before each test, whatever the one before has done."""
    if not nodes.as_left():
        nodes.converge().must()
        assert nodes.as_left()
    return nodes


# ---- install ------------------------------------------------------------------------------------

def test_check_says_what_is_missing(nodes):
    assert nodes.run("check").must().facts("clusterctl_problems") == {"node1": [], "node2": [], "node3": []}
    wrong = {"volplugin_checksums": {}, "volplugin_trials": {}, "volplugin_archive": "/nowhere.tar.bz2", "volplugin_networks": ["192.0.2.0/24"]}
    run = nodes.run("check", extra=wrong)
    codes = [problem["code"] for problem in run.facts("clusterctl_problems")["node3"]]
    assert codes == ["volplugin_archive", "volplugin_checksum", "volplugin_networks", "volplugin_policy"]


def test_install(nodes):
    run = nodes.converge().must()
    assert all("volplugin" in services for services in run.changed_services().values())
    assert set(nodes.members()) == {"node1", "node2"}
    running = "systemctl list-units --plain --no-legend --state=active 'clusterctl-volplugin*' | cut -d' ' -f1"
    assert nodes.on("node3", running).split() == ["clusterctl-volplugin-firewall.service", "clusterctl-volplugin.service"]
    assert nodes.on("node1", running).split() == ["clusterctl-volplugin-%s.service" % name for name in ("apiserver", "etcd", "firewall", "supervisor")]
    assert "Global configuration found" in nodes.on("node1", "journalctl -q -o cat -u clusterctl-volplugin-supervisor")
    assert nodes.on("node2", HOME + "/volcli policy list") == "shared"


def test_second_converge_changes_nothing(nodes):
    assert nodes.converge().must().changed() == {}


def test_compare_names_a_difference_and_changes_nothing(nodes):
    def differences(**more):
        run = nodes.run("check", clusterctl_compare=True, **more).must()
        assert run.changed() == {}
        return {host: [entry["message"] for entry in found if entry["service"] == "volplugin"] for host, found in run.facts("clusterctl_differences").items()}

    assert differences() == {"node1": [], "node2": [], "node3": []}
    before = nodes.on("node1", HOME + "/volcli global get")
    upload = ["to do: upload the global settings"]
    assert differences(extra={"volplugin_global": {"TTL": 77}}) == {"node1": upload, "node2": upload, "node3": []}
    assert nodes.on("node1", HOME + "/volcli global get") == before


def test_every_node_is_healthy_and_verify_leaves_no_volume(nodes):
    facts = nodes.facts()
    members = nodes.members()
    assert [fact["message"] for fact in facts.values()] == ["", "", ""] and {fact["version"] for fact in facts.values()} == {"0.4.0"}
    assert [facts[name].get("member_id") for name in nodes.hosts] == [members["node1"], members["node2"], None]
    assert nodes.on("node1", HOME + "/volcli volume list-all") == "" == nodes.on("node3", "docker volume ls -q")


def test_docker_uses_volumes(nodes):
    share = nodes.settings_of_role["volplugin_trials"]["shared"]["mount"]
    assert nodes.on("node3", "docker volume create -d volcontiv shared/data --opt mount=" + share) == "shared/data"
    assert nodes.on("node1", HOME + "/volcli volume list-all") == "shared/data"
    nodes.on("node3", "docker volume rm shared/data; %s/volcli --apiserver %s:9005 volume remove shared/data" % (HOME, nodes.hosts["node1"]["ansible_host"]))
    assert nodes.on("node3", "docker volume ls -q") == ""


def test_only_nodes_reach_the_store(nodes):
    """Containers are no nodes, also when their requests leave the machine with its address."""
    nodes.bring_box("node3")
    address = nodes.hosts["node1"]["ansible_host"]
    connect = "docker run --rm box:1 /busybox nc -w 3 %s %d </dev/null >/dev/null 2>&1 && echo open || echo closed"
    for port in (2389, 9005):
        assert nodes.on("node3", "curl -s -m 5 -o /dev/null -w '%%{http_code}' http://%s:%d/version" % (address, port), check=False) != "000"
        assert nodes.on("node3", connect % (address, port)) == "closed"
    # The same request passes when nobody hinders it, so it is the firewall that refuses it.
    nodes.on("node3", HOME + "/firewall down")
    assert nodes.on("node3", connect % (address, 2389)) == "open"
    nodes.on("node3", HOME + "/firewall up; %s/firewall check" % HOME)


def test_other_networks_take_effect_at_once(healthy):
    both = [healthy.hosts[name]["ansible_host"] for name in ("node1", "node2")]
    request = "curl -s -m 3 -o /dev/null -w '%%{http_code}' http://%s:2389/version" % both[0]
    healthy.converge(["node1"], extra={"volplugin_networks": both, "clusterctl_only_services": ["volplugin"]}).must()
    assert healthy.on("node3", request, check=False).startswith("000") and healthy.on("node2", request) == "200"
    assert healthy.converge(["node1"]).must().changed_services() == {"node1": {"volplugin"}}
    assert healthy.on("node3", request) == "200"


# ---- verify sees it, converge repairs it ----------------------------------------------------------

BROKEN = {
    "driver stopped": ("node3", "systemctl stop clusterctl-volplugin", "clusterctl-volplugin.service is not running"),
    "driver not enabled": ("node3", "systemctl disable -q clusterctl-volplugin", "clusterctl-volplugin.service is not enabled"),
    "program damaged": ("node3", "echo x >>%s/volcli" % HOME, "not installed, or not all of it"),
    "interface stopped": ("node1", "systemctl stop clusterctl-volplugin-apiserver", "clusterctl-volplugin-apiserver.service is not running"),
    "supervisor stopped": ("node1", "systemctl stop clusterctl-volplugin-supervisor", "clusterctl-volplugin-supervisor.service is not running"),
    "member stopped": ("node2", "systemctl stop " + ETCD, "the store: clusterctl-volplugin-etcd.service is inactive"),
    "firewall flushed": ("node2", "iptables -F CLUSTERCTL-VOLPLUGIN", "rules of iptables that close the ports"),
    "firewall left out": ("node2", "iptables -D INPUT -j CLUSTERCTL-VOLPLUGIN", "rules of iptables that close the ports"),
    "containers let through": ("node3", "iptables -D DOCKER-USER -j CLUSTERCTL-VOLPLUGIN-OUT", "rules of iptables that close the ports"),
    "policy changed": ("node1", "echo '%s' | %s/volcli policy upload shared" % (json.dumps(dict(POLICY, unlocked=True)), HOME),
                       "the policy shared is not as it was left"),
    "policy gone": ("node1", "%s/volcli policy delete shared" % HOME, "the policy shared is not as it was left"),
}


@pytest.mark.parametrize("name", BROKEN)
def test_what_is_broken_is_seen_and_repaired(healthy, name):
    node, damage, text = BROKEN[name]
    healthy.on(node, damage)
    assert text in healthy.wrong(node)
    healthy.converge([node]).must()
    assert healthy.facts([node])[node]["message"] == ""


def test_an_edited_unit_is_drift(healthy):
    healthy.on("node3", "echo '# edited' >>/etc/systemd/system/clusterctl-volplugin.service")
    fact = healthy.facts(["node3"])["node3"]
    assert fact["healthy"] and "would write /etc/systemd/system/clusterctl-volplugin.service" in fact["warnings"][0]["message"]
    healthy.converge(["node3"]).must()
    assert healthy.facts(["node3"])["node3"]["warnings"] == []


def test_a_store_that_was_stopped_everywhere(healthy):
    """The first manager of a run does not wait for a majority that comes with those after it."""
    for node in healthy.managers:
        healthy.on(node, "systemctl stop " + ETCD)
    healthy.converge().must()
    assert [fact["message"] for fact in healthy.facts().values()] == ["", "", ""]


@pytest.mark.parametrize("node, unit, text", [
    ("node1", "clusterctl-volplugin-apiserver", "the interface does not answer"),
    ("node3", "clusterctl-volplugin", "the volume driver does not answer"),
    ("node2", ETCD, "the store: "),
])
def test_what_hangs_is_seen(healthy, node, unit, text):
    healthy.on(node, "systemctl kill -s STOP " + unit)
    try:
        assert text in healthy.wrong(node)
    finally:
        healthy.on(node, "systemctl kill -s CONT " + unit)


def test_a_back_end_that_is_not_there(healthy):
    healthy.on("node1", "systemctl stop nfs-server")
    try:
        message = healthy.wrong("node3")
    finally:
        healthy.on("node1", "systemd-run -q --unit nfs-server python3 -m http.server 2049")
    share = healthy.settings_of_role["volplugin_trials"]["shared"]["mount"]
    assert "volumes of the policy shared do not work here, their back end is nfs %s: nobody answers at" % share in message and "port 2049" in message


def test_a_volume_that_cannot_be_made(healthy):
    """The managers' own verify says why."""
    healthy.on("node1", HOME + "/volcli policy delete shared")
    assert 'Policy "shared" does not exist' in healthy.wrong("node3")


def test_a_mount_that_fails(healthy):
    """The volume of a failed trial stays, and the next trial removes it."""
    healthy.order("node3", "volplugin-mount-fails", "access denied by server")
    try:
        message = healthy.wrong("node3")
    finally:
        healthy.on("node3", "rm -r /var/lib/standin-faults")
    assert "cannot mount the volume shared/clusterctl-node3-" in message and message.endswith("access denied by server")
    assert healthy.facts(["node3"])["node3"]["message"] == ""
    assert healthy.on("node1", HOME + "/volcli volume list-all") == ""


def test_a_slow_driver(healthy):
    healthy.order("node3", "volplugin-slow", 5)
    try:
        assert "the volume driver does not answer" in healthy.wrong("node3", volplugin_trial_wait=2)
        healthy.order("node3", "volplugin-slow", 1)
        assert healthy.facts(["node3"])["node3"]["message"] == ""
    finally:
        healthy.on("node3", "rm -r /var/lib/standin-faults")


# ---- members ------------------------------------------------------------------------------------

def leave(nodes, node, level="state"):
    nodes.managers = [name for name in nodes.managers if name != node] + [node]  # it is a manager until it has left
    stay = nodes.managers[:-1]
    run = nodes.run("cleanup", [node], clusterctl_managers=stay, clusterctl_leaving=[node], clusterctl_cleanup_level=level)
    nodes.managers = stay
    return run


def nothing_left(nodes, node):
    left = ("ls -d /etc/clusterctl-volplugin /var/lib/clusterctl-volplugin %s /etc/systemd/system/clusterctl-volplugin* "
            "/run/docker/plugins/volcontiv.sock 2>/dev/null;"
            "getent passwd clusterctl-volplugin; iptables -S | grep VOLPLUGIN; ss -Hltn 'sport = :2389 or sport = :2390 or sport = :9005'" % HOME)
    assert nodes.on(node, left, check=False) == ""


def test_a_worker_becomes_a_manager_and_a_worker_again(healthy):
    healthy.managers = ["node1", "node2", "node3"]
    healthy.converge(["node3"]).must()
    assert set(healthy.members()) == {"node1", "node2", "node3"}
    assert all(fact["healthy"] for fact in healthy.facts().values())
    healthy.managers = ["node1", "node2"]
    healthy.converge(["node3"]).must()
    assert set(healthy.members()) == {"node1", "node2"}
    assert healthy.on("node3", "systemctl is-active clusterctl-volplugin %s" % ETCD, check=False).split() == ["active", "inactive"]
    assert healthy.facts(["node3"])["node3"]["healthy"]


def test_members_leave_and_join_again(healthy):
    healthy.make_managers("node1", "node2", "node3")
    healthy.on("node1", CTL + "curl -s -X PUT $ETCDCTL_ENDPOINTS/v2/keys/kept -d value=here")
    for node in ("node3", "node1", "node2"):
        before = healthy.members("node2" if node == "node1" else "node1")
        leave(healthy, node).must()
        nothing_left(healthy, node)
        other = healthy.managers[0]
        assert set(healthy.members(other)) == set(healthy.managers)
        assert leave(healthy, node).must().changed() == {}, "a second cleanup changes nothing"
        healthy.managers.append(node)
        healthy.converge([node]).must()
        after = healthy.members(other)
        assert set(after) == set(before) and after[node] != before[node]
        # The old interface has its records on the new member, too.
        assert '"value":"here"' in healthy.on(node, CTL + "curl -s $ETCDCTL_ENDPOINTS/v2/keys/kept")
    assert all(fact["healthy"] for fact in healthy.facts().values())


def test_a_dead_member_is_forgotten(healthy):
    healthy.make_managers("node1", "node2", "node3")
    address = healthy.hosts["node3"]["ansible_host"]
    lost = [{"name": "node3", "addr": address, "ids": {"volplugin": healthy.members()["node3"]}}]
    healthy.lab("kill", "node3")
    healthy.managers = ["node1", "node2"]
    healthy.run("forget", ["node2"], clusterctl_lost=lost).must()
    assert set(healthy.members()) == {"node1", "node2"}
    healthy.lab("start", "node3")  # waits until it answers
    healthy.managers = ["node1", "node2", "node3"]
    healthy.converge(["node3"]).must()
    assert set(healthy.members()) == {"node1", "node2", "node3"}


def test_after_a_power_cut_of_all(healthy):
    for node in healthy.hosts:
        healthy.lab("kill", node)
    for node in healthy.hosts:
        healthy.lab("start", node)  # waits until it answers
    healthy.on("node1", "systemd-run -q --unit nfs-server python3 -m http.server 2049")
    assert healthy.on("node2", HOME + "/firewall check && echo closed") == "closed"
    assert healthy.converge().must().changed() == {}


# ---- releases and the end -------------------------------------------------------------------------

def test_a_mirror_and_another_release(healthy):
    """node1 is the mirror. A wrong archive is refused, and what runs goes on."""
    archive = healthy.settings_of_role["volplugin_archive"].replace("{version}", "0.4.0")
    with open(archive, "rb") as data:
        healthy.give("node1", ["sh", "-c", "mkdir -p /srv/mirror; cat >/srv/mirror/volplugin-0.4.1.tar.bz2"], data.read())
    healthy.on("node1", "systemd-run -q --unit mirror python3 -m http.server -d /srv/mirror 8000")
    url = "http://%s:8000/volplugin-{version}.tar.bz2" % healthy.hosts["node1"]["ansible_host"]
    checksum = healthy.settings_of_role["volplugin_checksums"]["0.4.0"]
    newer = {"volplugin_version": "0.4.1", "volplugin_archive": url, "volplugin_checksums": {"0.4.1": checksum}}
    run = healthy.converge(extra=dict(newer, volplugin_checksums={"0.4.1": "0" * 64}))
    assert "has the checksum %s" % checksum in run.failed()["node1"]["msg"]
    assert all(fact["healthy"] for fact in healthy.facts().values())
    healthy.settings_of_role.update(newer)
    assert "version 0.4.0 runs, 0.4.1 is wanted" in str(healthy.facts(["node3"])["node3"]["warnings"])
    healthy.converge().must()
    assert {fact["version"] for fact in healthy.facts().values()} == {"0.4.1"}
    assert healthy.converge().must().changed() == {}


def test_containers_with_volumes_go_with_the_driver(healthy):
    healthy.make_managers("node1", "node2")
    healthy.bring_box("node3")
    share = healthy.settings_of_role["volplugin_trials"]["shared"]["mount"]
    healthy.on("node3", "docker volume create -d volcontiv shared/used --opt mount=%s" % share)
    healthy.on("node3", "docker run -d --name user -v shared/used:/data box:1 /busybox sleep 1000")
    run = healthy.run("cleanup", ["node3"], clusterctl_leaving=["node3"]).must()
    assert "volplugin" in run.changed_services()["node3"]
    nothing_left(healthy, "node3")
    assert healthy.on("node1", HOME + "/volcli volume list-all") == "shared/used", "data on the back end is not touched"
