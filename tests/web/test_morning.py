"""The page shows the user's applications and what the night's patch has done, and it sets the schedule."""

import datetime
import shlex

import pytest

from browser import START, WEB
from harness import wait_for
from mail_server import MailServer
from patch_windows import PATH, open_window, report_of
from test_accessibility import faults
from test_layout import FIND_CLIPPED
from test_views import MARKUP
from usual_workloads import usual_workloads

UPDATES = ["updates:w1:linux-image", "updates:w1:openssl", "updates:w2:openssl"]


def report_stacks(daemon, down=(), **orders):
    daemon.double.orders(workloads=usual_workloads(down), **orders)
    wait_for(lambda: daemon.get("/v1/workloads").ok()["workloads"], "the workloads")


def test_the_overview_leads_from_a_stack_to_what_ties_a_service_to_its_node(page, watched):
    report_stacks(watched, ["store_objects1"])
    page.open(watched).lists(".stacks h3", ["store", "chat", "chores", "monitor", "proxy", "vote"])
    page.shows("33 services · 1 lacks replicas")
    assert page.texts(".card.fault li:first-child :is(.label, .few)") == ["objects1", "down"]
    page.click("proxy", ".stacks")
    page.shows("8081:80 (host)", ".workloads")
    assert len(page.texts(".workloads tbody tr")) == 6
    page.click("proxy_certificates")
    page.lists(
        "dd div",
        [
            "certificates:/certificates",
            "/var/run/docker.sock:/var/run/docker.sock:ro",
            "node.labels.certificates == true",
        ],
    )


def test_states_are_plain_words_and_nothing_stays_healthy_without_the_daemon(page, watched):
    report_stacks(watched, quick=["load:m1:10,80,95"])
    watched.wait(watched.submit("maintenance-enter", nodes=["w2"], reason="new memory", owner="ann")["id"], "succeeded")
    wait_for(lambda: watched.get("/v1/load").ok()["load"], "the load")
    page.open(watched).lists(".group .how", ["healthy"] * 3 + ["unused", "healthy", "maintenance · new memory · ann"])
    page.lists(".use:has(.high), .use:has(.full)", ["80%", "95%"])
    assert page.texts(".verdict .controls .act") == ["Patch…", "Reboot…", "Back up…"]
    assert page.texts(".danger") == page.texts(".apart .act") == ["Shut down…", "Release all nodes…"]
    page.find(".stacks .well")
    watched.stop()
    page.lacks(".stacks .well, .nodes .well, .meter")
    assert "healthy" not in page.texts(".how")


def test_the_page_of_a_patch_lists_its_packages_with_both_versions(page, cluster):
    cluster.double.orders(**{"*": ["updates:w1:linux-image", "updates:w1:curl", "restarts:w1:nginx"]})
    job = cluster.wait(cluster.submit("patch", nodes=["w1"])["id"], "succeeded")
    page.open(cluster, "/jobs/" + job["id"]).lists(
        ".changes tbody :is(th, td)", ["curl", "1.0-1+deb12u1", "1.1-1+deb12u2", "linux-image", "new", "1.1-1+deb12u2"]
    )
    page.shows("w1: an update of linux-image needs a reboot", ".outcome")
    page.shows("nginx on w1", ".outcome")


def test_a_night_is_summed_up_and_its_job_shows_when_services_were_down(page, watched):
    report_stacks(watched, **{"*": [*UPDATES, "gap:w1:chat_db:43", "gap:w1:<b>x</b>:5"]})
    job = report_of(watched, open_window(watched))["job"]
    page.open(watched).shows("3 packages updated · 1 node rebooted", ".card.well")
    page.shows("2 services were down · longest: chat_db, 43 s", ".card.well")
    page.find(".card.well a").click()
    page.lists(".outcome .answer", ["3 updated", "1 node", "2 services were down"])
    assert page.texts(".lane.service :is(.label, .total)") == ["chat_db", "43 s", "<b>x</b>", "5 s"] and not page.texts(
        ".warnings"
    )
    page.run((WEB / "node_modules/axe-core/axe.min.js").read_text())
    for where, selector in {"/": ".stacks", "/patching": ".windows", "/jobs/" + job: ".down"}.items():
        page.go(where)
        page.find(selector)
        for width in (1360, 390):
            page.emulate(width)
            assert not page.run(FIND_CLIPPED), (where, width)
    assert not faults(page)


