"""The two examples of a site's steps, with Debian's HAProxy on the loopback address and Debian's PostgreSQL on the
nodes.
"""

import contextlib
import shutil
import socket
import subprocess
import urllib.request

import pytest

import by_hand
import product
import real_cluster
from onlookers import Onlooker

pytestmark = pytest.mark.full

PASSWORD = "s3cret-of-the-site"
# Without retries, each request fails that HAProxy sends to a node which is away.
HAPROXY = """defaults
  mode http
  retries 0
  timeout connect 10s
  timeout client 30s
  timeout server 30s
listen web
  bind fd@{fd}
  balance roundrobin
  stats uri /stats
  stats auth ops:{password}
  stats admin if TRUE
  http-response set-header Node %s
  server node1 {one}:8080 check
  server node2 {two}:8080 check
"""
POSTGRES = """set -e
DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends postgresql >/dev/null
pg_conftool set listen_addresses '*'
printf 'host replication postgres samenet trust\\nhost postgres watcher samenet scram-sha-256\\n' >>$(echo /etc/postgresql/*/main/pg_hba.conf)
systemctl enable -q postgresql; pg_ctlcluster $(ls /etc/postgresql) main restart
"""
REPLICA = """set -e
version=$(ls /etc/postgresql); pg_ctlcluster $version main stop; rm -r /var/lib/postgresql/$version/main
runuser -u postgres -- pg_basebackup -R -c fast -h %s -D /var/lib/postgresql/$version/main; pg_ctlcluster $version main start
"""

lab = product.running_lab("site", nodes=2)
c = product.running_controller(imported=False)


@pytest.fixture(scope="module", autouse=True)
def adopted_swarm(lab, c):
    by_hand.build_pair(lab)
    lab.sh(
        "node1",
        (
            "docker service create --no-resolve-image --name web --mode global --endpoint-mode dnsrr"
            " --stop-grace-period 1s --publish published=8080,target=80,mode=host box:1 /busybox httpd -f -h /etc"
        ),
    )
    c.cli("cluster", "adopt", lab.address("node1"), "--yes")


def use_example(c, name, **variables):
    shutil.rmtree(c.directory / "site", ignore_errors=True)
    shutil.copytree(product.ROOT / "examples/site-steps" / name, c.directory / "site")
    c.rest("PATCH", "/v1/globals", {"vars": variables}, status=200)


class Requests(Onlooker):
    def __init__(self, url):
        super().__init__()
        self.url, self.answers = url, []

    def ask(self):
        """Returns the node that has answered, or the error."""
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                self.url + "/hostname", timeout=30
            ) as answer:
                return answer.headers["Node"]
        except OSError as error:
            return repr(error)

    def look(self):
        self.answers.append(self.ask())

    def servers(self):
        return {self.ask() for _ in range(6)}


@contextlib.contextmanager
def balancer(lab, c):
    config = c.directory / "haproxy.cfg"
    with socket.create_server(("127.0.0.1", 0)) as port:
        config.write_text(
            HAPROXY.format(fd=port.fileno(), password=PASSWORD, one=lab.address("node1"), two=lab.address("node2"))
        )
        url = f"http://127.0.0.1:{port.getsockname()[1]}"
        use_example(
            c,
            "haproxy",
            balancer_url=url + "/stats",
            balancer_backend="web",
            balancer_user="ops",
            balancer_password=PASSWORD,
        )
        with subprocess.Popen(["haproxy", "-db", "-f", config], pass_fds=[port.fileno()]) as process:
            try:
                yield Requests(url)
            finally:
                process.terminate()


def sql(lab, node, statement):
    return lab.feed(node, "runuser -u postgres -- psql -At -v ON_ERROR_STOP=1", statement.encode()).decode().strip()


def test_a_reboot_behind_haproxy_loses_no_request(lab, c):
    with balancer(lab, c) as requests:
        with requests:
            job = c.do("reboot", ["node2"])
        print(len(requests.answers), "requests")
        assert set(requests.answers) == requests.servers() == {"node1", "node2"}
        assert PASSWORD not in c.rest("GET", f"/v1/jobs/{job['id']}/log")


def test_a_later_failure_puts_the_node_back_into_haproxy(lab, c):
    with balancer(lab, c) as requests:
        with open(c.directory / "site/before-leave.yml", "a", encoding="ascii") as file:
            file.write("- {name: Ask the node, command: sh -c 'echo not now on $(hostname) >&2; exit 1'}\n")
        assert "not now on node2" in c.do("maintenance-enter", ["node2"], state="failed")["error"]
        assert requests.servers() == {"node1", "node2"}


def test_a_return_that_ansible_cannot_load_keeps_the_node_in_service(lab, c):
    with balancer(lab, c) as requests:
        (c.directory / "site/after-return.yml").write_text("- no_such_module: {}\n")
        assert "no_such_module" in c.do("drain", ["node2"], state="failed")["error"]
        assert requests.servers() == {"node1", "node2"} and real_cluster.swarm(lab, "node1")["node2"][0] == "Active"
    shutil.rmtree(c.directory / "site")
    c.do("activate", ["node2"])
    assert "NotReturned" not in c.conditions("node2")


def test_the_primary_stays_until_its_replica_has_caught_up(lab, c):
    by_hand.on_each(["node1", "node2"], lambda node: lab.sh(node, POSTGRES))
    sql(
        lab,
        "node1",
        f"create role watcher login password '{PASSWORD}' in role pg_monitor; create table orders (id int);",
    )
    lab.sh("node2", REPLICA % lab.address("node1"))
    use_example(
        c,
        "postgresql",
        database_primary=lab.address("node1"),
        database_replica=lab.address("node2"),
        database_user="watcher",
        database_tries=1,
    )
    (c.directory / "site/pgpass").touch(0o600)
    (c.directory / "site/pgpass").write_text(f"*:*:*:watcher:{PASSWORD}\n")
    sql(lab, "node2", "select pg_wal_replay_pause()")
    sql(lab, "node1", "insert into orders select generate_series(1, 1000)")
    said = c.cli("node", "drain", "node1", code=None)
    print(said.stdout + said.stderr)
    assert "the replica is behind" in c.job()["error"] and real_cluster.swarm(lab, "node1")["node1"][0] == "Active"
    c.do("reboot", ["node2"], force=True, vars={"database_tries": 60})  # The restart ends the pause.
    assert sql(lab, "node2", "select count(*) from orders") == "1000"
    c.do("activate", ["node1"])


def test_the_steps_of_a_dead_node_still_reach_haproxy(lab, c):
    with balancer(lab, c) as requests:
        steps = c.directory / "site/before-leave.yml"
        steps.write_text(steps.read_text().replace("---\n", "- {name: Ask the node, command: hostname}\n"))
        lab.run("kill", "node2")
        job = c.do("decommission", ["node2"], force=True, powered_off=True)
        assert "Set the server's state" in [
            event.get("task") for event in c.events(job["id"]) if event.get("status") == "ok"
        ]
        assert requests.servers() == {"node1"}
