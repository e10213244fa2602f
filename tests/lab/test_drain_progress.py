"""A drain of real services shows what is left, in the words of the real scheduler."""

import pytest

import shared_cluster
from real_cluster import create, give_image, tasks

pytestmark = pytest.mark.full

lab, c = shared_cluster.fixtures(managers=1, workers=1, destroys=True)

STOPPING = "service db: task db.1 still runs on node2 (its stop grace period is 600 s)"
FAILING = "service web: task web.1 does not start on another node: "
INSTALL = "ln -s /busybox /srv/pages/env"
PENDING = "service web: task web.1 is pending: no suitable node ("


@pytest.fixture(name="services")
def two_services_on_the_worker(lab, c):
    """The task of db ignores the signal to stop, and that of web needs a label and a program in a folder of its
    node.
    """
    give_image(lab, "node1", "node2")
    lab.sh("node1", "mkdir /srv/pages")
    lab.sh("node2", "mkdir /srv/pages && " + INSTALL)
    lab.sh(
        "node1",
        (
            "docker node update --label-add web=yes --availability pause node1 && docker node update --label-add"
            " web=yes node2"
        ),
    )
    create(lab, "db", "--stop-grace-period 600s")
    create(
        lab,
        "web",
        "--constraint node.labels.web==yes",
        "--mount type=bind,src=/srv/pages,dst=/pages,readonly",
        "--entrypoint /pages/env",
    )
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
        c.until(
            lambda: any(
                len(last) == len(beginnings) and all(map(str.startswith, last, beginnings)) for last in reports()[-1:]
            ),
            120,
            beginnings,
        )

    wait_for_report(FAILING, STOPPING)
    lab.sh("node1", "docker node update --label-rm web node1")
    wait_for_report(PENDING, STOPPING)
    inspected = c.cli("job", "inspect", job).stdout
    lab.sh("node1", INSTALL + " && docker node update --label-add web=yes node1")
    wait_for_report(STOPPING)
    lab.sh("node2", "docker kill $(docker ps -q)")
    assert c.wait(job)["state"] == "succeeded"
    assert tasks(lab, "db") + tasks(lab, "web") == ["node1", "node1"]
    every = reports()
    assert all(one != following for one, following in zip(every, every[1:]))
    assert "waiting: [node2] " + PENDING in c.rest("GET", f"/v1/jobs/{job}/log")
    assert "node2: " + PENDING in " ".join(inspected.split())


def test_a_task_whose_folder_no_other_node_has_waits_in_a_reboot_and_refuses_a_drain(lab, c):
    lab.sh("node1", "docker service ls -q | xargs -r docker service rm; docker node update --availability pause node1")
    give_image(lab, "node1", "node2")
    lab.sh("node2", "mkdir /srv/settings")
    create(lab, "app", "--mount type=bind,src=/srv/settings,dst=/settings,readonly")
    c.until(lambda: tasks(lab, "app") == ["node2"], 180, "the task")
    lab.sh("node1", "docker node update --availability active node1")
    assert "no other node has its path /srv/settings" in " ".join(
        c.cli("node", "drain", "node2", code=65).stderr.split()
    )
    request = {
        "kind": "reboot",
        "all": True,
        "allow_outage": True,
        "force": True,
        "accept_downtime": True,
        "dry_run": True,
        "look": True,
    }
    assert [row["outcome"] for row in c.rest("POST", "/v1/jobs", request, status=200)["plan"]["services"]] == ["waits"]
    c.cli("node", "reboot", "node2", "--yes")
    c.cli("global", "set", "docker_log_max_size=33m")
    c.cli("node", "update", "node2", "--no-drain", "--yes")
    assert tasks(lab, "app") == ["node2"] and "node1" not in lab.sh(
        "node1", "docker service ps --format '{{.Node}}' app"
    )
    assert "clusterctl" not in lab.sh("node1", "docker service inspect -f '{{json .Spec}}' app")