@pytest.mark.full
def test_a_failed_night_waits_until_the_page_resumes_the_schedule(page, watched):
    watched.double.orders(**{"*": [*UPDATES, "dies:w1:chat_db"]})
    report_of(watched, open_window(watched))
    page.open(watched).shows("not back at the end: chat_db", ".card.fault")
    page.shows("Waits for you", ".card.warning")
    page.act("Resume schedule", ".problems")
    assert watched.get(PATH).ok()["hold"] is None
    page.go("/jobs/last")
    page.lists(".lane:has(.down.open) .total", ["not back"])


def test_the_schedule_is_set_changed_and_turned_off(page, cluster):
    cluster.double.orders(survey=["pinned:w1:db.1:firm", "row:w1:db:waits"])
    page.open(cluster).click("Schedule patches…")
    page.fill(time_zone="Mars", days="second tue", window="02:00-05:00")
    page.shows("Mars", ".refusal")
    page.fill(time_zone="Europe/Berlin")
    page.shows("db.1", "dialog .warnings")
    assert len(page.texts(".windows li")) == 3 and page.texts(".outlook") and not cluster.get(PATH).ok()["days"]
    page.start()
    page.shows("02:00-05:00 CE", ".card")
    cluster.send("PATCH", PATH, {"no_reboot": True, "selector": "rack=a2", "batch_wait": "5m"}).ok()
    page.go("/patching")
    page.shows("rack=a2", "dd")
    page.click("Change…")
    page.click("Never reboot")
    page.shows(" --reboot", ".command code")
    assert cluster.cli(*shlex.split(page.texts(".command code")[0])[1:], "--plan").returncode == 0
    page.start()
    policy = cluster.get(PATH).ok()
    assert [policy[key] for key in ("days", "no_reboot", "selector", "batch_wait")] == [
        "second Tuesday",
        False,
        "rack=a2",
        300,
    ]
    page.act("Turn off")
    page.shows("Not scheduled", ".card")


@pytest.mark.full
def test_a_patch_gets_an_end_time_and_one_that_ran_out_of_time_is_resumed(page, cluster):
    page.open(cluster).act("Patch", until=(datetime.datetime.now() - datetime.timedelta(hours=2)).strftime("%H:%M"))
    page.job_is("succeeded")
    until = cluster.job("last")["request"]["until"]
    assert (
        20
        < (datetime.datetime.fromisoformat(until) - datetime.datetime.now(datetime.timezone.utc))
        / datetime.timedelta(hours=1)
        < 24
    )
    page.go("/jobs/" + cluster.submit("reboot", nodes=["w1"], until=until, batch_time="2d")["id"])
    page.shows("Left to do1 nodew1", ".card")
    page.act("Resume")
    page.shows("Rebooted1 nodew1", ".card")


@pytest.mark.full
def test_a_test_message_is_sent_and_each_receivers_answer_is_shown(page, empty, tmp_path):
    with MailServer(tmp_path) as server:
        empty.config["notifications"] = [server.receiver(name="ops"), server.receiver(name="typo", user="nobody")]
        page.open(empty.restart(), "/patching").click("Send a test…")
        page.find(START).click()
        page.lists(".deliveries th:has(.well)", ["ops"])
        assert page.texts(".deliveries th:has(.fault)") == ["!typo"] and len(server.mails) == 1


def test_a_warning_is_dismissed_and_shown_again(page, cluster):
    cluster.double.orders(verify="warning:w1:docker:mtu:" + MARKUP)
    cluster.wait(cluster.submit("verify", nodes=["w1"])["id"], "succeeded")
    page.open(cluster).act("Dismiss")
    page.lacks(".warnings")
    page.go("/nodes/w1")
    page.shows("Dismissed: docker: " + MARKUP)
    page.act("Show again")
    page.shows(MARKUP, ".warnings")


@pytest.mark.full
def test_all_nodes_are_released_from_the_overview(page, cluster):
    page.open(cluster).click("Release all nodes…")
    page.lists(".command code", ["clusterctl node release --all"])
    page.start()
    page.job_is("succeeded")
    page.go("/")
    page.shows("First steps")
