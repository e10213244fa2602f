"""Calls the steps of the role swarm on a swarm in memory, in the order of the role's tasks."""

import json

from ansible.module_utils.clusterctl_swarm_scheduler import Scheduler
from ansible.module_utils.swarm.drain.evacuation import Evacuation
from ansible.module_utils.swarm.drain.rebalance import Rebalance
from ansible.module_utils.swarm.drain.shutdown import Shutdown
from ansible.module_utils.swarm.returning.aftermath import Aftermath
from ansible.module_utils.swarm.returning.working import Working


def members(nodes):
    return [{"name": name, "ids": [name]} for name in nodes.split()]


def call(swarm, step, nodes, stops=True, tune=lambda hosts: [], **options):
    """Calls a step as tasks/drain/move.yml does, until it has no more containers to stop. `tune` returns its failures."""
    params = {
        "members": members(nodes),
        "state": {},
        "wait": 600,
        "strict": False,
        "abrupt": False,
        "change_services": False,
        "accept_downtime": False,
        "returns": False,
        "stranded": [],
        "services": [],
        "to": [],
        "host": "a",
        "reported": None,
        "untuned": [],
        "tuning_failures": [],
        "worked": {},
        "undrained": False,
        "patience": 90,
        "awaits": {},
        **options,
    }
    mover = {
        "evacuate": Evacuation,
        "account": Aftermath,
        "await_rejected": Aftermath,
        "note": Working,
        "compare": Working,
    }.get(step, Rebalance)
    for _call in range(100):
        result = json.loads(json.dumps(getattr(mover(swarm, params), step)()))
        if "stop" not in result:
            return result
        for task in (task for one in result["stop"] for task in one["tasks"] if stops):
            swarm.stop(task["id"])
        params.update(state=result["state"], tuning_failures=tune(result["tune"]) if result["tune"] else [])
    raise AssertionError("the work does not end")


def scheduler(swarm, nodes, **options):
    return Scheduler(
        swarm,
        {
            "members": members(nodes),
            "drains": [members(nodes)],
            "wait": 90,
            "restarts": False,
            "accept_downtime": False,
            "accept_no_place": False,
            "absence": "returns",
            **options,
        },
    )


def table(swarm, nodes, **options):
    return {row["name"]: row for row in scheduler(swarm, nodes, **options).predict()["prediction"]["services"]}


def take_out(swarm, nodes, **options):
    """Drains the nodes, and returns the warnings."""
    foreseen = [scheduler(swarm, node, drains=[members(nodes)], **options).before_drain() for node in nodes.split()]
    result = call(swarm, "evacuate", nodes, stranded=foreseen[0]["stranded"], **options)
    assert not result.get("blocked")
    for node in nodes.split():
        scheduler(swarm, node, availability="drain", **options).schedule()
    swarm.settle()
    return [found for one in foreseen for found in one["findings"]] + result["state"]["warnings"]


def put_back(swarm, nodes, availability="active", **options):
    notices = [
        notice
        for node in nodes.split()
        for notice in scheduler(swarm, node, availability=availability, **options).schedule()["notices"]
    ]
    swarm.settle()
    return notices


def whole_cluster(swarm, step, **options):
    """`step` is stop or start."""
    everyone = [{"name": name, "ids": {"swarm": name}, "availability": "active"} for name in swarm.nodes]
    shutdown = Shutdown(swarm, {"members": everyone, "awaited": [], "unfit": [], "deadline": -1, "wait": 90, **options})
    shutdown.set_all = lambda wanted: [
        shutdown.set_spec(node, Availability=value) for node, value in wanted.items()
    ]  # The swarm in memory has one thread.
    return getattr(shutdown, step)()
