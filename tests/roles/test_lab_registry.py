"""The role registry with a real one in swarm mode: a registry of somebody's own, with TLS and passwords, on the second
node.
"""

import subprocess

import pytest

from harness import TOP, Lab

PLACE, USER, PASSWORD = "registry.lab:5000", "robot", "correct horse battery"
SERVICES = ["base", "docker", "registry"]
IMAGE = PLACE + "/box:1"

SET_UP = f"""
set -e
echo "$1 registry.lab" >>/etc/hosts
DEBIAN_FRONTEND=noninteractive apt-get -qy install --no-install-recommends apache2-utils docker-registry openssl >/dev/null 2>&1
cd /etc/docker/registry
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=lab -keyout ca.key -out ca.pem 2>/dev/null
openssl req -newkey rsa:2048 -nodes -subj /CN=registry -keyout key.pem -out csr.pem 2>/dev/null
printf 'subjectAltName=DNS:registry.lab\\n' >ext
openssl x509 -req -in csr.pem -CA ca.pem -CAkey ca.key -CAcreateserial -days 2 -extfile ext -out cert.pem 2>/dev/null
echo '{PASSWORD}' | htpasswd -ciB users {USER}
cat >config.yml <<'END'
version: 0.1
storage: {{filesystem: {{rootdirectory: /var/lib/docker-registry}}}}
http: {{addr: ":5000", tls: {{certificate: /etc/docker/registry/cert.pem, key: /etc/docker/registry/key.pem}}}}
auth: {{htpasswd: {{realm: lab, path: /etc/docker/registry/users}}}}
END
chmod 644 key.pem users
systemctl restart docker-registry
"""


@pytest.fixture(scope="module", name="nodes")
def node_and_registry(tmp_path_factory):
    """node1 is to use the registry on node2."""
    lab = Lab("registry", 2)
    lab.begin()
    address = lab.hosts["node2"]["ansible_host"]
    done = lab.lab("exec", "node2", "sh", "-c", SET_UP, "sh", address, check=False)
    assert done.returncode == 0, done.stdout
    lab.on("node1", f"echo '{address} registry.lab' >>/etc/hosts")
    lab.authority = tmp_path_factory.mktemp("operator") / "ca.pem"
    lab.authority.write_text(lab.on("node2", "cat /etc/docker/registry/ca.pem") + "\n")
    yield lab
    lab.end()


def run(lab, playbook, **variables):
    given = {
        "registry_provider": "external",
        "registry_address": PLACE,
        "registry_ca_file": str(lab.authority),
        "registry_username": USER,
        "registry_password": PASSWORD,
        "clusterctl_services": SERVICES,
        "registry_wait": 2,
        **variables,
    }
    return lab.play(playbook, lab.inventory(["node1"], node_vars={"node1": given}))


def verdict(lab, **variables):
    return run(lab, "verify", **variables).facts("clusterctl_service_registry")["node1"]


def pull(lab):
    """(exit code, output) of a pull for which nothing is there yet."""
    done = lab.lab(
        "exec", "node1", "sh", "-c", f"docker image rm {IMAGE} >/dev/null 2>&1; docker pull {IMAGE}", check=False
    )
    return done.returncode, done.stdout


def test_without_the_role_the_engine_refuses(nodes):
    run(nodes, "site", clusterctl_services=["base", "docker"]).must()
    code, output = pull(nodes)
    assert code != 0 and "unknown authority" in output


def test_check_finds_wrong_variables(nodes):
    def codes(**variables):
        found = run(nodes, "check", **variables).facts("clusterctl_problems")["node1"]
        return {problem["code"] for problem in found if problem["service"] == "registry"}

    wrong = {"registry_address": "https://registry.lab", "registry_ca_file": "/no/such/file", "registry_password": ""}
    assert codes(**wrong) == {"registry_address", "registry_authority", "registry_credentials"} and codes() == set()


def test_with_the_role_it_pulls(nodes):
    first = run(nodes, "site").must()
    assert "registry" in first.changed_services()["node1"] and PASSWORD not in first.output
    archive = subprocess.run(["tar", "-C", "/bin", "-c", "busybox"], check=True, stdout=subprocess.PIPE).stdout
    subprocess.run(
        [TOP / "scripts" / "lab", "exec", "node1", "docker", "import", "-", IMAGE],
        env=nodes.environment,
        input=archive,
        check=True,
    )
    nodes.on("node1", f"docker push {IMAGE}")
    code, output = pull(nodes)
    assert code == 0, output
    assert verdict(nodes)["healthy"]


def test_again_without_a_change(nodes):
    assert "registry" not in run(nodes, "site").must().changed_services().get("node1", set())


def test_verify_sees_what_is_wrong(nodes):
    drifted = verdict(nodes, registry_password="another")
    assert drifted["healthy"] and "would write /root/.docker/config.json" in drifted["warnings"][0]["message"]
    nodes.on("node1", f"rm /etc/docker/certs.d/{PLACE}/ca.crt")
    assert "does not trust" in verdict(nodes)["message"]
    run(nodes, "site").must()
    nodes.on("node2", "systemctl stop docker-registry")
    assert "does not answer" in verdict(nodes)["message"]
    nodes.on("node2", "systemctl start docker-registry")
    assert verdict(nodes, registry_wait=30)["healthy"]


def test_a_wrong_password_is_told_at_once(nodes):
    run(nodes, "site", registry_password="wrong").must()
    verified = run(nodes, "verify", registry_password="wrong", registry_wait=3600)
    assert "refuses the login of robot" in verified.unhealthy()["node1"]["registry"] and verified.seconds < 600
    run(nodes, "site").must()


def test_nothing_stays(nodes):
    run(nodes, "cleanup", clusterctl_only_services=["registry"]).must()
    paths = "/root/.docker/config.json /etc/docker/certs.d/* /var/lib/clusterctl-node/services/registry.json"
    assert nodes.on("node1", f"ls -d {paths} 2>/dev/null", check=False) == ""
    code, output = pull(nodes)
    assert code != 0 and "unknown authority" in output
