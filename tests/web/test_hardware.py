"""The page keeps the BMCs, shows the machines and switches nodes."""

import shlex

import pytest

from browser import START
from hardware import UcsManager, add_bmc, blades


@pytest.fixture(name="ucs")
def domain_of_the_cluster():
    with UcsManager(blades("w1", "w2", "nobody")) as stand_in:
        yield stand_in


def test_a_bmc_is_added_and_its_machines_are_shown(page, cluster, ucs):
    ucs.servers[0].faults = [("F0185", "major", "DIMM <b>A1</b> is inoperable")]
    page.open(cluster, "/hardware").click("Add BMC…")
    page.fill(name="dom1", url=ucs.url, user="ops", password=ucs.password, fingerprint=ucs.fingerprint)
    page.shows("--password @FILE", ".command")
    assert "s3cret" not in page.driver.current_url + page.run("return document.body.innerText")
    page.start()
    page.job_is("succeeded")
    page.go("/hardware")
    page.shows("S-nobody", ".machines")
    page.click("w1", ".machines")
    page.shows("major F0185: DIMM <b>A1</b> is inoperable", "dl")
    page.shows("on, read", "dl")
    page.go("/hardware")
    page.act("Remove")
    page.lacks(".machines")


@pytest.mark.full
def test_a_fault_is_a_warning_of_its_own_node_and_is_cured_by_a_scan(page, cluster, ucs):
    ucs.servers[0].faults, ucs.servers[1].faults = [("F1", "major", "fan one")], [("F2", "major", "fan two")]
    add_bmc(cluster, ucs)
    page.open(cluster, "/nodes/w1")
    page.shows("fan one", ".problems")
    text = page.run("return document.body.innerText")
    assert "fan two" not in text and "faulty" not in text
    page.click("Scan again…")
    page.find(START)
    assert page.texts(".command code")[0] == "clusterctl bmc scan"
    page.start()
    page.job_is("succeeded")


@pytest.mark.full
def test_a_vanished_node_is_cycled_from_its_cure(page, cluster, ucs):
    add_bmc(cluster, ucs)
    page.open(cluster)
    for link in ("scan&bmcs=dom1", "locate&nodes=w1&off=true", "power-on&nodes=w1", "power-cycle&nodes=w1"):
        page.go("/?do=" + link)
        page.find(START)
        assert cluster.cli(*shlex.split(page.texts(".command code")[0])[1:], "--plan").returncode == 0, link
    page.go("/?do=power-off&nodes=w1")
    page.shows("w1 is not in maintenance", ".refusal")
    cluster.double.orders(down=["w1"])
    cluster.wait(cluster.submit("verify", nodes=["w1"])["id"], "failed")
    ucs.servers[0].hook = lambda on: on and cluster.double.orders()
    page.go("/")
    page.act("Power cycle")
    page.job_is("succeeded")
    assert ucs.orders == [("S-w1", "off"), ("S-w1", "on")]
