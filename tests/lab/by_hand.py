"""A swarm that an operator has made by hand and that serves requests, and what must stay the same on it."""

import concurrent.futures
import http.client
import json
import re

import lived
import real_cluster
from onlookers import Onlooker

MANAGERS, WORKERS = ["node1", "node2", "node3"], ["node4", "node5"]
MEMBERS = MANAGERS + WORKERS
PORT = 8080
PASSWORD = "s3cret-of-the-proxy"
SETTINGS = {
    "log-driver": "local",
    "log-opts": {"max-size": "7m"},
    "no-new-privileges": True,
    "max-concurrent-downloads": 5,
}
# node4 has a password in its settings. node5 has flags, uses no socket unit, and is not enabled for boot.
ODDITIES = {
    "node4": 'sed -i \'1s|{|{"labels": ["proxy=http://ops:%s@proxy.invalid"],|\' /etc/docker/daemon.json' % PASSWORD,
    "node5": (
        "systemctl disable -q --now docker docker.socket; sed '/docker.socket/d; s|-H fd://|--insecure-registry"
        " hub.invalid:5000|' /lib/systemd/system/docker.service >/etc/systemd/system/docker.service; systemctl"
        " daemon-reload"
    ),
}
STACK = (
    """
version: "3.8"
services:
  web:
    image: box:1
    command: /busybox httpd -f -p 80 -h /run/secrets
    stop_grace_period: 1s
    secrets: [greeting]
    ports: [{target: 80, published: %d, mode: host}]
    deploy: {mode: global, endpoint_mode: dnsrr, placement: {constraints: [node.labels.tier == web]}}
  db:
    image: box:1
    command: /busybox sh -c "echo rows >/data/table; exec /busybox sleep 100000"
    stop_grace_period: 1s
    volumes: ["rows:/data"]
    deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.labels.disk == ssd]}}
secrets:
  greeting: {external: true}
volumes:
  rows:
"""
    % PORT
)
# These are the processes of the engine and its containers, and the files that an operator would miss.
ON_A_NODE = """systemctl show -p MainPID -p UnitFileState docker containerd
docker ps -q | xargs -r docker inspect -f '{{.Name}} {{.State.Pid}} {{.State.StartedAt}}' | sort
md5sum /etc/docker/daemon.json /etc/hosts /etc/hostname; stat -c '%a %Y' /etc/docker/daemon.json; hostname"""
IN_THE_SWARM = "docker node inspect -f '{{.ID}} {{json .Spec}}' %s; docker info -f '{{json .Swarm.Cluster.Spec}}'"


def on_each(nodes, work):
    with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
        return dict(zip(nodes, pool.map(work, nodes)))


def install(lab, node):
    lab.sh(
        node,
        lived.ENGINE
        + "echo '%s' >/etc/docker/daemon.json; chmod 640 /etc/docker/daemon.json\n%s\nsystemctl restart docker"
        % (json.dumps(SETTINGS), ODDITIES.get(node, "")),
    )
    real_cluster.give_image(lab, node)


def build(lab):
    """Returns the unlock key."""
    on_each(MEMBERS, lambda node: install(lab, node))
    lab.sh(
        "node1",
        "docker swarm init --advertise-addr eth0 --autolock --default-addr-pool 10.40.0.0/16 --data-path-port 4790",
    )
    for role, nodes in (("manager", MANAGERS[1:]), ("worker", WORKERS)):
        token = lab.sh("node1", "docker swarm join-token -q " + role)
        for node in nodes:
            lab.sh(node, "docker swarm join --token %s %s:2377" % (token, lab.address("node1")))
    lab.sh(
        "node1",
        (
            "set -e; docker node update --label-add tier=web --label-add disk=ssd node4; docker node update --label-add"
            " tier=web node5; docker node update --availability pause node3; echo hello | docker secret create"
            " greeting -"
        ),
    )
    lab.feed("node1", "docker stack deploy --resolve-image never -c - shop", STACK.encode())
    lab.sh("node5", "docker run -d --name cron --stop-timeout 1 -v spool:/spool box:1 /busybox sleep 100000")
    return lab.sh("node1", "docker swarm unlock-key -q")


def build_pair(lab):
    """Makes node1 the manager of a swarm, and node2 its worker."""
    on_each(["node1", "node2"], lambda node: install(lab, node))
    token = lab.sh("node1", "docker swarm init --advertise-addr eth0 >/dev/null; docker swarm join-token -q worker")
    lab.sh("node2", "docker swarm join --token %s %s:2377" % (token, lab.address("node1")))


def serves(lab):
    return not any(ask(lab.address(node)) for node in WORKERS) and real_cluster.tasks(lab, "shop_db") == ["node4"]


def state(lab, nodes=tuple(MEMBERS)):
    """Leaves out the labels of pins, which the daemon gives to the nodes with data at any time."""
    specs = lab.sh("node1", IN_THE_SWARM % " ".join(nodes))
    specs = re.sub(r'"clusterctl\.pin\.[^"]+":"true",?', "", specs).replace(",}", "}")
    return dict(on_each(nodes, lambda node: lab.sh(node, ON_A_NODE)), swarm=specs)


def ask(address):
    """Returns what went wrong, or ""."""
    connection = http.client.HTTPConnection(address, PORT, timeout=30)
    try:
        connection.request("GET", "/greeting")
        answer = connection.getresponse().read()
        return "" if answer == b"hello\n" else repr(answer)
    except (OSError, http.client.HTTPException) as error:
        return repr(error)
    finally:
        connection.close()


class Requests(Onlooker):
    """Asks the stack on each worker five times a second."""

    def __init__(self, lab):
        super().__init__()
        self.addresses, self.answers = [lab.address(node) for node in WORKERS], []

    def look(self):
        self.answers += map(ask, self.addresses)
