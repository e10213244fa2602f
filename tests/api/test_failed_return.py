"""A node is shown as failed if the last stage of its return has failed the job."""

import pytest

from test_maintenance import in_service
from test_site_steps import RETURN, give_steps
from working import do, outcomes, said

UPGRADE = {"services": ["docker"], "version": "28.0.1", "skip_backup": True}
FAILED_STEPS = f"fail-host:w1:{RETURN}:the replica is behind"


@pytest.mark.parametrize(
    "kind, fields",
    [("reboot", {}), ("patch", {}), ("update", {"drain": "always", "always": True}), ("service-upgrade", UPGRADE)],
)
def test_a_node_whose_site_steps_have_not_returned_it_has_failed(workers, kind, fields):
    give_steps(workers).double.orders(**{"*": "updates:w1:linux-image"}, site_steps=FAILED_STEPS)
    job = do(workers, kind, "w1", "w2", state="failed", **fields)
    assert job["reason"] == "not_returned" and "the replica is behind" in job["nodes"][0]["message"]
    assert outcomes(job) == {"w1": "failed", "w2": "untouched"}
    assert job["error"].endswith("(0 done, 1 failed, 1 untouched)")
    assert (job["nodes"][0]["stage"], job["nodes"][0]["code"]) == (RETURN, job["reason"])
    assert [cause["nodes"] for cause in job["causes"]] == [["w1"]]
    assert f"{job['kind']} failed" in workers.get("/v1/nodes/w1/history").body
    assert workers.get(f"/v1/audit?job={job['id']}&outcome=succeeded").ok()["records"] == []
    in_service(workers, "w1")


def test_the_other_nodes_of_its_batch_succeed_and_a_retry_repeats_only_its_work(workers):
    give_steps(workers).double.orders(site_steps=FAILED_STEPS)
    done = workers.cli("node", "reboot", "w1", "w2", "w3", "--max-unavailable", "2", "--yes")
    assert "w1 failed after-return" in said(done), said(done)
    job = workers.job("last")
    assert outcomes(job) == {"w1": "failed", "w2": "succeeded", "w3": "untouched"}
    workers.double.orders()
    do(workers, "activate", "w1")
    again = workers.send("POST", f"/v1/jobs/{job['id']}/retry", {"failed": True}).ok(202)
    assert outcomes(workers.wait(again["id"], "succeeded")) == {"w1": "succeeded"}


def test_a_job_whose_last_node_has_not_returned_can_be_retried_and_a_resume_names_the_fix(workers):
    give_steps(workers).double.orders(site_steps=FAILED_STEPS)
    path = f"/v1/jobs/{do(workers, 'reboot', 'w1', state='failed')['id']}"
    assert "node activate w1" in workers.send("POST", path + "/resume", {}).problem(409)["hint"]
    workers.double.orders()
    do(workers, "activate", "w1")
    again = workers.send("POST", path + "/retry", {"failed": True}).ok(202)
    assert outcomes(workers.wait(again["id"], "succeeded")) == {"w1": "succeeded"}


def test_the_status_lists_such_jobs_until_the_node_has_returned(workers):
    def listed():
        return [job["kind"] for job in workers.get("/v1/status").ok()["failed_jobs"]]

    give_steps(workers).double.orders(site_steps=FAILED_STEPS)
    do(workers, "reboot", "w1", state="failed")
    do(workers, "activate", "w1", state="failed")
    assert listed() == ["activate", "reboot"]
    workers.double.orders()
    do(workers, "activate", "w1")
    assert listed() == []
