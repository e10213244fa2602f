"""The contract of DTR, row by row: what the tool takes, what a replica is made of, what it answers.

The rows build on each other: they install a replica, join a second one, break them, upgrade them and take them away
again."""

import io
import json
import os
import re
import subprocess
import tarfile

import pytest
from cluster import ADMIN, TOP, Cluster, Https, Result, build, speaks_tls, until
from known import DTR_CONTAINERS

pytestmark = pytest.mark.full
UCP = "docker/ucp:3.2.0"
OLD, NEW, FAR = "docker/dtr:2.7.1", "mirantis/dtr:2.8.2", "mirantis/dtr:2.9.0"
FIRST, SECOND = "0123456789ab", "ba9876543210"


@pytest.fixture(scope="module", name="cluster")
def running_cluster(tmp_path_factory):
    """UCP on node1; node2 and node3 are its workers."""
    made = Cluster("standins-dtr", tmp_path_factory.mktemp("lab"), 3)
    made.up([build(*image.split(":")) for image in (UCP, OLD, NEW, FAR)])
    made.add_ucp(UCP)
    yield made
    made.down()


def access(cluster):
    return [
        "--ucp-url",
        f"https://{cluster.address('node1')}",
        "--ucp-username",
        ADMIN[1],
        "--ucp-password",
        ADMIN[3],
        "--ucp-insecure-tls",
    ]


def tool(cluster, *words, image=OLD, node="node1", options=()):
    """As in scripts: no terminal, and no socket of an engine."""
    return Result(cluster.docker(node, "run", "--rm", *options, image, *words))


def dtr(cluster, command, *words, **more):
    return tool(cluster, command, *access(cluster), *words, **more)


def containers(cluster, node):
    return cluster.names(node, "dtr-", everything=True)


def administrator(cluster, node):
    made = Https(cluster.address(node))
    made.options += ["-u", f"{ADMIN[1]}:{ADMIN[3]}"]
    return made


def health(cluster, node):
    status, _, body = Https(cluster.address(node)).ask("/_ping")
    return status, json.loads(body or b"null")


# ---- command line --------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "words, image, text",
    [
        (["install", "--no-such-flag"], OLD, "flag provided but not defined: -no-such-flag"),
        (["install", "--ucp-node"], OLD, "flag needs an argument: -ucp-node"),
        (["install", "--nocolor"], OLD, "flag provided but not defined: -nocolor"),
        (["join", "--dtr-external-url", "x"], OLD, "flag provided but not defined: -dtr-external-url"),
        (["dumpcerts"], OLD, "No help topic for 'dumpcerts'"),
        (["install"], OLD, "--ucp-url is needed"),
    ],
    ids=lambda value: " ".join(value) if isinstance(value, list) else None,
)
def test_refused_words(cluster, words, image, text):
    tool(cluster, *words, image=image).fatal(text)


def test_images(cluster):
    lines = tool(cluster, "images").must().out.splitlines()
    assert (
        lines[0] == OLD and len(lines) == 10 and all(re.fullmatch(r"docker/dtr[\w-]*:2\.7\.1", line) for line in lines)
    )


# ---- install -------------------------------------------------------------------------------------


def test_wrong_password(cluster):
    words = access(cluster)
    words[words.index(ADMIN[3])] = "wrong"
    tool(cluster, "install", *words, "--ucp-node", "node2").fatal("Failed to log in to UCP")


def test_untrusted_ucp(cluster):
    tool(cluster, "install", *access(cluster)[:-1], "--ucp-node", "node2").fatal(
        "x509: certificate signed by unknown authority"
    )


def test_unknown_node(cluster):
    dtr(cluster, "install", "--ucp-node", "node9").fatal("node9")


def test_install_on_a_manager(cluster):
    result = dtr(cluster, "install", "--ucp-node", "node1").fatal("Port conflict on node node1")
    assert (
        "is a manager, it is **not** recommended" in result.err
        and "Installation will continue in 10 seconds..." in result.err
    )
    assert "warning" in result.levels


def test_install_on_a_manager_that_takes_no_containers(cluster):
    ports = ["--replica-http-port", "8081", "--replica-https-port", "8443"]
    dtr(cluster, "install", "--ucp-node", "node1", *ports).fatal(
        "could not find any nodes on which the container could be created"
    )


