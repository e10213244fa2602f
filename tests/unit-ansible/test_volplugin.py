"""What the role volplugin reckons, fetches and asks, without a cluster."""

import functools
import hashlib
import http.server
import io
import socket
import tarfile
import threading
import types

import pytest

from ansible.module_utils import (
    clusterctl_engine,
    volplugin_layout,
    volplugin_node,
    volplugin_release,
    volplugin_settings,
    volplugin_tool,
    volplugin_trial,
)
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.volplugin_layout import DRIVER, daemons
from ansible.module_utils.volplugin_networks import firewall_rules, outsiders
from ansible.module_utils.volplugin_policies import wrong_policies
from stand_in import Engine

NFS = {"backends": {"crud": "", "mount": "nfs", "snapshot": ""}, "driver": {}, "create": {}, "runtime": {}}
CEPH = {"backend": "ceph", "create": {"size": "10MB"}}
MANAGERS = [{"name": "m%d" % n, "address": "10.0.0.%d" % n} for n in (1, 2, 3)]
SETTINGS = {
    "name": "n1",
    "address": "10.0.0.1",
    "managers": MANAGERS,
    "etcd_port": 2389,
    "api_port": 9005,
    "plugin_name": "volcontiv",
    "trial_wait": 2,
    "wait": 1,
    "data_dir": "/nowhere",
    "global": {},
    "policies": {},
    "trials": {},
    "python": "/usr/bin/python3",
    "supervise": "",
    "start_driver": "",
}


# ---- who may reach the store ------------------------------------------------------------------------


def test_rules_are_spelt_as_iptables_shows_them():
    rules = firewall_rules(["10.0.0.7/24", "10.1.0.5", "fd00::/64"], [2389, 9005])
    assert rules[4].splitlines() == [
        "*filter",
        ":CLUSTERCTL-VOLPLUGIN - [0:0]",
        ":CLUSTERCTL-VOLPLUGIN-OUT - [0:0]",
        "-A CLUSTERCTL-VOLPLUGIN -s 10.0.0.0/24 -j RETURN",
        "-A CLUSTERCTL-VOLPLUGIN -s 10.1.0.5/32 -j RETURN",
        "-A CLUSTERCTL-VOLPLUGIN -i lo -j RETURN",
        "-A CLUSTERCTL-VOLPLUGIN -p tcp -m tcp --dport 2389 -j DROP",
        "-A CLUSTERCTL-VOLPLUGIN -p tcp -m tcp --dport 9005 -j DROP",
        "-A CLUSTERCTL-VOLPLUGIN-OUT -d 10.0.0.0/24 -j CLUSTERCTL-VOLPLUGIN",
        "-A CLUSTERCTL-VOLPLUGIN-OUT -d 10.1.0.5/32 -j CLUSTERCTL-VOLPLUGIN",
        "COMMIT",
    ]
    assert "-s fd00::/64 -j RETURN" in rules[6] and "10.0.0" not in rules[6] and rules[6].count("DROP") == 2


@pytest.mark.parametrize("text", ["", "everybody", "10.0.0.0/33", "10.0.0.0/24 -j ACCEPT"])
def test_what_is_no_network(text):
    with pytest.raises(Problem, match="volplugin_networks"):
        firewall_rules([text], [1])


def test_nodes_outside_the_networks():
    addresses = {"a": "10.0.0.1", "b": "10.0.1.1", "c": "fd00::1", "d": "a.host.name"}
    assert outsiders(["10.0.0.0/24"], addresses) == ["b", "c"]
    assert outsiders(["10.0.0.0/16", "fd00::/64"], addresses) == []


# ---- release ------------------------------------------------------------------------------------------


def archive(*names):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:bz2") as made:
        for name in names:
            member = tarfile.TarInfo("./" + name)
            member.size = len(name)
            made.addfile(member, io.BytesIO(name.encode()))
    return buffer.getvalue()


@pytest.fixture(name="release")
def release_on_a_node(tmp_path, monkeypatch):
    """Settings for a release whose archive was brought, and the folder for the programs."""
    for name in ("home", "data"):
        (tmp_path / name).mkdir()
    monkeypatch.setattr(volplugin_release, "HOME", str(tmp_path / "home"))
    monkeypatch.setattr(volplugin_release, "RECORD", str(tmp_path / "home" / "release.json"))
    monkeypatch.setattr(volplugin_release, "DATA", str(tmp_path / "data"))
    monkeypatch.setattr(volplugin_release, "UPLOAD", str(tmp_path / "data" / "upload"))

    def bring(data):
        (tmp_path / "data" / "upload").write_bytes(data)
        return {"version": "0.4", "checksum": hashlib.sha256(data).hexdigest(), "url": "", "download_wait": 5}

    return types.SimpleNamespace(bring=bring, home=tmp_path / "home", data=tmp_path / "data")


