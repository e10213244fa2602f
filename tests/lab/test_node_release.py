"""An adopted and a commissioned cluster are released, run on, and are adopted again.

In order: every test builds on the one before.
"""

import contextlib
import subprocess

import pytest

import by_hand
import product
import real_cluster

pytestmark = pytest.mark.full

ADOPTED, COMMISSIONED = ["node1", "node2"], ["node3", "node4"]
ACCESS = "cat /etc/passwd /etc/group /root/.ssh/authorized_keys /home/*/.ssh/authorized_keys; ls /home /etc/sudoers.d"
TRACES = "find /etc /var /home /usr/local -xdev -name '*clusterctl*' -prune | sort"

lab = product.running_lab("release")


@contextlib.contextmanager
def controller_with_own_key(lab, folder):
    subprocess.run(
        ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "clusterctl", "-f", folder / "id_ed25519"], check=True
    )
    controller = product.Product(lab, folder, ssh={"user": "clusterctl", "private_key": str(folder / "id_ed25519")})
    controller.start()
    try:
        yield controller
    finally:
        controller.stop()


def let_in(lab, c, node, user="clusterctl"):
    """Does what `discover` does on the machine, without reading the SSH settings of whoever runs the test."""
    key = " ".join((c.directory / "id_ed25519.pub").read_text().split()[:2])
    lab.feed(
        node,
        "sh",
        (product.ROOT / "packaging/first-contact").read_bytes()
        + f"let_controller_in {user} '{key}' clusterctl\n".encode(),
    )


def adopt(lab, c, nodes):
    for node in nodes:
        let_in(lab, c, node)
    c.cli("cluster", "adopt", lab.address(nodes[0]), "--trust-notes", "--yes")
    assert [c.lifecycle(node) for node in nodes] == ["Allocated"] * len(nodes)


def release(c, *words, code=0):
    done = c.cli("node", "release", *words, code=code)
    print(done.stdout + done.stderr)
    return " ".join((done.stdout + done.stderr).split())


def on(lab, nodes, command):
    return by_hand.on_each(nodes, lambda node: lab.sh(node, command))


@pytest.fixture(scope="module", name="c")
def controller_of_an_adopted_swarm(lab, tmp_path_factory):
    by_hand.build_pair(lab)
    real_cluster.create(lab, "db", "--mount type=volume,src=rows,dst=/data --constraint node.role==worker")
    real_cluster.create(lab, "web", "--mode global")
    with controller_with_own_key(lab, tmp_path_factory.mktemp("c")) as controller:
        controller.until(lambda: real_cluster.tasks(lab, "db") == ["node2"], 120)
        lab.sh("node1", "docker service update --detach --no-resolve-image --constraint-rm node.role==worker db")
        controller.untouched = on(lab, ADOPTED, f"{ACCESS}; {TRACES}")
        adopt(lab, controller, ADOPTED)
        controller.do("update", ADOPTED, allow_outage=True)
        assert "52clusterctl-unattended-upgrades" in lab.sh("node2", TRACES)
        yield controller


def test_a_release_that_would_lock_the_owner_out_changes_nothing(lab, c):
    lab.sh("node2", "for home in /root /home/ops; do mv $home/.ssh $home/away; done")
    before = on(lab, ADOPTED, TRACES)
    try:
        assert "nobody could become root" in release(c, "--all", "--force", "--yes", code=None)
    finally:
        lab.sh("node2", "for home in /root /home/ops; do mv $home/away $home/.ssh; done")
    assert on(lab, ADOPTED, TRACES) == before


def test_a_drain_leaves_a_pin(lab, c):
    c.do("drain", ["node2"], accept_downtime=True)
    c.do("activate", ["node2"])
    assert "clusterctl.pin.db" in lab.sh("node1", "docker service inspect db")


def test_adopted_nodes_are_left_as_they_were_found(lab, c):
    c.until(lambda: real_cluster.tasks(lab, "web") == ADOPTED, 120)
    before = by_hand.state(lab, ADOPTED)
    lab.sh("node2", "mv /root/.ssh /root/away")  # The account ops is enough.
    assert "removes the account clusterctl" in release(c, "--all", "--plan")
    release(c, "node2", "--yes")
    lab.sh("node2", "mv /root/away /root/.ssh")
    c.do("verify", ["node1"])
    release(c, "--all", "--yes")
    left = before["swarm"] + lab.sh("node1", "docker service inspect db web")
    assert by_hand.state(lab, ADOPTED) == before and "clusterctl" not in left.replace("clusterctl.pin", "")
    assert lab.sh("node1", "docker node ls -f node.label=clusterctl.pin.db --format {{.Hostname}}") == "node2"
    assert on(lab, ADOPTED, f"{ACCESS}; {TRACES}") == c.untouched
    c.until(
        lambda: not any(on(lab, ADOPTED, "pgrep -f '^sshd.*: clusterctl' || true").values()),
        60,
        "the controller's logins end",
    )
    adopt(lab, c, ADOPTED)
    c.do("update", ADOPTED, allow_outage=True)
    assert by_hand.state(lab, ADOPTED) == before


