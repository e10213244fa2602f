"""Follows docs/install.md. node3 has the Internet and serves the mirror; the cluster's nodes reach only the lab's
network.
"""

import pathlib
import subprocess

import pytest

import product
from page_blocks import blocks_of
from real_cluster import give_image

pytestmark = pytest.mark.full

NODES = ["node1", "node2"]

lab = product.running_lab("offline", nodes=3)
controller = product.running_controller(imported=False)


def cut_off(lab, node):
    lab.sh(
        node,
        (
            f"iptables -A OUTPUT -d {lab.settings['LAB_SUBNET']} -j ACCEPT && iptables -A OUTPUT -d 224.0.0.0/4 -j"
            " ACCEPT && iptables -A OUTPUT -o eth0 -j REJECT && rm -f /etc/apt/apt.conf.d/80host && rm -rf"
            " /var/lib/apt/lists/*"
        ),
    )


def test_a_cluster_is_built_from_a_mirror_and_a_folder(lab, c):
    collect, point, bring = blocks_of("install.md", "test_offline.py")
    lab.sh("node3", collect)
    folder = pathlib.Path(c.directory).parent / "offline-engine"
    folder.mkdir(exist_ok=True)
    subprocess.run(
        ["tar", "-C", folder, "-x"],
        input=lab.feed("node3", "cd /srv/mirror && tar -c docker.io_*.deb", b""),
        check=True,
    )
    lab.sh(
        "node3",
        (
            "cd /srv/mirror && rm docker.io_*.deb && apt-ftparchive packages . >Packages && "
            "systemd-run --unit mirror --working-directory /srv/mirror python3 -m http.server 8000"
        ),
    )
    registry = lab.address("node2") + ":5000"
    for node in NODES:
        cut_off(lab, node)
        lab.sh(node, point.replace("10.0.0.9", lab.address("node3")))
    c.cli("node", "add", "node1", "--addr", lab.address("node1"), "--host-group", "service-master")
    c.cli(
        "node",
        "add",
        "node2",
        "--addr",
        lab.address("node2"),
        "--host-group",
        "service-worker",
        "--capabilities",
        "dtr-controller",
    )
    c.cli("global", "set", "registry_provider=distribution", "registry_address=" + registry, "haproxy_on=managers")
    assert "docker.io" in c.do("check", ["node1"], state="failed")["error"]

    c.cli("global", "set", f"docker_packages_dir={folder}")
    c.do("commission", NODES)
    give_image(lab, "node1")
    lab.sh("node1", "docker tag box:1 web:1 && docker save -o web.tar web:1 && docker rmi box:1 web:1")
    lab.sh("node1", bring.replace("10.0.0.17:5000", registry))
    assert lab.sh("node2", f"docker run --rm --network none {registry}/web:1 /busybox echo pulled") == "pulled"
    c.do("patch", NODES, no_reboot=True)
