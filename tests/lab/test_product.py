"""One cluster's life on real nodes, in order: every test builds on the one before. The fast tier's lab suite."""

import re

import pytest

import product
import repetitions

MASTERS = ["node1", "node2", "node3"]
ALL = MASTERS + ["node4"]


lab = product.running_lab("product")


@pytest.fixture(scope="module", name="c")
def running_daemon(lab, tmp_path_factory):
    directory = tmp_path_factory.mktemp("c")
    daemon = product.Product(lab, directory, product.playbooks_with(directory / "ansible", "noise", "fragile"))
    daemon.start()
    yield daemon
    daemon.stop()


def playbook_process(run):
    """Start time and pid of this run's ansible-playbook on the controller: of its processes the one that was there first."""
    found = []
    for path in product.pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        try:
            text = path.read_text().replace("\0", " ")
            if "ansible-playbook" in text and run in text:
                stat = (path.parent / "stat").read_text()
                found.append((int(stat.rsplit(")", 1)[1].split()[19]), int(path.parent.name)))
        except OSError:
            continue
    return min(found, default=None)


def swarm_nodes(lab, on="node1"):
    return dict(line.split() for line in lab.sh(on, "docker node ls --format '{{.Hostname}} {{.Status}}'").splitlines())


def etcd_members(lab, on="node1"):
    text = lab.sh(on, "set -a; . /etc/etcd/etcdctl.env; etcdctl member list")
    return sorted(line.split(", ")[2] for line in text.splitlines())


def test_inventory_becomes_node_records(lab, c):
    out = c.cli("inventory", "import", lab.settings["LAB_INVENTORY"]).stdout
    assert "node4" in out
    listed = c.cli("node", "ls", "-o", "name").stdout.split()
    assert listed == ALL
    assert c.rest("GET", "/v1/globals")["vars"]["service_vip"] == lab.vip


@pytest.mark.full
def test_a_failing_first_master_stops_everything(lab, c):
    c.rest("PATCH", "/v1/globals", {"vars": {"noise_chunks": 0}}, status=200)
    c.rest("PATCH", "/v1/nodes/node1", {"spec": {"vars": {"fragile_fails": True}}}, status=200)
    job = c.do("commission", ALL, state="failed")
    assert all(word in job["error"] for word in ("node1", "fragile", "told to break")), job["error"]
    begun = {event["service"] for event in c.events(job["id"])
             if event.get("stage") == "site" and event["event"] == "result" and event["host"] != "node1"}
    assert not begun & {"fragile", "noise"}, "no other node has gone beyond the founding"
    assert all("not attempted" in str(node) for node in job["nodes"][1:]), job["nodes"]
    for node in ALL:
        assert c.lifecycle(node) == "Unallocated"
        assert product.leftovers(lab, node) == {}
    c.rest("PATCH", "/v1/nodes/node1", {"spec": {"vars": {"fragile_fails": False}}}, status=200)


def test_commission_survives_two_kills_of_the_daemon(lab, c):
    c.rest("PATCH", "/v1/globals", {"vars": {"noise_chunks": 0}}, status=200)
    c.rest("PATCH", "/v1/nodes/node4", {"spec": {"vars": {"noise_chunks": 10}}}, status=200)
    job = c.submit("commission", ALL)
    site = c.until(lambda: next((s for s in c.job(job)["stages"] if s["name"] == "site" and s["run"]), None), 300)
    first = c.until(lambda: playbook_process(site["run"]), 60)
    for marker in ("TASK [docker", "node4 line 2"):
        c.until(lambda m=marker: m in c.rest("GET", f"/v1/jobs/{job}/log"), 600, marker)
        c.kill()
        assert playbook_process(site["run"]) == first, "the run goes on without the daemon"
        c.start()
        assert playbook_process(site["run"]) == first, "and it is the same process"
    result = c.wait(job)
    assert result["state"] == "succeeded", c.explain(result)
    log = c.rest("GET", f"/v1/jobs/{job}/log")
    numbers = [int(n) for n in re.findall(r"node4 line (\d+)", log)]
    assert numbers == list(range(1, 10001)), "no gap and no repeat"
    c.rest("PATCH", "/v1/nodes/node4", {"spec": {"vars": {"noise_chunks": 0}}}, status=200)


