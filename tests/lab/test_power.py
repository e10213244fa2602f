"""Debian's ipmi_sim switches real nodes. In order: every test builds on the one before."""

import contextlib
import json
import sys
import threading
import time

import pytest

import product
from dmi import dmi
from real_cluster import both_say, create, give_image, holders, swarm, tasks

sys.path.append(str(product.ROOT / "tests/doubles"))

from bmc import IpmiSim, Server, lab_switch  # pylint: disable=wrong-import-position,wrong-import-order

pytestmark = pytest.mark.full

MANAGERS, WORKER, SPARE = ["node1", "node2", "node3"], "node4", "node5"
NODES = [*MANAGERS, WORKER, SPARE]

lab = product.running_lab("power", nodes=5)


def serial(name):
    return "FCH-" + name


def switch_of(lab, name):
    """The faked serial is lost with the power."""

    def switch(on):
        lab_switch(name, lab.env)(on)
        if on:
            dmi(lab, name, product_serial=serial(name))

    return switch


@pytest.fixture(scope="module", name="bmcs")
def simulators(lab):
    with contextlib.ExitStack() as stack:
        for name in NODES:
            dmi(lab, name, product_serial=serial(name))
        yield {
            name: stack.enter_context(IpmiSim([Server(serial(name), model="UCSC-C220-M4", hook=switch_of(lab, name))]))
            for name in NODES
        }


@pytest.fixture(scope="module", name="c")
def cluster_with_bmcs(lab, bmcs, tmp_path_factory):
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    controller.start()
    controller.cli("inventory", "import", lab.settings["LAB_INVENTORY"])
    password = controller.directory / "password"
    password.write_text(bmcs[WORKER].password)
    for name, bmc in bmcs.items():
        controller.cli("bmc", "add", name, bmc.url, "--user", bmc.user, "--password", f"@{password}")
    controller.do("commission", [*MANAGERS, WORKER])
    give_image(lab, WORKER)
    create(lab, "pinned", "--constraint", "node.hostname==" + WORKER, "--restart-delay", "1s")
    controller.until(lambda: tasks(lab, "pinned") == [WORKER], 120, "the task runs")
    yield controller
    controller.stop()
    assert "s3cret" not in controller.log.read_text()


@contextlib.contextmanager
def timed(what):
    began = time.monotonic()
    yield
    print(f"{what}: {time.monotonic() - began:.0f} s")


def orders(bmcs):
    """Returns the orders since the last call."""
    found = {name: [order for _, order in bmc.orders] for name, bmc in bmcs.items() if bmc.orders}
    for bmc in bmcs.values():
        bmc.orders.clear()
    return found


def freeze(lab, c, name):
    lab.run("pause", name)
    with timed(f"{name} is missed"):
        c.until(lambda: c.node(name)["status"]["presence"] == "Disappeared", 300, f"{name} is missed")


def serves_again(lab, c):
    assert (
        c.lifecycle(WORKER) == "Allocated" and not c.conditions(WORKER) and swarm(lab, "node1")[WORKER][0] == "Active"
    )
    c.until(
        lambda: lab.sh(WORKER, "docker ps -q --filter label=com.docker.swarm.service.name=pinned"),
        180,
        "its task runs again",
    )


def test_nodes_are_matched_after_the_scan(c):
    found = {
        one["serial"]: one["node"] for one in json.loads(c.cli("bmc", "machines", "-o", "json").stdout)["machines"]
    }
    assert found == {serial(name): "" if name == SPARE else name for name in NODES}


def test_a_frozen_worker_is_cycled_and_serves_again(lab, c, bmcs):
    freeze(lab, c, WORKER)
    assert f"clusterctl node power cycle {WORKER}" in c.cli("status").stdout
    with timed("the cycle of a frozen worker"):
        c.cli("node", "power", "cycle", WORKER, "--yes")
    assert orders(bmcs) == {WORKER: ["off", "on"]}
    serves_again(lab, c)


def test_the_daemon_is_killed_between_off_and_on(lab, c, bmcs):
    server, killed = bmcs[WORKER].server, threading.Event()
    switch = server.hook

    def switch_and_kill(on):
        switch(on)
        if not on:
            c.kill()
            killed.set()

    server.hook = switch_and_kill
    job = c.submit("power-cycle", [WORKER], accept_downtime=True)
    assert killed.wait(600)
    c.until(lambda: not product.processes_with(str(c.state)), 180, "the run ends without its daemon")
    assert server.power == "off" and orders(bmcs) == {WORKER: ["shutdown"]}
    server.hook = switch
    with timed("from the new daemon to the end of the cycle"):
        c.start()
        ended = c.wait(job)
    assert ended["state"] == "succeeded", c.explain(ended)
    assert orders(bmcs) == {WORKER: ["on"]}
    serves_again(lab, c)


def test_a_frozen_manager_is_cut_proven_off_and_replaced(lab, c, bmcs):
    freeze(lab, c, "node3")
    with timed("the replacement of a frozen manager"):
        c.cli("node", "replace", "node3", "--with", SPARE, "--force", "--cut-power", "--yes")
    assert orders(bmcs) == {"node3": ["off"]} and c.node("node3")["status"]["machine"]["power"] == "off"
    assert lab.sh("node3", "echo runs", check=False) == "" and c.lifecycle("node3") == "Decommissioned"
    both_say(lab, "node1", ["node1", "node2", SPARE])
    c.cli("node", "power", "on", "node3", code=65)


def test_a_recovery_cuts_two_frozen_managers(lab, c, bmcs):
    for name in ("node2", SPARE):
        lab.run("pause", name)
    c.until(lambda: not lab.sh("node1", "timeout 30 docker node ls -q", check=False), 300, "the majority is lost")
    with timed("the recovery"):
        c.cli("cluster", "recover", "--from", "node1", "--cut-power", "--yes")
    assert orders(bmcs) == {"node2": ["off"], SPARE: ["off"]}
    both_say(lab, "node1", ["node1"])
    assert holders(lab, ["node1"]) == ["node1"] and all(bmc.open_logins == 0 for bmc in bmcs.values())
    c.until(lambda: tasks(lab, "pinned") == [WORKER], 180, "the worker's task is known")