def test_install_with_port_taken(cluster):
    cluster.sh("node2", "systemd-run -q --unit taken python3 -m http.server 443")
    until(lambda: 443 in cluster.listening("node2"))
    dtr(cluster, "install", "--ucp-node", "node2").fatal("Port 443 is already in use on node node2")
    cluster.sh("node2", "systemctl stop taken")
    assert not containers(cluster, "node2")


def test_install(cluster):
    authority = Https(cluster.address("node1")).ask("/ca")[2].decode()
    words = [
        "--ucp-url",
        f"https://{cluster.address('node1')}",
        "--ucp-node",
        "node2",
        "--replica-id",
        FIRST,
        "--dtr-external-url",
        "https://dtr.example.com",
    ]
    variables = ["-e", "UCP_USERNAME=" + ADMIN[1], "-e", "UCP_PASSWORD=" + ADMIN[3], "-e", "UCP_CA=" + authority]
    result = tool(cluster, "install", *words, options=variables).must()
    said = re.findall(r'msg="(.*)"$', result.err, re.M)
    order = [
        "Beginning Docker Trusted Registry installation",
        "Validating UCP cert",
        "Connecting to UCP",
        "health checking ucp",
        "Searching containers in UCP for DTR replicas",
        "The UCP cluster contains the following nodes without port conflicts: node2, node3",
        "verifying [80 443] ports on node2",
        "Waiting for running dtr-phase2 container to finish",
        "starting phase 2",
        "Verifying your system is compatible with DTR",
        "Checking if the node is okay to install on",
        "Using default overlay subnet: 10.1.0.0/24",
        "Creating network: dtr-ol",
        "Connecting to network: dtr-ol",
        f"Creating dtr-rethinkdb-{FIRST}...",
        "License config copied from UCP.",
        "Migrating db...",
        "Starting all containers...",
        "Successfully registered dtr with UCP",
        "Installation is complete",
        f"Replica ID is set to: {FIRST}",
        "finished reading output",
    ]
    assert [line for line in order if line not in said] == []
    assert said.index(order[-2]) > said.index("Starting all containers...") and ADMIN[3] not in result.err


def test_install_leaves_containers(cluster):
    assert containers(cluster, "node2") == {f"{part}-{FIRST}" for part in DTR_CONTAINERS}
    assert not containers(cluster, "node1") and not containers(cluster, "node3")


def test_install_leaves_labels(cluster):
    labels = json.loads(cluster.sh("node2", f"docker inspect -f '{{{{json .Config.Labels}}}}' dtr-api-{FIRST}"))
    assert labels["com.docker.dtr.version"] == "2.7.1" and labels["com.docker.dtr.replica"] == FIRST
    assert labels["com.docker.compose.project"] == f"Docker Trusted Registry 2.7.1 - (Replica {FIRST})"


def test_install_leaves_volumes_and_network(cluster):
    wanted = {f"dtr-{name}-{FIRST}" for name in ("ca", "registry", "rethink", "notary", "postgres")}
    assert wanted == {name for name in cluster.sh("node2", "docker volume ls -q").split() if name.startswith("dtr")}
    assert cluster.sh("node1", "docker network inspect -f '{{.Driver}}' dtr-ol") == "overlay"


def test_only_nginx_publishes_ports(cluster):
    lines = cluster.sh("node2", "docker ps --filter name=dtr- --format '{{.Names}} {{.Ports}}'").splitlines()
    assert [line.split()[0] for line in lines if "->" in line] == [f"dtr-nginx-{FIRST}"]
    assert speaks_tls(cluster.address("node2"), 443)


def test_install_again(cluster):
    dtr(cluster, "install", "--ucp-node", "node3").fatal("There is already a DTR replica")


# ---- join ----------------------------------------------------------------------------------------


def test_join_refused(cluster):
    dtr(cluster, "join", "--ucp-node", "node3", "--existing-replica-id", SECOND).fatal("There is no replica " + SECOND)
    dtr(cluster, "join", "--ucp-node", "node3", "--existing-replica-id", FIRST, "--replica-id", FIRST).fatal(
        "already in use"
    )
    dtr(cluster, "join", "--ucp-node", "node3", "--existing-replica-id", FIRST, image=NEW).fatal(
        "join with the same version"
    )


