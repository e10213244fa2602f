"""The contract of UCP, row by row: what the tool takes, what it leaves on nodes, what controllers answer.

The rows build on each other: they install UCP, join nodes, break it, upgrade it and take it away again."""

import io
import json
import re
import tarfile
import zipfile

import pytest
from cluster import ADMIN, SOCKET, Cluster, Https, Result, Ucp, build, speaks_tls, until
from known import UCP_CONTAINERS, UCP_PORTS, UCP_VOLUMES, of_ucp

pytestmark = pytest.mark.full
OLD, NEW, FAR = "docker/ucp:3.2.0", "mirantis/ucp:3.3.4", "mirantis/ucp:3.4.1"
VERY_OLD = "docker/ucp:2.1.4"

MANAGER, WORKER = (of_ucp(UCP_CONTAINERS, (3, 2), manager) for manager in (True, False))
MANAGER_PORTS, WORKER_PORTS = (sorted(of_ucp(UCP_PORTS, (3, 2), manager)) for manager in (True, False))


@pytest.fixture(scope="module", name="cluster")
def running_cluster(tmp_path_factory):
    made = Cluster("standins-ucp", tmp_path_factory.mktemp("lab"), 3)
    made.up([build(*image.split(":")) for image in (OLD, NEW, FAR, VERY_OLD)])
    yield made
    made.down()


@pytest.fixture(name="ucp")
def controller(cluster):
    made = Ucp(cluster.address("node1"))
    assert made.log_in() == 200
    return made


@pytest.fixture(scope="module", name="kept")
def values_for_later_rows():
    return {}


def tool(cluster, *words, image=OLD, node="node1", options=(), stdin=None):
    return Result(
        cluster.docker(node, "run", "--rm", "-i", "--name", "ucp", "-v", SOCKET, *options, image, *words, stdin=stdin)
    )


def leaves_nothing(cluster):
    assert not cluster.names("node1", "ucp", everything=True)
    assert "ucp" not in cluster.sh("node1", "docker volume ls -q")
    assert cluster.sh("node1", "docker info --format '{{.Swarm.LocalNodeState}}'") == "inactive"


# ---- command line --------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "words, image, text",
    [
        (["install", "--no-such-flag"], OLD, "flag provided but not defined: -no-such-flag"),
        (["install", "--host-address"], OLD, "flag needs an argument: -host-address"),
        (["install", "--calico-vxlan"], OLD, "flag provided but not defined: -calico-vxlan"),
        (["install", "--force-minimums"], VERY_OLD, "flag provided but not defined: -force-minimums"),
        (["restore", "--pull", "never"], OLD, "flag provided but not defined: -pull"),
        (["restore", "--swarm-grpc-port", "2377"], VERY_OLD, "flag provided but not defined: -swarm-grpc-port"),
        (["upgrade", "--purge-config"], OLD, "flag provided but not defined: -purge-config"),
        (["join"], OLD, "No help topic for 'join'"),
        (["fingerprint"], OLD, "No help topic for 'fingerprint'"),
        (["example-config"], VERY_OLD, "No help topic for 'example-config'"),
        (
            ["uninstall"],
            OLD,
            "The uninstall command is no longer used. Use the 'uninstall-ucp' command to uninstall UCP",
        ),
    ],
    ids=lambda value: " ".join(value) if isinstance(value, list) else None,
)
def test_refused_words(cluster, words, image, text):
    tool(cluster, *words, image=image).fatal(text)


def test_without_socket(cluster):
    Result(cluster.docker("node1", "run", "--rm", OLD, "install", *ADMIN)).fatal("unable to get valid Docker client")


def test_images_list(cluster):
    result = tool(cluster, "images", "--list").must()
    lines = result.out.splitlines()
    assert len(lines) > 10 and lines[0] == OLD
    assert all(re.fullmatch(r"docker/ucp[\w-]*:3\.2\.0", line) for line in lines)
    assert all(
        re.fullmatch(r"mirantis/ucp[\w-]*:3\.3\.4", line)
        for line in tool(cluster, "images", "--list", image=NEW).out.splitlines()
    )


def test_json_log(cluster):
    line = tool(cluster, "id", "--jsonlog").err.splitlines()[-1]
    assert json.loads(line)["level"] == "fatal"


