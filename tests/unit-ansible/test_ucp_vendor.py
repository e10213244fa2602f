"""The role ucp against what is known of the vendor's product: where it cannot run, how slow it is, and what an upgrade
needs.
"""

import os
import socket
import sys
import tarfile
import time

import pytest
import yaml

from ansible.module_utils import ucp_check, ucp_converge, ucp_leave, ucp_upgrade, ucp_verify
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.ucp_versions import ports_of
from ucp_world import (  # pylint: disable=unused-import
    FINE,
    Controller,
    cluster,
    container,
    entry,
    node_with_engine,
    upgraded,
)

NAMED = {"com.docker.ucp.SANs": "10.0.0.100"}
PENDING = entry("n1", "unknown", "[Pending] Completing node registration")


@pytest.fixture(autouse=True)
def idle_machine(monkeypatch):
    monkeypatch.setattr(ucp_check, "listening", lambda: [22])
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)


def findings(made):
    """Returns the codes of the problems and of the warnings."""
    answer = ucp_check.check(made.node)
    return tuple([one["code"] for one in answer.get(kind, [])] for kind in ("problems", "notes"))


def running(version):
    return [container(name, version=version) for name in ("ucp-proxy", "ucp-controller")]


def with_engine(made, version):
    made.answers["GET", "/info"]["ServerVersion"] = version
    return made


# ---- check ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "settings, more, found",
    [
        ({"version": "3.2.8"}, {}, (["ucp_cgroup"], [])),
        ({"version": "3.0.1"}, {}, (["ucp_cgroup"], [])),
        ({"version": "3.3.4"}, {}, ([], ["ucp_cgroup"])),
        ({"version": "3.8.11"}, {}, ([], [])),
        ({"version": "2.2.5"}, {}, ([], [])),
        ({"version": "3.2.8", "accept_risks": ["ucp_cgroup"]}, {}, ([], ["ucp_cgroup"])),
        ({}, {"containers": FINE}, ([], ["ucp_cgroup"])),
        ({}, {"commissioned": True}, ([], ["ucp_cgroup"])),
        ({}, {"cluster": "3.2.0", "cluster_risks": ["ucp_cgroup"]}, ([], ["ucp_cgroup"])),
        ({}, {"cluster": "3.2.0"}, (["ucp_cgroup"], [])),
    ],
)
def test_old_kubelets_do_not_run_on_cgroup_v2(node, tmp_path, settings, more, found):
    (tmp_path / "CGROUP_V2").touch()
    assert findings(node(settings=settings, **more)) == found


def test_debian_and_a_free_engine_have_no_support(node, tmp_path):
    (tmp_path / "OS_RELEASE").write_text('NAME="Debian GNU/Linux"\nID=debian\n')
    assert findings(node(engine={"edition": "ce"})) == ([], ["ucp_system", "ucp_edition"])
    (tmp_path / "OS_RELEASE").write_text("ID=ubuntu\nID_LIKE=debian\n")
    assert findings(node(engine={"edition": "mcr"})) == ([], [])


@pytest.mark.parametrize(
    "version, planned, now, found",
    [
        ("3.8.8", "5:29.2.1-1~ubuntu.24.04~noble", None, (["ucp_engine"], [])),
        ("3.8.8", "29", None, (["ucp_engine"], [])),
        ("3.8.11", "29.2.1", None, ([], [])),
        ("3.8.8", "28.5.2", None, ([], [])),
        ("3.8.8", "29.2.1", "25.0.14", (["ucp_engine"], [])),
        ("3.8.8", "29.2.1", "29.2.1", ([], ["ucp_engine"])),
    ],
)
def test_engine_29_cuts_an_older_ucp_off(node, monkeypatch, version, planned, now, found):
    monkeypatch.setattr("ansible.module_utils.ucp_risks.version_to_be", lambda *_, **__: planned)
    made = node(running(version) if now else [], settings={"version": version}, engine={"package": "docker-ce"})
    assert findings(with_engine(made, now or planned.split(":")[-1])) == found


