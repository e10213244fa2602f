"""The stand-in's backups and restores of volumes.

Its repository is one file in the stand-in's folder, and it keeps each store.json that it gets.
"""

import json
import pathlib
import time
from typing import Any, Dict, List, Optional


def volumes_of(playbook: Any) -> List[Dict[str, Any]]:
    """The order is data:HOST:SERVICE[:BYTES[:DATA]], and the service's volume is named SERVICE_data."""
    only = playbook.given.vars.get("clusterctl_workloads")
    return [
        {
            "node": host,
            "service": name,
            "bytes": int(more[0]) if more else 20 << 20,
            "data": more[1] if more[1:] else f"{name}@{host}",
        }
        for host, name, *more in playbook.orders.all("data")
        if not only or name in only
    ]


def open_store(playbook: Any) -> Dict[str, Any]:
    file = pathlib.Path(playbook.given.vars["clusterctl_volume_dir"], "store.json")
    store: Dict[str, Any] = json.loads(file.read_text(encoding="utf-8"))
    with open(pathlib.Path(playbook.orders.folder, "stores.jsonl"), "a", encoding="utf-8") as seen:
        seen.write(json.dumps(dict(store, mode=file.stat().st_mode & 0o777)) + "\n")
    if playbook.orders.has("leak"):
        playbook.events.say(f"restic was started with {store['password']} and {store['secret_key']}")
    return store


def work_on_first(playbook: Any, door: str) -> Optional[str]:
    """Returns the first target that answers, unless it has failed."""
    playbook.events.play(door, playbook.targets)
    first = playbook.begin(playbook.targets, ignore_unreachable=True)[:1]
    playbook.service_task(first, "swarm", door, lambda host: False)
    return next(iter(playbook.alive(first)), None)


def save(playbook: Any, store: Dict[str, Any]) -> Dict[str, Any]:
    """Returns the catalog. The order unsaved:SERVICE lets that service fail."""
    repository = pathlib.Path(playbook.orders.folder, "repository.json")
    backups = json.loads(repository.read_text(encoding="utf-8")) if repository.exists() else []
    services: Dict[str, Any] = {name: {"left_out": "it has the label"} for name, in playbook.orders.all("left-out")}
    for one in volumes_of(playbook):
        name = one["service"]
        if [name] in playbook.orders.all("unsaved"):
            services[name] = {
                "problem": {
                    "code": "no_room",
                    "message": f"{one['node']} has no room for a copy",
                    "hint": "free some space there",
                }
            }
            continue
        services[name] = {"saved": True}
        backups.insert(
            0,
            {
                "id": store["id"],
                "time": int(time.time()),
                "node": one["node"],
                "services": [name],
                "repository": store["repositories"][0],
                "read_back": True,
                "bytes": one["bytes"],
                "paused_ms": 300,
                "volumes": [{"kind": "volume", "source": name + "_data", "bytes": one["bytes"], "data": one["data"]}],
            },
        )
    repository.write_text(json.dumps(backups), encoding="utf-8")
    return {"v": 1, "repositories": store["repositories"], "backups": backups, "services": services}


def backup_volumes(playbook: Any) -> None:
    store = None if playbook.given.vars.get("clusterctl_volume_preview") else open_store(playbook)
    host = work_on_first(playbook, "backup_volumes")
    if not host:
        return
    warnings = []
    if store:
        pathlib.Path(playbook.given.vars["clusterctl_volume_dir"], "catalog.json").write_text(
            json.dumps(save(playbook, store)), encoding="utf-8"
        )
    else:
        warnings += [
            {
                "code": "would_back_up",
                "message": f"{one['service']}: volume {one['service']}_data on {one['node']}, {one['bytes'] >> 20} MiB",
            }
            for one in volumes_of(playbook)
        ]
        warnings += [
            {"code": "left_out", "message": f"{name} is left out: it has the label"}
            for name, in playbook.orders.all("left-out")
        ]
        warnings += [
            {"code": "no_room", "message": f"{name} has no room for a copy", "hint": "free some space"}
            for name, in playbook.orders.all("unsaved")
        ]
    playbook.events.fact(host, "clusterctl_report", {"v": 1, "warnings": warnings})


def restore_volumes(playbook: Any) -> None:
    """The order damaged lets the backup prove damaged."""
    wanted = open_store(playbook)["restore"]
    host = work_on_first(playbook, "restore_volumes")
    if host and playbook.orders.has("damaged"):
        playbook.events.result(host, "failed", msg=f"a bit of {wanted['id']} has changed", code="backup_damaged")
    elif host:
        switches = playbook.given.vars["clusterctl_restore_step"] == "switch"
        notice = {"code": "restored", "message": f"{playbook.given.vars['clusterctl_workloads'][0]} is restored"}
        playbook.events.fact(host, "clusterctl_report", {"v": 1, "warnings": [notice] if switches else []})