@pytest.mark.parametrize("folder", ["", "volplugin-v0.3.0/"])
def test_a_release_is_installed_once(release, folder):
    settings = release.bring(archive(*(folder + name for name in (*volplugin_release.PROGRAMS, "volmigrate"))))
    assert not volplugin_release.is_current(settings)
    assert volplugin_release.install(settings) == ["installed volplugin 0.4"]
    assert volplugin_release.is_current(settings) and not volplugin_release.is_current(dict(settings, version="0.5"))
    assert sorted(path.name for path in release.home.iterdir()) == [
        "apiserver",
        "release.json",
        "volcli",
        "volplugin",
        "volsupervisor",
    ]
    assert (release.home / "volcli").read_text() == folder + "volcli" and (
        release.home / "volcli"
    ).stat().st_mode & 0o111
    assert not list(release.data.iterdir()), "no archive stays"
    (release.home / "volcli").write_text("damaged")
    assert volplugin_release.installed() == {}


@pytest.mark.parametrize(
    "names, change, text",
    [
        (volplugin_release.PROGRAMS, {"checksum": "0" * 64}, "it is damaged or another one"),
        (("volmaster", "volplugin", "volcli"), {}, "has no program apiserver, volsupervisor"),
        (("init/apiserver", "init/volplugin", "init/volsupervisor", "completion/volcli"), {}, "has no program volcli"),
    ],
)
def test_an_archive_that_is_refused_leaves_nothing(release, names, change, text):
    settings = dict(release.bring(archive(*names)), **change)
    with pytest.raises(Problem, match=text):
        volplugin_release.install(settings)
    assert not list(release.home.iterdir()) and not list(release.data.iterdir())


def test_an_archive_from_a_mirror(release):
    data = archive(*volplugin_release.PROGRAMS)

    class Mirror(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200 if self.path == "/there" else 404)
            self.end_headers()
            self.wfile.write(data if self.path == "/there" else b"")

        def log_message(self, *_arguments):
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Mirror) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        place = "127.0.0.1:%d" % server.server_port
        settings = {
            "version": "0.4",
            "checksum": hashlib.sha256(data).hexdigest(),
            "url": "http://%s/there" % place,
            "download_wait": 5,
        }
        volplugin_release.install(settings)
        assert volplugin_release.is_current(settings)
        with pytest.raises(
            Problem, match="downloading http://%s/gone: .*set volplugin_archive to a mirror" % place
        ) as refused:
            volplugin_release.install(dict(settings, url="http://me:secret@%s/gone" % place))
        assert "secret" not in str(refused.value)
        server.shutdown()


# ---- settings and policies ----------------------------------------------------------------------------


@pytest.mark.parametrize(
    "policies, trials, texts",
    [
        ({"a": NFS, "b": CEPH}, {"a": {"mount": "10.0.0.9:/export"}}, []),
        ({"a": NFS}, {}, ["names no share for the policy a"]),
        ({"a": NFS}, {"a": {"mount": "/export"}}, ["names no share for the policy a"]),
        ({"a": {"backends": {"mount": "floppy"}}, "b": {}}, {}, ["a names no back end", "b names no back end"]),
        ({"a/b": CEPH, "c": "ceph"}, {}, ["'a/b' is no policy", "'c' is no policy"]),
        ({}, {"a": {}}, ["there is no policy a"]),
    ],
)
def test_policies_that_cannot_be_meant(policies, trials, texts):
    found = wrong_policies(policies, trials)
    assert len(found) == len(texts) and all(text in message and hint for (message, hint), text in zip(found, texts))


VOLCLI = """#!/usr/bin/python3
import json, pathlib, sys
here, words = pathlib.Path(__file__).parent, sys.argv[3:]
with open(here / "calls", "a") as calls:
    calls.write(" ".join(words) + "\\n")
if words[1] == "upload":
    value = json.load(sys.stdin)
    if value.get("bad"):
        sys.exit("\\nError: Invalid mount driver\\n\\nUSAGE")
    (here / "-".join(["kept"] + words[2:])).write_text(json.dumps(dict(value, filled="in")))
elif words[0] == "policy":
    kept = here / ("kept-" + words[2])
    print(kept.read_text() if kept.exists() else sys.exit("Error: not found"))
"""


