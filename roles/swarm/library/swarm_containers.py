#!/usr/bin/python
"""The part of a drain that runs on the node itself: it stops single tasks, and looks after containers that belong to no
service.
"""

DOCUMENTATION = r"""
module: swarm_containers
short_description: Stop tasks of a swarm on their node, and keep track of its other containers
description:
  - C(stop) stops the containers of O(tasks) at the same time, without refusing a connection that swarm still sends
    there.
  - C(tune_ipvs) lets the clients that enter at this node reach another task after such a stop on any node.
  - C(list) returns the running containers that belong to no service.
  - C(resume) starts those of O(containers) that a restart has stopped, if that is safe, and names the others that do
    not run. It gives a name to each kept volume whose container is gone.
  - C(compare) waits until those that worked before work again.
  - C(note) and C(resume_noted) do the same across a shutdown or a recovery, and keep the list on the node.
    C(note) also keeps the anonymous volumes of the containers that were started with --rm.
options:
  op: {description: The step., type: str, required: true, choices: [stop, tune_ipvs, list, resume, compare, note,
    resume_noted]}
  tasks: {description: "The tasks, as C({id, name, balanced}).", type: list, elements: dict, default: []}
  containers: {description: The result of C(list)., type: list, elements: dict, default: []}
  attended: {description: An operator has worked on the node and may have stopped containers., type: bool, default:
    false}
  awaited: {description: The step C(compare) follows., type: bool, default: false}
  host: {description: The name of this node (compare)., type: str, default: ""}
  wait: {description: Seconds that a container may take to work (compare)., type: int, default: 90}
  socket: {description: The engine's socket., type: path, default: /var/run/docker.sock}
author: [clusterctl]
"""

RETURN = r"""
containers: {description: "the containers, as C({id, name, works, fleeting, seen})", type: list, elements: dict,
  returned: by list}
findings: {description: warnings about containers that do not run, type: list, elements: dict, returned: by resume}
not_back: {description: findings about containers that do not work again, type: list, elements: dict, returned: by
  compare}
downtimes: {description: the times in which containers did not run, type: list, elements: dict, returned: by compare}
missing: {description: the containers that do not work again, type: list, elements: dict, returned: by compare}
"""

import concurrent.futures
import contextlib
import os
import signal
import time

from typing import Any, Dict, List

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words
from ansible.module_utils.clusterctl_systemd import show
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.storage import CONTAINERS_NOTE
from ansible.module_utils.swarm.looks.ipvs import sandboxes_of, tune
from ansible.module_utils.swarm.returning.container_data import keep_container_data, settle_container_data
from ansible.module_utils.swarm.returning.plain_containers import await_plain, list_plain, resume_plain

JsonObject = Dict[str, Any]

TASK_LABEL = "com.docker.swarm.task.id"
QUIET_SECONDS = 2  # Swarm waits as long after it has taken a task out of its load balancers.
HOLD = ["INPUT", "!", "-i", "lo", "-p", "tcp", "--syn", "-j", "DROP"]
LISTENING = "0A"
OPEN = ("01", "03", "04", "08", "09")  # Data may still be on its way in these states of TCP.


def in_network_of(module: Any, pid: int, *arguments: str) -> bool:
    if not module.get_bin_path("nsenter") or not module.get_bin_path("iptables"):
        return False
    return bool(
        module.run_command(["nsenter", "-t", str(pid), "-n", module.get_bin_path("iptables"), "-w", *arguments])[0] == 0
    )


def has_inbound_connections(pid: int) -> bool:
    """Reads the kernel's table of the process's network, whose second, third and fourth columns are the two addresses
    and the state.
    """
    rows = [
        line.split() for name in ("tcp", "tcp6") for line in read_text("/proc/%d/net/%s" % (pid, name)).splitlines()[1:]
    ]
    listening = {row[1].partition(":")[2] for row in rows if row[3] == LISTENING}
    return any(
        row[3] in OPEN
        and row[1].partition(":")[2] in listening
        and row[1].partition(":")[0] != row[2].partition(":")[0]
        for row in rows
    )


