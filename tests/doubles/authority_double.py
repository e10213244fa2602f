"""Plays authority.yml for the stand-in. It counts the authorities, and warns while a rotation is unfinished."""


def authority(playbook):
    step, cluster = playbook.given.vars["clusterctl_authority_step"], playbook.cluster

    def note(_nodes):
        if step == "create" and not cluster.state.get("rotating"):
            cluster.state["authorities"] = cluster.state.get("authorities", 1) + 1
        cluster.state["rotating"] = step != "finish"

    playbook.events.play("Rotate the authority", playbook.targets)
    playbook.service_task(playbook.begin(playbook.targets), "etcd", "authority", lambda host: True)
    if not playbook.failed:
        cluster.change(note)
    for host in playbook.alive(playbook.targets) if step in ("create", "finish") else []:
        warnings = (
            [{"code": "authority_unfinished", "message": "the rotation is unfinished", "hint": ""}]
            if cluster.state.get("rotating")
            else []
        )
        fact = cluster.fact(host, "etcd", playbook.orders.down, {}, "active", "manager")
        playbook.events.fact(host, "clusterctl_service_etcd", dict(fact, warnings=warnings))