def routes(tmp_path, *entries):
    def word(address):
        return "%08X" % int.from_bytes(socket.inet_aton(address), sys.byteorder)

    lines = [
        "%s %s %s 0001 0 0 0 %s" % (link, word(network), word(gateway), word("255.255.255.0"))
        for link, network, gateway in entries
    ]
    (tmp_path / "ROUTES").write_text("\n".join(["Iface", *lines]))


@pytest.mark.parametrize(
    "network, settings, text",
    [
        ("192.168.1.0", {}, "pod range 192.168.0.0/16 overlaps the route 192.168.1.0/24 on eth0"),
        ("10.96.3.0", {}, "service range 10.96.0.0/16 overlaps the route"),
        ("172.30.0.0", {"install_options": ["--pod-cidr=10.50.0.0/16"]}, "overlaps swarm's address pool 10.0.0.0/8"),
        (
            "172.30.0.0",
            {"install_options": ["--pod-cidr", "172.30.0.0/16"], "pod_cidr": "100.64.0.0/16"},
            "172.30.0.0/16 overlaps the route",
        ),
        ("172.30.0.0", {"service_cidr": "192.168.4.0/24"}, "overlaps its pod range"),
        ("172.30.0.0", {"pod_cidr": "pods"}, "is not a network"),
        ("192.168.1.0", {"pod_cidr": "100.64.0.0/16"}, ""),
        ("192.168.1.0", {"install_options": ["--swarm-only"]}, ""),
        ("172.30.0.0", {"pod_cidr": "10.50.0.0/16", "swarm_pools": ["10.60.0.0/16"]}, ""),
    ],
)
def test_address_ranges_that_collide(node, tmp_path, network, settings, text):
    routes(tmp_path, ("eth0", network, "0.0.0.0"))
    problems = ucp_check.check(node(settings=settings).node)["problems"]
    assert [(one["code"], text in one["message"]) for one in problems] == (
        [("ucp_address_range", True)] if text else []
    )


def test_the_routes_of_calico_are_no_collision(node, tmp_path):
    routes(
        tmp_path,
        ("tunl0", "192.168.5.0", "10.0.0.2"),
        ("cali12ab", "192.168.6.0", "0.0.0.0"),
        ("eth0", "192.168.7.0", "10.0.0.3"),
    )
    assert findings(node(FINE)) == ([], [])


def test_the_installation_gets_the_ranges(node):
    made = node(
        tool=upgraded, controller=Controller(), settings={"pod_cidr": "100.64.0.0/16", "service_cidr": "100.65.0.0/16"}
    )
    ucp_converge.converge(made.node)
    assert {"--pod-cidr=100.64.0.0/16", "--service-cluster-ip-range=100.65.0.0/16"} <= set(made.tools[0][2])
    made = node(swarm={"Cluster": {"DefaultAddrPool": ["192.168.0.0/20"]}})
    with pytest.raises(Problem, match="overlaps swarm's address pool 192.168.0.0/20"):
        ucp_converge.converge(made.node)
    assert made.tools == []


@pytest.mark.parametrize("availability", ["drain", "pause"])
def test_a_new_node_must_be_active(node, availability):
    assert findings(node(settings={"availability": availability})) == (["ucp_not_active"], [])
    assert findings(node(FINE, settings={"availability": availability})) == ([], [])


def test_the_check_and_the_firewall_know_the_same_ports(top):
    listed = yaml.safe_load((top / "roles/ucp/meta/ports.yml").read_text())
    opened = {
        port
        for one in listed
        if "port" in one
        for port in (one["port"] if isinstance(one["port"], list) else [one["port"]])
    }
    assert set(ports_of((3, 8, 0), "manager", {})) == opened | {6444, 9099, 12378}
    assert 9055 not in ports_of((3, 7, 9), "manager", {})


# ---- a node takes its time --------------------------------------------------------------------


class Slow(Controller):
    """Lists the node as pending for some polls."""

    def __init__(self, polls):
        super().__init__()
        self.polls = polls

    def nodes(self):
        self.polls -= 1
        return [PENDING if self.polls >= 0 else entry("n1"), entry("n2")]


def test_main_waits_until_ucp_lists_a_manager_as_ready(node):
    slow = Slow(5)
    ucp_converge.converge(node(FINE, ["ucp-agent"], slow, NAMED, settings={"wait": 600}).node)
    assert slow.polls < 0
    with pytest.raises(Problem, match="UCP sees the node as unknown"):
        ucp_converge.converge(node(FINE, ["ucp-agent"], Slow(5), NAMED).node)


