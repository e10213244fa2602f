"""The steps of a cluster's life, and a model of what its applications must find afterwards.

node1 to node3 are the managers, node4 is a worker, and node5 is a worker until the step `remove_worker`. Each has a
volume named data with its own name in it, and a service that is pinned to it. The service `books` moves from node to
node with its data, and leaves an outdated volume behind.
"""

import copy
import dataclasses
import json
import shutil

import lived
from by_hand import on_each
from etcd_writer import ETCDCTL, MANAGERS
from real_cluster import give_image, swarm
from site_server import Site

WORKERS = ["node4", "node5"]
# Each start of a task notes what it has read, so that a short start on the wrong volume is seen too.
SERVICE = (
    "docker service create --detach --no-resolve-image --endpoint-mode dnsrr --stop-grace-period 1s --restart-delay 1s"
    " --name {name} --mount source={volume},target=/data --constraint node.labels.{label} --secret word box:1 /busybox"
    " sh -c 'echo {name} $(/busybox cat /data/content) >>/data/reads; exec /busybox sleep 100000'"
)
VOLUMES = "/var/lib/docker/volumes"
PIN = "clusterctl.pin."


@dataclasses.dataclass
class Data:
    """A restore brings this back as it was saved."""

    objects: list
    hand_labels: dict