# ---- install -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "image, engine, text",
    [
        ("docker/ucp:3.2.0", "18.9.2", "Your engine version 18.9.2 is too old.  UCP requires at least version 19.03"),
        (
            "mirantis/ucp:3.3.4",
            "19.03.5",
            (
                "unable to verify Docker version: Your engine version 19.3.5 is too old.  UCP requires at least version"
                " 19.03.8"
            ),
        ),
    ],
)
def test_install_on_engine_too_old(cluster, image, engine, text):
    cluster.order("node1", "engine-version", engine)
    tool(cluster, "install", *ADMIN, image=image).fatal(text)
    cluster.mend("node1")
    leaves_nothing(cluster)


def test_install_with_port_taken(cluster):
    cluster.sh("node1", "systemd-run -q --unit taken python3 -m http.server 12385")
    until(lambda: 12385 in cluster.listening("node1"))
    tool(cluster, "install", *ADMIN).fatal("The following required ports are already in use on your host - 12385")
    cluster.sh("node1", "systemctl stop taken")
    leaves_nothing(cluster)


def test_install_with_open_engine_port(cluster):
    cluster.sh(
        "node1",
        (
            "mkdir -p /tmp/engine && echo '{}' >/tmp/engine/version && systemd-run -q --unit open python3 -m"
            " http.server -d /tmp/engine 2375"
        ),
    )
    until(lambda: 2375 in cluster.listening("node1"))
    tool(cluster, "install", *ADMIN).fatal("--force-insecure-tcp")
    cluster.sh("node1", "systemctl stop open")
    leaves_nothing(cluster)


def test_install_without_password(cluster):
    tool(cluster, "install", "--admin-username", "admin").fatal("admin password")
    leaves_nothing(cluster)


def test_install_with_missing_image(cluster):
    cluster.sh("node1", "docker rmi docker/ucp-etcd:3.2.0")
    tool(cluster, "install", *ADMIN, "--pull", "never").fatal("docker/ucp-etcd:3.2.0")
    tool(cluster, "install", *ADMIN).fatal("unable to pull docker/ucp-etcd:3.2.0")
    leaves_nothing(cluster)
    cluster.sh("node1", "docker tag docker/ucp-agent:3.2.0 docker/ucp-etcd:3.2.0")


def test_install(cluster):
    address = cluster.address("node1")
    result = tool(cluster, "install", *ADMIN, "--host-address", address, "--san", "ucp.example.com").must()
    said = re.findall(r'msg="(.*)"$', result.err, re.M)
    order = [
        "Verifying your system is compatible with UCP 3.2.0",
        "Your engine version",
        "All required images are present",
        f"Initializing a new swarm at {address}",
        "Establishing mutual Cluster Root CA with Swarm",
        f"Installing UCP with host address {address}",
        "Generating UCP Client Root CA",
        "Deploying UCP Service",
        "Installation completed on node1 (node ",
        "UCP Instance ID: ",
        "UCP Server SSL: SHA-256 Fingerprint=",
        f"Login to UCP at https://{address}",
        "Username: admin",
        "Password: (your admin password)",
    ]
    places = [next((place for place, line in enumerate(said) if line.startswith(text)), None) for text in order]
    assert None not in places and places == sorted(places), (places, said)
    assert result.out == "" and ADMIN[3] not in result.err
    assert not cluster.names("node1", "standin", everything=True)


def test_install_leaves_containers_on_managers(cluster):
    assert MANAGER <= cluster.names("node1", "ucp")
    assert cluster.names("node1", "ucp-manager-agent.")
    assert cluster.sh("node1", "docker inspect -f '{{.State.Status}} {{.State.ExitCode}}' ucp-reconcile") == "exited 0"
    assert cluster.sh("node1", "docker port ucp-controller 8080").splitlines()[0] == "0.0.0.0:443"


def test_install_leaves_volumes(cluster):
    assert UCP_VOLUMES <= set(cluster.sh("node1", "docker volume ls -q").split())


def test_install_leaves_services_and_configuration(cluster):
    assert set(cluster.sh("node1", "docker service ls --format '{{.Name}}'").split()) == {
        "ucp-manager-agent",
        "ucp-worker-agent-x",
    }
    assert cluster.sh("node1", "docker config ls --format '{{.Name}}'") == "com.docker.ucp.config"


def test_ports_of_managers_speak_tls(cluster):
    assert [port for port in MANAGER_PORTS if not speaks_tls(cluster.address("node1"), port)] == []


def test_install_again(cluster):
    tool(cluster, "install", *ADMIN).fatal("already installed")


# ---- nodes ---------------------------------------------------------------------------------------


