"""A swarm that was made by hand, in the stand-in for Ansible."""

import json

from harness import wait_for


def member(name, addr, **more):
    """Names that begin with m are managers."""
    return {
        "addr": addr,
        "role": "manager" if name.startswith("m") else "worker",
        "services": {"base": "b", "docker": "d", "swarm": "id" + name},
        **more,
    }


def put_members(daemon, nodes, **state):
    path = daemon.double.directory / "cluster.json"
    known = json.loads(path.read_text()) if path.exists() else {"joins": 0, "nodes": {}}
    path.write_text(json.dumps(dict(known, nodes={**known["nodes"], **nodes}, **state)))


def look(daemon, address, **request):
    started = daemon.send("POST", "/v1/adoptions", dict(request, address=address))
    assert started.ok(202)["state"] == "running"
    path = started.headers["Location"]
    wait_for(lambda: daemon.get(path).ok()["state"] != "running", "the look at the swarm to end")
    return daemon.get(path).ok()


def tour_of_adoption(daemon):
    """Adopts a worker that has joined the daemon's swarm by hand, and leaves out a stale entry."""
    daemon.double.orders()
    manager = next(
        name
        for name, node in daemon.double.members().items()
        if node["role"] == "manager" and "swarm" in node["services"]
    )
    described = {
        "needs": [{"variable": "registry_password", "why": "a new machine needs it"}],
        "remarks": [{"code": "restart_due", "message": "later"}],
        "etcd": {"made_by_clusterctl": True},
    }
    put_members(
        daemon,
        {"by-hand": member("by-hand", "198.51.100.201", described=described)},
        stale=[{"id": "gone", "host_name": "gone", "addr": "198.51.100.202", "role": "worker", "state": "down"}],
    )
    assert look(daemon, "198.51.100.201")["error"]["code"] == "not_a_manager"
    found = look(daemon, manager)
    assert daemon.send("POST", "/v1/jobs", {"kind": "adopt", "adoption": found["id"], "dry_run": True}).ok()["plan"][
        "notes"
    ]
    daemon.wait(daemon.submit("adopt", adoption=found["id"])["id"], "succeeded")
    assert daemon.node("by-hand")["status"]["adopted"]