def test_accounts_that_the_owner_brought_or_uses_stay(lab, c):
    lab.sh("node2", "cat /home/ops/.ssh/authorized_keys >>/home/clusterctl/.ssh/authorized_keys")
    lab.sh("node1", "echo mine >/home/clusterctl/notes")
    before = lab.sh("node3", f"{ACCESS}; {TRACES}")
    let_in(lab, c, "node3", "ops")
    c.rest(
        "POST",
        "/v1/nodes",
        {"name": "node3", "spec": {"addr": lab.address("node3"), "ssh": {"user": "ops"}}},
        status=201,
    )
    said = release(c, "--all", "--yes")
    assert "keeps its sudo rule" in said and "holds other files" in said
    lab.sh(
        "node2",
        (
            "cmp /home/ops/.ssh/authorized_keys /home/clusterctl/.ssh/authorized_keys && runuser -u clusterctl -- sudo"
            " -n true"
        ),
    )
    assert (
        lab.sh(
            "node1",
            "cat /home/clusterctl/notes /home/clusterctl/.ssh/authorized_keys /etc/sudoers.d/clusterctl-*",
            check=False,
        )
        == "mine"
    )
    assert lab.sh("node3", f"{ACCESS}; {TRACES}") == before


def test_a_commissioned_cluster_survives_its_release_and_a_reboot(lab, tmp_path_factory):
    image = lab.address("node4") + ":5000/box:1"
    with controller_with_own_key(lab, tmp_path_factory.mktemp("d")) as c:
        for node in COMMISSIONED:
            let_in(lab, c, node)
            c.cli("node", "add", node, "--addr", lab.address(node))
        c.cli(
            "global",
            "set",
            "service_vip=" + lab.vip,
            "registry_provider=distribution",
            "registry_address=" + image.partition("/")[0],
        )
        c.do("commission", ["node3"], host_group="service-master")
        c.do("commission", ["node4"], host_group="service-worker", capabilities=["registry", "can-run-user-containers"])
        c.do("update", COMMISSIONED, allow_outage=True)
        real_cluster.give_image(lab, "node3")
        lab.sh(
            "node3",
            (
                f"docker tag box:1 {image} && docker push {image} && docker service create --with-registry-auth --name"
                f" web --mode global --endpoint-mode dnsrr --stop-grace-period 1s {image} /busybox sleep 100000"
            ),
        )
        processes = "docker ps -q; systemctl show -p MainPID docker etcd clusterctl-ucarp clusterctl-registry"
        before, services = on(lab, COMMISSIONED, processes), [
            c.node(node)["status"]["applied"]["services"] for node in COMMISSIONED
        ]
        assert "certificates of etcd" in release(c, "--all", "--plan")
        release(c, "--all", "--yes")
        assert on(lab, COMMISSIONED, processes) == before
        assert "clusterctl" not in str(
            on(lab, COMMISSIONED, "getent passwd clusterctl; ls /home /etc/sudoers.d /etc/apt/apt.conf.d")
        )

        for node in COMMISSIONED:
            lab.run("kill", node)
        lab.up(4)
        c.until(
            lambda: all(lab.sh(node, "docker ps -q", check=False) for node in COMMISSIONED),
            180,
            "the service runs again",
        )
        c.until(lambda: real_cluster.holders(lab, COMMISSIONED) == ["node3"], 120, "the address is back")
        real_cluster.both_say(lab, "node3", ["node3"])
        lab.sh("node3", "docker pull " + image)

        before = on(lab, COMMISSIONED, processes)
        adopt(lab, c, COMMISSIONED)
        c.do("update", COMMISSIONED, allow_outage=True)
        assert [c.node(node)["status"]["applied"]["services"] for node in COMMISSIONED] == services
        assert on(lab, COMMISSIONED, processes) == before