class Life:
    def __init__(self, lab, c, draw):
        self.lab, self.c, self.draw = lab, c, draw
        self.members, self.on, self.has_etcd = MANAGERS + WORKERS, "node1", False
        self.data = Data([], {node: {} for node in self.members})
        self.paused, self.books, self.edition, self.count = set(), "node4", 0, 0
        self.backup = self.saved = None

    def sh(self, command):
        return self.lab.sh(self.on, "set -e; " + command)

    def write(self, node, volume, content):
        self.lab.sh(node, f"docker volume create {volume} && echo {content} >{VOLUMES}/{volume}/_data/content")

    def next_name(self):
        self.count += 1
        return f"item{self.count}"

    def found_by_hand(self):
        on_each(self.members, lambda node: self.lab.sh(node, lived.ENGINE))
        self.sh("docker swarm init --advertise-addr " + self.lab.address("node1"))
        for node in self.members[1:]:
            token = self.sh("docker swarm join-token -q " + ("manager" if node in MANAGERS else "worker"))
            self.lab.sh(node, f"docker swarm join --token {token} {self.lab.address('node1')}:2377")
        self.sh("; ".join(f"docker node update --label-add disk={node} {node}" for node in self.members))
        self.sh("docker node update --label-add holds=books " + self.books)
        self.start_services()
        self.c.cli("cluster", "adopt", self.lab.address("node1"), "--yes")

    def commission(self):
        self.c.cli("inventory", "import", self.lab.settings["LAB_INVENTORY"])
        for node in self.members:
            self.c.cli("node", "label", node, f"disk={node}", *["holds=books"] * (node == self.books))
        self.c.do("commission", self.members)
        self.has_etcd = True
        self.start_services()

    def start_services(self):
        give_image(self.lab, *self.members)
        self.sh("echo sesame | docker secret create word -")
        self.write(self.books, "books", "edition0")
        for node in self.members:
            self.write(node, "data", node)
            self.sh(SERVICE.format(name="db-" + node, volume="data", label="disk==" + node))
        self.sh(SERVICE.format(name="books", volume="books", label="holds==books"))
        self.deploy()
        self.await_services()

    def deploy(self):
        name = self.next_name()
        self.sh(
            f"echo {name} | docker secret create {name} -; docker service create --detach --no-resolve-image"
            f" --endpoint-mode dnsrr --stop-grace-period 1s --secret {name} --name {name} box:1 /busybox sleep 100000"
        )
        if self.has_etcd:
            self.sh(f"{ETCDCTL}etcdctl put /app/{name} {name}")
        self.data.objects.append(name)

    def label_by_hand(self):
        node, name = self.draw.choice(self.members), self.next_name()
        self.sh(f"docker node update --label-add {name}=set {node}")
        self.data.hand_labels[node][name] = "set"

    def move_books(self):
        old, new = self.books, self.draw.choice(
            [node for node in self.members if node not in (self.books, "node5", *self.paused)]
        )
        self.c.cli("node", "label", old, "holds-")
        self.update(old)
        self.c.until(lambda: not self.lab.sh(old, "docker ps -q -f name=books"), 120, "the service books has stopped")
        self.edition += 1
        self.write(old, "books", "outdated")
        self.write(new, "books", f"edition{self.edition}")
        self.c.cli("node", "label", new, "holds=books")
        self.update(new, leave_data=["books"])  # Its owner has copied the data.
        self.books = new

    def update(self, node, **fields):
        self.c.do("update", [node], force=True, accept_downtime=True, **fields)

    def pause(self):
        node = self.draw.choice([node for node in self.members if node != self.books])
        self.c.do("pause", [node])
        self.paused.add(node)

    def rejoin(self):
        self.lab.sh("node4", "docker swarm leave")
        self.c.until(lambda: swarm(self.lab, self.on)["node4"][0] == "Down", 60, "the worker is down")
        self.update("node4")

    def rotate(self):
        self.c.cli(
            "cluster",
            "rotate",
            self.draw.choice(["swarm-ca", "swarm-ca", "join-tokens"] + ["etcd-ca"] * self.has_etcd),
            "--yes",
        )

    def upgrade(self):
        node = self.draw.choice([node for node in self.members if node not in self.paused and node != "node5"])
        site = Site(self.lab, node)
        site.serve_packages()
        version = site.newer_version("docker.io")
        site.offer_newer("docker.io", version + "+lab-1")
        site.sh("echo 'deb [trusted=yes] file:/srv/archive ./' >/etc/apt/sources.list.d/lab.list")
        self.c.do(
            "service-upgrade", [node], services=["docker"], version=version, accept_downtime=True, skip_backup=True
        )

    def remove_worker(self):
        self.c.do("decommission", ["node5"], accept_downtime=True, force=True, leave_data=["db-node5"])
        self.members = [node for node in self.members if node != "node5"]
        self.paused.discard("node5")
        self.c.cli("node", "rm", "node5")

    def adopt(self):
        self.c.stop()
        shutil.rmtree(self.c.state)
        self.c.start()
        self.c.cli("cluster", "adopt", self.lab.address("node1"), "--yes")
        if self.has_etcd:
            self.c.cli("cluster", "rotate", "etcd-ca", "--yes")

    def save(self):
        self.c.cli("cluster", "backup")
        self.backup = max(backup["id"] for backup in json.loads(self.c.cli("cluster", "backups", "-o", "json").stdout))
        self.saved = copy.deepcopy(self.data)

    def lose(self, nodes):
        for node in nodes:
            self.lab.run("kill", node)
        self.c.cli("manager", "ls", "--refresh", code=None)

    def bring_back(self, nodes):
        for node in nodes:
            self.lab.run("start", node)
            self.c.do("commission", [node], keep_existing=True)

    def recover(self, power_cut=False):
        self.on, *dead = self.draw.sample(MANAGERS, 3)
        self.deploy()
        self.lose(dead)
        if power_cut:
            self.lab.run("kill", self.on)
            self.lab.run("start", self.on)
        self.c.cli("cluster", "recover", "--from", self.on, "--i-have-powered-it-off", "--yes")
        self.bring_back(dead)

    def recover_after_a_power_cut(self):
        self.recover(power_cut=True)

    def restore_on_an_old_manager(self):
        self.on, *dead = self.draw.sample(MANAGERS, 3)
        self.lose(MANAGERS)
        self.c.do("decommission", MANAGERS, force=True, powered_off=True)
        self.lab.run("start", self.on)
        self.restore(dead, keep_existing=True)

    def restore_on_a_former_worker(self):
        if "node5" in self.members:
            self.remove_worker()
        self.lose(MANAGERS)
        self.c.cli("node", "add", "node5", "--addr", self.lab.address("node5"), "--host-group", "service-master")
        self.on = "node5"
        self.restore(MANAGERS, keep_existing=True)

    def restore(self, dead, **fields):
        self.c.do("restore", [self.on], from_backup=self.backup, powered_off=True, **fields)
        self.data = self.saved
        give_image(self.lab, self.on)
        self.bring_back(dead)

    def await_services(self):
        for name, node in [("books", self.books)] + [("db-" + node, node) for node in self.members]:
            if node not in self.paused:
                self.c.until(
                    lambda name=name, node=node: self.lab.sh(node, "docker ps -q -f name=" + name),
                    180,
                    f"{name} runs on {node}",
                )

    def assert_members(self):
        found = {}
        for node in json.loads(self.sh("docker node inspect $(docker node ls -q)")):
            assert node["Description"]["Hostname"] not in found, "a machine is listed twice"
            found[node["Description"]["Hostname"]] = (
                node["Status"]["State"],
                node["Spec"]["Availability"],
                {key: value for key, value in (node["Spec"].get("Labels") or {}).items() if not key.startswith(PIN)},
            )
        wanted = {
            node: (
                "ready",
                "pause" if node in self.paused else "active",
                {"disk": node, **self.data.hand_labels[node], **({"holds": "books"} if node == self.books else {})},
            )
            for node in self.members
        }
        assert found == {self.on: ("ready", "active", {}), **wanted}, found
        for name, home in [("books", self.books)] + [("db-" + node, node) for node in self.members]:
            labelled = f"docker node ls -f node.label={PIN}{name} --format {{{{.Hostname}}}}"
            self.c.until(
                lambda labelled=labelled, home=home: self.sh(labelled) in ("", home),
                120,
                f"no node but {home} has the pin's label of {name}",
            )

    def assert_applications(self):
        self.await_services()
        pinned = ["books"] + ["db-" + node for node in MANAGERS + WORKERS]
        assert sorted(self.sh("docker service ls --format '{{.Name}}'").split()) == sorted(pinned + self.data.objects)
        assert sorted(self.sh("docker secret ls --format '{{.Name}}'").split()) == sorted(["word"] + self.data.objects)
        if self.has_etcd:
            assert sorted(self.sh(ETCDCTL + "etcdctl get --prefix /app --print-value-only").split()) == sorted(
                self.data.objects
            )
        read = "docker exec $(docker ps -q -f name=books) /busybox cat /data/content /run/secrets/word"
        assert self.lab.sh(self.books, read).split() == [f"edition{self.edition}", "sesame"]
        for node in self.members:
            assert set(self.lab.sh(node, f"cat {VOLUMES}/data/_data/reads").splitlines()) == {f"db-{node} {node}"}
            assert "outdated" not in self.lab.sh(
                node, f"cat {VOLUMES}/books/_data/reads", check=False
            ), f"books has started on the old volume of {node}"