def test_join_an_unhealthy_cluster(cluster):
    cluster.sh("node2", f"docker pause dtr-rethinkdb-{FIRST}")
    dtr(cluster, "join", "--ucp-node", "node3", "--existing-replica-id", FIRST).fatal("")
    cluster.sh("node2", f"docker unpause dtr-rethinkdb-{FIRST}")


def test_join(cluster):
    result = dtr(cluster, "join", "--ucp-node", "node3", "--existing-replica-id", FIRST, "--replica-id", SECOND).must()
    for text in (
        "Overlay networking test passed.",
        "Join is complete",
        f"Replica ID is set to: {SECOND}",
        "There are currently 2 replicas",
        "You currently have an even number of replicas",
    ):
        assert text in result.err, text
    assert containers(cluster, "node3") == {f"{part}-{SECOND}" for part in DTR_CONTAINERS}


# ---- answers of replicas -------------------------------------------------------------------------


def test_http_ping(cluster):
    assert health(cluster, "node2") == health(cluster, "node3") == (200, {"Error": "", "Healthy": True})
    assert cluster.sh("node2", "curl -s http://127.0.0.1/_ping") == '{"Error":"","Healthy":true}'


def test_http_cluster_status(cluster):
    assert Https(cluster.address("node2")).ask("/api/v0/meta/cluster_status")[0] == 401
    status, _, body = administrator(cluster, "node2").ask("/api/v0/meta/cluster_status")
    assert status == 200 and json.loads(body)["replica_health"] == {FIRST: "OK", SECOND: "OK"}


def test_http_authority_signs_each_replica(cluster, tmp_path):
    (tmp_path / "ca.pem").write_bytes(Https(cluster.address("node2")).ask("/ca")[2])
    for node in ("node2", "node3"):
        anybody = Https(cluster.address(node))
        anybody.options = ["--cacert", str(tmp_path / "ca.pem")]
        assert anybody.ask("/_ping")[0] == 200


def test_http_is_it_up(cluster):
    anybody = Https(cluster.address("node2"))
    assert b"Docker Trusted Registry" in anybody.ask("/login")[2]
    assert (
        anybody.ask("/api/v0/accounts/admin")[0] == 401
        and administrator(cluster, "node2").ask("/api/v0/accounts/admin")[0] == 200
    )
    assert administrator(cluster, "node2").ask("/api/v0/meta/settings", "-d", "{}", method="POST")[0] == 202


def test_docker_login_needs_trust(cluster):
    address = cluster.address("node2")
    login = f"echo '{ADMIN[3]}' | docker login -u {ADMIN[1]} --password-stdin {address} 2>&1"
    assert "unknown authority" in cluster.sh("node1", login, check=False)
    cluster.sh(
        "node1",
        (
            f"mkdir -p /etc/docker/certs.d/{address} && curl -sk https://{address}/ca -o"
            f" /etc/docker/certs.d/{address}/ca.crt"
        ),
    )
    assert "Login Succeeded" in cluster.sh("node1", login)


# ---- probes of existing tools --------------------------------------------------------------------


@pytest.mark.parametrize(
    "probe, answer",
    [
        ("docker ps | grep -c dtr-api", "1"),
        ("docker ps -q --filter name=dtr-registry | wc -l", "1"),
        ("docker ps -f name=dtr-rethinkdb --format '{{.Names}}' | sed 's/.*-//'", FIRST),
        ("docker ps -q -f health=healthy -f name=dtr-nginx | wc -l", "1"),
        ("docker ps -q --filter label=com.docker.dtr.replica=" + FIRST + " | wc -l", "9"),
    ],
    ids=lambda value: value.split(" | ")[0] if " " in value else None,
)
def test_probe(cluster, probe, answer):
    until(lambda: cluster.sh("node2", probe, check=False) == answer, 20)


def test_probe_through_ucp(cluster):
    names = [name for container in cluster.ucp.json("/containers/json") for name in container["Names"]]
    assert f"/node2/dtr-nginx-{FIRST}" in names and f"/node3/dtr-rethinkdb-{SECOND}" in names


# ---- reports from the field ----------------------------------------------------------------------