def test_join_as_worker(cluster, ucp):
    token = ucp.json("/swarm")["JoinTokens"]["Worker"]
    for node in ("node2", "node3"):
        cluster.sh(
            node,
            (
                f"docker swarm join --advertise-addr {cluster.address(node)} --token"
                f" {token} {cluster.address('node1')}:2377"
            ),
        )
    until(lambda: len(ucp.json("/nodes")) == 3 and not ucp.not_ready(), 60)
    assert WORKER <= cluster.names("node2", "ucp") and "ucp-controller" not in cluster.names("node2", "ucp")
    assert [port for port in WORKER_PORTS if not speaks_tls(cluster.address("node2"), port)] == []


def authorities(cluster):
    return cluster.sh(
        "node1", "docker info -f '{{range .Swarm.Cluster.Spec.CAConfig.ExternalCAs}}{{.URL}} {{end}}'"
    ).split()


def signer(cluster, node):
    return f"https://{cluster.address(node)}:12381/api/v1/cfssl/sign"


def test_a_manager_is_the_external_ca_of_the_swarm(cluster):
    assert authorities(cluster) == [signer(cluster, "node1")]


def test_promote_and_demote(cluster, ucp):
    cluster.sh("node1", "docker node promote node2")
    other = Ucp(cluster.address("node2"))
    until(lambda: other.ask("/_ping")[0] == 200, 120)
    assert MANAGER <= cluster.names("node2", "ucp")
    other.options = ucp.options  # a session holds on every controller
    assert other.ask("/nodes")[0] == 200 and len(other.json("/nodes")) == 3
    until(lambda: signer(cluster, "node2") in authorities(cluster), 60)
    cluster.sh("node1", "docker node demote node2")
    until(lambda: "ucp-controller" not in cluster.names("node2", "ucp", everything=True), 60)
    until(lambda: signer(cluster, "node2") not in authorities(cluster), 60)
    until(lambda: not ucp.not_ready(), 60)


# ---- commands on a running UCP -------------------------------------------------------------------


def test_id(cluster):
    assert tool(cluster, "id").must().out.strip() == cluster.sh("node1", "docker info --format '{{.Swarm.Cluster.ID}}'")
    tool(cluster, "id", node="node2").fatal("not installed")


def test_dump_certs(cluster):
    authority = tool(cluster, "dump-certs", "--ca").must().out
    assert authority.startswith("-----BEGIN CERTIFICATE-----") and authority.count("BEGIN") == 1
    assert tool(cluster, "dump-certs").must().out.count("BEGIN CERTIFICATE") == 2
    assert tool(cluster, "dump-certs", "--ca", "--cluster").must().out not in ("", authority)


def test_support(cluster):
    done = cluster.docker("node1", "run", "--rm", "-i", "--name", "ucp", "-v", SOCKET, OLD, "support", stdin=b"")
    assert tarfile.open(fileobj=io.BytesIO(done.stdout), mode="r:gz").getnames()


def test_example_config(cluster):
    assert "[scheduling_configuration]" in tool(cluster, "example-config").must().out


def test_port_check_server(cluster):
    cluster.sh("node1", f"docker run -d --rm --name checker -p 8888:2376 {OLD} port-check-server")
    assert cluster.sh("node1", "curl -s --retry 5 --retry-connrefused http://127.0.0.1:8888/")
    cluster.sh("node1", "docker stop checker")


def test_stop_and_restart(cluster, ucp):
    tool(cluster, "stop").must()
    assert ucp.ask("/_ping")[0] == 0
    tool(cluster, "restart").must()
    until(lambda: ucp.ask("/_ping")[0] == 200, 60)


def test_backup(cluster):
    upgrade(cluster).fatal("--force-recent-backup")
    tool(cluster, "backup").fatal("--passphrase or --no-passphrase")
    done = run_backup(cluster, OLD, "--no-passphrase")
    assert done.returncode == 0 and tarfile.open(fileobj=io.BytesIO(done.stdout)).getnames()


# ---- answers of controllers ----------------------------------------------------------------------


def test_http_ping(cluster):
    status, headers, _ = Https(cluster.address("node1")).ask("/_ping")
    assert status == 200 and headers["ucp-version"].startswith("3.2.0 (")
    assert Https(cluster.address("node1")).ask("/_ping", method="HEAD")[0] == 404


