"""The stand-in's playbooks that keep services with their data, and its table of services."""

import time

from working_double import end_check, report_working


def services_with_data(playbook, host: str) -> list[str]:
    """The order is data:HOST:SERVICE, and the service's volume is named SERVICE_data."""
    given_up = playbook.given.vars.get("clusterctl_leave_data", [])
    return [words[1] for words in playbook.orders.all("data") if words[0] == host and words[1] not in given_up]


def left_data(playbook, host: str) -> list[dict[str, str]]:
    if playbook.given.vars.get("clusterctl_move_data") or playbook.given.vars.get("clusterctl_move_returns"):
        return []
    return [
        {
            "node": host,
            "code": "leaves_data",
            "message": f"{name} would start without its data on {host}",
            "hint": f"pass --leave-data {name}",
        }
        for name in services_with_data(playbook, host)
    ]


def failed_releases(playbook, host: str) -> list[dict[str, str]]:
    """The order is failed-release:HOST:SERVICE."""
    return [
        {
            "node": host,
            "code": "failed_release",
            "message": f"nothing could replace the task of {name} on {host}",
            "hint": f"run `docker service rollback {name}`",
        }
        for node, name in playbook.orders.all("failed-release")
        if node == host
    ]


def refuse_left_data(playbook, hosts: list[str]) -> None:
    playbook.events.task("Look for data", service="swarm", action="clusterctl_swarm")
    for host in hosts:
        refusals = left_data(playbook, host)
        refusals += [] if playbook.given.vars.get("clusterctl_force_drain") else failed_releases(playbook, host)
        if [host] in playbook.orders.all("not-kept"):
            refusals = [{"message": "the anonymous volumes of scratch cannot be kept through a restart: no space left"}]
        if refusals:
            playbook.events.result(host, "failed", msg=refusals[0]["message"])
            playbook.failed.add(host)
        else:
            playbook.events.result(host)


def prices(playbook, host: str, name: str) -> dict[str, object]:
    """The order is size:HOST:SERVICE:BYTES[:seed]."""
    sizes = [words[2:] for words in playbook.orders.all("size") if words[:2] == [host, name]]
    if not sizes:
        return {}
    out: dict[str, object] = {"copy_bytes": int(sizes[0][0])}
    if not playbook.given.vars.get("clusterctl_move_returns"):
        return out
    if [host, name] in playbook.orders.all("unmovable"):
        return out | {"not_moved": "no other node has room"}
    return out | {"outcome": "short_gap", "seed": "seed" in sizes[0]}


def report_boots(playbook, hosts: list[str]) -> None:
    """The order is boot-took:HOST:SECONDS."""
    for host, seconds in playbook.orders.all("boot-took"):
        if host in hosts:
            playbook.events.task("Wait for the new boot", service="base", door="reboot", action="clusterctl_reboot")
            playbook.events.result(host, changed=True, ms=int(seconds) * 1000)


def drain_findings(playbook) -> dict[str, object]:
    """Returns the fact clusterctl_drain_findings.

    Its rows come from the orders row:HOST:NAME:OUTCOME[:container][:refused].
    """
    drained = [member for group in playbook.given.vars.get("clusterctl_drains", []) for member in group]
    members = drained + playbook.given.vars.get("clusterctl_gone", [])
    removed = [member["name"] for member in members if member.get("absence", "removed") == "removed"]
    rows = [
        {
            "name": name,
            "kind": "container" if "container" in marks else "service",
            "outcome": outcome,
            "nodes": [host],
            "refused": "refused" in marks,
            "why": f"the stand-in was told that this is what happens to {name} while {host} is out of service",
            "cure": (
                ""
                if outcome == "stays_up"
                else f"`docker service update --label-add clusterctl.accept-downtime=true {name}`"
            ),
        }
        | prices(playbook, host, name)
        for host, name, outcome, *marks in playbook.orders.all("row")
        if any(member["name"] == host for member in members)
    ]
    found = [one for member in drained for one in playbook.findings(member["name"])] + [
        one for host in removed for one in left_data(playbook, host)
    ]
    found += [one for member in drained for one in failed_releases(playbook, member["name"])]
    kept = {host: [name + "_data" for name in services_with_data(playbook, host)] for host in removed}
    return {"v": 1, "findings": found, "services": rows, "kept_volumes": kept}


def preview_moves(playbook, host: str) -> None:
    """The order unmovable:HOST:SERVICE lets the target refuse that service."""
    if host in playbook.given.vars.get("clusterctl_move_from", []):
        found = [
            {"code": "would_move", "message": f"The move of {name} copies the volume {name}_data (20 MiB) from {host}"}
            for name in services_with_data(playbook, host)
        ]
        found += [
            {
                "code": "move_refused",
                "message": f"{name} cannot be moved: its volume has content",
                "hint": "do not remove it",
            }
            for source, name in playbook.orders.all("unmovable")
            if source == host
        ]
        playbook.events.fact(host, "clusterctl_move_findings", {"v": 1, "findings": found})


def move_data(playbook) -> None:
    playbook.events.play("Move data", playbook.targets)
    hosts = playbook.begin(playbook.targets)
    undoes = playbook.given.vars.get("clusterctl_only_undo")
    if not undoes:
        refuse_left_data(playbook, hosts)
        playbook.service_task(hosts, "swarm", "move_data", lambda host: bool(services_with_data(playbook, host)))
    for host in playbook.alive(hosts):
        moved = [] if undoes else services_with_data(playbook, host)
        warnings = [
            {"code": "data_moved", "message": f"{name} is now on {playbook.given.vars['clusterctl_move_to'][0]}"}
            for name in moved
        ]
        downtimes = [{"service": name, "from": time.time() - 3, "until": time.time()} for name in moved]
        playbook.events.fact(host, "clusterctl_report", {"v": 1, "warnings": warnings, "downtimes": downtimes})


def keep_data(playbook) -> None:
    """It works through the peer, so the targets need not answer."""
    playbook.events.play("Keep data", playbook.targets)
    peer = playbook.given.vars.get("clusterctl_peer") or playbook.targets[0]
    playbook.events.task("Begin", action="clusterctl_node")
    for host in playbook.targets:
        if peer in playbook.orders.down:
            playbook.events.result(
                host, "unreachable", delegate=peer, msg="Failed to connect to the host via ssh: No route to host"
            )
            playbook.failed.add(host)
        elif playbook.admitted(host, peer):
            playbook.events.result(host, delegate=peer)
    holds = playbook.given.vars["clusterctl_data_step"] == "hold"
    report_working(playbook, holds, not holds)
    if holds:
        refuse_left_data(playbook, playbook.alive(playbook.targets))
    for host in [] if holds else playbook.alive(playbook.targets):
        playbook.events.fact(host, "clusterctl_report", {"v": 1, "warnings": end_check(playbook, host)})


def pin(playbook) -> None:
    """The first target that answers speaks for all, and the others may be down."""
    playbook.events.play("Pin a service", playbook.targets)
    first = playbook.begin(playbook.targets, ignore_unreachable=True)[:1]
    playbook.service_task(first, "swarm", "pin", lambda host: True)
    notices = [
        {"code": "pinned", "message": f"{name} is pinned", "hint": "add the constraint to its stack file"}
        for name in playbook.given.vars["clusterctl_workloads"]
    ]
    for host in playbook.alive(first):
        playbook.events.fact(host, "clusterctl_report", {"v": 1, "warnings": notices})