@pytest.mark.parametrize(
    "containers, engine_is_new, healthy",
    [
        (FINE, True, True),
        (FINE, False, False),
        ([dict(one, Created=2e9) for one in FINE], False, True),
        (FINE + [container("ucp-kv", "exited")], True, False),
    ],
)
def test_verify_waits_longer_after_a_start(node, tmp_path, containers, engine_is_new, healthy):
    (tmp_path / "ENGINE_PID").touch()
    if not engine_is_new:
        os.utime(tmp_path / "ENGINE_PID", (0, 0))
    seen = ucp_verify.look(node(containers, ["ucp-agent"], Slow(5), settings={"wait": 600}).node)["seen"]
    assert (seen["message"] == "") is healthy


def test_a_manager_waits_for_each_worker_as_long_as_it_needs(node):
    assert (
        ucp_verify.ask(node(FINE, controller=Slow(5), about={"n1": 600, "n2": 0}).node)["seen"]["nodes"][0]["state"]
        == "ready"
    )
    assert (
        ucp_verify.ask(node(FINE, controller=Slow(5), about={"n1": 0, "n2": 600}).node)["seen"]["nodes"][0]["state"]
        == "unknown"
    )


def test_one_worker_asks_for_all(role_filter):
    filters, hosts = role_filter("ucp"), ["m", "w1", "w2", "w3"]
    hostvars = {
        name: {"clusterctl_role": "worker", "ucp_converged": {"node_id": name, "patience": 90}} for name in hosts[1:3]
    }
    hostvars.update(
        m={"clusterctl_role": "manager", "ucp_converged": {"node_id": "m"}}, w3={"clusterctl_role": "worker"}
    )
    assert [filters.ucp_to_ask(hostvars, name, hosts, "main") for name in hosts] == [{}, {"w1": 90, "w2": 90}, {}, {}]
    hostvars["w1"]["ucp_listed"] = {"seen": {"asked": ["w1", "w2"], "nodes": [{"id": "w1", "state": "ready"}]}}
    hostvars["w2"]["ucp_listed"] = {"skipped": True}
    assert [filters.ucp_complaint(hostvars, name, hosts, "main") for name in ("w1", "w2")] == [
        "",
        "UCP does not list the node",
    ]
    hostvars["w3"]["ucp_converged"] = {"node_id": "w3", "patience": 30}
    assert filters.ucp_to_ask(hostvars, "w3", hosts, "main") == {
        "w3": 30
    }, "a worker whose turn comes later asks by itself"


def test_an_early_answer_of_another_manager_does_not_fail_a_node_that_got_ready(role_filter):
    def looked(node_id, state):
        return {
            "ucp_seen": {
                "seen": {"node_id": node_id, "message": "", "nodes": [{"id": "m2", "state": state, "message": ""}]}
            }
        }

    assert role_filter("ucp").ucp_verdict(
        {"m1": looked("m1", "unknown"), "m2": looked("m2", "ready")}, "m2", ["m1", "m2"]
    )["healthy"]


def test_a_worker_without_a_password_uses_that_of_the_manager(role_filter, tmp_path):
    (tmp_path / "password").write_text("secret\n")
    settings = role_filter("ucp").ucp_on_manager(
        {"username": "admin", "password": ""}, {"ucp_admin_password_file": str(tmp_path / "password")}
    )
    assert settings == {"role": "manager", "username": "admin", "password": "secret"}


@pytest.mark.parametrize(
    "listed, message",
    [
        (entry("n1", "unknown", "[Pending] The ucp-agent task is shutdown", "drain"), ""),
        (PENDING, "UCP sees the node as unknown"),
        (entry("n1", "down", "Unhealthy UCP Controller", "drain"), "UCP sees the node as down"),
    ],
)
def test_a_drained_node_may_wait_for_its_agent(node, role_filter, listed, message):
    made = node(FINE, ["ucp-agent"], Controller(nodes=[listed], names=[]), settings={"availability": "drain"})
    fact = role_filter("ucp").ucp_verdict({"m": {"ucp_seen": ucp_verify.look(made.node)}}, "m", ["m"])
    assert fact["message"].partition(":")[0] == message
    assert [warning["code"] for warning in fact.get("warnings", [])] == ([] if message else ["ucp_not_active"])