def test_http_authority_signs_the_controller(cluster, tmp_path):
    anybody = Https(cluster.address("node1"))
    (tmp_path / "ca.pem").write_bytes(anybody.ask("/ca")[2])
    anybody.options = ["--cacert", str(tmp_path / "ca.pem")]
    assert anybody.ask("/_ping")[0] == 200
    assert (
        anybody.ask(
            "/_ping", "--resolve", f"ucp.example.com:443:{cluster.address('node1')}", "https://ucp.example.com/_ping"
        )[0]
        == 200
    )


def test_http_login(cluster):
    assert Ucp(cluster.address("node1")).log_in(password="wrong") == 401


def test_http_an_eleventh_login_ends_the_least_recently_used(cluster, ucp):
    others = [Ucp(cluster.address("node1")) for _ in range(10)]
    assert {other.log_in() for other in others} == {200}
    assert ucp.ask("/swarm")[0] == 401 and others[0].ask("/swarm")[0] == 200
    assert others[0].ask("/id/logout", method="POST")[0] == 204 and others[0].ask("/swarm")[0] == 401


def test_http_a_node_is_pending_after_its_start(cluster, ucp):
    cluster.order("node1", "ucp-ready-after", "3600")
    pending = ucp.not_ready()
    cluster.order("node1", "ucp-ready-after", "0")
    assert {status["Message"] for status in pending.values()} == {"[Pending] Completing node registration"} and len(
        pending
    ) == 3


@pytest.mark.parametrize(
    "path", ["/nodes", "/swarm", "/info", "/version", "/containers/json", "/api/clientbundle", "/services"]
)
def test_http_needs_login(cluster, path):
    assert Https(cluster.address("node1")).ask(path)[0] == 401
    assert Https(cluster.address("node1")).ask(path, "-H", "Authorization: Bearer " + 96 * "0")[0] == 401


def test_http_nodes(cluster, ucp):
    assert {node["Status"]["State"] for node in ucp.json("/nodes")} == {"ready"}
    node = ucp.json("/nodes/node2")
    assert node["Spec"]["Role"] == "worker" and node["Status"]["State"] == "ready"


def test_http_swarm(cluster, ucp):
    assert set(ucp.json("/swarm")["JoinTokens"]) == {"Manager", "Worker"}


def test_http_containers_of_all_nodes(cluster, ucp):
    names = {name for container in ucp.json("/containers/json") for name in container["Names"]}
    assert {"/node1/ucp-controller", "/node2/ucp-proxy", "/node3/ucp-proxy"} <= names
    label = "%7B%22name%22%3A%5B%22ucp-controller%22%5D%7D"
    assert [container["Names"] for container in ucp.json("/containers/json?filters=" + label)] == [
        ["/node1/ucp-controller"]
    ]


def test_http_info_and_version(cluster, ucp):
    assert ucp.json("/info")["ServerVersion"] == "ucp/3.2.0" == ucp.json("/v1.40/version")["Version"]


def test_http_client_bundle(cluster, ucp, tmp_path):
    bundle = zipfile.ZipFile(io.BytesIO(ucp.ask("/api/clientbundle")[2]))
    assert {"ca.pem", "cert.pem", "key.pem", "cert.pub", "env.sh"} <= set(bundle.namelist())
    bundle.extractall(tmp_path)
    with_bundle = Https(cluster.address("node1"))
    with_bundle.options = [
        "--cacert",
        str(tmp_path / "ca.pem"),
        "--cert",
        str(tmp_path / "cert.pem"),
        "--key",
        str(tmp_path / "key.pem"),
    ]
    assert with_bundle.ask("/nodes")[0] == 200


def test_docker_command_with_client_bundle(cluster, ucp):
    token = next(option for option in ucp.options if option.startswith("Authorization"))
    script = (
        f"mkdir -p /root/b && cd /root/b && curl -sk -H '{token}' https://{cluster.address('node1')}/api/clientbundle"
        " -o b.zip && python3 -m zipfile -e b.zip . && . ./env.sh && docker version --format '{{.Server.Version}}'"
        " && docker ps --format '{{.Names}}'"
    )
    lines = cluster.sh("node3", script).splitlines()
    assert lines[0] == "ucp/3.2.0" and "node2/ucp-proxy" in lines


def test_http_configuration(cluster, ucp, tmp_path):
    text = ucp.ask("/api/ucp/config-toml")[2].decode()
    assert "enable_admin_ucp_scheduling = false" in text
    (tmp_path / "new.toml").write_text(text.replace("scheduling = false", "scheduling = true"))
    assert ucp.ask("/api/ucp/config-toml", "--data-binary", f"@{tmp_path}/new.toml", method="PUT")[0] == 200
    assert "enable_admin_ucp_scheduling = true" in ucp.ask("/api/ucp/config-toml")[2].decode()
    assert "com.docker.ucp.config-1" in cluster.sh("node1", "docker config ls --format '{{.Name}}'").split()


