"""Turns the stack files of the lab into the workloads that the stand-in for ssh reports."""

import yaml

from harness import TOP
from looking import outlook, task

NODES = ["m1", "m2", "m3", "w1", "w2"]


def usual_workloads(down=()):
    """The services in `down` have no task."""
    found = {"services": [], "tasks": [], "reboot": []}
    for path in sorted((TOP / "tests/lab/stacks").glob("*.yml")):
        for number, (short, service) in enumerate(yaml.safe_load(path.read_text(encoding="utf-8"))["services"].items()):
            name, deploy = f"{path.stem}_{short}", service.get("deploy", {})
            wanted = len(NODES) if "mode" in deploy else deploy.get("replicas", 1)
            running = 0 if name in down else wanted
            mounts = [one for one in service.get("volumes", []) if isinstance(one, str)]
            found["services"].append(
                {
                    "name": name,
                    "stack": path.stem,
                    "mode": deploy.get("mode", "replicated"),
                    "image": f"registry.test/{short}:1.4",
                    "mounts": mounts,
                    "running": running,
                    "wanted": wanted,
                    "reason": "" if running else "task: non-zero exit (1)",
                    "ports": [f"{one['published']}:{one['target']} (host)" for one in service.get("ports", [])],
                    "constraints": deploy.get("placement", {}).get("constraints", []),
                }
            )
            found["tasks"] += [task(name, slot + 1, NODES[(number + slot) % len(NODES)]) for slot in range(running)]
            found["reboot"].append(
                outlook(name, "waits", "its data is on w1") if mounts else outlook(name, "stays_up", "it moves in time")
            )
    return found
