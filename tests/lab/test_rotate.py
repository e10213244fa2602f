"""Each rotation on one cluster with autolock, while a manager is switched off.

In order: every test builds on the one before.
"""

import http.client
import subprocess
import threading

import pytest
import yaml

import product
from real_cluster import give_image, managers, swarm

pytestmark = pytest.mark.full

MANAGERS, OFF, WORKER = ["node1", "node2", "node3"], "node3", "node4"
NODES = MANAGERS + [WORKER]
OPTIONS = 'from="10.*,192.168.*,172.*",no-agent-forwarding'
# The worker is reached through node1, and its sshd reads another file than the usual one.
KEY_FILES = dict({name: "/home/ops/.ssh/authorized_keys" for name in MANAGERS}, node4="/etc/ssh/keys/ops")

lab = product.running_lab("rotate", nodes=4)


def set_up(lab, directory):
    """The controller gets a key as `cluster init` makes it. The lab's own key stands for the operator's."""
    c = product.Product(lab, directory)
    key = c.directory / "id_ed25519"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "clusterctl", "-f", key], check=True)
    (c.directory / "first_key").write_bytes(key.read_bytes())
    (c.directory / "first_key").chmod(0o600)
    config = yaml.safe_load(c.config.read_text())
    config["ssh"]["private_key"] = str(key)
    # The jump host's key is learnt in a file of this test.
    (c.directory / "bin").mkdir()
    (c.directory / "bin/ssh").write_text(
        f'#!/bin/sh\ncase "$*" in *HostKeyAlias*) ;; *) set -- -o UserKnownHostsFile={c.directory}/jumps "$@" ;; esac\n'
        'exec /usr/bin/ssh "$@"\n'
    )
    (c.directory / "bin/ssh").chmod(0o755)
    config["ansible"]["env"] = {"PATH": f"{c.directory}/bin:/usr/bin:/bin"}
    c.config.write_text(yaml.safe_dump(config))
    lab.sh(
        WORKER,
        (
            "mkdir /etc/ssh/keys && cat ~ops/.ssh/authorized_keys >/etc/ssh/keys/ops && printf 'Match User ops\\n "
            " AuthorizedKeysFile /etc/ssh/keys/%%u\\n' >>/etc/ssh/sshd_config && systemctl try-restart ssh"
        ),
    )
    c.start()
    c.cli("global", "set", "vip_provider=external")
    for name in NODES:
        lab.feed(name, "cat >>" + KEY_FILES[name], OPTIONS.encode() + b" " + key.with_suffix(".pub").read_bytes())
        c.cli(
            "node",
            "add",
            name,
            "--addr",
            lab.address(name),
            "--host-group",
            "service-master" if name in MANAGERS else "service-worker",
        )
    c.rest("PATCH", "/v1/nodes/" + WORKER, {"spec": {"ssh": {"jump": "ops@" + lab.address("node1")}}}, status=200)
    c.do("commission", NODES)
    give_image(lab, WORKER)
    lab.sh(
        "node1",
        (
            "docker service create --detach --no-resolve-image --endpoint-mode dnsrr --name web --constraint"
            " node.role==worker --publish mode=host,target=80,published=8080 box:1 /busybox httpd -f -h /"
        ),
    )
    c.until(lambda: answers(lab), 60, "the service")
    return c


@pytest.fixture(scope="module", name="c")
def four_nodes(lab, tmp_path_factory):
    controller = set_up(lab, tmp_path_factory.mktemp("c"))
    yield controller
    controller.stop()


def answers(lab):
    connection = http.client.HTTPConnection(lab.address(WORKER), 8080, timeout=30)
    try:
        connection.request("HEAD", "/busybox")
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


@pytest.fixture(name="load", autouse=True)
def requests_meanwhile(lab, c):
    """Sends at most 6,000 requests to the worker's service during a test.

    None may fail, and its container must stay the same.
    """
    assert c.process.poll() is None
    results, ended, container = [], threading.Event(), lab.sh(WORKER, "docker ps -q --filter name=web")

    def ask():
        while len(results) < 6000 and not ended.wait(0.1):
            results.append(answers(lab))

    thread = threading.Thread(target=ask)
    thread.start()
    yield
    ended.set()
    thread.join()
    print(f"{results.count(False)} of {len(results)} requests failed")
    assert results and all(results) and lab.sh(WORKER, "docker ps -q --filter name=web") == container


def rotate(c, what, code=0):
    done = c.cli("cluster", "rotate", what, "--yes", code=code)
    assert "SWMKEY" not in done.stdout + done.stderr and "SWMTKN" not in done.stdout + done.stderr
    return done.stdout + done.stderr


def having(c, condition):
    return [name for name in NODES if condition in c.conditions(name)]


