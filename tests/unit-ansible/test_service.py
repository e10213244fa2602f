"""Services that restart when their files are newer than their process: the registry, its address, haproxy and its
agent.
"""

import http.server
import os
import subprocess
import threading
import time

import pytest

from ansible.module_utils import clusterctl_service, distribution_replica, distribution_trial
from ansible.module_utils.clusterctl_problem import Problem

UNIT = "clusterctl-demo.service"
OWNER = {"owner": str(os.getuid()), "group": str(os.getgid())}


class Node:
    """Takes the place of a module.

    Its systemd shows one state for all units, and notes the orders. Other programs are real.
    """

    def __init__(self, active="active", enabled="enabled", check_mode=False, **params):
        self.state, self.check_mode, self.params, self.orders = (
            f"ActiveState={active}\nUnitFileState={enabled}\n",
            check_mode,
            params,
            [],
        )

    def run_command(self, words, data=None):
        if words[0] != "systemctl":
            done = subprocess.run(words, input=data, capture_output=True, text=True)
            return done.returncode, done.stdout, done.stderr
        if words[1] != "show":
            self.orders.append(" ".join(word for word in words[1:] if not word.startswith("--")))
        return 0, self.state, ""


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """Holds the file `settings`, which is older than the start of the service."""
    (tmp_path / "etc").mkdir()
    (tmp_path / "etc/settings").write_text("old\n")
    (tmp_path / "etc/settings").chmod(0o644)
    (tmp_path / "started").touch()
    monkeypatch.setattr(clusterctl_service, "stamp_of", lambda _unit: str(tmp_path / "started"))
    return tmp_path / "etc"


def converge(node, folder, content, **more):
    service = clusterctl_service.Service(node)
    service.write({"path": str(folder / "settings"), "content": content, "mode": "0644", **OWNER, **more})
    service.run(UNIT, bool(service.outdated_files(UNIT, [str(folder)])))
    return [change.split()[0] for change in service.changes]


@pytest.mark.parametrize(
    "state, content, changes, orders",
    [
        ({}, "old\n", [], []),
        ({}, "new\n", ["wrote", "restarted"], ["daemon-reload", "restart " + UNIT]),
        ({"active": "failed"}, "old\n", ["started"], ["daemon-reload", "start " + UNIT]),
        ({"enabled": "disabled"}, "old\n", ["enabled"], ["enable " + UNIT]),
    ],
)
def test_check_mode_lists_what_a_converge_does_and_does_nothing(folder, state, content, changes, orders):
    trial, real = Node(check_mode=True, **state), Node(**state)
    assert (converge(trial, folder, content), trial.orders, (folder / "settings").read_text()) == (changes, [], "old\n")
    assert (converge(real, folder, content), real.orders, (folder / "settings").read_text()) == (
        changes,
        orders,
        content,
    )


def test_a_restart_that_an_earlier_run_has_missed_is_made_up_for(folder):
    os.utime(folder.parent / "started", (time.time() - 60,) * 2)
    assert converge(Node(), folder, "old\n") == ["restarted"]


def test_settings_that_the_program_refuses_are_not_written(folder):
    node = Node()
    with pytest.raises(Problem, match="grep refuses the new .*/settings"):
        converge(node, folder, "bad\n", validate=["grep", "-q", "good"])
    assert ((folder / "settings").read_text(), node.orders) == ("old\n", [])
    assert converge(node, folder, "good\n", validate=["grep", "-q", "good"]) == ["wrote", "restarted"]


@pytest.mark.parametrize(
    "place, orders",
    [
        ("old\n", []),
        ("new\n", ["stop srv-clusterctl_images.mount", "daemon-reload", "restart clusterctl-registry.service"]),
    ],
)
def test_a_share_is_unmounted_only_when_the_images_move(folder, monkeypatch, place, orders):
    for name in ("place", "htpasswd", "srv-clusterctl_images.mount"):
        (folder / name).write_text("old\n")
        (folder / name).chmod(0o640)
    (folder.parent / "started").touch()
    for name, value in {
        "ETC": str(folder),
        "USERS": str(folder / "htpasswd"),
        "PROGRAM": "/nowhere",
        "ACCOUNT": OWNER["group"],
        "stamp_of": clusterctl_service.stamp_of,
        "users_text": lambda _module: "old\n",
    }.items():
        monkeypatch.setattr(distribution_replica, name, value)
    monkeypatch.setitem(clusterctl_service.USUAL, "owner", OWNER["owner"])
    node = Node(
        files=[
            {"path": str(folder / name), "content": text, "mode": "0640", **OWNER}
            for name, text in (("place", place), ("srv-clusterctl_images.mount", "old\n"))
        ]
    )
    distribution_replica.converge(node, clusterctl_service.Service(node))
    assert node.orders == orders


def test_the_trial_image_has_the_layer_that_the_health_checks_pull(plugin):
    assert (
        plugin("filter", "clusterctl_registry")
        .clusterctl_trial_layer("r1")
        .endswith(distribution_trial.digest(distribution_trial.LAYER))
    )


def row(section, server, state, connections=0):
    return ",".join([section, server, "0", "0", str(connections)] + [""] * 12 + [state, ""]) + "\n"


@pytest.fixture
def statistics():
    """Returns the port of a server that answers with these texts in turn, and then always with the last one."""
    texts = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(("# pxname,svname\n" + (texts.pop(0) if texts[1:] else texts[0])).encode())

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield lambda *answers: texts.extend(answers) or server.server_port
        server.shutdown()


@pytest.mark.parametrize(
    "in_service, state, connections, behind",
    [
        (False, "UP", 0, True),
        (False, "DRAIN (agent)", 2, True),
        (False, "DRAIN (agent)", 0, False),
        (False, "DOWN", 0, False),
        (True, "DRAIN (agent)", 0, True),
        (True, "UP", 3, False),
    ],
)
def test_a_handover_waits_for_the_state_and_the_connections_of_its_own_node(
    plugin, statistics, in_service, state, connections, behind
):
    port = statistics(
        row("managers", "n1", state, connections)
        + row("managers", "n11", "UP", 5)
        + row("managers", "n12", "DRAIN (agent)")
    )
    assert (
        plugin("modules", "haproxy_agent_wait").is_behind(
            "127.0.0.1", {"name": "n1", "port": port, "in_service": in_service}
        )
        is behind
    )


def test_verify_waits_for_the_managers_but_not_for_a_service_that_is_not_deployed(plugin, statistics):
    rest = row("port-80", "BACKEND", "DOWN") + row("registry-storage", "BACKEND", "DOWN")
    port = statistics(row("managers", "BACKEND", "DOWN") + rest, row("managers", "BACKEND", "UP") + rest, "")
    assert plugin("modules", "haproxy_node").back_ends(port, 60) == {"answers": True, "empty": ["port-80"]}
