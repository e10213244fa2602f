"""The open registry, its address and haproxy come to a cluster whose machines have lived, and take nothing that others
use.

The tests build on each other. node1 is the manager and node2 becomes the replica; node3 is no member and serves
packages.
"""

import pytest

import product
from site_server import Site

pytestmark = pytest.mark.full

NODES = ["node1", "node2"]
REPLICA = {"capabilities": ["dtr-controller"]}
# Like another haproxy, this program offers to share its port.
SQUATTER = 'import socket, time; s = socket.create_server(("", %d), reuse_port=True); time.sleep(9999)'

lab = product.running_lab("stack-lived", nodes=3)


@pytest.fixture(scope="module", name="c")
def cluster(lab, tmp_path_factory):
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    controller.start()
    controller.cli("global", "set", "service_vip=" + lab.vip)
    for name, group in zip(NODES, ("service-master", "service-worker")):
        controller.cli("node", "add", name, "--addr", lab.address(name), "--host-group", group)
    controller.do("commission", NODES)
    yield controller
    controller.stop()


def registry_vip(lab):
    return lab.vip.removesuffix("100") + "101"


def listeners(lab, node, port):
    return lab.sh(node, f"ss -Hltnp 'sport = :{port}'")


def occupy(lab, node, *ports):
    for port in ports:
        lab.sh(node, f"systemd-run --unit squatter-{port} python3 -c '{SQUATTER % port}'")
        product.Product.until(lambda port=port: listeners(lab, node, port), 60, f"port {port} is taken")


def vacate(lab, node):
    lab.sh(node, "systemctl stop 'squatter-*'")


def said(done):
    return " ".join((done.stdout + done.stderr).split())


def warnings(c, node):
    return {warning["code"]: warning["message"] for warning in c.node(node)["status"].get("warnings", [])}


def test_the_registry_takes_no_port_folder_or_address_of_others(lab, c):
    vip = registry_vip(lab)
    occupy(lab, "node2", 5000)
    lab.sh("node2", "mkdir /var/lib/clusterctl-registry && echo mine >/var/lib/clusterctl-registry/notes")
    lab.sh("node3", f"ip address add {vip}/32 dev eth0")
    c.cli("global", "set", "registry_provider=distribution", f"registry_vip={vip}", f"registry_address={vip}:5000")
    told = c.explain(c.do("update", ["node2"], state="failed", **REPLICA))
    mac = lab.sh("node3", "cat /sys/class/net/eth0/address")
    for text in (
        "port 5000 is in use by python3",
        "holds files that are no registry's, such as notes",
        f"{vip} is taken: {mac} answers",
    ):
        assert text in told
    assert (
        lab.sh("node2", "stat -c %U /var/lib/clusterctl-registry; ls -d /etc/clusterctl-registry*", check=False)
        == "root"
    )
    vacate(lab, "node2")
    lab.sh("node2", "rm /var/lib/clusterctl-registry/notes")
    lab.sh("node3", f"ip address del {vip}/32 dev eth0")
    c.do("update", ["node2"], **REPLICA)


def test_haproxy_and_its_agent_take_no_port_of_others(lab, c):
    occupy(lab, "node1", 80, 8405)
    c.rest("PATCH", "/v1/globals", {"vars": {"haproxy_on": "managers", "haproxy_ports": {"80": 30080}}}, status=200)
    told = c.explain(c.do("update", ["node1"], state="failed", allow_outage=True))
    assert "port 80 is in use by python3" in told and "port 8405 is in use by python3" in told
    vacate(lab, "node1")
    c.do("update", NODES, allow_outage=True)
    curl = (
        "curl -s --noproxy '*' -o /dev/null -w '%{http_code}' --cacert"
        f" /etc/docker/certs.d/{registry_vip(lab)}:5000/ca.crt"
    )
    c.until(
        lambda: lab.sh("node1", f"{curl} https://{lab.vip}:5443/v2/", check=False) == "401",
        60,
        "the certificate is good for the managers' address",
    )


def test_a_haproxy_that_lacks_a_port_is_noticed_and_repaired(lab, c):
    """The port is taken between the check and the reload, so haproxy goes on with its former settings."""
    settings = "/etc/clusterctl-haproxy/haproxy.cfg"
    lab.sh("node1", f"sed -i 's/:80 /:81 /' {settings} && systemctl reload clusterctl-haproxy")
    c.until(lambda: listeners(lab, "node1", 81) and not listeners(lab, "node1", 80), 60, "haproxy has left port 80")
    occupy(lab, "node1", 80)
    lab.sh("node1", f"sed -i 's/:81 /:80 /' {settings} && systemctl reload clusterctl-haproxy")
    assert "haproxy does not listen on port 80" in c.explain(c.do("verify", ["node1"], state="failed"))
    assert "haproxy" not in listeners(lab, "node1", 80)
    vacate(lab, "node1")
    c.do("update", ["node1"], allow_outage=True)
    assert "haproxy" in listeners(lab, "node1", 80) and not c.conditions("node1")


def test_one_update_changes_the_password(lab, c):
    """The manager comes first, so it has the new password before the replica."""
    c.rest("PATCH", "/v1/globals", {"vars": {"registry_password": "another-one"}}, status=200)
    c.do("update", NODES, allow_outage=True)
    assert "refuses the login" in warnings(c, "node1")["registry_access"]
    image = f"{registry_vip(lab)}:5000/shop/web:1"
    lab.sh("node1", f"tar -C /etc -c hostname | docker import - {image} && docker push -q {image}")
    c.do("verify", ["node1"])
    assert "registry_access" not in warnings(c, "node1")


def test_the_plan_of_a_cleanup_names_the_images_and_the_last_replica(c):
    plan = said(c.cli("node", "decommission", "node2", "--level", "images", "--plan"))
    assert "deletes 1 image of the registry (shop/web:1)" in plan and "node2 is the last replica" in plan, plan


def test_a_package_on_hold_is_named(lab, c):
    site = Site(lab, "node3")
    site.serve_packages()
    site.make_known("node2")
    site.offer_own("lab-tool", "1")
    lab.sh("node2", "apt-get -qq update && apt-get -qq install -y lab-tool && apt-mark hold lab-tool curl")
    site.offer_own("lab-tool", "2")
    c.cli("service", "ls", "--refresh")
    assert warnings(c, "node2")["updates_held"].endswith("the updates of lab-tool")
    assert "node2: the patch leaves out what is on hold (apt-mark hold): lab-tool." in said(
        c.cli("node", "patch", "node2", "--plan")
    )


def test_haproxy_is_removed_without_a_drain(lab, c):
    c.cli("global", "set", "haproxy_on-", "haproxy_ports-")
    job = c.do("update", NODES, allow_outage=True)
    assert "drain" not in [stage["name"] for stage in job["stages"] if stage["state"] != "skipped"]
    for node in NODES:
        assert (
            lab.sh(node, "ls -d /etc/systemd/system/clusterctl-haproxy* /var/lib/clusterctl-haproxy*", check=False)
            == ""
        )
        assert not listeners(lab, node, 8405) and not c.conditions(node)
    assert registry_vip(lab) + "/" in lab.sh("node2", "ip -4 -o address")
