"""`discover` on the command line, in REST and by contiv's route.

The tests share one daemon, and each has its own machines.
"""

import json
import pathlib
import subprocess
import tempfile

import pytest

from bare import Bare, fingerprint
from contiv import done, enable, post, refused
from harness import BINARY, Daemon
from joining import host_key


@pytest.fixture(scope="module", name="bare")
def daemon_with_bare_machines():
    with tempfile.TemporaryDirectory(prefix="d") as folder:
        made = Bare(enable(Daemon(pathlib.Path(folder))))
        made.daemon.start()
        yield made
        made.daemon.end()


def names(bare):
    return set(bare.cli("node", "ls", "-q").split())


def answer(terminal, question, text):
    shown = len(terminal.said)
    terminal.wait_for(lambda said: question in said[shown:], question)
    terminal.press(text + "\n")


def test_confirmed_machines_become_nodes_in_one_commit_and_a_repeat_logs_in_nowhere(bare):
    bare.put(11, 12)
    bare.put(13, facts={"vendor": "Cisco Systems Inc", "model": "UCSC-C220-M5SX", "spare_disk": "sdb"})
    assert "--fingerprints" in bare.cli("discover", "ops@127.0.1.11-13", code=64)
    assert fingerprint(12) in bare.cli("discover", "ops@127.0.1.12", "--plan") and not bare.seen(11, 12, 13)
    shown = bare.cli("discover", "ops@127.0.1.11-15", "-g", "service-master", "--label", "rack=r1", "--yes")
    for words in (
        "silent: 127.0.1.14-15 (connection refused)",
        "127.0.1.11-13: created the user clusterctl",
        "userdel -r clusterctl",
        "next: clusterctl global set service_vip=ADDRESS\nnext: clusterctl node commission --host-group=manager\n",
    ):
        assert words in shown
    node = bare.daemon.node("n13")
    assert [node["spec"][key] for key in ("acceptance", "host_group", "labels", "vars")] == [
        "accepted",
        "service-master",
        {"rack": "r1"},
        {},
    ]
    assert [node["spec"]["ssh"][key] for key in ("user", "host_key")] == ["clusterctl", host_key(13)]
    assert [node["status"]["hardware"][key] for key in ("serial", "series", "cpus", "memory_mb")] == [
        "FCH13",
        "c-series",
        8,
        32768,
    ]
    assert node["status"]["requested"]["capabilities"] == ["storage"]
    assert bare.daemon.get("/v1/revisions").ok()["revisions"][0]["what"] == "discover 3 nodes"
    assert "known: n[11-13]" in bare.cli("discover", "127.0.1.11-13")
    assert bare.seen(11) == [("login", "ops"), ("daemon", "clusterctl")]
    assert "nothing was missing" in bare.cli("discover", "--known", "ops@n11", "--yes")


def test_only_the_chosen_machines_get_the_password_which_is_typed_once(bare):
    bare.put(21, 22, 23, password="s3cret pass")
    terminal = bare.in_terminal("discover", "ops@127.0.1.[21-23]")
    answer(terminal, "Log in to these 3 machines?", "1, 7")
    answer(terminal, "numbers from 1 to 3", "1,3")
    answer(terminal, "Password of ops: ", "wrong")
    answer(terminal, "That was refused. Password of ops: ", "s3cret pass")
    assert terminal.end() == 0, terminal.said
    terminal.close()
    assert "s3cret" not in terminal.said + bare.daemon.log() and terminal.said.count("Password of") == 2
    assert not bare.seen(22) and {"n21", "n22", "n23"} & names(bare) == {"n21", "n23"}
    assert sorted(one for one in bare.seen(21, 23) if one[0] in ("password", "sudo")) == (
        [("password", "s3cret pass")] * 2 + [("password", "wrong")] + [("sudo", "s3cret pass")] * 2
    )


