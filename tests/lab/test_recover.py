"""Two of three managers die, again and again, on one cluster. In order: every round builds on the one before."""

import concurrent.futures
import json
import time
import typing

import pytest

import product
import repetitions
from real_cluster import answers_the_mesh_of, both_say, give_image, holders, leader
from removed_container import refusing_containers, take_kept_volume, write_in_removed_container

pytestmark = pytest.mark.full

MANAGERS = ["node1", "node2", "node3"]
WORKERS = ["node4", "node5"]
ETCDCTL = "set -a; . /etc/etcd/etcdctl.env; etcdctl "
CREATE = (
    "docker service create --detach --no-resolve-image --endpoint-mode dnsrr --stop-grace-period 1s --restart-delay 1s "
)
SLEEP = " box:1 /busybox sleep 100000"

lab = product.running_lab("recover", nodes=5)


class Round(typing.NamedTuple):
    survivor: str  # It is the swarm's "leader" or a "follower".
    state: str  # This command runs on the survivor after the others have died.
    stage: str  # The daemon is killed when this stage reaches a task whose name begins with `task`.
    task: str
    power_cut: bool = False  # Its runs die with it, so the job has to be resumed.
    autolock: bool = False


ROUNDS = {
    "follower": Round("follower", "", "assess", "Begin"),
    "leader": Round("leader", "", "assess", "Assess this manager", power_cut=True),
    "engine-restarted": Round("follower", "systemctl restart docker", "save", "Begin"),
    "engine-stopped": Round("leader", "systemctl stop docker.socket docker", "save", "Know this node", power_cut=True),
    "etcd-stopped": Round("follower", "systemctl stop etcd", "recover", "Start or end the redirection", power_cut=True),
    "cut-in-swarm": Round("leader", "", "recover", "Make this manager the only one", power_cut=True),
    "cut-in-etcd": Round(
        "follower", "systemctl restart etcd", "recover", "Make the member the only one", power_cut=True
    ),
    "cut-in-verify": Round("follower", "", "verify", "Begin", power_cut=True),
    "autolock": Round("leader", "", "recover", "Remove lost members", autolock=True),
    "locked": Round("follower", "systemctl restart docker", "recover", "Wait until the other nodes", autolock=True),
}
# The seed chooses one round of each group. Autolock stays on, so its rounds come last.
AUTOLOCK = [name for name, plan in ROUNDS.items() if plan.autolock]
CUT = [name for name in ROUNDS if name.startswith("cut-in")]
PLAIN = [name for name in ROUNDS if name not in CUT + AUTOLOCK]
CHOSEN = [name for group in (PLAIN, CUT, AUTOLOCK) for name in repetitions.choose(1, group)]


def fill(lab, on):
    """Creates what a recovery has to keep. `roaming` runs only on managers, so the dead ones take tasks with them."""
    lab.sh(on, "docker network inspect net || docker network create -d overlay --attachable net")
    lab.sh(on, "head -c 24 /dev/urandom | base64 | docker secret create word -")
    lab.sh(
        on,
        CREATE
        + "--name steady --mode global --constraint node.role==worker --network net --secret word --mount dst=/data"
        + SLEEP,
    )
    lab.sh(
        on, CREATE + "--name roaming --replicas 3 --constraint node.role==manager --network net --secret word" + SLEEP
    )
    product.Product.until(
        lambda: all(containers(lab, node, "steady") for node in WORKERS), 120, "the workers run their tasks"
    )


@pytest.fixture(scope="module", name="c")
def filled_cluster(lab, tmp_path_factory):
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    controller.start()
    controller.cli("inventory", "import", lab.settings["LAB_INVENTORY"])
    controller.do("commission", MANAGERS + WORKERS)
    give_image(lab, *MANAGERS, *WORKERS)
    fill(lab, "node1")
    yield controller
    controller.stop()


def containers(lab, node, service):
    return lab.sh(node, f"docker ps -q --filter label=com.docker.swarm.service.name={service}").split()


def inside(lab, node, service, command):
    return lab.sh(node, f"docker exec {containers(lab, node, service)[0]} /busybox {command}", check=False)


def contents(lab, on):
    services = json.loads(lab.sh(on, "docker service inspect steady roaming"))
    return {
        "services": {one["ID"]: one["Spec"] for one in services},
        "settings": json.loads(lab.sh(on, "docker info --format '{{json .Swarm.Cluster.Spec}}'")),
        "secrets": lab.sh(on, "docker secret ls -q"),
        "keys": lab.sh(on, ETCDCTL + "get --prefix /round"),
        "processes": [
            lab.sh(node, "docker inspect --format '{{.Id}} {{.State.Pid}}' $(docker ps -q | sort)") for node in WORKERS
        ],
    }


def seconds_until_it_schedules(lab, survivor, began):
    """Returns the time until a service that is created after the loss runs on a worker."""

    def runs():
        lab.sh(survivor, "timeout 3 " + CREATE + "--name probe --constraint node.role==worker" + SLEEP, check=False)
        return any(containers(lab, node, "probe") for node in WORKERS)

    # A request would start a stopped engine, and the job has to do that.
    product.Product.until(
        lambda: lab.sh(survivor, "systemctl is-active docker", check=False) == "active" and runs() or time.sleep(1),
        400,
        "a task",
    )
    seconds = time.monotonic() - began
    lab.sh(survivor, "docker service rm probe")
    product.Product.until(lambda: not any(containers(lab, node, "probe") for node in WORKERS), 120, "the probe ends")
    return seconds