def logs_in(lab, node, key):
    options = ["BatchMode=yes", "IdentitiesOnly=yes", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null"]
    return (
        subprocess.run(
            [
                "ssh",
                "-F",
                "none",
                *(f"-o{option}" for option in options),
                "-i",
                key,
                "ops@" + lab.address(node),
                "true",
            ],
            capture_output=True,
            check=False,
        ).returncode
        == 0
    )


def assert_rotated(lab, c, node):
    cluster = c.rest("GET", "/v1/cluster")
    assert lab.sh(node, "cat " + KEY_FILES[node]).splitlines()[1:] == [
        f"{OPTIONS} {cluster['ssh_public_key']} clusterctl-{cluster['id']}"
    ]
    keys = (lab.settings["LAB_SSH_KEY"], c.directory / "id_ed25519", c.directory / "first_key")
    assert [logs_in(lab, node, key) for key in keys] == [True, True, False]


def tokens(lab):
    return set(lab.sh("node1", "docker swarm join-token -q worker; docker swarm join-token -q manager").split())


def test_the_unlock_key_needs_autolock(lab, c):
    assert "autolock is off" in rotate(c, "unlock-key", code=1) and having(c, "OldUnlockKey") == []
    lab.sh("node1", "docker swarm update --autolock=true")
    c.until(lambda: "ENCRYPTED" in lab.sh(OFF, "head -3 /var/lib/docker/swarm/certificates/swarm-node.key"))
    lab.sh(OFF, "sync")
    lab.run("kill", OFF)


def test_the_ssh_key_survives_a_power_cut_of_the_controller(lab, c):
    job = c.rest("POST", "/v1/jobs", {"kind": "rotate-ssh-key"}, status=202)["id"]
    c.until(lambda: "clusterctl-" in lab.sh("node1", "cat " + KEY_FILES["node1"]), 120, "the new key")
    c.power_cut()
    c.start()
    assert c.wait(job)["state"] in ("interrupted", "failed")
    assert "not finished on node3" in rotate(c, "ssh-key", code=1) and having(c, "OldSshKey") == [OFF]
    for name in ("node1", "node2", WORKER):
        assert_rotated(lab, c, name)


def test_the_join_tokens_need_only_the_majority(lab, c):
    before = tokens(lab)
    rotate(c, "join-tokens")
    assert len(tokens(lab) - before) == 2


def test_the_unlock_key_is_stored_although_a_manager_is_off(lab, c):
    before = lab.sh("node1", "docker swarm unlock-key -q")
    rotate(c, "unlock-key", code=1)
    assert lab.sh("node1", "docker swarm unlock-key -q") != before
    assert having(c, "OldUnlockKey") == [OFF] and having(c, "Drifted") == []


def test_the_ca_waits_for_the_manager_that_is_off(lab, c):
    assert "while node3 does not answer" in " ".join(rotate(c, "swarm-ca", code=1).split())
    assert (
        having(c, "OldSwarmCa") == [OFF]
        and lab.sh("node1", "docker info -f '{{.Swarm.Cluster.RootRotationInProgress}}'") == "true"
    )
    status = c.cli("status", "-o", "wide", code=None).stdout
    assert all("clusterctl cluster rotate " + what in status for what in ("ssh-key", "swarm-ca", "unlock-key")), status


def test_the_same_commands_finish_when_it_returns(lab, c):
    def facts():
        return lab.sh("node1", "docker swarm unlock-key -q"), c.rest("GET", "/v1/cluster")["ssh_public_key"]

    before, old_ca, old_tokens = facts(), lab.sh("node1", "docker swarm ca"), tokens(lab)
    lab.run("start", OFF)
    c.until(
        lambda: lab.sh(OFF, "docker info -f '{{.Swarm.LocalNodeState}}'", check=False) == "locked",
        120,
        "the locked engine",
    )
    for what in ("unlock-key", "swarm-ca", "ssh-key"):
        rotate(c, what)
    assert facts() == before and lab.sh("node1", "docker swarm ca") != old_ca and not tokens(lab) & old_tokens
    assert_rotated(lab, c, OFF)
    assert managers(lab, OFF) == MANAGERS and {state for state, _ in swarm(lab, OFF).values()} == {"Active"}
    assert not [name for name in NODES if any(condition.startswith("Old") for condition in c.conditions(name))]


def test_the_stored_key_unlocks_and_no_log_has_a_secret(lab, c):
    lab.sh(OFF, "systemctl restart docker")
    c.cli("node", "unlock", OFF)
    files = [
        c.log,
        *c.state.glob("runs/*/output.log"),
        *c.state.glob("runs/*/events.jsonl"),
        *c.state.glob("pki/.unlock-key*"),
    ]
    assert not [path for path in files if b"SWMKEY-1" in path.read_bytes() or b"SWMTKN-1" in path.read_bytes()]