@pytest.fixture(name="volcli")
def command_line(tmp_path, monkeypatch):
    """A stand-in that fills in what was left out. Gives what was uploaded since the last question."""
    (tmp_path / "volcli").write_text(VOLCLI)
    (tmp_path / "volcli").chmod(0o755)
    monkeypatch.setattr(volplugin_tool, "HOME", str(tmp_path))
    monkeypatch.setattr(volplugin_settings, "NOTE", str(tmp_path / "note.json"))
    monkeypatch.setattr(volplugin_settings, "data_of", lambda directory: {"member": 1, "cluster": len(directory)})

    def uploads():
        calls = (tmp_path / "calls").read_text().splitlines()
        (tmp_path / "calls").write_text("")
        return [call for call in calls if "upload" in call]

    return types.SimpleNamespace(uploads=uploads, folder=tmp_path)


def test_nothing_is_uploaded_twice(volcli):
    wanted = dict(SETTINGS, policies={"a": NFS, "b": CEPH})

    def converge(**more):
        volplugin_settings.Settings(dict(wanted, **more)).converge()
        return volcli.uploads()

    assert converge() == ["global upload", "policy upload a", "policy upload b"]
    assert converge() == []
    assert converge(policies={"a": NFS, "b": dict(CEPH, create={"size": "20MB"})}) == ["policy upload b"]
    assert converge() == ["policy upload b"]
    (volcli.folder / "kept-a").write_text('{"changed": "by somebody"}')
    assert volplugin_settings.Settings(wanted).changed_policies() == ["a"]
    assert converge() == ["policy upload a"]
    assert len(converge(data_dir="/of/another/store")) == 3


def test_a_dry_run_names_uploads_without_making_them(volcli):
    wanted = dict(SETTINGS, policies={"a": NFS})
    named = volplugin_settings.Settings(wanted, dry=True).converge()
    assert volcli.uploads() == []
    assert (
        named
        == volplugin_settings.Settings(wanted).converge()
        == ["uploaded the global settings", "uploaded the policy a"]
    )
    assert not volplugin_settings.Settings(wanted, dry=True).converge()


@pytest.mark.parametrize(
    "user, more, named",
    [
        ("no-such-user", {}, "made the user no-such-user"),
        ("root", {"checksum": "other"}, "installed volplugin 0.4"),
        ("root", {}, "set mode or owner of {}/home"),
        ("root", {}, "wrote {}/config/rules.v4"),
        ("root", {}, "closed the ports of the store"),
        ("root", {}, "started " + DRIVER),
        ("root", {}, "uploaded the global settings"),
        ("root", {"store": False}, "removed the member of the store"),
    ],
)
def test_compare_names_changes_without_making_them(plugin, release, volcli, monkeypatch, user, more, named):
    def run_command(words):
        assert words[1] in ("show", "check")
        return int(words[1] == "check"), "", ""

    def disk():
        return {path: path.stat().st_ctime_ns for path in volcli.folder.rglob("*") if path.name != "calls"}

    settings = dict(
        SETTINGS,
        store=True,
        driver=True,
        networks=[],
        peer_port=2390,
        firewall="",
        **release.bring(archive(*volplugin_release.PROGRAMS))
    )
    volplugin_release.install(settings)
    release.home.chmod(0o777)
    for name in ("HOME", "CONFIG", "DATA", "SYSTEMD"):
        monkeypatch.setattr(volplugin_layout, name, str(volcli.folder / name.lower()))
    monkeypatch.setattr(volplugin_node, "USER", user)
    monkeypatch.setattr(volplugin_node.Node, "has_store", lambda _node: True)
    params = {"settings": dict(settings, **more), "store_waits": False}
    node = volplugin_node.Node(types.SimpleNamespace(params=params, check_mode=False, run_command=run_command))
    before = disk()
    plugin("modules", "volplugin_node").compare(node)
    assert named.format(volcli.folder) in node.changes and disk() == before


def test_a_refused_policy_is_named(volcli):
    with pytest.raises(Problem, match="^volplugin refuses the policy a: Invalid mount driver$"):
        volplugin_settings.Settings(dict(SETTINGS, policies={"a": {"bad": True}})).converge()
    assert volcli.uploads() == ["global upload", "policy upload a"]


@pytest.mark.parametrize(
    "text, reason",
    [
        ("\nError: Invalid syntax\n\nNAME:\n   volcli - x\n", "Invalid syntax"),
        ('time="2026-01-01" level=fatal msg="Policy \\"a\\" does not exist"\n', 'Policy "a" does not exist'),
        (
            "JSON validation failed: name\n\n\nError: Response Status Code was 500, not 200\n",
            "JSON validation failed: name",
        ),
        ("panic: runtime error\n", "panic: runtime error"),
        ("", "no answer"),
    ],
)
def test_reason_in_one_line(text, reason):
    assert volplugin_tool.reason_in(text) == reason


