"""These helpers run jobs, and read from the stand-in for Ansible what each run was told."""

import json
import pathlib

from harness import wait_for


def do(daemon, kind, *nodes, state="succeeded", **request):
    return daemon.wait(daemon.submit(kind, **({"nodes": list(nodes)} if nodes else {}), **request)["id"], state)


def plan_of(daemon, kind, **request):
    return daemon.send("POST", "/v1/jobs", dict(request, kind=kind, dry_run=True)).ok()["plan"]


def stages_run(job):
    return [stage["name"] for stage in job["stages"] if stage["state"] != "skipped" and stage["name"] != "observe"]


def outcomes(job):
    return {node["name"]: node["state"] for node in job["nodes"]}


def warnings_of(job, code):
    return [warning["message"] for warning in job["warnings"] if warning["code"] == code]


def said(done):
    return " ".join((done.stdout + done.stderr).split())


def inventory_of(call):
    """Returns the playbook's name, the variables of the run, and those of each target."""
    text = (call["dir"] / "inventory.json").read_text()
    whole = json.loads(text, object_hook=lambda one: one.get("__ansible_unsafe", one))["all"]
    return (
        pathlib.Path(call["playbook"]).stem,
        whole["vars"],
        whole["children"].get("clusterctl_targets", {}).get("hosts", {}),
    )


def told(daemon, playbook, index=-1):
    return inventory_of(daemon.double.calls(playbook)[index])[1]


def rebooted(daemon):
    return [
        entry[0] for entry in json.loads((daemon.double.directory / "cluster.json").read_text()).get("reboot_log", [])
    ]


def wait_for_pause(daemon, job):
    wait_for(lambda: daemon.job(job["id"])["state"] == "paused", "the job to pause", 90)
    return job["id"]


def pause_in(daemon, playbook, kind, orders=None, **request):
    """Starts a job, asks for a pause during its first run of the playbook, and returns its id once it has paused."""
    orders = orders or {}
    daemon.double.orders(**{**orders, playbook: [*orders.get(playbook, []), "gate:pause"]})
    job = daemon.submit(kind, **request)
    daemon.double.wait_gate("pause")
    daemon.send("POST", f"/v1/jobs/{job['id']}/pause", {}).ok(202)
    daemon.double.open_gate("pause")
    return wait_for_pause(daemon, job)


def resume(daemon, job_id):
    """Returns the id of the job that goes on, which is a new one if the given one has ended."""
    answer = daemon.send("POST", f"/v1/jobs/{job_id}/resume", {})
    assert answer.status in (200, 202), answer.body
    return answer.json["id"]


def wait_for_event(daemon, text):
    wait_for(lambda: text in daemon.get("/v1/events?limit=1000").body, "the event: " + text, 90)
