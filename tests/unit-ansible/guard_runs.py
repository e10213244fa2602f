"""Takes the steps of guards.yml and pin.yml, and those around a drain, in the order of the role's tasks.

`manager` is an engine, and `nodes` has the engine of each node that answers, by its member id. `managed` has all
members of the fleet, and is by default all members of the swarm.
"""

import contextlib
import json

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.swarm.base.storage import survey
from ansible.module_utils.swarm.data.guard_run import Guarding
from ansible.module_utils.swarm.data.holders import hold, release_holders
from ansible.module_utils.swarm.data.node_guards import carry_out, take_back
from ansible.module_utils.swarm.data.pin_command import PinCommand
from ansible.module_utils.swarm.drain.needs import read_needs
from ansible.module_utils.swarm.looks.data_watch import DataWatch
from ansible.module_utils.swarm.looks.workloads import list_swarm, workloads_of


def on_node(engine):
    """What runs on a node needs that node's files. Real engines share one machine, so each has a view of its own."""
    return getattr(engine, "view", contextlib.nullcontext)()


def surveys(nodes, paths=()):
    found = {}
    for key, engine in nodes.items():
        with contextlib.suppress(EngineError, OSError), on_node(engine):
            found[key] = json.loads(json.dumps(survey(engine, paths)))
    return found


def renew(manager, nodes, mode="keep", leave_data=(), managed=None, paths=()):
    """This is tasks/data/guard.yml. Returns the notices."""
    params = {
        "mode": mode,
        "lead": True,
        "storage": surveys(nodes, paths),
        "leave_data": list(leave_data),
        "managed": managed or [node["ID"] for node in manager.get("/nodes")],
    }
    orders, notices = Guarding(manager, params).plan()["orders"], []
    for key, order in orders.items():
        with contextlib.suppress(EngineError, OSError), on_node(nodes[key]):
            done = carry_out(nodes[key], order, key, paths)
            params["storage"][key] = done["storage"]
            notices += done["notices"]
    if orders:
        Guarding(manager, params).plan()
    return notices


def run_guards(manager, nodes, mode="on", leave_data=(), managed=None, with_survey=True):
    asked = Guarding(manager, {"storage": {}, "leave_data": list(leave_data)}).ask()
    if not asked["needed"]:
        return []
    notices = renew(manager, nodes, mode, leave_data, managed, asked["paths"]) if with_survey else []
    storage = surveys(nodes, asked["paths"]) if with_survey else {}
    params = {"storage": storage, "leave_data": list(leave_data), "as_of": asked["as_of"]}
    return notices + Guarding(manager, params).lead()["notices"]


def look(manager, storage, mode="on", leave_data=()):
    """Returns the workloads of a quick look.

    `storage` is a result of surveys, which the daemon keeps while a node is dead.
    """
    swarm = list_swarm(manager)
    members = {
        node["ID"]: {
            "name": node["Description"]["Hostname"],
            "storage": json.dumps(storage[node["ID"]]) if node["ID"] in storage else "",
        }
        for node in swarm.nodes
    }
    found = DataWatch().added_to(
        workloads_of(swarm), swarm, members, 60, {"guards": mode, "leave_data": list(leave_data)}
    )
    assert "data_failure" not in found, found["data_failure"]
    return found


def is_due(manager, nodes, mode="on"):
    """Returns `needed`, `due` and `survey`."""
    return look(manager, surveys(nodes), mode)["guards"]


def before_drain(node):
    """Returns the node's storage, which the steps of the drain get under its member id."""
    with on_node(node):
        storage = dict(survey(node), needs=read_needs(node))
        hold(node, storage)
    return storage


def before_return(manager, node):
    """Returns the storage for the activation, by member id."""
    nodes = {node.info()["Swarm"]["NodeID"]: node}
    storage = surveys(nodes)
    renew(manager, nodes)
    return storage


def after_return(node):
    release_holders(node)


def pin(manager, nodes, service, to="", empty=False, mode="on"):
    """`to` is a member id. Returns the notices."""
    params = {"services": service.split(), "to": [{"name": to, "ids": [to]}] if to else [], "empty": empty, "wait": 90}
    notices = renew(manager, nodes, mode)
    copies = (
        PinCommand(manager, dict(params, storage=surveys(nodes))).find_given_up()["copies"] if to and not empty else {}
    )
    if copies:
        with on_node(nodes[to]):
            notices += take_back(nodes[to], copies, to)["notices"]
    chosen = PinCommand(manager, dict(params, storage=surveys(nodes))).choose()
    notices += renew(manager, nodes, mode) if chosen["may_change"] else []
    notices += PinCommand(manager, dict(params, storage=surveys(nodes), homes=chosen["homes"])).pin()["notices"]
    return notices + (renew(manager, nodes, mode) if chosen["may_change"] else [])
