"""The records of volplugin's store go from one real etcd into another."""

import contextlib
import os
import socket
import subprocess
import types

import pytest

from ansible.module_utils import volplugin_records
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.volplugin_records import ask


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def node_at(port):
    return types.SimpleNamespace(s={"etcd_port": port, "wait": 30}, changes=[], module=types.SimpleNamespace(params={}))


@contextlib.contextmanager
def store(folder):
    node, peer = node_at(free_port()), "http://127.0.0.1:%d" % free_port()
    client = "http://127.0.0.1:%d" % node.s["etcd_port"]
    with subprocess.Popen(
        [
            "etcd",
            "--enable-v2",
            "--data-dir",
            folder,
            "--listen-client-urls",
            client,
            "--advertise-client-urls",
            client,
            "--listen-peer-urls",
            peer,
            "--initial-advertise-peer-urls",
            peer,
            "--initial-cluster",
            "default=" + peer,
        ],
        stderr=subprocess.DEVNULL,
    ) as etcd:
        try:
            assert not still_wrong(lambda: "" if ask(node, "PUT", "/ready", {"value": ""}, 0) else "no answer", 60, 0.1)
            yield node
        finally:
            etcd.kill()


def keys(node):
    return dict(volplugin_records.lasting(ask(node, "GET", "/volplugin", {"recursive": "true"}, 0)))


def test_volumes_and_policies_return_without_locks_and_the_variables_win(tmp_path, monkeypatch):
    monkeypatch.setattr("ansible.module_utils.clusterctl_transfer.FOLDER", str(tmp_path / "transfer"))
    volume = {
        "/volplugin/volumes/nfs/a b+ü/create": '{"mount": "h:/x&y=+"}',
        "/volplugin/volumes/nfs/a b+ü/runtime": "{}",
    }
    with store(tmp_path / "old") as old, store(tmp_path / "new") as new:
        for key, value in dict(
            volume,
            **{"/volplugin/policies/nfs": "old", "/volplugin/users/mount/nfs/a": "lock", "/clusterctl/supervisor": "m1"}
        ).items():
            ask(old, "PUT", key, {"value": value}, 0)
        ask(new, "PUT", "/volplugin/policies/nfs", {"value": "new"}, 0)
        saved = volplugin_records.save(old)
        new.module.params["archive"] = saved["path"]
        volplugin_records.restore(new)
        assert keys(new) == dict(volume, **{"/volplugin/policies/nfs": "new"}) and not ask(
            new, "GET", "/volplugin/users", {}, volplugin_records.MISSING
        )
    assert saved["report"]["volumes"] == 1 and not os.path.exists(saved["path"])


def test_a_store_that_does_not_answer_gives_no_empty_backup():
    with pytest.raises(Problem, match="does not answer"):
        volplugin_records.save(node_at(free_port()))
