"""How far a boot has to come before a node is verified or gets tasks, and how the action notices that it is back."""

import pathlib
import socket
import sys
import time
import types

import pytest

from ansible.module_utils.base_startup import await_start

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "playbooks/plugins/lib"))
from clusterctl_bundle.ssh_port import SshPort, direct_port


def machine(state="starting", due=(), engine_age=0.0, shown="", container=False):
    def run_command(words):
        if words[0] == "systemd-detect-virt":
            return int(not container), "", ""
        answers = {
            "is-system-running": state,
            "list-jobs": "".join(f"{number} {unit} start running\n" for number, unit in enumerate(due)),
            "show": shown or str(int((time.monotonic() - engine_age) * 1e6)),
        }
        return 0, answers[words[1]], ""

    return types.SimpleNamespace(run_command=run_command)


@pytest.mark.parametrize(
    "given, reached",
    [
        ({"state": "degraded"}, "verify tasks system"),
        ({"state": "stopping"}, ""),
        ({"state": "initializing"}, ""),
        ({"due": ["docker.service", "multi-user.target"]}, "verify"),
        ({"due": ["srv-data.mount"], "engine_age": 9}, ""),
        ({"due": ["rc-local.service"], "engine_age": 1}, "tasks"),
        ({"due": ["backup.service"], "engine_age": 9}, "verify tasks"),
    ],
)
def test_a_boot_reaches_each_goal_without_the_units_that_it_does_not_need(given, reached):
    assert [
        goal for goal in ("verify", "tasks", "system") if await_start(machine(**given), 0, goal)[1]
    ] == reached.split()


def test_the_port_is_watched_only_if_it_is_open_and_no_jump_host_stands_before_it():
    def connection(arguments):
        return types.SimpleNamespace(
            transport="ssh", get_option={"host": "127.0.0.1", "port": port, "ssh_common_args": arguments}.get
        )

    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        assert direct_port(connection("")).await_open(0) and not direct_port(connection("-o ProxyCommand=true"))
    assert not direct_port(connection("")) and not SshPort("127.0.0.1", port).await_open(0)
