"""The role volplugin on two managers and a worker: what it brings, what verify sees, how the store gains and loses
members.
"""

import json

import pytest
from volplugin_lab import CTL, ETCD, HOME, ONLY, POLICY, SHARE, Volplugin, needs_stand_in


@pytest.fixture(scope="module", name="nodes")
def three_nodes():
    made = Volplugin("volplugin", 3, "v0.3.0")
    made.begin()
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
    wrong = {
        "volplugin_checksums": {},
        "volplugin_trials": {},
        "volplugin_archive": "/nowhere.tar.bz2",
        "volplugin_networks": ["192.0.2.0/24"],
    }
    run = nodes.run("check", extra=wrong)
    codes = [problem["code"] for problem in run.facts("clusterctl_problems")["node3"]]
    assert codes == ["volplugin_archive", "volplugin_checksum", "volplugin_networks", "volplugin_policy"]


def test_install(nodes):
    run = nodes.converge().must()
    assert all("volplugin" in services for services in run.changed_services().values())
    assert set(nodes.members()) == {"node1", "node2"}
    running = "systemctl list-units --plain --no-legend --state=active 'clusterctl-volplugin*' | cut -d' ' -f1"
    assert nodes.on("node3", running).split() == [
        "clusterctl-volplugin-firewall.service",
        "clusterctl-volplugin.service",
    ]
    assert nodes.on("node1", running).split() == [
        "clusterctl-volplugin-%s.service" % name for name in ("apiserver", "etcd", "firewall", "supervisor")
    ]
    assert nodes.supervisor() == "node1"
    assert nodes.on("node2", HOME + "/volcli policy list") == "shared"


def test_second_converge_changes_nothing(nodes):
    assert nodes.converge().must().changed() == {}


def test_compare_names_a_difference_and_changes_nothing(nodes):
    def differences(**more):
        run = nodes.run("check", clusterctl_compare=True, **more).must()
        assert run.changed() == {}
        return {
            host: [entry["message"] for entry in found if entry["service"] == "volplugin"]
            for host, found in run.facts("clusterctl_differences").items()
        }

    assert differences() == {"node1": [], "node2": [], "node3": []}
    before = nodes.on("node1", HOME + "/volcli global get")
    upload = ["to do: upload the global settings"]
    assert differences(extra={"volplugin_global": {"TTL": 77}}) == {"node1": upload, "node2": upload, "node3": []}
    assert nodes.on("node1", HOME + "/volcli global get") == before


def test_every_node_is_healthy_and_verify_leaves_no_volume(nodes):
    facts = nodes.facts()
    members = nodes.members()
    assert [fact["message"] for fact in facts.values()] == ["", "", ""] and {
        fact["version"] for fact in facts.values()
    } == {nodes.archive.version}
    assert [facts[name].get("member_id") for name in nodes.hosts] == [members["node1"], members["node2"], None]
    assert nodes.on("node1", HOME + "/volcli volume list-all") == "" == nodes.on("node3", "docker volume ls -q")


def test_docker_uses_volumes(nodes):
    assert nodes.on("node3", "docker volume create -d volcontiv shared/data --opt mount=" + SHARE) == "shared/data"
    assert nodes.on("node1", HOME + "/volcli volume list-all") == "shared/data"
    nodes.on(
        "node3",
        "docker volume rm shared/data; %s/volcli --apiserver %s:9005 volume remove shared/data"
        % (HOME, nodes.hosts["node1"]["ansible_host"]),
    )
    assert nodes.on("node3", "docker volume ls -q") == ""


def test_only_nodes_reach_the_store(nodes):
    """Containers are no nodes, also when their requests leave the machine with its address."""
    nodes.bring_box("node3")
    address = nodes.hosts["node1"]["ansible_host"]
    connect = "docker run --rm box:1 /busybox nc -w 3 %s %d </dev/null >/dev/null 2>&1 && echo open || echo closed"
    for port in (2389, 9005):
        assert (
            nodes.on(
                "node3",
                "curl -s -m 5 -o /dev/null -w '%%{http_code}' http://%s:%d/version" % (address, port),
                check=False,
            )
            != "000"
        )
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
    "driver not enabled": (
        "node3",
        "systemctl disable -q clusterctl-volplugin",
        "clusterctl-volplugin.service is not enabled",
    ),
    "program damaged": ("node3", "echo x >>%s/volcli" % HOME, "not installed, or not all of it"),
    "interface stopped": (
        "node1",
        "systemctl stop clusterctl-volplugin-apiserver",
        "clusterctl-volplugin-apiserver.service is not running",
    ),
    "supervisor stopped": (
        "node1",
        "systemctl stop clusterctl-volplugin-supervisor",
        "clusterctl-volplugin-supervisor.service is not running",
    ),
    "member stopped": ("node2", "systemctl stop " + ETCD, "the store: clusterctl-volplugin-etcd.service is inactive"),
    "firewall flushed": ("node2", "iptables -F CLUSTERCTL-VOLPLUGIN", "rules of iptables that close the ports"),
    "firewall left out": (
        "node2",
        "iptables -D INPUT -j CLUSTERCTL-VOLPLUGIN",
        "rules of iptables that close the ports",
    ),
    "containers let through": (
        "node3",
        "iptables -D DOCKER-USER -j CLUSTERCTL-VOLPLUGIN-OUT",
        "rules of iptables that close the ports",
    ),
    "policy changed": (
        "node1",
        "echo '%s' | %s/volcli policy upload shared" % (json.dumps(dict(POLICY, unlocked=True)), HOME),
        "the policy shared is not as it was left",
    ),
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
    assert (
        fact["healthy"]
        and "would write /etc/systemd/system/clusterctl-volplugin.service" in fact["warnings"][0]["message"]
    )
    healthy.converge(["node3"]).must()
    assert healthy.facts(["node3"])["node3"]["warnings"] == []


