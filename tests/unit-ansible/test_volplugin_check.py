"""The check knows the limits of volplugin, and blocks no work on clusters of earlier releases."""

import http.server
import json
import threading
import types

import pytest
from ansible.module_utils import volplugin_check, volplugin_release, volplugin_surroundings
from ansible.module_utils.volplugin_node import Node

NFS = {"backend": "nfs"}
SETTINGS = {
    "name": "n1",
    "address": "10.0.0.1",
    "managers": [],
    "store": False,
    "driver": True,
    "plugin_name": "no-such-driver",
    "networks": ["10.0.0.0/8"],
    "version": "v0.3.0",
    "archive": "/a",
    "archive_found": True,
    "url": "",
    "checksum": "ab" * 32,
    "etcd_port": 2389,
    "in_cluster": False,
    "policies": {},
    "trials": {},
    "registry_volume": {},
}
LINKS = [
    {"ifname": "eth0", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}, {"local": "fd00::1", "prefixlen": 64}]},
    {"ifname": "eth1", "linkinfo": {"info_slave_kind": "bond"}, "addr_info": []},
    {"ifname": "bond0", "linkinfo": {"info_kind": "bond"}, "addr_info": [{"local": "10.0.1.1", "prefixlen": 24}]},
    {"ifname": "lo", "addr_info": [{"local": "127.0.0.1", "prefixlen": 8}]},
]


@pytest.fixture(name="check")
def check_of_a_worker(monkeypatch):
    monkeypatch.setattr(volplugin_surroundings, "listening", list)

    def check(newcomer=True, existing="", **settings):
        params = {
            "settings": volplugin_release.with_source(dict(SETTINGS, **settings)),
            "newcomer": newcomer,
            "existing": existing,
        }
        found = volplugin_check.check(
            Node(types.SimpleNamespace(params=params, run_command=lambda _words: (0, json.dumps(LINKS), "")))
        )
        return [["%(code)s: %(message)s" % entry for entry in found[kind]] for kind in ("problems", "notices")]

    return check


@pytest.fixture(name="etcd")
def plain_etcd_on_loopback():
    """Has a version, and the keys in `known`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            there = self.path.rstrip("?") in server.known
            self.send_response(200 if there else 404)
            self.end_headers()
            self.wfile.write(b'{"node": {"dir": true}}' if there else b'{"errorCode": 100}')

        def log_message(self, *_arguments):
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.known = ["/version"]
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield server
        server.shutdown()


@pytest.mark.parametrize(
    "share, policy, reason",
    [
        ("10.0.0.9:/export", NFS, ""),
        ("localhost:/export", NFS, ""),
        ("10.9.0.9:/export", {"backend": "ceph"}, ""),
        ("10.9.0.9:/export", NFS, "10.9.0.9 lies in no subnet of this node"),
        ("10.0.1.9:/export", NFS, "10.0.1.9 lies behind bond0, which is a bond"),
        ("[fd00::9]:/export", NFS, "the driver cannot read the IPv6 address fd00::9"),
        ("10.0.0.9:/export", dict(NFS, driver={"options": "clientaddr=10.0.0.1"}), "it sets the option clientaddr"),
    ],
)
def test_each_share_needs_a_client_address(check, share, policy, reason):
    settings = {"policies": {"a": policy}, "trials": {"a": {"mount": share}}}
    found = ["volplugin_share: volplugin cannot mount the share of the policy a: " + reason] * bool(reason)
    assert check(**settings) == [found, []] and check(newcomer=False, **settings) == [[], found]
    assert check(driver=False, **settings) == [[], []]


def test_the_share_of_the_registry_needs_a_client_address_too(check):
    assert check(registry_volume={"mount": "10.0.0.9:/images"}) == [[], []]
    assert check(registry_volume={"mount": "10.9.0.9:/images"})[0] == [
        "volplugin_share: volplugin cannot mount the share in dtr_volume_options: 10.9.0.9 lies in no subnet of this"
        " node"
    ]


def test_a_policy_with_a_point_is_refused(check):
    found = ["volplugin_policy: volplugin_policies: volplugin refuses the name a.b, because it has a point"]
    policies = {"a.b": {"backend": "ceph"}}
    assert check(policies=policies) == [found, []] and check(newcomer=False, policies=policies) == [[], found]


def test_a_plain_etcd_on_the_default_port_is_refused(check, etcd, monkeypatch):
    monkeypatch.setattr(volplugin_surroundings, "DEFAULT_ETCD_PORT", etcd.server_port)
    monkeypatch.setattr(volplugin_surroundings, "listening", lambda: [etcd.server_port])
    (problem,), _warnings = check()
    assert (
        problem.startswith("volplugin_plain_etcd: ")
        and check(newcomer=False) == [[], [problem]]
        and check(existing="wipe") == [[], []]
    )


def test_a_cluster_of_an_earlier_release_takes_new_nodes(check, etcd):
    cluster = {
        "policies": {"a.b": {"backend": "ceph"}},
        "in_cluster": True,
        "etcd_port": etcd.server_port,
        "networks": ["10.0.0.0/8", "127.0.0.1"],
        "managers": [{"name": "m1", "address": "127.0.0.1"}],
    }
    assert [len(found) for found in check(**cluster)] == [0, 1]
    etcd.known.append("/v2/keys/clusterctl")
    assert [len(found) for found in check(**cluster)] == [1, 0]


def test_only_a_cluster_that_has_volplugin_may_lack_the_archive(check, tmp_path, monkeypatch):
    unset = {"archive": "", "archive_found": False, "version": "0.4"}
    monkeypatch.setattr(volplugin_release, "RECORD", str(tmp_path / "release.json"))
    assert check(**unset) == [["volplugin_archive: volplugin_archive is not set"], []]
    problems, (warning,) = check(in_cluster=True, **unset)
    assert not problems and "/download/0.4/volplugin-0.4.tar.bz2" in warning
    (tmp_path / "release.json").touch()
    assert check(**unset) == [[], [warning]]