def stop_task(module: Any, engine: Engine, task: JsonObject) -> List[str]:
    """Swarm sends connections to a container until it has ended.

    They get no answer here, so their clients repeat them and reach another task.
    """
    listed = engine.get("/containers/json", {"filters": '{"label": ["%s=%s"]}' % (TASK_LABEL, task["id"])})
    for container in (engine.get("/containers/%s/json" % one["Id"]) for one in listed):
        pid = container["State"]["Pid"]
        own_network = os.readlink("/proc/%d/ns/net" % pid) != os.readlink("/proc/self/ns/net")
        held = task["balanced"] and own_network and in_network_of(module, pid, "-I", *HOLD)
        try:
            if held:
                leave_routing_mesh(engine, container)
            engine.post(
                "/containers/%s/stop" % container["Id"], timeout=(at(container, "Config.StopTimeout") or 10) + 60
            )
        except EngineError:
            if held:
                in_network_of(module, pid, "-D", *HOLD)
            raise
    return ["stopped the task " + task["name"]] if listed else []


def leave_routing_mesh(engine: Engine, container: JsonObject) -> None:
    """Without this, published ports would lead to the container for as long as it takes to stop."""
    until = time.monotonic() + QUIET_SECONDS
    while has_inbound_connections(container["State"]["Pid"]):
        if time.monotonic() >= until:
            return
        time.sleep(0.02)
    for network in at(container, "NetworkSettings.Networks").values():
        with contextlib.suppress(EngineError):
            if engine.get("/networks/" + network["NetworkID"]).get("Ingress"):
                engine.post("/networks/%s/disconnect" % network["NetworkID"], {"Container": container["Id"]})


def stop(module: Any, engine: Engine) -> JsonObject:
    signal.signal(
        signal.SIGHUP, signal.SIG_IGN
    )  # A container that takes no connections has to be stopped, even if the controller is gone.
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        changes: List[str] = sum(pool.map(lambda task: stop_task(module, engine, task), module.params["tasks"]), [])
    return {"changed": bool(changes), "changes": changes}


def tune_ipvs(module: Any, _engine: Engine) -> JsonObject:
    """The engine would load the module only for the first service that needs it, and the setting does not exist
    before.
    """
    sandboxes = sandboxes_of(show(module, "docker.service")[0].get("MainPID"))
    if sandboxes and module.get_bin_path("modprobe"):
        module.run_command([module.get_bin_path("modprobe"), "ip_vs"])
    changes = ["set net.ipv4.vs.expire_nodest_conn in the swarm's load balancers"] if tune(sandboxes.values()) else []
    return {"changed": bool(changes), "changes": changes}


def list_containers(_module: Any, engine: Engine) -> JsonObject:
    return {"containers": list_plain(engine)}


def resume(module: Any, engine: Engine) -> JsonObject:
    result = resume_plain(engine, module.params["containers"], module.params["attended"], module.params["awaited"])
    return dict(result, findings=result["findings"] + settle_container_data(engine))


def compare(module: Any, engine: Engine) -> JsonObject:
    given = module.params
    return dict(await_plain(engine, given["containers"], given["host"], given["wait"], given["attended"]))


def note(module: Any, engine: Engine) -> JsonObject:
    """A second shutdown before the start keeps the containers of the first."""
    if show(module, "docker.service")[0].get("ActiveState") != "active":  # A request would start it.
        return {}
    both = read_note(CONTAINERS_NOTE).get("containers", []) + list_containers(module, engine)["containers"]
    write_note(CONTAINERS_NOTE, {"containers": list({one["name"]: one for one in both}.values())}, durable=True)
    keep_container_data(engine)
    return {}


def resume_noted(module: Any, engine: Engine) -> JsonObject:
    module.params["containers"] = read_note(CONTAINERS_NOTE).get("containers", [])
    result = resume(module, engine)
    with contextlib.suppress(FileNotFoundError):
        os.remove(CONTAINERS_NOTE)
    return result


def main() -> None:
    steps = {
        "stop": stop,
        "tune_ipvs": tune_ipvs,
        "list": list_containers,
        "resume": resume,
        "compare": compare,
        "note": note,
        "resume_noted": resume_noted,
    }
    module = AnsibleModule(
        argument_spec={
            "op": {"type": "str", "required": True, "choices": list(steps)},
            "tasks": {"type": "list", "elements": "dict", "default": []},
            "containers": {"type": "list", "elements": "dict", "default": []},
            "attended": {"type": "bool", "default": False},
            "awaited": {"type": "bool", "default": False},
            "host": {"type": "str", "default": ""},
            "wait": {"type": "int", "default": 90},
            "socket": {"type": "path", "default": "/var/run/docker.sock"},
        }
    )
    try:
        module.exit_json(**{"changed": False, **steps[module.params["op"]](module, Engine(module.params["socket"]))})
    except (Problem, EngineError, OSError) as error:
        module.fail_json(msg=in_words(error), **code_of(error))


if __name__ == "__main__":
    main()
