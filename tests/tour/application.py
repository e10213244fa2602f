"""The stack of stack.yml, a PostgreSQL beside it, their data, and the clients that call them while clusterctl works."""

import contextlib
import http.client
import json
import pathlib

import postgres
from onlookers import Load
from packaged_cluster import REPLACED, WORKER, wait_for
from slow_services import busybox_with

PORT = 8080
HEAD = "printf 'Content-Type: text/plain\\r\\n\\r\\n'\n"
PAGES = {
    "slow": "/busybox sleep 0.1\n" + HEAD,
    # This page needs the config, the secret, the overlay network with its names, and the volume.
    "data": (
        HEAD
        + "/busybox cat /www/greeting /run/secrets/word\n/busybox timeout 3 /busybox wget -qO- http://store/orders\n"
    ),
}
DATA = "hello\nsesame\nthree teapots\n"


class Application:
    def __init__(self, cluster, orders, report):
        self.cluster, self.lab, self.orders, self.report = cluster, cluster.lab, orders, report
        self.earlier_rows = len(orders.acknowledged)

    def start_database(self):
        """A constraint chooses its first node. Afterwards nothing ties it to its volume."""
        image, there = self.cluster.registry + "/postgres:1", "node.hostname==" + REPLACED
        self.lab.feed(REPLACED, f"docker import - {image} && docker push -q {image}", postgres.image_archive())
        self.cluster.sh(
            f"docker service create --name shop_db {postgres.OPTIONS} --with-registry-auth --mount"
            f" source=orders,target=/data --constraint {there} {image} /serve"
        )
        wait_for(lambda: self.nodes_of("db"), [REPLACED])
        self.orders.make_table()
        self.cluster.sh(f"docker service update --detach --constraint-rm {there} shop_db")

    def deploy(self):
        """The image is pushed on one node. The others pull it from the cluster's registry."""
        cluster, image = self.cluster, self.cluster.registry + "/shop:1"
        files = {"www/cgi-bin/" + name: "#!/busybox sh\n" + commands for name, commands in PAGES.items()}
        self.lab.feed(cluster.controller, f"docker import - {image} && docker push -q {image}", busybox_with(files))
        self.lab.feed(
            cluster.controller, "cat >/root/stack.yml", pathlib.Path(__file__).with_name("stack.yml").read_bytes()
        )
        cluster.sh(
            "echo sesame | docker secret create word -; echo hello | docker config create greeting -; "
            f"REGISTRY={cluster.registry} docker stack deploy --with-registry-auth -c stack.yml shop"
        )
        wait_for(lambda: self.nodes_of("store"), [WORKER])
        cluster.sh(
            "docker exec $(docker ps -q -f name=shop_store) /busybox sh -c 'echo three teapots >/data/orders'",
            on=WORKER,
        )
        cluster.etcdctl("put /shop/open yes")

    def nodes_of(self, service):
        """Returns the node of each running task."""
        command = "docker service ps -f desired-state=running --format '{{.CurrentState}} {{.Node}}' shop_" + service
        rows = self.lab.sh(self.cluster.controller, command, check=False)
        return sorted(row.split()[-1] for row in rows.splitlines() if row.startswith("Running"))

    def containers(self, nodes):
        return self.cluster.on_each("docker ps -q -f name=shop_", nodes)

    def definition(self):
        """Returns what the swarm and etcd hold of the application."""
        services = json.loads(self.cluster.sh("docker service inspect shop_web shop_store shop_db"))
        return {
            "services": {one["ID"]: one["Spec"] for one in services},
            "etcd": self.cluster.etcdctl("get --prefix /shop"),
            "ids": self.cluster.sh(
                "docker secret ls -q; docker config ls -q -f name=greeting; docker network ls -q -f driver=overlay"
            ),
        }

    def data(self):
        with contextlib.closing(http.client.HTTPConnection(self.lab.vip, PORT, timeout=10)) as connection:
            try:
                connection.request("GET", "/cgi-bin/data")
                return connection.getresponse().read().decode()
            except (OSError, http.client.HTTPException) as error:
                return repr(error)

    def back_ends(self):
        """Returns the nodes to which haproxy on the controller's machine sends requests."""
        rows = [
            line.split(",")
            for line in self.cluster.sh("curl -sS --noproxy '*' 'http://127.0.0.1:8404/;csv'").splitlines()
        ]
        return sorted(row[1] for row in rows if row[0] == f"port-{PORT}" and row[1] != "BACKEND" and row[17] == "UP")

    def wait_until_it_serves(self):
        """Both replicas run, and each answers at the virtual address with the application's own data.

        The database has every row.
        """
        wait_for(lambda: (len(self.nodes_of("web")), len(self.back_ends()), self.nodes_of("store")), (2, 2, [WORKER]))
        wait_for(lambda: [self.data(), self.data()], [DATA, DATA])
        self.orders.assert_no_row_is_missing()
        self.report(self.orders.summary(self.earlier_rows))

    @contextlib.contextmanager
    def under_load(self, address_moves=False, controller_stops=False):
        """No request may fail during the block. Afterwards the application serves, and the cluster is healthy.

        If the virtual address moves without a handover, or the controller's machine stops, the failures there are only
        reported.
        """
        at_haproxy = Load(
            "haproxy on the controller's machine",
            [f"{self.lab.address(self.cluster.controller)}:{PORT}"],
            "/cgi-bin/slow",
            tls=False,
        )
        at_address = Load("the virtual address", [f"{self.lab.vip}:{PORT}"], "/cgi-bin/slow", tls=False)
        with at_haproxy, at_address:
            yield
            self.wait_until_it_serves()
        self.report(str(at_haproxy))
        self.report(str(at_address))
        assert at_haproxy.answers and (controller_stops or not at_haproxy.failures()), at_haproxy
        assert address_moves or not at_address.failures(), at_address
        self.cluster.wait_until_healthy()
