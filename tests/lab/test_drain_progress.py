"""A drain of real services shows what is left, in the words of the real scheduler."""

import pytest

import shared_cluster
from real_cluster import create, give_image, tasks

pytestmark = pytest.mark.full

lab, c = shared_cluster.fixtures(managers=1, workers=1)

STOPPING = "service db: task db.1 still runs on node2 (its stop grace period is 600 s)"
REJECTED = "service web: task web.1 does not start on another node: invalid mount config"
PENDING = "service web: task web.1 is pending: no suitable node ("


@pytest.fixture(name="services")
def two_services_on_the_worker(lab, c):
    """The task of db ignores the signal to stop, and that of web needs a label and a folder."""
    give_image(lab, "node1", "node2")
    lab.sh("node2", "mkdir /srv/pages")
    lab.sh("node1", "docker node update --label-add web=yes --availability pause node1 && docker node update --label-add web=yes node2")
    create(lab, "db", "--stop-grace-period 600s")
    create(lab, "web", "--constraint node.labels.web==yes", "--mount type=bind,src=/srv/pages,dst=/pages,readonly")
    c.until(lambda: tasks(lab, "db") + tasks(lab, "web") == ["node2", "node2"], 180, "the tasks")
    lab.sh("node1", "docker node update --availability active node1")
    yield
    c.do("activate", ["node2"], seconds=120)
    for node in ("node1", "node2"):
        lab.sh("node1", "docker node update --label-rm web " + node, check=False)
        lab.sh(node, "rm -rf /srv/pages")


@pytest.mark.usefixtures("services")
def test_a_drain_says_what_is_left_whenever_that_changes(lab, c):
    job = c.submit("drain", ["node2"])

    def reports():
        return [event["value"] for event in c.events(job) if event["event"] == "waiting"]

    def wait_for_report(*beginnings):
        c.until(lambda: any(len(last) == len(beginnings) and all(map(str.startswith, last, beginnings)) for last in reports()[-1:]), 120, beginnings)

    wait_for_report(REJECTED, STOPPING)
    lab.sh("node1", "docker node update --label-rm web node1")
    wait_for_report(PENDING, STOPPING)
    inspected = c.cli("job", "inspect", job).stdout
    lab.sh("node1", "mkdir /srv/pages && docker node update --label-add web=yes node1")
    wait_for_report(STOPPING)
    lab.sh("node2", "docker kill $(docker ps -q)")
    assert c.wait(job)["state"] == "succeeded"
    assert tasks(lab, "db") + tasks(lab, "web") == ["node1", "node1"]
    every = reports()
    assert all(one != following for one, following in zip(every, every[1:]))
    assert "waiting: [node2] " + PENDING in c.rest("GET", f"/v1/jobs/{job}/log")
    assert "node2: " + PENDING in " ".join(inspected.split())