def test_the_cluster_is_real(lab, c):
    rows = [line.split() for line in c.cli("node", "ls").stdout.splitlines()[1:]]
    assert [row[1] for row in rows] == ALL
    assert {row[1]: row[3] for row in rows} == dict.fromkeys(ALL, "Allocated"), c.explain(c.job())
    assert swarm_nodes(lab, "node2") == {name: "Ready" for name in ALL}
    leaders = lab.sh("node3", "docker node ls --format '{{.Hostname}} {{.ManagerStatus}}'").splitlines()
    assert sum(line.endswith("Leader") for line in leaders) == 1
    assert sum(bool(line.split()[1:]) for line in leaders) == 3
    assert etcd_members(lab) == MASTERS
    health = lab.sh("node1", "set -a; . /etc/etcd/etcdctl.env; etcdctl endpoint health --cluster 2>&1")
    assert health.count("is healthy") == 3 and "https://" in health
    holders = [node for node in MASTERS if lab.vip in lab.sh(node, "ip -4 -o addr")]
    assert len(holders) == 1
    status = c.rest("GET", "/v1/status")
    assert status["vip"]["holders"] == holders
    assert status["services"]["etcd"]["members"] == 3 and status["services"]["etcd"]["tolerates"] == 1


@pytest.mark.full
def test_second_converge_changes_nothing(lab, c):
    # A commissioned node cannot be commissioned again; the playbook itself converges, as plain Ansible runs it.
    before = product.plain_converge(lab, c)
    assert before == {}, before


@pytest.mark.full
def test_exactly_what_is_damaged_is_repaired(lab, c):
    lab.sh("node3", "systemctl stop etcd")
    lab.sh("node4", "echo '{}' > /etc/docker/daemon.json")
    assert product.plain_converge(lab, c) == {"node3": {"etcd"}, "node4": {"docker"}}
    c.do("verify", ["node3", "node4"])


@pytest.mark.full
@pytest.mark.parametrize("damage,service", [
    ("systemctl stop etcd", "etcd"),
    ("systemctl stop docker docker.socket", "docker"),
    ("echo '# edited' >> /etc/etcd/etcd.yml", "etcd"),
    ("echo '{}' > /etc/docker/daemon.json", "docker"),
])
def test_exactly_the_damaged_service_is_repaired(lab, c, damage, service):
    lab.sh("node3", damage)
    changed = product.plain_converge(lab, c)
    assert changed == {"node3": {service}}
    assert c.do("verify", ["node3"])


@pytest.mark.full
def test_worker_leaves_and_comes_back(lab, c):
    c.do("decommission", ["node4"])
    assert c.lifecycle("node4") == "Decommissioned"
    assert product.leftovers(lab, "node4") == {}
    assert sorted(swarm_nodes(lab)) == MASTERS
    c.do("commission", ["node4"])
    assert swarm_nodes(lab)["node4"] == "Ready"


@pytest.mark.full
def test_master_leaves_and_comes_back(lab, c):
    c.do("decommission", ["node3"])
    assert product.leftovers(lab, "node3") == {}
    assert etcd_members(lab) == ["node1", "node2"]
    assert sorted(swarm_nodes(lab)) == ["node1", "node2", "node4"]
    c.do("commission", ["node3"])
    assert etcd_members(lab) == MASTERS
    assert swarm_nodes(lab)["node3"] == "Ready"


@pytest.mark.full
def test_a_failing_node_is_cleaned_and_says_why(lab, c):
    c.do("decommission", ["node4"])
    c.rest("PATCH", "/v1/nodes/node4", {"spec": {"vars": {"fragile_fails": True}}}, status=200)
    job = c.do("commission", ["node4"], state="failed")
    line = c.cli("job", "inspect", job["id"]).stdout
    cause = [row for row in line.splitlines() if "told to break" in row]
    assert cause and all(word in cause[0] for word in ("node4", "fragile")), line
    assert c.lifecycle("node4") == "Unallocated"
    assert product.leftovers(lab, "node4") == {}
    assert sorted(swarm_nodes(lab)) == MASTERS
    c.rest("PATCH", "/v1/nodes/node4", {"spec": {"vars": {"fragile_fails": False}}}, status=200)
    c.do("commission", ["node4"], host_group="service-worker")
    assert c.lifecycle("node4") == "Allocated"