# ---- trial volumes ------------------------------------------------------------------------------------


@pytest.fixture(name="docker")
def engine_and_driver(tmp_path, monkeypatch):
    """Both sockets. The driver keeps volumes that Docker removes, as the real one does."""
    kept = {"shared/old"}

    def made(body):
        kept.add(body["Name"])
        return 201, body

    driver = {
        ("POST", "/VolumeDriver.List"): lambda _body: {"Volumes": [{"Name": name} for name in sorted(kept)], "Err": ""},
        ("POST", "/VolumeDriver.Mount"): {"Mountpoint": "/mnt", "Err": ""},
        ("POST", "/VolumeDriver.Unmount"): {"Err": ""},
    }
    engine = {("POST", "/volumes/create"): made}
    both = types.SimpleNamespace(
        kept=kept,
        driver=Engine(str(tmp_path / "driver"), driver),
        engine=Engine(str(tmp_path / "engine"), engine),
        removed=[],
    )

    def answer(method, path, body):
        return (204, None) if method == "DELETE" else Engine.answer(both.engine, method, path, body)

    def volcli(apiserver, words, **_more):
        both.removed.append([apiserver] + words)
        kept.discard(words[-1])
        return apiserver.startswith("10.0.0.2"), "nobody answers"

    both.engine.answer = answer
    monkeypatch.setattr(volplugin_trial, "socket_of", lambda _name: str(tmp_path / "driver"))
    monkeypatch.setattr(volplugin_trial, "Engine", functools.partial(open_engine, str(tmp_path / "engine")))
    monkeypatch.setattr(volplugin_trial, "volcli", volcli)
    return both


def open_engine(default, path=None, timeout=30):
    return clusterctl_engine.Engine(path or default, timeout)


def trial(options=None, policy=None):
    return volplugin_trial.Trial(
        dict(SETTINGS, policies={"shared": policy or CEPH}, trials={"shared": options or {}}), "shared"
    )


def test_a_trial_leaves_no_volume(docker):
    wanted = trial({"size": 10})
    assert wanted.run() == ""
    assert docker.kept == {"shared/old"} and [words[0] for words in docker.removed] == [
        "10.0.0.1:9005",
        "10.0.0.2:9005",
    ]
    asked = [(path, body["Name"]) for _method, path, body in docker.driver.calls if "List" not in path]
    assert asked == [("/VolumeDriver.Mount", wanted.volume), ("/VolumeDriver.Unmount", wanted.volume)]
    created = docker.engine.calls[0][2]
    assert created == {"Name": wanted.volume, "Driver": "volcontiv", "DriverOpts": {"size": "10"}}


def test_the_name_of_a_trial_volume_has_no_point():
    assert volplugin_trial.Trial(dict(SETTINGS, name="n1.example.com", policies={"a": CEPH}), "a").volume.startswith(
        "a/clusterctl-n1_example_com-"
    )


def test_a_trial_volume_is_locked_so_that_the_driver_reports_a_failed_mount():
    assert trial(policy=dict(CEPH, unlocked=True)).options == {"unlocked": "false"}


def test_a_volume_that_an_earlier_trial_left_is_used(docker):
    wanted = trial()
    docker.kept.add(wanted.volume)
    assert wanted.run() == "" and not docker.engine.calls and wanted.volume not in docker.kept
    assert trial({"size": 10}).volume != wanted.volume


@pytest.mark.parametrize(
    "where, path, answer, text",
    [
        (
            "engine",
            "/volumes/create",
            (500, {"message": "create x: VolumeDriver.Create: rbd: no monitor"}),
            "cannot make the volume shared/clusterctl-n1-",
        ),
        ("driver", "/VolumeDriver.Mount", {"Err": "access denied by server"}, "access denied by server"),
        ("driver", "/VolumeDriver.Unmount", {"Err": "device is busy"}, "device is busy"),
        ("driver", "/VolumeDriver.List", {"Err": "etcd cluster is unavailable"}, "etcd cluster is unavailable"),
    ],
)
def test_what_fails_is_told_with_policy_and_back_end(docker, where, path, answer, text):
    getattr(docker, where).answers[("POST", path)] = answer
    message = trial().run()
    assert (
        message.startswith("volumes of the policy shared do not work here, their back end is ceph: cannot ")
        and text in message
    )