# ---- probes of existing tools --------------------------------------------------------------------


@pytest.mark.parametrize(
    "node, probe, answer",
    [
        ("node1", "docker inspect -f '{{.State.Running}}' ucp-controller", "true"),
        ("node2", "docker inspect -f '{{.State.Running}}' ucp-proxy", "true"),
        ("node1", "docker ps -q --filter name=ucp-controller | wc -l", "1"),
        ("node2", "docker ps -q --filter name=ucp-controller | wc -l", "0"),
        ("node1", "docker inspect --format '{{.Config.Image}}' ucp-proxy | cut -d: -f2", "3.2.0"),
        (
            "node1",
            "docker inspect --format '{{index .Config.Labels \"com.docker.ucp.version\"}}' ucp-controller",
            "3.2.0",
        ),
        ("node1", "docker info 2>/dev/null | grep -c 'Swarm: active'", "1"),
        ("node2", "docker info --format '{{len .Swarm.NodeID}}'", "25"),
    ],
    ids=lambda value: value.split(" | ")[0] if " " in value else None,
)
def test_probe(cluster, node, probe, answer):
    assert cluster.sh(node, probe) == answer


# ---- ordered faults ------------------------------------------------------------------------------


def test_fault_unhealthy(cluster, ucp):
    cluster.order("node1", "ucp-unhealthy")
    assert ucp.ask("/_ping")[0] == 500
    assert ucp.not_ready()["node1"]["Message"] == "Unhealthy UCP Controller: unable to reach controller"
    cluster.order("node1", "ucp-unhealthy", "503")
    assert ucp.ask("/_ping")[0] == 503
    cluster.mend("node1")
    assert ucp.ask("/_ping")[0] == 200


def test_a_stopped_part_is_unhealthy(cluster, ucp):
    cluster.sh("node1", "docker stop ucp-kv")
    assert ucp.ask("/_ping")[0] == 500
    cluster.sh("node1", "docker start ucp-kv")
    assert ucp.ask("/_ping")[0] == 200


def test_fault_slow(cluster, ucp):
    cluster.order("node1", "ucp-slow", "3")
    assert ucp.ask("/_ping", "-m", "2")[0] == 0
    cluster.mend("node1")


def test_fault_wrong_authority(cluster, tmp_path):
    anybody = Https(cluster.address("node1"))
    (tmp_path / "ca.pem").write_bytes(anybody.ask("/ca")[2])
    cluster.order("node1", "ucp-wrong-authority")
    anybody.options = ["--cacert", str(tmp_path / "ca.pem")]
    assert anybody.ask("/_ping")[0] == 0
    cluster.mend("node1")
    assert anybody.ask("/_ping")[0] == 200


# ---- upgrade -------------------------------------------------------------------------------------


def upgrade(cluster, *words, image=NEW, cluster_id=None):
    cluster_id = cluster_id or cluster.sh("node1", "docker info --format '{{.Swarm.Cluster.ID}}'")
    return tool(cluster, "upgrade", "--id", cluster_id, *ADMIN, *words, image=image)


def versions(cluster):
    """The version is empty while the agent replaces the container."""
    return [
        cluster.sh(node, "docker inspect --format '{{.Config.Image}}' ucp-proxy", check=False) for node in cluster.nodes
    ]


def test_upgrade_refused(cluster):
    tool(cluster, "upgrade", *ADMIN, image=NEW).fatal("--id")
    upgrade(cluster, cluster_id="x" * 25).fatal("does not match")
    upgrade(cluster, image=FAR).fatal("Unable to upgrade UCP from 3.2.0 to 3.4.1")
    upgrade(cluster, image=VERY_OLD).fatal("does not match")
    assert versions(cluster) == 3 * ["docker/ucp-agent:3.2.0"]


def test_upgrade_that_stops_half_way(cluster, ucp):
    cluster.order("node3", "ucp-reconcile-fails", "no space left on device")
    upgrade(cluster).fatal("reconcile exited with non-zero status: 1")
    assert versions(cluster)[0] == "mirantis/ucp-agent:3.3.4" and versions(cluster)[2] == "docker/ucp-agent:3.2.0"
    assert ucp.ask("/_ping")[0] == 200


