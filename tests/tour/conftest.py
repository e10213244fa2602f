"""The tour's one cluster. Its steps run in order, and the first failure ends the tour."""

import os
import pathlib
import sys

import pytest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "lab"))
pytest.register_assert_rewrite("application", "packaged_cluster", "postgres")

import postgres
import product
from application import Application
from packaged_cluster import MACHINES, Cluster

# With this variable, the nodes stay after a run, so that the next run can go on with later steps (pytest -k).
KEEP = bool(os.environ.get("CLUSTERCTL_TEST_KEEP"))
failed_steps = []
step_reports = []


@pytest.fixture(scope="module", name="lab")
def bare_machines(tmp_path_factory):
    lab = product.Lab("tour", product.ROOT / ".lab" if KEEP else tmp_path_factory.mktemp("lab"))
    if not KEEP:
        lab.run("down", check=False)
    lab.up(len(MACHINES))
    yield lab
    if not KEEP:
        lab.run("down")


@pytest.fixture(name="cluster")
def cluster_of_the_lab(lab):
    return Cluster(lab)


@pytest.fixture(scope="module", name="orders")
def client_of_the_database(lab):
    with postgres.Client(lab, MACHINES) as client:
        yield client


@pytest.fixture(name="app")
def application_on_the_cluster(cluster, orders, request):
    return Application(cluster, orders, lambda text: request.node.user_properties.append(("requests", text)))


def pytest_runtest_setup():
    if failed_steps:
        pytest.skip(f"this step builds on {failed_steps[0]}, which has failed")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    if report.when == "call":
        step_reports.append(report)
    if report.failed:
        failed_steps.append(item.name)
        if "cluster" in item.funcargs:
            report.sections.append(("the state of the cluster", item.funcargs["cluster"].diagnosis()))


def pytest_terminal_summary(terminalreporter):
    terminalreporter.section(f"the tour on {product.RELEASE}")
    for report in step_reports:
        terminalreporter.line(f"{report.duration:4.0f} s  {report.head_line}")
        for _name, text in report.user_properties:
            terminalreporter.line(f"          {text}")