def recover(c, survivor, plan, *options):
    job = c.cli(
        "cluster", "recover", "--from", survivor, "--i-have-powered-it-off", "--yes", "--detach", "-o", "name", *options
    ).stdout.strip()

    def reached():
        return c.job(job)["state"] not in ("queued", "running") or any(
            event.get("stage") == plan.stage and event.get("task", "").startswith(plan.task) for event in c.events(job)
        )

    c.until(reached, 400, plan.task)
    (c.power_cut if plan.power_cut else c.kill)()
    c.start()
    ended = c.wait(job)
    if plan.power_cut and ended["state"] == "interrupted":
        c.cli("job", "resume", job)
    else:
        assert ended["state"] == "succeeded", c.explain(ended)


def check_recovered(lab, c, survivor, before):
    assert contents(lab, survivor) == before
    both_say(lab, survivor, [survivor])
    assert holders(lab, [survivor]) == [survivor]
    for name in set(MANAGERS) - {survivor}:
        reasons = {one["type"]: one["reason"] for one in c.node(name)["status"]["conditions"]}
        assert (c.lifecycle(name), reasons["NotCleaned"]) == (
            "Decommissioned",
            "removed by cluster recover without reaching it",
        )
    c.until(lambda: len(containers(lab, survivor, "roaming")) == 3, 120, "the tasks of the dead managers are replaced")
    # These containers are new, so they have their secret from the rebuilt swarm.
    assert (
        inside(lab, survivor, "roaming", "cat /run/secrets/word")
        == inside(lab, WORKERS[0], "steady", "cat /run/secrets/word")
        != ""
    )
    c.until(
        lambda: " 0% packet loss" in inside(lab, survivor, "roaming", "ping -c 1 -W 1 steady"),
        120,
        "the overlay network works",
    )
    c.until(lambda: all(answers_the_mesh_of(lab, node, survivor) for node in WORKERS), 120, "the routing mesh works")
    assert not any("clusterctl-recover" in lab.sh(node, "iptables -t nat -S OUTPUT") for node in WORKERS)


def replace_dead(lab, c, survivor):
    """Each dead manager is wiped before the next one starts, so they never form the old majority.

    A commission cleans the rest.
    """
    dead = [name for name in MANAGERS if name != survivor]
    for name in dead:
        lab.run("start", name)
        lab.sh(
            name,
            (
                "systemctl stop docker.socket docker etcd clusterctl-ucarp; rm -rf /var/lib/docker/swarm"
                " /var/lib/etcd/clusterctl"
            ),
        )
    c.do("commission", dead)
    give_image(lab, *dead)
    lab.sh(survivor, "systemctl restart etcd")
    c.until(
        lambda: lab.sh(survivor, ETCDCTL + "endpoint health --cluster 2>&1", check=False).count("is healthy") == 3,
        120,
        "etcd keeps its members",
    )
    both_say(lab, survivor, MANAGERS)
    lab.sh(survivor, "docker service scale --detach roaming=0 && docker service scale --detach roaming=3")
    c.until(lambda: sum(len(containers(lab, node, "roaming")) for node in MANAGERS) == 3, 120, "their tasks run")


def play(lab, c, name, *options):
    """Returns the survivor."""
    plan, chief = ROUNDS[name], leader(lab, "node1")
    survivor = chief if plan.survivor == "leader" else next(node for node in reversed(MANAGERS) if node != chief)
    if plan.autolock:
        lab.sh(chief, "docker swarm update --autolock=true")
        c.cli("global", "set", "swarm_unlock_key=" + lab.sh(chief, "docker swarm unlock-key -q"))
        c.until(lambda: "ENCRYPTED" in lab.sh(survivor, "head -1 /var/lib/docker/swarm/certificates/swarm-node.key"))
    lab.sh(survivor, ETCDCTL + f"put /round/{name} {time.time()}")
    plain = "docker run --detach --name plain --stop-timeout 1 --expose 80 --network net" + SLEEP
    # On a manager that has just joined, Docker 20.10 sometimes does not attach the first container to the network.
    attempt = f"{{ docker rm -f plain; {plain}; }}"
    lab.sh(survivor, f"{attempt} || {attempt} || ! journalctl -u docker -n 60 --no-pager")
    if "docker" not in plan.state:
        write_in_removed_container(lab, survivor, "box:1")
    before = contents(lab, survivor)
    for node in set(MANAGERS) - {survivor}:
        lab.run("kill", node)
    lab.sh(survivor, plan.state or "true")
    for node, owner in ((WORKERS[0], "steady"), (survivor, "scratch")) if name in CUT else ():
        with refusing_containers(lab, node):
            said = c.cli(
                "cluster", "recover", "--from", survivor, "--i-have-powered-it-off", "--yes", "--skip-backup", code=1
            )
        assert f"volumes of {owner} cannot be kept" in " ".join((said.stdout + said.stderr).split())
    with concurrent.futures.ThreadPoolExecutor() as pool:
        seconds = pool.submit(seconds_until_it_schedules, lab, survivor, time.monotonic())
        recover(c, survivor, plan, *options)
        print(f"{name}: the swarm schedules again {seconds.result():.0f} s after the command")
    check_recovered(lab, c, survivor, before)
    if "docker" not in plan.state:
        assert lab.sh(survivor, "docker ps -q --filter name=plain"), "it has no restart policy"
        take_kept_volume(lab, survivor)
    if plan.autolock:
        c.until(lambda: "ENCRYPTED" in lab.sh(survivor, "head -1 /var/lib/docker/swarm/certificates/swarm-node.key"))
    return survivor


def test_it_is_refused_while_the_majority_answers(c):
    said = c.cli("cluster", "recover", "--from", "node1", "--i-have-powered-it-off", "--yes", code=65)
    assert "the majority of the managers answers" in said.stderr


@pytest.mark.parametrize("name", CHOSEN)
def test_the_cluster_comes_back(lab, c, name):
    replace_dead(lab, c, play(lab, c, name))