def test_the_units_of_an_earlier_release_stay_until_an_update(healthy):
    """They start the programs directly, so each manager has a supervisor."""
    plain = (
        r"sed -i -E 's|^ExecStart=.* (/usr/local/lib/clusterctl-volplugin/vol)|ExecStart=\1|; s/label clusterctl:/label"
        r" /; /^(Watchdog|ExecStartPost)/d' "
        "/etc/systemd/system/{0}.service; systemctl daemon-reload; systemctl restart {0}"
    )
    for node in healthy.hosts:
        healthy.on(node, plain.format("clusterctl-volplugin" + "-supervisor" * (node in healthy.managers)))
    facts = healthy.facts()
    assert all(
        fact["healthy"] and not any(warning.get("fault") for warning in fact["warnings"]) for fact in facts.values()
    ), facts
    assert [warning["code"] for warning in facts["node1"]["warnings"]] == ["volplugin_supervisors", "drifted"]
    healthy.on("node3", "systemctl stop nfs-server")
    assert "nobody answers at" in healthy.wrong("node3"), "volumes are still tried"
    healthy.on("node3", "systemctl start nfs-server")
    healthy.converge(["node1"], extra=ONLY).must()
    assert all(fact["healthy"] for fact in healthy.facts().values()), "a rolling update goes on"
    healthy.converge(extra=ONLY).must()
    assert [(fact["message"], fact["warnings"]) for fact in healthy.facts().values()] == [("", [])] * 3 and len(
        healthy.supervisors()
    ) == 1


def test_a_store_that_was_stopped_everywhere(healthy):
    """The first manager of a run does not wait for a majority that comes with those after it."""
    for node in healthy.managers:
        healthy.on(node, "systemctl stop " + ETCD)
    healthy.converge().must()
    assert [fact["message"] for fact in healthy.facts().values()] == ["", "", ""]


@pytest.mark.parametrize(
    "node, unit, text",
    [
        ("node1", "clusterctl-volplugin-apiserver", "the interface does not answer"),
        ("node3", "clusterctl-volplugin", "the volume driver does not answer"),
        ("node2", ETCD, "the store: "),
    ],
)
def test_what_hangs_is_seen(healthy, node, unit, text):
    healthy.on(node, "systemctl kill -s STOP " + unit)
    try:
        assert text in healthy.wrong(node)
    finally:
        healthy.on(node, "systemctl kill -s CONT " + unit)


def test_a_back_end_that_is_not_there(healthy):
    healthy.on("node3", "systemctl stop nfs-server")
    try:
        message = healthy.wrong("node3")
    finally:
        healthy.on("node3", "systemctl start nfs-server")
    assert (
        "volumes of the policy shared do not work here, their back end is nfs %s: nobody answers at" % SHARE in message
        and "port 2049" in message
    )


def test_a_volume_that_cannot_be_made(healthy):
    """The managers' own verify says why."""
    healthy.on("node1", HOME + "/volcli policy delete shared")
    assert "Retrieving Policy: shared: Does not exist" in healthy.wrong("node3")


@needs_stand_in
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


@needs_stand_in
def test_a_slow_driver(healthy):
    healthy.order("node3", "volplugin-slow", 5)
    try:
        assert "the volume driver does not answer" in healthy.wrong("node3", volplugin_trial_wait=2)
        healthy.order("node3", "volplugin-slow", 1)
        assert healthy.facts(["node3"])["node3"]["message"] == ""
    finally:
        healthy.on("node3", "rm -r /var/lib/standin-faults")


# ---- members ------------------------------------------------------------------------------------


