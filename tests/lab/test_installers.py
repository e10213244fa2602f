"""Machines join at their first boot with the very text of docs/join.md. node1 is the controller, and the tests run in
order.
"""

import json
import re
import subprocess

import pytest

import product
from page_blocks import blocks_of

pytestmark = pytest.mark.full

lab = product.running_lab("installers", 3)
APT = "apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "
# By default, cloud-init would search the network for a cloud, configure the network and resize disks.
ONLY_FROM_A_FILE = b"""datasource_list: [ NoCloud ]
network: {config: disabled}
cloud_init_modules: [ssh]
cloud_config_modules: [runcmd]
cloud_final_modules: [scripts-user]
"""


@pytest.fixture(scope="module", name="made")
def files_of_the_page(lab, tmp_path_factory):
    package = subprocess.check_output(
        [product.ROOT / "scripts/package", "--program", product.BINARY, "--output", tmp_path_factory.mktemp("deb")],
        text=True,
    )
    lab.feed("node1", "cat >/tmp/clusterctl.deb", (product.ROOT / package.strip()).read_bytes())
    lab.sh("node1", APT + "/tmp/clusterctl.deb ansible-core openssh-client && clusterctl cluster init")
    lab.feed("node1", "cd /root && bash", "".join(blocks_of("join.md", "test_installers.py")).encode())
    return {name: lab.feed("node1", "cat /root/" + name, b"") for name in ("user-data", "first-boot.sh")}


@pytest.fixture(scope="module", name="cloud_node")
def node_with_cloud_init(lab):
    lab.feed("node2", "mkdir -p /etc/cloud/cloud.cfg.d && cat >/etc/cloud/cloud.cfg.d/99_lab.cfg", ONLY_FROM_A_FILE)
    lab.sh(
        "node2",
        "echo 'cloud-init cloud-init/datasources multiselect NoCloud' | debconf-set-selections && "
        + APT
        + "cloud-init",
    )
    assert set(lab.sh("node2", "grep -rh ^datasource_list /etc/cloud").splitlines()) == {"datasource_list: [ NoCloud ]"}
    return "node2"


def boot(lab, node):
    """`scripts/lab reboot` would wait for the old host key, which cloud-init replaces."""
    subprocess.run(
        ["docker", "restart", "-t", "30", f"clusterctl-{lab.settings['LAB_NAME']}-{node}"],
        check=True,
        capture_output=True,
        env=dict(lab.env, DOCKER_HOST=lab.settings["DOCKER_HOST"]),
    )
    product.Product.until(
        lambda: lab.sh(node, "systemctl is-system-running --wait", check=False) in ("running", "degraded"),
        900,
        "the end of the boot",
    )


def first_boot_with(lab, node, user_data):
    """Returns what cloud-init says of the boot."""
    seed = "/var/lib/cloud/seed/nocloud"
    lab.feed(
        node,
        (
            f"cloud-init clean --logs && mkdir -p {seed} && echo 'instance-id: {node}' >{seed}/meta-data && cat"
            f" >{seed}/user-data"
        ),
        user_data,
    )
    boot(lab, node)
    return lab.sh(node, "cloud-init status --wait", check=False).split()[-1]


def with_stale_pin(text):
    stale, count = re.subn(rb"sha256//\S+", b"sha256//" + b"A" * 43 + b"=", text)
    assert count == 1
    return stale


def nodes(lab):
    return {node["name"]: node["spec"] for node in json.loads(lab.sh("node1", "clusterctl node ls -o json"))}


def assert_joined(lab, node):
    spec = nodes(lab)[node]
    assert (spec["acceptance"], spec["addr"]) == ("pending", lab.address(node))
    lab.sh("node1", f"clusterctl node accept {node} --host-group service-worker")
    assert lab.sh(node, "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub").split()[1] in lab.sh(
        "node1", f"clusterctl node inspect {node}"
    )
    login = (
        "ssh -i /etc/clusterctl/id_ed25519 -o StrictHostKeyChecking=accept-new -o BatchMode=yes"
        f" clusterctl@{spec['addr']} sudo id -u"
    )
    assert lab.sh("node1", login) == "0"


def test_cloud_init_reports_a_stale_pin_as_an_error(lab, made, cloud_node):
    assert first_boot_with(lab, cloud_node, with_stale_pin(made["user-data"])) == "error"
    assert "public key does not match" in lab.sh(cloud_node, "cat /var/log/cloud-init-output.log")
    assert nodes(lab) == {} and lab.sh(cloud_node, "command -v clusterctl", check=False) == ""


def test_a_machine_joins_through_cloud_init(lab, made, cloud_node):
    assert first_boot_with(lab, cloud_node, made["user-data"]) == "done", lab.sh(
        cloud_node, "tail -n 20 /var/log/cloud-init-output.log"
    )
    assert_joined(lab, cloud_node)


def test_the_unit_fails_with_a_stale_pin(lab, made):
    lab.feed("node3", "sh -s", with_stale_pin(made["first-boot.sh"]))
    boot(lab, "node3")
    assert lab.sh("node3", "systemctl is-failed clusterctl-first-boot") == "failed"
    assert "node3" not in nodes(lab) and lab.sh("node3", "stat -c %a /etc/clusterctl-first-boot") == "600"


def test_a_machine_joins_through_the_unit_which_then_deletes_the_token(lab, made):
    lab.feed("node3", "sh -s", made["first-boot.sh"])
    assert "node3" not in nodes(lab)
    boot(lab, "node3")
    assert lab.sh("node3", "ls /etc/clusterctl-first-boot", check=False) == "", lab.sh(
        "node3", "journalctl -u clusterctl-first-boot"
    )
    assert_joined(lab, "node3")
