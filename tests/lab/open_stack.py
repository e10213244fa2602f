"""A cluster of three managers with haproxy, two replicas of the open registry on S3, and a worker."""

import subprocess

from etcd_writer import MANAGERS
from onlookers import Load

REPLICAS = ["node4", "node5"]
NODES = MANAGERS + REPLICAS + ["node6"]


def registry_vip(lab):
    return lab.vip.removesuffix("100") + "101"


def image(lab, name="box:1"):
    return f"{registry_vip(lab)}:5000/{name}"


def push(lab, node, name):
    archive = subprocess.run(["tar", "-C", "/bin", "-c", "busybox"], check=True, capture_output=True).stdout
    lab.feed(node, f"docker import - {image(lab, name)} && docker push -q {image(lab, name)}", archive)


def push_and_pull(lab, name):
    push(lab, "node1", name)
    assert lab.sh("node6", f"docker run --rm --network none {image(lab, name)} /busybox echo pulled").endswith("pulled")


def describe_cluster(lab, c, site):
    """Sets the variables and adds the nodes."""
    settings = {
        "service_vip": lab.vip,
        "registry_provider": "distribution",
        "registry_vip": registry_vip(lab),
        "registry_address": registry_vip(lab) + ":5000",
        "dtr_storage": "s3",
        "dtr_storage_settings": site.serve_s3(),
        "haproxy_on": "managers",
        "haproxy_ports": {"8080": 30080},
    }
    c.rest("PATCH", "/v1/globals", {"vars": settings}, status=200)
    for name in NODES:
        capabilities = {"node4": ["--capabilities", "dtr-controller"], "node5": ["--capabilities", "dtr-replica"]}.get(
            name, []
        )
        c.cli(
            "node",
            "add",
            name,
            "--addr",
            lab.address(name),
            "--host-group",
            "service-master" if name in MANAGERS else "service-worker",
            *capabilities,
        )


def run_web(lab, c):
    """The lab's kernel may lack IPVS, so each node publishes the port by itself."""
    push(lab, "node1", "box:1")
    lab.sh(
        "node1",
        (
            "docker service create --detach --with-registry-auth --name web --mode global --endpoint-mode dnsrr"
            f" --stop-grace-period 1s --publish published=30080,target=80,mode=host {image(lab)} /busybox sh -c 'echo"
            " hello >/index.html; exec /busybox httpd -f -h /'"
        ),
    )
    c.until(
        lambda: all(states_in_haproxy(lab, node)["port-8080"] == "UP" for node in NODES),
        180,
        "the service answers on each node",
    )


def through_haproxy(lab):
    return Load("a service through haproxy", [lab.vip + ":8080"], "/", tls=False)


def at_registry(lab):
    return Load("the registry at its address", [registry_vip(lab) + ":5000"], "/")


def holders(lab):
    return [node for node in REPLICAS if registry_vip(lab) + "/" in lab.sh(node, "ip -4 -o addr", check=False)]


def states_in_haproxy(lab, node):
    rows = [
        line.split(",") for line in lab.sh("node1", "curl -s --noproxy '*' 'http://127.0.0.1:8404/;csv'").splitlines()
    ]
    return {row[0]: row[17].split()[0] for row in rows if row[1] == node}