def field_check(cluster, folder, code, password=ADMIN[3]):
    """Lines of the report, or what the program says when it compares nothing."""
    command = [
        TOP / "tests" / "field-check",
        cluster.address("node1"),
        "--dtr",
        cluster.address("node2"),
        "--output",
        folder / "report",
    ]
    done = subprocess.run(command, env=dict(os.environ, UCP_PASSWORD=password), capture_output=True, text=True)
    assert done.returncode == code, done.stdout + done.stderr
    return (folder / "report").read_text().splitlines() if code < 2 else done.stderr


def test_the_field_check_finds_all_as_expected(cluster, tmp_path):
    lines = field_check(cluster, tmp_path, 0)
    assert (
        lines[0].startswith("UCP 3.2.0, DTR 2.7.1, engines ") and lines[1] == "1 managers, 2 workers, 2 replicas of DTR"
    )
    assert len(lines) > 12 and all(line.startswith("as expected  ") for line in lines[3:])


def test_the_field_check_tells_differences_and_no_names(cluster, tmp_path):
    # The engine refuses to rename this container while it runs.
    cluster.sh("node3", f"docker stop dtr-api-{SECOND} && docker rename dtr-api-{SECOND} elsewhere")
    cluster.order("node1", "ucp-unhealthy")
    cluster.order("node2", "dtr-unhealthy")
    try:
        lines = field_check(cluster, tmp_path, 1)
    finally:
        cluster.mend("node1")
        cluster.mend("node2")
        cluster.sh("node3", f"docker rename elsewhere dtr-api-{SECOND} && docker start dtr-api-{SECOND}")
    until(lambda: health(cluster, "node3")[0] == 200 and not cluster.ucp.not_ready())
    different = [line.partition("  ")[2].split()[0] for line in lines if line.startswith("DIFFERENT")]
    assert different == ["every", "/nodes", "each", "DTR"]
    assert "    NODE3: missing: dtr-api" in lines and any("status 500" in line for line in lines)
    report = "\n".join(lines)
    assert not [
        word
        for word in ("node1", "node2", "node3", cluster.address("node1"), ADMIN[3], FIRST, SECOND)
        if word in report
    ]


def test_the_field_check_without_access(cluster, tmp_path):
    assert "refuses the administrator" in field_check(cluster, tmp_path, 2, "wrong")


# ---- ordered faults ------------------------------------------------------------------------------


def test_fault_unhealthy(cluster):
    cluster.order("node2", "dtr-unhealthy")
    assert health(cluster, "node2")[0] == 503 and health(cluster, "node3")[0] == 200
    cluster.mend("node2")
    assert health(cluster, "node2")[0] == 200


def test_fault_wrong_authority(cluster, tmp_path):
    anybody = Https(cluster.address("node2"))
    (tmp_path / "ca.pem").write_bytes(anybody.ask("/ca")[2])
    cluster.order("node2", "dtr-wrong-authority")
    anybody.options = ["--cacert", str(tmp_path / "ca.pem")]
    assert anybody.ask("/_ping")[0] == 0
    cluster.mend("node2")


def test_without_majority_a_replica_is_unhealthy(cluster):
    cluster.sh("node3", f"docker stop dtr-rethinkdb-{SECOND}")
    status, body = health(cluster, "node2")
    assert status == 503 and "majority" in body["Error"]
    cluster.sh("node3", f"docker start dtr-rethinkdb-{SECOND}")
    until(lambda: health(cluster, "node2")[0] == 200, 30)


def test_second_half_goes_on_without_the_tool(cluster):
    cluster.order("node2", "dtr-phase2-slow", "5")
    words = " ".join(f"'{word}'" for word in access(cluster))
    cluster.sh(
        "node1", f"docker run -d --name dying {OLD} reconfigure {words} --existing-replica-id {FIRST} --log-level WARN"
    )
    until(lambda: "dtr-phase2" in containers(cluster, "node2"), 30)
    cluster.sh("node1", "docker rm -f dying")
    cluster.mend("node2")
    result = dtr(cluster, "reconfigure", "--existing-replica-id", FIRST, "--replica-https-port", "4443").must()
    assert "Reconfigure is complete" in result.err
    assert (
        health(cluster, "node3")[0] == 200
        and speaks_tls(cluster.address("node2"), 4443)
        and not speaks_tls(cluster.address("node2"), 443)
    )
    dtr(cluster, "reconfigure", "--existing-replica-id", FIRST, "--replica-https-port", "443").must()


