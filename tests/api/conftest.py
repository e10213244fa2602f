import os
import pathlib
import shutil
import sys
import tempfile

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))

from contiv import enable, finish, post, up  # noqa: E402
from harness import Daemon, wait_for  # noqa: E402
from joining import make_machine  # noqa: E402


def pytest_addoption(parser):
    parser.addoption("--update-golden", action="store_true", help="write tests/api/golden anew instead of comparing with it")


def log_of_next_start(running):
    """The daemon refuses a damaged record, so a reader that is stricter than its writer would keep it from starting again."""
    running.power_cut()
    running.launch()
    wait_for(lambda: "listening on" in running.log() or running.process.poll() is not None, "the next start")
    return running.log()


@pytest.fixture
def stopped():
    """A daemon that is configured but does not run yet; whatever it leaves is ended afterwards. The folder's name is short, because
    the path of a Unix socket is limited."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="d"))
    made = Daemon(directory)
    yield made
    log = log_of_next_start(made) if os.environ.get("CLUSTERCTL_TEST_REOPEN") and made.process else ""
    made.end()
    shutil.rmtree(directory, ignore_errors=True)
    assert " is damaged: " not in log, "the daemon refuses a record that it has written itself"


@pytest.fixture
def daemon(stopped):
    """A running daemon with nothing in it."""
    return stopped.start()


def add_fleet(daemon):
    for name in ("m1", "m2", "m3"):
        daemon.add(name, "service-master")
    daemon.add("w1", "service-worker")
    daemon.send("PATCH", "/v1/globals", {"vars": {"service_vip": "192.0.2.100"}}).ok()


@pytest.fixture
def fleet(daemon):
    """Three nodes for masters and one for a worker, none commissioned."""
    add_fleet(daemon)
    return daemon


@pytest.fixture(scope="session")
def commissioned():
    """Daemons that have stopped after they commissioned three masters and as many workers as the key says. Most tests begin with such a
    cluster and take over its state: that is as good as a commission, and much faster."""
    made = {}
    yield made
    for daemon in made.values():
        shutil.rmtree(daemon.directory, ignore_errors=True)


def begin_with(commissioned, stopped, workers):
    if workers not in commissioned:
        daemon = Daemon(pathlib.Path(tempfile.mkdtemp(prefix="d"))).start()
        add_fleet(daemon)
        daemon.commission("m1", "m2", "m3", "w1")
        more = ["w%d" % number for number in range(2, workers + 1)]
        for name in more:
            daemon.add(name, "service-worker")
        if more:
            daemon.commission(*more)
        daemon.stop()
        commissioned[workers] = daemon
    return stopped.take_over(commissioned[workers]).start()


@pytest.fixture
def cluster(commissioned, stopped):
    """The same nodes as in `fleet`, commissioned."""
    return begin_with(commissioned, stopped, workers=1)


@pytest.fixture
def workers(commissioned, stopped):
    """The same with four workers."""
    return begin_with(commissioned, stopped, workers=4)


@pytest.fixture
def contiv(stopped):
    """A daemon with contiv's routes."""
    return enable(stopped).start()


@pytest.fixture
def pair(contiv):
    """m-1 and w-2, reported to it and idle."""
    up(contiv, "m", "1", "192.0.2.31")
    up(contiv, "w", "2", "192.0.2.32")
    return contiv


@pytest.fixture
def allocated(pair):
    """The same, commissioned: a master and a worker."""
    finish(pair, post(pair, "/commission/nodes", nodes=["m-1"], host_group="service-master"))
    finish(pair, post(pair, "/commission/nodes", nodes=["w-2"], host_group="service-worker"))
    return pair


@pytest.fixture
def manual(daemon):
    """Machines that join wait."""
    daemon.send("PATCH", "/v1/cluster", {"accept_policy": "manual"}).ok()
    return daemon


@pytest.fixture
def machine():
    """A folder that stands for "/" of a new machine."""
    root = make_machine()
    yield root
    shutil.rmtree(root)


def pytest_make_parametrize_id(config, val, argname):
    """Hostile values make names that no report can show: those that are not short and plain are numbered instead."""
    if isinstance(val, str) and len(val) <= 30 and val.isascii() and val.replace("-", "").replace("/", "").replace("=", "").isalnum():
        return val
    if isinstance(val, (str, bytes)):
        return argname
    return None