def test_a_server_of_nfs_that_does_not_answer_is_not_asked_to_mount(docker, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        monkeypatch.setattr(volplugin_trial, "NFS_PORT", listener.getsockname()[1])
        options = {"mount": "127.0.0.1:/export"}
        assert trial(options, NFS).run() == ""
    docker.driver.calls.clear()
    message = trial(options, NFS).run()
    assert "their back end is nfs 127.0.0.1:/export: nobody answers at 127.0.0.1" in message and not docker.driver.calls
    assert trial(options, dict(NFS, driver={"options": "port=1234"})).run() == "", "another port is the driver's matter"


# ---- managers that the driver knows ---------------------------------------------------------------------


@pytest.mark.parametrize(
    "known, managers, after",
    [
        ("", "123", "123"),  # installed now
        ("123", "123", "123"),
        ("123", "1234", "123"),  # one more is no reason for a restart
        ("123", "234", "123"),
        ("123", "345", "345"),  # one is left
        ("123", "3", "3"),  # after a recovery
        ("1", "123", "123"),
        ("1", "1", "1"),
        ("1", "2", "2"),
    ],
)
def test_members_that_a_driver_is_told_of(monkeypatch, tmp_path, known, managers, after):
    def links(numbers):
        return ["http://10.0.0.%s:2389" % number for number in numbers]

    monkeypatch.setattr(volplugin_node, "SYSTEMD", str(tmp_path) + "/")
    if known:
        text = daemons(SETTINGS, links(known), "")[DRIVER]["files"][0]["content"]
        (tmp_path / DRIVER).write_text(text)
    settings = dict(SETTINGS, managers=[{"name": "m" + number, "address": "10.0.0." + number} for number in managers])
    node = volplugin_node.Node(types.SimpleNamespace(params={"settings": settings}))
    assert node.servers() == links(after)


# ---- filters --------------------------------------------------------------------------------------------


@pytest.fixture(name="filters")
def filters_of_the_role(role_filter):
    return role_filter("volplugin")


def test_one_manager_begins_the_store(filters):
    hosts = {
        "a": {"clusterctl_role": "worker"},
        "b": {"clusterctl_role": "manager"},
        "c": {"clusterctl_role": "manager"},
    }
    assert [filters.volplugin_begins(hosts, name, list(hosts)) for name in "bc"] == [True, False]
    assert filters.volplugin_begins(hosts, "c", ["a", "c"]), "b has failed"
    for host in hosts.values():
        host["clusterctl_initiator"] = "c"
    assert [filters.volplugin_begins(hosts, name, list(hosts)) for name in "bc"] == [False, True]


def test_data_of_a_store_on_managers_that_do_not_answer(filters):
    hosts = {
        "a": {},
        "b": {},
        "c": {"clusterctl_recorded": {"volplugin": "1f"}},
        "d": {"clusterctl_recorded": {"etcd": "2f"}},
    }
    answers = [
        {"volplugin_other": "a", "has_data": True},
        {"volplugin_other": "b", "has_data": False},
        {"volplugin_other": "c", "unreachable": True},
        {"volplugin_other": "d", "unreachable": True},
    ]
    assert filters.volplugin_holders(hosts, answers) == ["a", "c"]


def test_managers_and_networks(filters):
    hosts = {
        "a": {
            "clusterctl_managers": ["a", "b", "gone"],
            "clusterctl_peer": "b",
            "ansible_host": "10.0.0.1",
            "clusterctl_node": {"subnet": "10.0.0.0/24"},
        },
        "b": {"ansible_host": "192.0.2.2", "etcd_address": "10.0.0.2"},
    }
    assert filters.volplugin_managers(hosts, "a") == [
        {"name": "a", "address": "10.0.0.1"},
        {"name": "b", "address": "10.0.0.2"},
    ]
    assert filters.volplugin_networks(hosts, "a", []) == ["10.0.0.0/24"] and filters.volplugin_networks(
        hosts, "a", ["10.0.0.0/8"]
    ) == ["10.0.0.0/8"]
    hosts["a"]["control_subnet"] = "10.0.0.0/16"
    assert filters.volplugin_networks(hosts, "a", []) == ["10.0.0.0/16"]


@pytest.mark.parametrize("given", ["ab12", "sha256:AB12", " ab12\n"])
def test_checksums_by_version(filters, given):
    checksums = {0.4: given, "0.3": "cd"}
    assert filters.volplugin_checksum(checksums, "0.4") == "ab12" and filters.volplugin_checksum(checksums, "0.5") == ""