def test_a_wrong_password_reaches_one_machine_once(bare):
    bare.put(*range(31, 37), password="right")
    tried = subprocess.run(
        [str(BINARY), "discover", "ops@127.0.1.31-36", "--yes", "--password-stdin"],
        input="wrong\n",
        env=bare.full_env(),
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert (
        tried.returncode == 1 and tried.stderr.count("error: ") == 2 and "refuses the password" in tried.stderr
    ), tried
    assert [value for what, value in bare.seen(*range(31, 37)) if what == "password"] == ["wrong"]
    assert "--password-stdin" in bare.cli("discover", "ops@127.0.1.31", "--yes", code=1)


def test_a_key_that_contradicts_any_record_gets_no_login(bare):
    bare.put(41, 42, 44, 45)
    bare.put(43, key_at_login=host_key(99))
    bare.daemon.add("n41", addr="127.0.1.41", ssh={"host_key": host_key(99)})
    (bare.folder / "known_hosts").write_text(f"127.0.1.42 {host_key(99)}\n127.0.1.45 {host_key(45)}\n")
    subprocess.run(["ssh-keygen", "-H", "-f", bare.folder / "known_hosts"], check=True, capture_output=True)
    (bare.folder / "keys").write_text("".join(fingerprint(number) + "\n" for number in (41, 42, 43, 45)))
    found = bare.daemon.cli(
        "discover", "ops@127.0.1.41-45", "--fingerprints", str(bare.folder / "keys"), "-o", "json", env=bare.env
    )
    assert (
        found.returncode == 1 and "node forget-hostkey n41" in found.stderr and "-R '127.0.1.42'" in found.stderr
    ), found
    assert {row["addr"][-2:]: row.get("code", row["finding"]) for row in json.loads(found.stdout)["machines"]} == {
        "41": "host_key_changed",
        "42": "host_key_changed",
        "43": "host_key_changed",
        "44": "unconfirmed",
        "45": "new",
    }
    assert not bare.seen(41, 42, 43, 44)


def test_no_machine_is_renamed_unasked(bare):
    bare.put(51, 52, facts={"host_name": "debian"})
    bare.put(53, 54, facts={"host_name": "localhost.localdomain"})
    assert 'keeps its host name "debian"' in bare.cli("discover", "ops@127.0.1.51-53", "--yes")
    assert "a commission renames it" in bare.cli("discover", "ops@127.0.1.54", "--yes", "--rename")
    kept = [
        bare.daemon.node(name)["spec"]["vars"]
        for name in ("debian-127-0-1-51", "debian-127-0-1-52", "node-127-0-1-53", "node-127-0-1-54")
    ]
    assert kept == [{"base_set_host_name": False}] * 3 + [{}]


def test_node_add_makes_the_first_contact_and_discover_completes_a_node_without_one(bare):
    bare.put(61, 62)
    add = ("node", "add", "db1", "--addr", "127.0.1.61", "--login", "ops", "--yes", "--var", "mtu=1400")
    assert "host name db1" in bare.cli(*add)
    assert (bare.daemon.node("db1")["spec"]["vars"], bare.daemon.node("db1")["status"]["hardware"]["serial"]) == (
        {"mtu": 1400},
        "FCH61",
    )
    assert "--known ops@db1" in bare.cli(*add, code=65)
    bare.daemon.add("db2", addr="127.0.1.62")
    bare.cli("discover", "ops@127.0.1.62", "--yes")
    assert [bare.daemon.node("db2")["spec"]["ssh"][key] for key in ("user", "host_key")] == [
        "clusterctl",
        host_key(62),
    ] and "n62" not in names(bare)


@pytest.mark.parametrize(
    "name, content",
    [
        ("list", "# rack 7\r\n127.0.1.71  # the first\r\n\r\nops@127.0.1.72\r\n".encode("utf-16")),
        ("hosts", b"127.0.1.71 n71 n71.example.com\n127.0.1.72\tn72\n"),
        ("one-column.csv", b'\xef\xbb\xbf"IP address";\n"127.0.1.71";\n"127.0.1.72";\n'),
        (
            "hosts.yml",
            (
                b"all:\n  hosts:\n    a: {ansible_host: 127.0.1.71}\n    b: {ansible_host: 127.0.1.72, ansible_user:"
                b" ops}\n"
            ),
        ),
    ],
)
def test_targets_come_from_files(bare, name, content):
    bare.put(71, 72)
    (bare.folder / name).write_bytes(content)
    found = json.loads(bare.cli("discover", str(bare.folder / name), "--plan", "-o", "json", "-q"))
    assert ([row["addr"] for row in found["machines"]], found["silent"]) == (["127.0.1.71", "127.0.1.72"], [])


def test_bad_input_gets_one_line_before_any_contact(bare):
    (bare.folder / "typo").write_text("127.0.1.71\n127.0.1.300\n")
    for words, said in (
        (["127.0.0.0/16"], "more than 1,024"),
        (["127.0.1.13-11"], "lowest"),
        ([str(bare.folder / "typo")], "typo:2: "),
        (["missing.txt"], "missing.txt"),
        (["127.0.1.71", "-g", "masters"], "masters"),
        ([], "name the machines"),
    ):
        shown = bare.cli("discover", *words, "--yes", code=64)
        assert said in shown and shown.count("error: ") == 1
    # This one is the real ssh, at a port that nothing serves.
    silent = bare.daemon.cli("discover", "127.0.0.1:1")
    assert (
        silent.returncode == 65 and "no SSH server answers at 127.0.0.1:1 (connection refused)" in silent.stderr
    ), silent


def test_a_capability_given_at_the_acceptance_overrules_the_suggested_group(bare):
    bare.put(75, has_key_for="root")
    bare.search(targets=["127.0.1.75"])
    bare.cli("node", "accept", "n75", "--as-requested", "--capabilities", "ucp-controller")
    bare.cli("global", "set", "scheduler_provider=swarm-mode")
    assert "n75 as service-master" in bare.cli("node", "commission", "n75", "--plan")
    bare.cli("global", "set", "scheduler_provider-")


def test_what_rest_finds_waits_for_acceptance(bare):
    bare.put(81, has_key_for="root")
    bare.put(82)
    found = bare.search(targets=["127.0.1.80/29"], labels={"rack": "r8"})
    assert [(row["finding"], row["node"], row.get("code")) for row in found["machines"]] == [
        ("new", "n81", None),
        ("failed", "", "login_refused"),
    ]
    assert found["silent"] == ["127.0.1.83-86"] and "id_ed25519.pub" in found["machines"][1]["hint"]
    assert [bare.daemon.node("n81")["spec"][key] for key in ("acceptance", "labels")] == ["pending", {"rack": "r8"}]
    assert (
        "next: clusterctl node accept n81" in bare.cli("discover", "--controller-key", "127.0.1.81")
        and len(bare.seen(81)) == 1
    )
    bare.cli("node", "accept", "n81", "--as-requested", "-g", "service-master")
    assert bare.daemon.node("n81")["spec"]["capabilities"] == [], "the suggestion was for a worker"
    for body, code in (
        ({"targets": "127.0.0.0/8"}, "too_many_targets"),
        ({}, "bad_targets"),
        ({"targets": ["-oProxyCommand=x"]}, "bad_targets"),
        ({"machines": [{"addr": "127.0.1.81"}]}, "bad_host_key"),
    ):
        bare.daemon.send("POST", "/v1/discoveries", body).problem(400, code)
    bare.daemon.get("/v1/discoveries/none").problem(404, "no_such_discovery")


def test_contivs_route_finds_a_machine(bare):
    bare.put(91, has_key_for="root")
    bare.result(done(post(bare.daemon, "/discover/nodes", addrs=["127.0.1.91"])).headers["Location"])
    assert bare.daemon.node("n91")["spec"]["acceptance"] == "pending" and "n91" in bare.daemon.get("/info/nodes").ok()
    refused(post(bare.daemon, "/discover/nodes", addrs=["127.0.1.91"]), 409, "Existing nodes: [n91:127.0.1.91]")
    refused(post(bare.daemon, "/discover/nodes", addrs=["127.0.1.92"]), 409, "no SSH server answers at 127.0.1.92")


def test_a_node_in_service_gets_only_its_login_back(bare):
    bare.put(93)
    bare.daemon.add("lost", "service-master", addr="127.0.1.93")
    bare.daemon.double.orders(hardware={"lost": {"serial": "FCH93", "uuid": "", "macs": ["00:25:b5:00:00:5d"]}})
    bare.daemon.commission("lost")
    bare.cli("node", "forget-hostkey", "lost")
    assert "known: lost" in bare.cli("discover", "ops@lost")
    assert "next:" not in bare.cli("discover", "--known", "ops@lost", "--yes", "-g", "service-worker")
    node = bare.daemon.node("lost")
    assert (node["spec"]["ssh"]["user"], node["spec"]["host_group"], node["status"]["requested"]) == (
        "clusterctl",
        "service-master",
        None,
    )


def test_only_four_run_at_a_time_and_none_holds_up_the_daemons_end(bare):
    bare.put(95, hangs=True)
    for _ in range(4):
        bare.daemon.send("POST", "/v1/discoveries", {"targets": "127.0.1.95"}).ok(202)
    bare.daemon.send("POST", "/v1/discoveries", {"targets": "127.0.1.95"}).problem(429, "too_many")
    assert bare.daemon.stop() == 0 and not bare.daemon.processes()
    bare.daemon.start()


def test_fingerprints_are_read_as_people_save_them_and_pin_a_monitors_key(bare):
    daemon, file = bare.daemon, bare.folder / "fingerprints"
    daemon.send("PATCH", "/v1/cluster", {"accept_policy": "manual"}).ok()
    daemon.send(
        "POST",
        "/v1/monitor/event",
        {"name": "discovered", "nodes": [{"name": "seen", "addr": "127.0.1.99", "host_key": host_key(98)}]},
    ).ok()
    other, own = fingerprint(97), fingerprint(98)
    for content in (
        f"\ufeff{own}\r\n".encode(),
        f"{other}\r{own}\r".encode(),
        f"{own}\r\n".encode("utf-16"),
        f"seen,{own}\n".encode(),
        f'Rack 3;\n;\nName;Fingerprint\n"séen";"{own}"\n'.encode("latin-1"),
        f"seen\t{host_key(98)}\n".encode(),
    ):
        file.write_bytes(content)
        assert "seen" in bare.cli("node", "accept", "--fingerprints", str(file), "seen", "--plan", "-q")
    bare.cli("node", "accept", "--fingerprints", str(file))
    assert (daemon.node("seen")["spec"]["acceptance"], daemon.node("seen")["spec"]["ssh"]["host_key"]) == (
        "accepted",
        host_key(98),
    )
    file.write_text(f"{own}\nseen,SHA256:short\n")
    assert "fingerprints:2: " in bare.cli("node", "accept", "--fingerprints", str(file), code=64)


def test_init_sets_the_virtual_address_and_asks_before_a_rename(bare, machine):
    init = (
        "cluster",
        "init",
        "--config",
        str(bare.daemon.config_file),
        "--state-dir",
        str(bare.daemon.state_dir),
        "--no-start",
    )
    assert "next: clusterctl discover " in bare.cli(*init, "--vip", "192.0.2.100")
    assert bare.daemon.get("/v1/globals").ok()["vars"] == {"service_vip": "192.0.2.100"}
    assert "192.0.2.100" in bare.cli(*init, "--vip", "192.0.2.101", code=65)
    bare.cli(*init, "--vip", "192.0.2.100/24", code=64)
    bare.env["PATH"] = f"{machine}/bin:{bare.env['PATH']}"
    terminal = bare.in_terminal(*init, "--node", "m1", "--addr", "192.0.2.99", "--root", str(machine))
    answer(terminal, "Rename it to m1", "n")
    assert terminal.end() == 0, terminal.said
    terminal.close()
    assert bare.daemon.node("m1")["spec"]["vars"] == {"base_set_host_name": False}


def test_fresh_machines_are_advised_as_managers_only_in_place_of_lost_ones(cluster):
    cluster.stop()
    fresh = Bare(cluster)
    cluster.start()
    fresh.put(71, 72, 73, 74)
    assert "commission n71 --host-group=worker" in fresh.cli("discover", "ops@127.0.1.71", "--yes")
    cluster.double.orders(down=["m1", "m2"])
    fresh.cli("cluster", "recover", "--from", "m3", "--i-have-powered-it-off", "--skip-backup", "--yes")
    assert "commission n72 n73 --host-group=manager" in fresh.cli("discover", "ops@127.0.1.72-74", "--yes")