# ---- upgrade -------------------------------------------------------------------------------------


def images(cluster):
    return [
        cluster.sh(node, f"docker inspect -f '{{{{.Config.Image}}}}' dtr-api-{replica}")
        for node, replica in (("node2", FIRST), ("node3", SECOND))
    ]


def test_upgrade_refused(cluster):
    dtr(cluster, "upgrade", "--existing-replica-id", FIRST, image=FAR).fatal(
        "Unable to upgrade DTR from 2.7.1 to 2.9.0"
    )
    assert images(cluster) == 2 * ["docker/dtr-api:2.7.1"]


def test_upgrade_that_stops_half_way(cluster):
    cluster.order("node2", "dtr-upgrade-stops", "lost connection to the database")
    dtr(cluster, "upgrade", "--existing-replica-id", FIRST, image=NEW).fatal("")
    assert images(cluster) == ["mirantis/dtr-api:2.8.2", "docker/dtr-api:2.7.1"]
    assert health(cluster, "node2")[0] == health(cluster, "node3")[0] == 200


def test_upgrade_goes_on(cluster):
    cluster.mend("node2")
    result = dtr(cluster, "upgrade", "--existing-replica-id", FIRST, image=NEW).must()
    assert f"Upgrading replica {SECOND}" in result.err and f"Upgrading replica {FIRST}" not in result.err
    assert images(cluster) == 2 * ["mirantis/dtr-api:2.8.2"]
    dtr(cluster, "upgrade", "--existing-replica-id", FIRST).fatal("Unable to upgrade DTR from 2.8.2 to 2.7.1")


# ---- end -----------------------------------------------------------------------------------------


def test_remove(cluster):
    dtr(cluster, "remove", "--existing-replica-id", FIRST, "--replica-ids", FIRST, image=NEW).fatal("cannot be removed")
    dtr(cluster, "remove", "--existing-replica-id", FIRST, "--replica-ids", SECOND, image=NEW).must()
    assert not containers(cluster, "node3") and "dtr-" not in cluster.sh("node3", "docker volume ls -q")
    assert json.loads(administrator(cluster, "node2").ask("/api/v0/meta/cluster_status")[2])["replica_health"] == {
        FIRST: "OK"
    }


def test_backup_destroy_restore(cluster):
    words = ["backup", *access(cluster), "--existing-replica-id", FIRST]
    archive = cluster.docker("node1", "run", "-i", "--rm", "--log-driver", "none", NEW, *words, stdin=b"").stdout
    assert tarfile.open(fileobj=io.BytesIO(archive)).getnames()[0].startswith("dtr-backup-v2.8.2/")
    result = dtr(cluster, "destroy", "--replica-id", FIRST, image=NEW).must()
    for text in (
        "Beginning Docker Trusted Registry replica destroy",
        "Force removing replica",
        "Stopping containers",
        "Removing containers",
        "Removing volumes",
        "Replica removed.",
    ):
        assert text in result.err, text
    assert not containers(cluster, "node2") and "dtr-" not in cluster.sh("node2", "docker volume ls -q")
    assert cluster.sh("node1", "docker network ls -q -f name=dtr-ol")
    words = ["restore", *access(cluster), "--ucp-node", "node2", "--replica-id", FIRST]
    assert cluster.docker("node1", "run", "-i", "--rm", NEW, *words, stdin=archive).returncode == 1
    done = cluster.docker("node1", "run", "-i", "--rm", NEW, *words, "--dtr-use-default-storage", stdin=archive)
    assert done.returncode == 0, done.stderr
    assert health(cluster, "node2")[0] == 200


def test_emergency_repair(cluster):
    dtr(
        cluster, "join", "--ucp-node", "node3", "--existing-replica-id", FIRST, "--replica-id", SECOND, image=NEW
    ).must()
    cluster.sh("node3", "docker kill $(docker ps -q --filter label=com.docker.dtr.replica)")
    assert health(cluster, "node2")[0] == 503
    cluster.sh(
        "node2", "docker rm -f $(docker ps -aq --filter label=com.docker.dtr.replica)"
    )  # Its volumes are enough.
    dtr(cluster, "emergency-repair", "--existing-replica-id", FIRST, "--prune", "--yes", image=NEW).must()
    assert health(cluster, "node2")[0] == 200 and not containers(cluster, "node3")
