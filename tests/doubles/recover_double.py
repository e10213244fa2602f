"""The stand-in's assess.yml and recover.yml. A service has a leader if most of its managers are up."""

from ansible_double import QUORUM_SERVICES


def standing(playbook, host, service):
    orders, cluster = playbook.orders, playbook.cluster
    nodes, managers = cluster.state["nodes"], cluster.managers(service)
    states = {
        name: state for state in ("stopped", "locked") for name, halted in orders.about(state) if halted == service
    }
    running = [
        name for name in managers if name not in states and (name not in orders.down or [name] in orders.all("cut-off"))
    ]
    return {
        "has_data": host in managers and (host, service) not in orders.about("no-data"),
        "state": states.get(host, "running"),
        "leader": host in running and 2 * len(running) > len(managers),
        "term": 2,
        "index": int(orders.about("index").get((host, service), 100)),
        "voters": [{"id": nodes[name]["services"][service], "addr": nodes[name]["addr"]} for name in managers],
        "running": [nodes[name]["addr"] for name in running],
    }


def assess(playbook):
    playbook.events.play("Assess", playbook.targets)
    for host in playbook.begin(playbook.targets, ignore_unreachable=True):
        services = {
            service: standing(playbook, host, service)
            for service in playbook.services(host)
            if service in QUORUM_SERVICES
        }
        playbook.events.fact(host, "clusterctl_report", {"v": 1, "services": services})


def recover(playbook):
    playbook.events.play("Recover", playbook.targets)
    lost = [member["name"] for member in playbook.given.vars.get("clusterctl_lost", [])]
    for host in playbook.begin(playbook.targets):
        for service in reversed(playbook.services(host)):
            playbook.service_task(
                [host],
                service,
                "recover",
                lambda _, service=service: [name for name in lost if playbook.cluster.leave(name, service)],
            )
