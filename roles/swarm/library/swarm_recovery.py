#!/usr/bin/python
"""The steps that bring back a swarm which has lost its majority."""

from typing import Any, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_dockerd import configured_root
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words, still_wrong
from ansible.module_utils.clusterctl_swarm import member
from ansible.module_utils.swarm.base.engine_folder import SwarmFolder
from ansible.module_utils.swarm.recovery import task_data
from ansible.module_utils.swarm.recovery.redirect import Redirects
from ansible.module_utils.swarm.recovery.survivor import Survivor

DOCUMENTATION = r"""
module: swarm_recovery
short_description: One step of the recovery of a swarm from a surviving manager
description:
  - On a manager, C(assess) reports its data and whether it has a majority, and changes nothing.
  - On the survivor, C(force) makes it the only manager unless it has a majority. C(reconnect) waits until the other
    nodes have found it.
  - On another node, C(redirect) sends connections for dead managers to the survivor, and C(end_redirect) ends that.
  - On any node, C(keep_task_data) keeps the anonymous volumes in use, and C(kept_tasks) lists their tasks.
    C(surviving) returns those of O(tasks) that a manager still wants. With them, C(settle_task_data) gives names to
    the volumes of the others.
options:
  op: {type: str, required: true, choices: [assess, force, reconnect, redirect, end_redirect, keep_task_data,
    kept_tasks, surviving, settle_task_data], description: The step.}
  tasks: {type: list, elements: str, default: [], description: Ids of tasks.}
  address: {type: str, default: "", description: The survivor's address. On a manager it only counts if the engine has
    stored none.}
  addresses: {type: list, elements: str, default: [], description: The addresses of all managers (assess), or of those
    that live (redirect).}
  port: {type: int, default: 2377, description: The port of the managers.}
  gossip_port: {type: int, default: 7946, description: The port for traffic between engines.}
  unlock_key: {type: str, default: "", description: The key of a swarm with autolock.}
  wait: {type: int, default: 90, description: Seconds to wait for the state that the step is about.}
author: [clusterctl]
"""

RETURN = r"""
standing: {description: an entry of clusterctl_standings, type: dict, returned: by assess}
notices: {description: entries of clusterctl_warnings, type: list, elements: dict, returned: by reconnect and
  settle_task_data}
tasks: {description: ids of tasks, type: list, elements: str, returned: by kept_tasks and surviving}
"""

FIND_SECONDS = 30  # The leader gives a node this long, and a node calls a failed peer this often.


def redirect(survivor: Any) -> Dict[str, Any]:
    params, started = survivor.params, survivor.folder.start_settings()
    known = {one["addr"] for one in survivor.folder.managers()} | {host_of(started.get("RemoteAddr") or "")}
    dead = sorted(known - {params["address"], *params["addresses"]})
    if Redirects(survivor.module).add(dead, [params["port"], params["gossip_port"]], params["address"]):
        survivor.changes.append("redirected %s to the survivor" % ", ".join(dead))
    return {}


def end_redirect(survivor: Any) -> Dict[str, Any]:
    """A node forgets the dead managers when it has found the survivor."""
    dead = set(Redirects.addresses())
    if survivor.unit().get("ActiveState") == "active":
        still_wrong(lambda: ", ".join(dead & {one["addr"] for one in survivor.folder.managers()}), FIND_SECONDS)
    if Redirects(survivor.module).remove():
        survivor.changes.append("ended the redirection")
    return {}


def is_cut_off(engine: Any) -> bool:
    """Returns whether other nodes are ready, but none of them is known to share the overlay networks with this one."""
    if sum(member(node)["state"] == "ready" for node in engine.get("/nodes")) < 2:
        return False
    overlays = [network["Id"] for network in engine.get("/networks") if network.get("Driver") == "overlay"]
    return bool(overlays) and not any(
        len(engine.get("/networks/" + network).get("Peers") or []) > 1 for network in overlays
    )


def reconnect(survivor: Any) -> Dict[str, Any]:
    engine = survivor.engine

    def absent(*states: str) -> str:
        return ", ".join(
            sorted(one["name"] for one in map(member, engine.get("/nodes")) if one["state"] in states)[:20]
        )

    still_wrong(lambda: absent("unknown"), FIND_SECONDS + 10)
    notices = []
    if still_wrong(lambda: "cut off" if is_cut_off(engine) else "", 2 * FIND_SECONDS + 10, 1):
        notices.append(
            {
                "code": "overlay_apart",
                "message": "no other node has been seen on the overlay networks of the survivor",
                "hint": (
                    "if its tasks cannot reach those on other nodes, `clusterctl node reboot WORKER` for one worker"
                    " connects them"
                ),
            }
        )
    missing = absent("unknown", "down", "disconnected")
    if missing:
        notices.append(
            {
                "code": "nodes_absent",
                "message": "these nodes have not found the survivor, so their tasks are replaced: " + missing,
                "hint": "`clusterctl node update` brings back those that run",
            }
        )
    return {"notices": [dict(notice, service="swarm") for notice in notices]}


def running_engine(survivor: Any) -> Any:
    if survivor.unit().get("ActiveState") != "active":  # A request would start it.
        raise Problem("docker.service is stopped")
    return survivor.engine


def keep_task_data(survivor: Any) -> Dict[str, Any]:
    survivor.changes += task_data.keep(running_engine(survivor))
    return {}


def kept_tasks(survivor: Any) -> Dict[str, Any]:
    return {"tasks": task_data.kept_tasks(running_engine(survivor))}


def surviving(survivor: Any) -> Dict[str, Any]:
    return {"tasks": task_data.surviving(survivor.engine, survivor.params["tasks"])}


def settle_task_data(survivor: Any) -> Dict[str, Any]:
    survivor.changes.append("released the anonymous volumes")
    return {"notices": task_data.settle(survivor.engine, survivor.params["tasks"])}


STEPS = {
    "assess": Survivor.assess,
    "force": Survivor.force,
    "reconnect": reconnect,
    "redirect": redirect,
    "end_redirect": end_redirect,
    "keep_task_data": keep_task_data,
    "kept_tasks": kept_tasks,
    "surviving": surviving,
    "settle_task_data": settle_task_data,
}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "op": {"type": "str", "required": True, "choices": list(STEPS)},
            "address": {"type": "str", "default": ""},
            "addresses": {"type": "list", "elements": "str", "default": []},
            "tasks": {"type": "list", "elements": "str", "default": []},
            "port": {"type": "int", "default": 2377},
            "gossip_port": {"type": "int", "default": 7946},
            "unlock_key": {"type": "str", "default": "", "no_log": True},
            "wait": {"type": "int", "default": 90},
        }
    )
    survivor = Survivor(module, Engine(), SwarmFolder(configured_root()), module.params)
    try:
        answer = STEPS[module.params["op"]](survivor)
    except (Problem, EngineError, OSError) as error:
        module.fail_json(msg=in_words(error), changes=survivor.changes, **code_of(error))
    module.exit_json(changed=bool(survivor.changes), changes=survivor.changes, **answer)


if __name__ == "__main__":
    main()
