"""The steps of the table of remedies that are no plain commands.

They import their helpers late, because each suite has only its own.
"""


def address(verb):
    return lambda operator: operator.lab.sh("node4", f"ip addr {verb} {operator.lab.vip}/32 dev eth0")


def lock(node):
    """Waits until the manager has heard of autolock."""

    def wait(operator):
        operator.until(
            lambda: operator.lab.sh(
                node, "grep ENCRYPTED /var/lib/docker/swarm/certificates/swarm-node.key", check=False
            ),
            "a locked key",
        )

    return wait


def raise_corrupt(node):
    """etcdctl cannot raise an alarm, and 3.4 has no gateway without a flag. So curl sends the request in gRPC."""

    def send(operator):
        settings = "set -a; . /etc/etcd/etcdctl.env;"
        member = int(operator.lab.sh(node, settings + "etcdctl endpoint status").split(", ")[1], 16)
        varint = [member >> shift & 127 | (128 if shift < 63 else 0) for shift in range(0, 64, 7)]
        request = [8, 1, 16, *varint, 24, 2]  # ACTIVATE, the member, CORRUPT
        body = "".join(f"\\{byte:03o}" for byte in [0, 0, 0, 0, len(request), *request])
        operator.lab.sh(
            node,
            (
                f"{settings} printf '{body}' | curl -sS --http2 --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key"
                " $ETCDCTL_KEY -o /dev/null -H 'content-type: application/grpc' --data-binary @-"
                " $ETCDCTL_ENDPOINTS/etcdserverpb.Maintenance/Alarm;etcdctl alarm list | grep CORRUPT"
            ),
        )

    return send


def set_unlock_key(operator):
    key = operator.lab.sh("node1", "docker swarm unlock-key -q")
    operator.daemon.rest("PATCH", "/v1/globals", {"vars": {"swarm_unlock_key": key}}, status=200)


def create_pinned_service(operator):
    from real_cluster import create

    create(operator.lab, "db", "--constraint node.labels.disk==ssd")


def report(event, node, **changes):
    """Sends the event of a monitor about the machine at the node's address."""

    def send(operator):
        machine = {"name": node, "addr": operator.daemon.node(node)["spec"]["addr"], **changes}
        operator.daemon.send("POST", "/v1/monitor/event", {"name": event, "nodes": [machine]}).ok()

    return send


def hardware(serial):
    return {"hardware": {"w1": {"serial": serial, "uuid": "4c4c4544-0042-4810-8051-b4c04f564d32"}}}


def let_days_pass(operator):
    operator.daemon.stop()
    operator.daemon.date_reports(days_ago=3).start()


def start_looks(operator):
    from looking import start_looking

    start_looking(operator.daemon)


def cut_power_in_update(operator):
    daemon = operator.daemon
    daemon.double.orders(site="gate:go:docker")
    daemon.submit("update", nodes=["w1"], always=True)
    daemon.double.wait_gate("go")
    daemon.power_cut()
    daemon.start()


def join_with_keys(*numbers):
    """The machine n1 announces itself with each of these host keys."""

    def announce(operator):
        from joining import announcement, host_key, join, new_token

        operator.daemon.send("PATCH", "/v1/cluster", {"accept_policy": "manual"}).ok()
        for number in numbers:
            join(operator.daemon, announcement(new_token(operator.daemon)["token"], 1, host_keys=[host_key(number)]))

    return announce


def add_domain(operator):
    from hardware import UcsManager, add_bmc, blades

    operator.bmc = operator.stand_ins.enter_context(UcsManager(blades("w1")))
    add_bmc(operator.daemon, operator.bmc)


def scan_with(**state):
    def scan(operator):
        for name, value in state.items():
            setattr(operator.bmc.servers[0], name, value)
        operator.run("clusterctl bmc scan")

    return scan


def repair_hardware(operator):
    operator.bmc.servers[0].faults = []