def test_a_container_that_is_meant_to_end_is_not_started(node):
    made = node(FINE + [container("ucp-bootstrapper", "exited", restart="no")], ["ucp-agent"], labels=NAMED)
    ucp_converge.converge(made.node)
    assert made.commands == []


# ---- upgrade ----------------------------------------------------------------------------------


def tool_with_backup(made):
    step, _image, _words, given = made.tools[-1]
    if step == "ucp-backup":
        with tarfile.open(given["save"], "w") as archive:
            archive.addfile(tarfile.TarInfo("ucp-kv"))
    return upgraded(made) if step == "ucp-upgrade" else {"output": "--no-passphrase"}


def upgrading(node, old, new, tool=tool_with_backup, **settings):
    return node(
        running(old),
        ["ucp-agent"],
        Controller(containers=cluster(node1=old)),
        tool=tool,
        settings={"version": new, "backup": True, **settings},
    )


@pytest.mark.parametrize(
    "old, new, words",
    [
        ("3.8.11", "3.9.2", ["backup", "--no-passphrase"]),
        ("3.1.4", "3.2.0", ["backup", "--id", "cluster", "--no-passphrase"]),
        ("2.2.5", "3.0.0", ["backup", "--id", "cluster"]),
    ],
)
def test_an_upgrade_begins_with_the_vendors_backup(node, tmp_path, old, new, words):
    made = upgrading(node, old, new)
    ucp_upgrade.upgrade(made.node)
    assert [step for step, *_ in made.tools][-2:] == ["ucp-backup", "ucp-upgrade"]
    assert (
        made.tools[-2][1].endswith(":" + old)
        and made.tools[-2][2] == words
        and "--force-recent-backup" not in made.tools[-1][2]
    )
    assert [path.name for path in (tmp_path / "FOLDER").iterdir()] == ["ucp-%s.tar" % old]


@pytest.mark.parametrize(
    "answer, reason", [({"code": 1, "fatal": "no space left"}, "no space left"), ({}, "the tool wrote no archive")]
)
def test_without_a_backup_nothing_is_upgraded(node, answer, reason):
    made = upgrading(node, "3.8.11", "3.8.12", lambda _made: answer)
    with pytest.raises(Problem, match="its backup failed: " + reason):
        ucp_upgrade.upgrade(made.node)
    assert [step for step, *_ in made.tools] == ["ucp-backup"]


def test_an_upgrade_that_has_begun_keeps_the_backup_from_before_it(node):
    made = upgrading(node, "3.8.11", "3.8.12")
    made.answers["GET", "/services"][0]["Spec"]["TaskTemplate"] = {
        "ContainerSpec": {"Image": "mirantis/ucp-agent:3.8.12@sha256:0"}
    }
    ucp_upgrade.upgrade(made.node)
    assert [step for step, *_ in made.tools] == ["ucp-upgrade"]


def test_3_9_is_reached_only_from_3_8_11(node):
    made = upgrading(node, "3.8.10", "3.9.2", backup=False)
    assert findings(made)[0] == ["ucp_step"]
    with pytest.raises(Problem, match="UCP 3.9 can only be reached from 3.8.11"):
        ucp_upgrade.upgrade(made.node)
    assert findings(upgrading(node, "3.8.11", "3.9.2")) == ([], ["ucp_backup"])


def test_the_images_of_an_upgrade_must_be_at_hand(node):
    assert findings(upgrading(node, "3.8.11", "3.8.12", pull="never"))[0] == ["ucp_image"]


def test_a_failed_installation_tells_the_reason_from_the_agents_log(node):
    def tool(made):
        made.answers["GET", "/containers/json"] = [
            container("ucp-reconcile", "exited", status="Exited (1) 1 second ago")
        ]
        made.module.run_command = lambda _words: (0, "", "FATA[0001] no space left")
        return {"code": 1, "fatal": "reconcile exited with non-zero status: 1"}

    with pytest.raises(Problem, match="no space left; reconcile exited"):
        ucp_converge.converge(node(tool=tool).node)


