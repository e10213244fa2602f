"""The fixtures of the page's tests: one browser for all, and a real daemon with the stand-in for Ansible for each."""

import contextlib
import pathlib
import tempfile
import threading

import pytest

from browser import Page, start_browser
from harness import Daemon, wait_for
from looking import turn_looks_on, wait_for_checks
from proxy import Proxy


@contextlib.contextmanager
def new_daemon():
    with tempfile.TemporaryDirectory(prefix="w") as directory:
        daemon = Daemon(pathlib.Path(directory))
        try:
            yield daemon
        finally:
            daemon.end()


@pytest.fixture(name="driver", scope="session")
def chromium():
    with start_browser() as driver:
        yield driver


@pytest.fixture(name="page")
def blank_page(driver):
    """Each test gets a new tab.

    A later daemon may get the same port, and the old tab would still have the token for it.
    """
    page, first = Page(driver), driver.current_window_handle
    driver.switch_to.new_window("tab")
    page.emulate()
    yield page
    errors = page.errors()
    for handle in set(driver.window_handles) - {first}:
        driver.switch_to.window(handle)
        page.run("if (location.protocol.startsWith('http')) localStorage.clear()")
        driver.close()
    driver.switch_to.window(first)
    assert not errors


@pytest.fixture(name="empty")
def daemon_without_nodes():
    with new_daemon() as daemon:
        yield daemon.start()


@pytest.fixture(name="commissioned", scope="session")
def state_of_a_cluster():
    with new_daemon() as daemon:
        daemon.start().send("PATCH", "/v1/globals", {"vars": {"service_vip": "192.0.2.100"}}).ok()
        for name in ("m1", "m2", "m3"):
            daemon.add(name, "service-master", labels={"rack": "a1", "unit": name[1]})
        for name in ("w1", "w2"):
            daemon.add(name, "service-worker", labels={"rack": "a2", "unit": name[1]})
        daemon.add("spare", "service-worker")
        daemon.commission("m1", "m2", "m3", "w1", "w2")
        daemon.stop()
        yield daemon


@pytest.fixture(name="cluster")
def three_managers_two_workers_and_a_spare(commissioned):
    """Nothing looks at its nodes, so their facts may be old. A test that needs a verdict uses `watched`."""
    with new_daemon() as daemon:
        yield daemon.take_over(commissioned).start()


@pytest.fixture(name="watched")
def cluster_with_looks(commissioned):
    with new_daemon() as daemon:
        turn_looks_on(daemon.take_over(commissioned)).start()
        wait_for(lambda: daemon.get("/v1/workloads").ok()["current"], "the first look")
        wait_for_checks(daemon)
        yield daemon


@pytest.fixture(name="large")
def cluster_with_200_more_nodes(cluster):
    nodes = [
        {
            "name": f"n{i}",
            "spec": {"addr": f"198.51.100.{i + 1}", "labels": {"rack": f"b{i // 20}", "unit": str(i % 20 + 1)}},
        }
        for i in range(200)
    ]
    plan = cluster.send("POST", "/v1/plans", {"changes": {"nodes": nodes}, "work": False}).ok(201)
    cluster.send("POST", f"/v1/plans/{plan['id']}/apply", {}).ok()
    return cluster


@pytest.fixture(name="proxy")
def proxy_of_the_cluster(cluster):
    with Proxy(cluster.port) as proxy:
        threading.Thread(target=proxy.serve_forever, args=(0.05,), daemon=True).start()
        yield proxy
        proxy.shutdown()
