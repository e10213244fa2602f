"""What runs on the nodes of a lab, services of one static program without a registry, and what swarm and etcd themselves say of their members."""

import json
import subprocess

from product import ROOT


def give_image(lab, *nodes):
    archive = subprocess.run(["tar", "-C", "/bin", "-c", "busybox"], check=True, capture_output=True).stdout
    for node in nodes:
        subprocess.run([ROOT / "scripts" / "lab", "exec", node, "docker", "import", "-", "box:1"], env=lab.env, input=archive, check=True,
                       capture_output=True)


def create(lab, name, *options):
    lab.sh("node1", "docker service create --detach --no-resolve-image --endpoint-mode dnsrr --stop-grace-period 1s --name %s %s box:1 "
                    "/busybox sleep 100000" % (name, " ".join(options)))


def volumes(lab, node):
    """Returns the names of the node's volumes, without the guards."""
    rows = lab.sh(node, "docker volume ls --format '{{.Name}} {{.Labels}}'").splitlines()
    return [row.split()[0] for row in rows if "clusterctl.guard=" not in row]


def tasks(lab, service, state="Running"):
    """Nodes of the service's tasks, one entry for each; state None: whatever became of them."""
    rows = lab.sh("node1", "docker service ps --no-trunc --format '{{.Node}} {{.CurrentState}}' " + service).splitlines()
    return sorted(row.split()[0] for row in rows if state is None or row.split()[1] == state)


def engine_series(lab, node):
    """Returns the first two numbers of the engine's version, such as 20.10."""
    return lab.sh(node, "docker version --format '{{.Server.Version}}'").split("+")[0].rsplit(".", 1)[0]


def swarm(lab, on):
    """Node -> (availability, what it is among the managers): `docker node ls` on one of them."""
    rows = lab.sh(on, "docker node ls --format '{{.Hostname}}|{{.Status}}|{{.Availability}}|{{.ManagerStatus}}'").splitlines()
    found = {}
    for name, status, availability, manager in (row.split("|") for row in rows):
        assert name not in found, "listed twice: %s" % rows
        found[name] = (availability if status == "Ready" else status, manager or "worker")
    return found


def managers(lab, on):
    found = {name: role for name, (_, role) in swarm(lab, on).items() if role != "worker"}
    assert sorted(found.values()).count("Leader") == 1, found
    return sorted(found)


def leader(lab, on):
    return next(name for name, (_, role) in swarm(lab, on).items() if role == "Leader")


def etcd(lab, on):
    """Name -> voter or learner: `etcdctl member list` on one of them; all of them have to answer."""
    text = lab.sh(on, "set -a; . /etc/etcd/etcdctl.env; etcdctl member list")
    rows = [line.split(", ") for line in text.splitlines()]
    health = lab.sh(on, "set -a; . /etc/etcd/etcdctl.env; etcdctl endpoint health --cluster 2>&1", check=False)
    assert health.count("is healthy") == len(rows), health
    return {row[2]: "learner" if row[5] == "true" else "voter" for row in rows}


def etcd_leader(lab, on):
    text = lab.sh(on, "set -a; . /etc/etcd/etcdctl.env; etcdctl endpoint status --cluster -w json")
    rows = [row["Status"] for row in json.loads(text)]
    wanted = rows[0]["leader"]
    listed = lab.sh(on, "set -a; . /etc/etcd/etcdctl.env; etcdctl member list").splitlines()
    return next(line.split(", ")[2] for line in listed if int(line.split(", ")[0], 16) == wanted)


def both_say(lab, on, names):
    assert managers(lab, on) == sorted(names)
    assert etcd(lab, on) == {name: "voter" for name in names}


def holders(lab, nodes):
    return [node for node in nodes if lab.vip in lab.sh(node, "ip -4 -o addr")]


def answers_the_mesh_of(lab, node, entry):
    """Returns True if the tasks on `node` can answer the requests that come in at the published ports of `entry`.

    The lab's kernel may lack IPVS, and a test packet could pass by a cached address. So this reads the engine's table.
    """
    read = "docker network inspect ingress --format '{{%s}}'"
    address = lab.sh(entry, read % '(index .Containers "ingress-sbox").IPv4Address').split("/")[0]
    tunnel = "/var/run/docker/netns/1-" + lab.sh(node, read % ".Id")[:10]
    return address in lab.sh(node, "nsenter --net=%s ip neigh" % tunnel).split()


def carries_no_manager_part(lab, node):
    units = lab.sh(node, "systemctl list-units --plain --no-legend 'etcd*' 'clusterctl-ucarp*' --state=active", check=False)
    data = lab.sh(node, "find /var/lib/etcd -mindepth 1 2>/dev/null | head -3", check=False)
    settings = lab.sh(node, "ls /etc/etcd/etcd.yml /etc/etcd/*.crt /etc/etcd/*.key 2>/dev/null", check=False)
    assert (units, data, settings) == ("", "", ""), "left on %s" % node
    return lab.vip not in lab.sh(node, "ip -4 -o addr")