def test_a_drained_manager_holds_up_the_upgrade(node):
    made = upgrading(node, "3.8.11", "3.8.12")
    made.answers["GET", "/nodes"].append(entry("n2", availability="drain"))
    with pytest.raises(Problem, match="activate n2 first"):
        ucp_upgrade.upgrade(made.node)
    assert made.tools == []


# ---- mirrors ----------------------------------------------------------------------------------


class Pulls:
    """Plays the vendor's tool and `docker pull` against a mirror that has the images in `offered`."""

    def __init__(self, made, offered):
        self.made, self.offered = made, offered

    def pending(self):
        return False

    def run(self, _image, words, **_more):
        assert words == ["images", "--list"]
        return {
            "code": 0,
            "fatal": "",
            "resumed": False,
            "output": 'time="t" level=info msg="a/b:c"\nmirantis/ucp-agent:3.8.11 \nmirantis/ucp-etcd:3.8.11\n',
        }

    def shell(self, script, *_more):
        for name in (name for name in self.offered if "docker pull %s " % name in script):
            self.made.answers.update({("GET", "/images/%s/json" % name): {}, ("POST", "/images/%s/tag" % name): {}})
        return {"fatal": "manifest unknown"}


@pytest.mark.parametrize("parts, pull", [(["agent", "etcd"], "never"), (["agent"], "missing")])
def test_the_parts_come_from_the_mirror_under_the_vendors_names(node, parts, pull):
    made = node(
        tool=upgraded, controller=Controller(), settings={"version": "3.8.11", "image": "mirror.test:5000/mke/ucp"}
    )
    made.node.vendor = lambda _step: Pulls(made, ["mirror.test:5000/mke/ucp-%s:3.8.11" % part for part in parts])
    ucp_converge.converge(made.node)
    assert [target.partition("?")[2] for target in made.engine.targets if "/tag?" in target] == [
        "repo=mirantis%%2Fucp-%s&tag=3.8.11" % part for part in parts
    ]
    ((_step, image, words, _given),) = made.tools
    assert image == "mirror.test:5000/mke/ucp:3.8.11" and words[words.index("--pull") + 1] == pull


def test_a_node_that_has_ucp_pulls_nothing(node):
    made = node(FINE, ["ucp-agent"], labels=NAMED, settings={"image": "mirror.test/ucp"})
    ucp_converge.converge(made.node)
    assert made.node.changes == [] and not [target for target in made.engine.targets if "/images" in target]


# ---- leaving ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "rules, undo, codes", [(":cali-INPUT - [0:0]\n", False, ["reboot_due"]), (":DOCKER - [0:0]\n", True, [])]
)
def test_what_a_leaving_node_keeps(node, tmp_path, monkeypatch, rules, undo, codes):
    for folder in ("LOGS", "FOLDER", "LINKS"):
        (tmp_path / folder).mkdir()
    monkeypatch.setattr(ucp_leave, "LINKS", str(tmp_path / "LINKS"), raising=False)
    made = node(FINE, undo=undo)
    made.module.get_bin_path, made.module.run_command = lambda name, opt_dirs: name, lambda _words: (0, rules, "")
    assert [note["code"] for note in ucp_leave.remains(made.node)["notes"]] == codes
    assert not (tmp_path / "FOLDER").exists() and (tmp_path / "LOGS").exists() is undo


def test_the_operators_files_beside_the_backups_stay(node, tmp_path):
    (tmp_path / "FOLDER").mkdir()
    for name in ("ucp-3.8.11.tar", "ucp-3.8.12.tar.new", "ucp-mine.tar", "ucp-3.8.11.tar.gpg"):
        (tmp_path / "FOLDER" / name).touch()
    ucp_leave.remains(node().node)
    assert sorted(os.listdir(tmp_path / "FOLDER")) == ["ucp-3.8.11.tar.gpg", "ucp-mine.tar"]


def test_the_operators_own_cni_survives_the_uninstallation(node):
    made = node(FINE, ["ucp-agent"], last=True, settings={"install_options": ["--unmanaged-cni"]})
    ucp_leave.leave(made.node)
    assert "--unmanaged-cni" in made.tools[0][2]