def test_a_worker_becomes_a_manager_and_a_worker_again(healthy):
    healthy.managers = ["node1", "node2", "node3"]
    healthy.converge(["node3"]).must()
    assert set(healthy.members()) == {"node1", "node2", "node3"}
    assert all(fact["healthy"] for fact in healthy.facts().values())
    healthy.managers = ["node1", "node2"]
    healthy.converge(["node3"]).must()
    assert set(healthy.members()) == {"node1", "node2"}
    assert healthy.on("node3", "systemctl is-active clusterctl-volplugin %s" % ETCD, check=False).split() == [
        "active",
        "inactive",
    ]
    assert healthy.facts(["node3"])["node3"]["healthy"]
    assert healthy.on("node3", "pgrep -f '[/]supervise'", check=False) == ""


def test_members_leave_and_join_again(healthy):
    healthy.make_managers("node1", "node2", "node3")
    healthy.on("node1", CTL + "curl -s -X PUT $ETCDCTL_ENDPOINTS/v2/keys/kept -d value=here")
    for node in ("node3", "node1", "node2"):
        before = healthy.members("node2" if node == "node1" else "node1")
        healthy.leave(node).must()
        assert healthy.leftovers(node) == ""
        other = healthy.managers[0]
        assert set(healthy.members(other)) == set(healthy.managers)
        assert healthy.leave(node).must().changed() == {}, "a second cleanup changes nothing"
        healthy.managers.append(node)
        healthy.converge([node]).must()
        after = healthy.members(other)
        assert set(after) == set(before) and after[node] != before[node]
        # The old interface has its records on the new member, too.
        assert '"value":"here"' in healthy.on(node, CTL + "curl -s $ETCDCTL_ENDPOINTS/v2/keys/kept")
    assert all(fact["healthy"] for fact in healthy.facts().values())


def test_a_member_with_a_damaged_log_joins_again_and_gets_the_records_back(healthy):
    healthy.make_managers("node1", "node2", "node3")
    healthy.on("node1", CTL + "curl -s -X PUT $ETCDCTL_ENDPOINTS/v2/keys/survives -d value=here")
    before = healthy.members()["node3"]
    healthy.on("node3", "systemctl stop %s; truncate -s 4 /var/lib/clusterctl-volplugin/etcd/member/wal/*.wal" % ETCD)
    assert "write-ahead log" in healthy.wrong("node3")
    healthy.converge(["node3"]).must()
    assert healthy.members()["node3"] != before and healthy.facts(["node3"])["node3"]["healthy"]
    assert '"value":"here"' in healthy.on("node3", CTL + "curl -s $ETCDCTL_ENDPOINTS/v2/keys/survives")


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
    assert healthy.on("node2", HOME + "/firewall check && echo closed") == "closed"
    assert healthy.converge().must().changed() == {}


# ---- releases and the end -------------------------------------------------------------------------


def test_a_mirror_and_another_release(healthy):
    """node1 is the mirror. A wrong archive is refused, and what runs goes on."""
    healthy.give(
        "node1",
        ["sh", "-c", "mkdir -p /srv/mirror; cat >/srv/mirror/volplugin-next.tar.bz2"],
        healthy.archive.path.read_bytes(),
    )
    healthy.on("node1", "systemd-run -q --unit mirror python3 -m http.server -d /srv/mirror 8000")
    url = "http://%s:8000/volplugin-{version}.tar.bz2" % healthy.hosts["node1"]["ansible_host"]
    checksum = healthy.archive.checksum
    newer = {"volplugin_version": "next", "volplugin_archive": url, "volplugin_checksums": {"next": checksum}}
    run = healthy.converge(extra=dict(newer, volplugin_checksums={"next": "0" * 64}))
    assert "has the checksum %s" % checksum in run.failed()["node1"]["msg"]
    assert all(fact["healthy"] for fact in healthy.facts().values())
    healthy.settings_of_role.update(newer)
    assert "version %s runs, next is wanted" % healthy.archive.version in str(
        healthy.facts(["node3"])["node3"]["warnings"]
    )
    healthy.converge().must()
    assert {fact["version"] for fact in healthy.facts().values()} == {"next"}
    assert healthy.converge().must().changed() == {}


def test_containers_with_volumes_go_with_the_driver(healthy):
    healthy.make_managers("node1", "node2")
    healthy.bring_box("node3")
    healthy.on("node3", "docker volume create -d volcontiv shared/used --opt mount=%s" % SHARE)
    healthy.on("node3", "docker run -d --name user -v shared/used:/data box:1 /busybox sleep 1000")
    run = healthy.run("cleanup", ["node3"], clusterctl_leaving=["node3"]).must()
    assert "volplugin" in run.changed_services()["node3"]
    assert healthy.leftovers("node3") == ""
    assert healthy.on("node1", HOME + "/volcli volume list-all") == "shared/used", "data on the back end is not touched"