def test_a_removal_that_would_lose_quorum_is_refused(lab, c):
    lab.run("kill", "node2")
    job = c.wait(c.submit("decommission", ["node3"]))
    assert (job["state"], job["reason"]) == ("failed", "quorum_lost"), c.explain(job)
    assert c.lifecycle("node3") == "Allocated"
    problem = c.rest("POST", "/v1/jobs", {"kind": "decommission", "nodes": ["node3"]}, status=409)
    assert "node2 is down" in str(problem)
    lab.run("start", "node2")
    c.until(lambda: etcd_healthy(lab), 300, "etcd has recovered")
    states = "docker node ls --filter role=manager --format '{{.Status}} {{.ManagerStatus}}'"
    recovered = ["Ready Leader", "Ready Reachable", "Ready Reachable"]
    c.until(lambda: sorted(lab.sh("node2", states, check=False).splitlines()) == recovered, 300, "the swarm has recovered")
    assert etcd_members(lab) == MASTERS
    assert "clusterctl node verify node2" in problem["hint"]
    c.do("verify", ["node2"])


def test_a_master_and_a_worker_leave(lab, c):
    c.do("decommission", ["node3", "node4"])
    for node in ("node3", "node4"):
        assert c.lifecycle(node) == "Decommissioned"
        assert product.leftovers(lab, node) == {}
    assert etcd_members(lab) == ["node1", "node2"]
    assert sorted(swarm_nodes(lab)) == ["node1", "node2"]


@pytest.mark.full
def test_a_master_comes_back_while_a_worker_fails(lab, c):
    c.rest("PATCH", "/v1/nodes/node4", {"spec": {"vars": {"fragile_fails": True}}}, status=200)
    job = c.do("commission", ["node3", "node4"], state="failed")
    line = c.cli("job", "inspect", job["id"]).stdout
    cause = [row for row in line.splitlines() if "told to break" in row]
    assert cause and all(word in cause[0] for word in ("node4", "fragile")), line
    assert c.lifecycle("node4") == "Unallocated"
    assert product.leftovers(lab, "node4") == {}
    assert c.lifecycle("node3") == "Allocated"
    assert etcd_members(lab) == MASTERS
    assert swarm_nodes(lab) == {name: "Ready" for name in MASTERS}
    c.rest("PATCH", "/v1/nodes/node4", {"spec": {"vars": {"fragile_fails": False}}}, status=200)


@pytest.mark.full
def test_power_cut_of_the_controller(lab, c):
    assert c.lifecycle("node4") == "Unallocated", "as the test before leaves it"
    c.rest("PATCH", "/v1/nodes/node4", {"spec": {"vars": {"noise_chunks": 60}}}, status=200)
    job = c.submit("commission", ["node4"])
    c.until(lambda: "node4 line 1" in c.rest("GET", f"/v1/jobs/{job}/log"), 300)
    run = next(s["run"] for s in c.job(job)["stages"] if s["name"] == "site")
    c.power_cut()
    c.until(lambda: not product.processes_with(run), 10)
    c.start()
    result = c.wait(job)
    assert (result["state"], result["reason"]) == ("interrupted", "interrupted"), c.explain(result)
    assert c.lifecycle("node4") == "Unallocated" and "Interrupted" in c.conditions("node4")
    assert sum(event["event"] == "start" for event in c.events(job) if event["run"] == run) == 1, "nothing ran twice"
    c.rest("PATCH", "/v1/nodes/node4", {"spec": {"vars": {"noise_chunks": 0}}}, status=200)
    c.do("commission", ["node4"], host_group="service-worker")
    assert c.conditions("node4") == set()


def etcd_healthy(lab):
    text = lab.sh("node1", "set -a; . /etc/etcd/etcdctl.env; etcdctl endpoint health --cluster 2>&1", check=False)
    return text.count("is healthy") == 3