def test_upgrade_goes_on(cluster, ucp):
    cluster.mend("node3")
    upgrade(cluster).must()
    assert versions(cluster) == 3 * ["mirantis/ucp-agent:3.3.4"]
    assert ucp.ask("/_ping")[1]["ucp-version"].startswith("3.3.4 (") and not ucp.not_ready()
    upgrade(cluster, image=OLD).fatal("Unable to upgrade UCP from 3.3.4 to 3.2.0")


def test_upgrade_with_held_workers(cluster):
    upgrade(cluster, "--manual-worker-upgrade", image=FAR).must()
    assert versions(cluster) == ["mirantis/ucp-agent:3.4.1"] + 2 * ["mirantis/ucp-agent:3.3.4"]
    cluster.sh("node1", "docker node update --label-rm com.docker.ucp.upgrade-hold node2")
    until(lambda: versions(cluster)[1] == "mirantis/ucp-agent:3.4.1", 60)
    assert versions(cluster)[2] == "mirantis/ucp-agent:3.3.4"


# ---- end -----------------------------------------------------------------------------------------


def run_backup(cluster, image, *words, stdin=b"", command="backup"):
    return cluster.docker(
        "node1",
        "run",
        "--rm",
        "-i",
        "--log-driver",
        "none",
        "--name",
        "ucp",
        "-v",
        SOCKET,
        image,
        command,
        *words,
        stdin=stdin,
    )


def test_uninstall(cluster, kept, ucp):
    assert ucp.ask("/accounts", "-d", '{"name": "alice"}', method="POST")[0] == 201
    kept["backup"] = run_backup(cluster, FAR, "--passphrase", "secret").stdout
    tool(cluster, "uninstall-ucp", image=FAR).fatal("--id")
    cluster_id = cluster.sh("node1", "docker info --format '{{.Swarm.Cluster.ID}}'")
    result = tool(cluster, "uninstall-ucp", "--id", cluster_id, "--purge-config", image=FAR).must()
    assert "UCP has been removed from this cluster successfully." in result.err
    # Docker removes a service's containers some time after the service.
    until(lambda: not any(cluster.names(node, "ucp-uninstall-agent", everything=True) for node in cluster.nodes), 60)
    for node in cluster.nodes:
        assert not cluster.names(node, "ucp", everything=True)
        assert "ucp" not in cluster.sh(node, "docker volume ls -q")
    assert not cluster.sh("node1", "docker service ls -q; docker config ls -q; docker secret ls -q")
    assert cluster.sh("node1", "docker node ls -q | wc -l") == "3"
    assert signer(cluster, "node1") in authorities(cluster), "the swarm still asks a CA that is gone"
    tool(cluster, "uninstall-ucp", "--id", cluster_id, image=FAR).fatal("No such service: ucp-agent")


def test_restore(cluster, kept):
    assert run_backup(cluster, FAR, "--passphrase", "wrong", command="restore", stdin=kept["backup"]).returncode == 1
    assert run_backup(cluster, NEW, "--passphrase", "secret", command="restore", stdin=kept["backup"]).returncode == 1
    done = run_backup(cluster, FAR, "--passphrase", "secret", command="restore", stdin=kept["backup"])
    assert done.returncode == 0, done.stderr
    ucp = Ucp(cluster.address("node1"))
    assert ucp.log_in() == 200 and not ucp.not_ready()
    assert {"name": "alice"} in ucp.json("/accounts")["accounts"]


def test_first_versions_have_one_agent_and_another_id(cluster):
    cluster_id = cluster.sh("node1", "docker info --format '{{.Swarm.Cluster.ID}}'")
    tool(cluster, "uninstall-ucp", "--id", cluster_id, "--purge-config", image=FAR).must()
    tool(cluster, "install", *ADMIN, image=VERY_OLD).must()
    assert cluster.sh("node1", "docker service ls --format '{{.Name}}'") == "ucp-agent"
    found = tool(cluster, "id", image=VERY_OLD).must().out.strip()
    assert re.fullmatch(r"([A-Z2-7]{4}:){11}[A-Z2-7]{4}", found)
    assert re.search(
        r"Fingerprint=([0-9A-F]{2}:){31}[0-9A-F]{2}$", tool(cluster, "fingerprint", image=VERY_OLD).must().out, re.M
    )
    assert not {"ucp-kubelet", "ucp-dsinfo"} & cluster.names("node1", "ucp")
    tool(cluster, "uninstall-ucp", "--id", found, image=VERY_OLD).must()