def vip_holders(lab, nodes=MASTERS):
    return [node for node in nodes if lab.vip in lab.sh(node, "ip -4 -o addr", check=False)]


@pytest.mark.full
def test_the_address_moves_when_its_holder_dies(lab, c):
    holder, = vip_holders(lab)
    others = [node for node in MASTERS if node != holder]
    lab.run("kill", holder)
    start = product.time.monotonic()
    c.until(lambda: vip_holders(lab, others), 10, "another holder within 10 s")
    print(f"holder killed: handed over in {product.time.monotonic() - start:.1f} s")
    lab.run("start", holder)
    c.until(lambda: etcd_healthy(lab), 120)
    c.until(lambda: len(vip_holders(lab)) == 1, 60)


@pytest.mark.full
def test_one_holder_again_after_a_pause(lab, c):
    holder, = vip_holders(lab)
    others = [node for node in MASTERS if node != holder]
    lab.run("pause", holder)
    c.until(lambda: vip_holders(lab, others), 30)
    lab.run("unpause", holder)
    start = product.time.monotonic()
    c.until(lambda: len(vip_holders(lab)) == 1, 30, "one holder again")
    print(f"holder unpaused: one holder again in {product.time.monotonic() - start:.1f} s")
    c.until(lambda: etcd_healthy(lab), 120)


@pytest.mark.full
def test_the_address_leaves_a_node_whose_service_is_dead(lab, c):
    holder, = vip_holders(lab)
    lab.sh(holder, "systemctl stop docker docker.socket etcd")
    start = product.time.monotonic()
    c.until(lambda: vip_holders(lab) not in ([], [holder]), 60, "handed over")
    print(f"service dead: handed over in {product.time.monotonic() - start:.1f} s")
    lab.sh(holder, "systemctl start etcd docker")
    c.until(lambda: etcd_healthy(lab), 120)
    c.until(lambda: len(vip_holders(lab)) == 1, 60)


@pytest.mark.full
def test_a_dead_master_is_removed_through_a_survivor(lab, c):
    statuses = "docker node ls -f role=manager --format '{{.ManagerStatus}}'"
    c.until(lambda: sorted(lab.sh("node1", statuses, check=False).split()) == ["Leader", "Reachable", "Reachable"], 120, "swarm has recovered")
    c.do("verify", MASTERS)  # A look may have seen the services that the test before this one stopped.
    lab.run("kill", "node3")
    c.until(lambda: c.node("node3")["status"]["presence"] == "Disappeared", 120, "the daemon misses node3")
    assert c.rest("POST", "/v1/jobs", {"kind": "decommission", "nodes": ["node3"]}, status=409)["code"] == "unreachable"
    assert "node3" in etcd_members(lab), "a machine that does not answer is not removed by itself"
    refused = c.rest("POST", "/v1/jobs", {"kind": "decommission", "nodes": ["node3"], "force": True}, status=409)
    assert "powered" in str(refused)
    c.do("decommission", ["node3"], force=True, powered_off=True)
    assert c.lifecycle("node3") == "Decommissioned" and "NotCleaned" in c.conditions("node3")
    assert etcd_members(lab) == ["node1", "node2"]
    assert "node3" not in swarm_nodes(lab)
    lab.run("start", "node3")
    c.do("commission", ["node3"], host_group="service-master")
    assert etcd_members(lab) == MASTERS and swarm_nodes(lab)["node3"] == "Ready"
    assert c.conditions("node3") == set()


@pytest.mark.full
@pytest.mark.parametrize("nodes", [["node4"], ["node3"], ["node3", "node4"]] * repetitions.rounds(1, 3))
def test_leaving_and_coming_back_again(lab, c, nodes):
    c.do("decommission", nodes)
    for node in nodes:
        assert product.leftovers(lab, node) == {}
        assert node not in swarm_nodes(lab) and node not in etcd_members(lab)
    for group in ("service-master", "service-worker"):
        members = [node for node in nodes if (node in MASTERS) == (group == "service-master")]
        if members:
            c.do("commission", members, host_group=group)
    assert swarm_nodes(lab) == {name: "Ready" for name in ALL}
    assert etcd_members(lab) == MASTERS
