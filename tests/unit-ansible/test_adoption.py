"""What an adoption reports about a machine, what the roles tolerate afterwards, and what a cleanup leaves."""

import json
import os
import types

import pytest
import yaml

from ansible.module_utils import clusterctl_before as record
from ansible.module_utils import clusterctl_node_note as notes
from ansible.module_utils import (
    base_ownership,
    docker_found,
    docker_in_effect,
    docker_service,
    docker_settings,
    docker_variables,
)
from ansible.module_utils import dtr_watch, registry_client
from ansible.module_utils.docker_flags import flag_settings

ROOT = "/var/lib/docker"
LIMITS = docker_settings.DEFAULT_LOG_OPTIONS
BY_HAND = {
    "adopted": True,
    "operators_swarm": True,
    "units": {"docker.service": {"active": True}},
    "engine": {"root": ROOT, "swarm": "n1", "containers": {"c1": "db"}, "volumes": ["pgdata"]},
}
MADE = {"taken_over": True, "engine": {"root": ROOT, "containers": {}, "volumes": ["older"]}}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.setattr(record, "FOLDER", str(tmp_path))
    monkeypatch.setattr(base_ownership, "has_traces", lambda: True)
    monkeypatch.setattr(docker_found, "FOUND", str(tmp_path / "found.json"))
    return tmp_path


def recorded(entry):
    before = record.Before()
    before.commissions = [{"files": {}, "folders": {}, **entry}]
    before.store()


def engine_with(folder, monkeypatch, present, options, flags="", **found):
    (folder / "daemon.json").write_text(json.dumps(present))
    (folder / "found.json").write_text(json.dumps(found))
    words = ["dockerd", "--config-file", str(folder / "daemon.json"), *flags.split()]
    monkeypatch.setattr(docker_service.dockerd, "start_words", lambda: words)
    return docker_service.Service(
        types.SimpleNamespace(params={"data_root": ROOT, "log_options": LIMITS, "options": options})
    ), flag_settings(words)


@pytest.mark.parametrize(
    "present, flags, options",
    [
        ({}, "", {}),
        ({"log-driver": "journald", "mtu": 1400}, "-H fd://", {"log-driver": "journald", "mtu": 1400}),
        ({"hosts": ["tcp://10.0.0.1:2376"], "tlskey": "/etc/docker/key.pem", "data-root": ROOT}, "", {}),
        ({"proxies": {"http-proxy": "http://ops:pw@proxy"}, "debug": True}, "", {"debug": True}),
        ({"log-driver": "splunk", "log-opts": {"splunk-token": "abc"}}, "", {}),
        (
            {"log-opts": {"max-size": "1m"}},
            "--log-driver local --dns=1.1.1.1 --dns 9.9.9.9 --iptables=false -D --mtu 1400",
            {
                "log-opts": {"max-size": "1m"},
                "log-driver": "local",
                "dns": ["1.1.1.1", "9.9.9.9"],
                "iptables": False,
                "debug": True,
                "mtu": 1400,
            },
        ),
    ],
)
def test_the_variables_of_a_hand_made_engine_hold_no_secret_and_change_nothing(
    folder, monkeypatch, present, flags, options
):
    recorded(BY_HAND)
    service, from_flags = engine_with(folder, monkeypatch, present, options, flags)
    assert docker_variables.options_by_hand(present, from_flags) == options
    assert (
        docker_settings.wanted(service.sources()) == present and docker_settings.problems(service.sources(), True) == []
    )


def test_an_option_that_contradicts_a_flag_is_still_refused(folder, monkeypatch):
    recorded(BY_HAND)
    service, _flags = engine_with(folder, monkeypatch, {}, {"mtu": 1300}, "--mtu 1400")
    assert [problem["code"] for problem in docker_settings.problems(service.sources(), True)] == ["daemon_option"]


@pytest.mark.parametrize(
    "limits, options, variables",
    [
        (LIMITS, {}, {}),
        ({"max-size": "9m", "max-file": "2"}, {"mtu": 1400}, {"docker_log_max_size": "9m", "docker_log_max_files": 2}),
        (LIMITS, {"log-driver": "journald"}, {}),
    ],
)
def test_the_variables_of_a_lost_controller_are_found_again(limits, options, variables):
    given = docker_settings.Sources({}, {}, ROOT, LIMITS, {})
    present = docker_settings.wanted(given._replace(log_options=limits, options=options))
    assert docker_variables.variables_of_role(present, given) == dict(variables, docker_daemon_options=options)


def test_a_secret_setting_of_a_lost_controller_stays_until_a_variable_sets_it(folder, monkeypatch):
    recorded(dict(MADE, files={str(folder / "daemon.json"): None}))
    present = {
        "data-root": ROOT,
        "log-driver": "json-file",
        "log-opts": LIMITS,
        "proxies": {"http-proxy": "http://ops:pw@proxy"},
    }
    service, _flags = engine_with(folder, monkeypatch, present, {}, kept_keys=docker_variables.secret_keys(present))
    assert docker_settings.wanted(service.sources()) == present
    service.params["options"] = {"proxies": {}}
    assert docker_settings.wanted(service.sources())["proxies"] == {}


@pytest.mark.parametrize("options, mode", [({"mtu": 1400}, 0o644), ({"log-opts": {"splunk-token": "abc"}}, 0o600)])
def test_only_root_reads_a_secret_in_daemon_json_and_that_restarts_nothing(folder, monkeypatch, options, mode):
    recorded(dict(MADE, files={str(folder / "daemon.json"): None}))
    service, _flags = engine_with(folder, monkeypatch, options, options)
    (folder / "daemon.json").chmod(0o644)
    [item] = service.settings_files(options)
    files = docker_service.Files(types.SimpleNamespace(check_mode=False), pytest.fail)
    files.file(dict(item, owner=str(folder.stat().st_uid), group=str(folder.stat().st_gid)))
    assert (folder / "daemon.json").stat().st_mode & 0o777 == mode and item["mode"] == "0644"


@pytest.mark.parametrize("had_file", [False, True])
@pytest.mark.parametrize("options", [{"labels": ["a=1"]}, {"log-opts": {"splunk-token": "abc"}}])
def test_an_adopted_engine_is_not_restarted_again_after_its_settings_are_written(
    folder, monkeypatch, had_file, options
):
    path = folder / "daemon.json"
    recorded(dict(BY_HAND, files={str(path): None}))
    service, _flags = engine_with(folder, monkeypatch, {}, options)
    path.chmod(0o644)
    if not had_file:
        path.unlink()
    monkeypatch.setattr(
        docker_service, "attributes_of", lambda _path: {"mode": path.stat().st_mode & 0o777, "uid": 0, "gid": 0}
    )
    [item] = service.settings_files(options)
    files = docker_service.Files(types.SimpleNamespace(check_mode=False), lambda: None)
    files.file(dict(item, owner=str(folder.stat().st_uid), group=str(folder.stat().st_gid)))
    assert service.settings_files(options) == [item]


def test_the_proxy_of_a_lost_controller_gives_the_same_drop_in(plugin):
    hostvars = {"n1": {"clusterctl_node": {"address": "10.0.0.1", "subnet": "10.0.0.0/24"}}}
    for env in (
        {"http_proxy": "http://proxy:3128/%20"},
        {"https_proxy": "http://proxy", "no_proxy": "a.example,b.example"},
    ):
        assert (
            docker_variables.proxy_variables(
                "\n".join(plugin("filter", "clusterctl_docker").docker_proxy(hostvars, "n1", env))
            )
            == env
        )


def test_units_are_wanted_as_they_were_found():
    units = [{"name": "docker.socket", "enabled": True}, {"name": "docker.service", "enabled": True}]
    found = {
        "units": {
            "docker.socket": {"active": False, "enabled": False},
            "docker.service": {"active": True, "enabled": False},
        }
    }
    assert docker_found.as_found(units, {}) == units
    assert docker_found.as_found(units, found) == [{"name": "docker.service", "enabled": None}]


@pytest.mark.parametrize("version, findings", [("20.10.24+dfsg1", 0), ("26.1.5", 1)])
def test_an_old_engine_does_not_list_no_new_privileges(version, findings):
    assert (
        len(
            docker_in_effect.settings_findings(
                {"ServerVersion": version, "DockerRootDir": ROOT}, {"no-new-privileges": True}, ROOT
            )
        )
        == findings
    )


@pytest.mark.parametrize(
    "entry, given, stays, volumes, deleted",
    [
        (BY_HAND, {"adopted": True}, True, {"pgdata"}, []),
        (BY_HAND, {}, True, {"pgdata"}, []),
        (BY_HAND, {"adopted": True, "existing": "wipe"}, False, set(), ["later", "older", "pgdata"]),
        (dict(BY_HAND, ended=True), {"adopted": True, "existing": "wipe"}, False, set(), ["later", "older", "pgdata"]),
        (MADE, {"adopted": True}, True, {"older"}, []),
        (MADE, {}, False, {"older"}, ["later", "pgdata"]),
        (MADE, {"adopted": True, "existing": "wipe"}, False, {"older"}, ["later", "pgdata"]),
    ],
)
def test_a_decommission_ends_the_membership_and_deletes_what_the_survey_says(
    plugin, entry, given, stays, volumes, deleted
):
    recorded(entry)
    params = {
        "order": "j1",
        "controller": "c1",
        "undo": False,
        "existing": "",
        "level": "state",
        "services": ["docker", "swarm"],
        "returning": False,
        **given,
    }
    answers = {
        "/containers/json": [],
        "/volumes": {"Volumes": [{"Name": name, "Driver": "local"} for name in ("pgdata", "older", "later")]},
    }
    engine = types.SimpleNamespace(get=lambda path, *_: answers[path])
    assert (
        plugin("modules", "docker_contents").contents(engine, ROOT, "adopted" in given, "existing" in given)["volumes"]
        == deleted
    )
    found = base_ownership.Ownership(types.SimpleNamespace(params=params)).begin_cleanup()
    assert (found["spared"], found["stays_in_swarm"], found.get("engine_stays", False)) == ([], False, stays)
    assert record.spared("volumes") == volumes and record.Before().keeps_engine_settings() == stays


@pytest.mark.parametrize("existing", ["refuse", "keep"])
def test_an_adopted_node_that_was_removed_as_dead_keeps_its_volumes_when_it_returns(existing):
    recorded(dict(BY_HAND, controller="c1"))
    params = {
        "order": "j2",
        "controller": "c1",
        "undo": False,
        "existing": existing,
        "level": "state",
        "services": ["docker", "swarm"],
        "returning": True,
    }
    assert base_ownership.Ownership(types.SimpleNamespace(params=params)).begin_cleanup()["engine_stays"]


def test_the_note_is_rewritten_only_when_it_differs(folder):
    notes.leave_note({"name": "n1"})
    first = os.stat(folder / "note.json")
    notes.leave_note({"name": "n1"})
    notes.leave_note({})
    assert os.stat(folder / "note.json").st_ino == first.st_ino and first.st_mode & 0o777 == 0o600
    notes.leave_note({"name": "n2"})
    assert notes.claimed_note()["name"] == "n2"


@pytest.mark.parametrize(
    "text, claim",
    [
        ("[1", {}),
        ('{"name": 7, "labels": {"a": "b"}, "other": 1}', {"labels": {"a": "b"}}),
        pytest.param(json.dumps({"name": "n1", "vars": {"a": "x" * 20000}}), {"name": "n1"}, id="long"),
    ],
)
def test_a_bad_note_does_not_spoil_the_report(folder, text, claim):
    (folder / "note.json").write_text(text)
    assert notes.claimed_note() == claim


@pytest.mark.parametrize(
    "manager, cluster_vars, found", [(True, {"etcd_provider": "external"}, ["etcd", "swarm"]), (False, {}, ["swarm"])]
)
def test_only_a_manager_speaks_for_the_services_of_managers(plugin, manager, cluster_vars, found):
    report = plugin("filter", "clusterctl_description").clusterctl_description(
        {
            "clusterctl_hardware": {"host_name": "n1"},
            "clusterctl_services": ["etcd", "swarm", "other"],
            "clusterctl_description_etcd": {
                "of_managers": True,
                "found": ["etcd"],
                "cluster_vars": {"etcd_provider": "external"},
                "remarks": ["r"],
            },
            "clusterctl_description_swarm": {"found": ["swarm"], "swarm": {"manager": manager}},
        }
    )
    assert (report["cluster_vars"], report["found"], report["remarks"]) == (
        cluster_vars,
        found,
        ["r"],
    ) and "of_managers" not in report


@pytest.mark.parametrize(
    "state, cluster_id, role, words",
    [
        ("active", "other", "manager", "swarm is c1 now instead of other"),
        ("active", "c1", "worker", "role is manager now"),
        ("locked", "c1", "manager", "unlock"),
    ],
)
def test_a_node_that_has_changed_since_it_was_described_is_not_adopted(
    plugin, monkeypatch, state, cluster_id, role, words
):
    module = plugin("modules", "swarm_adoption")
    monkeypatch.setattr(
        module,
        "engine_info",
        lambda: {"Swarm": {"LocalNodeState": state, "ControlAvailable": True, "Cluster": {"ID": "c1"}}},
    )
    with pytest.raises(module.Problem, match=words):
        module.confirm(types.SimpleNamespace(params={"cluster_id": cluster_id, "node_id": "", "role": role}))


def test_a_node_behind_a_router_has_not_moved(plugin):
    moved, here = plugin("filter", "clusterctl_swarm").swarm_moved, {"state": "active", "addr": "203.0.113.5"}
    node = {"interfaces": {"eth0": [{"address": "10.0.0.5"}]}}
    assert moved(here, node) and not moved(here, dict(node, adoption={"advertised": "203.0.113.5"}))


def test_the_addresses_of_an_operators_keepalived_are_read(plugin):
    text = (
        "vrrp_instance A {\n virtual_ipaddress {\n  # 10.0.0.1\n  10.0.0.100/24 dev eth0\n }\n}\nvrrp_instance B {"
        " virtual_ipaddress { 10.0.0.101 } }"
    )
    assert plugin("modules", "ucarp_adoption").keepalived_addresses(text) == ["10.0.0.100", "10.0.0.101"]


def test_the_tables_of_the_descriptions_agree_with_the_roles(top, plugin):
    defaults = {
        name: value
        for path in top.glob("roles/*/defaults/main.yml")
        for name, value in yaml.load(path.read_text(), yaml.CSafeLoader).items()
    }
    etcd, ucarp = plugin("modules", "etcd_describe"), plugin("modules", "ucarp_adoption")
    rows = (
        etcd.KEYS
        + etcd.PORTS
        + ucarp.SHARED[1:]
        + ucarp.OWN
        + plugin("modules", "ucp_describe").PORTS
        + plugin("modules", "volplugin_describe").SETTINGS
    )
    assert [row[0] for row in rows if defaults[row[0]] != row[-1]] == []
    debian = yaml.safe_load((top / "roles/docker/vars/Debian.yml").read_text())
    for edition, packages in plugin("modules", "docker_adoption").EDITIONS:
        assert packages == debian["docker_editions"].get(edition, {"packages": debian["docker_packages"]})["packages"]


@pytest.mark.parametrize("version, found", [("3.7.5", ["ucp"]), ("1.1.6", [])])
def test_ucp_is_described_by_its_containers(plugin, version, found):
    told = plugin("modules", "ucp_describe").describe(
        {
            "ucp-proxy": {"Image": "hub.example/mirantis/ucp-agent:" + version},
            "ucp-controller": {"Ports": [{"PrivatePort": 8080, "PublicPort": 8443}]},
        }
    )
    wanted = {
        "scheduler_provider": "ucp-swarm",
        "ucp_version": version,
        "ucp_controller_port": 8443,
        "ucp_image": "hub.example/mirantis/ucp",
    }
    assert (told["found"], told["versions"], told["cluster_vars"]) == (found, {"ucp": version}, wanted if found else {})


@pytest.mark.parametrize(
    "entry, settings, trusted, watched",
    [
        ({}, {"ucp_password": ""}, None, False),
        (BY_HAND, {"ucp_password": ""}, 1, True),
        (BY_HAND, {}, None, True),
        (MADE, {}, 1, False),
        (BY_HAND, {"own_certificate": True}, None, False),
    ],
)
def test_an_adopted_registry_never_gets_a_certificate_that_nobody_chose(entry, settings, trusted, watched):
    recorded(entry)
    node = types.SimpleNamespace(
        here=lambda: ["replica"],
        note={},
        web=lambda _replica: types.SimpleNamespace(seconds_left=lambda: trusted),
        s={"ucp_password": "pw", "host": "hub", "authority": "PEM", "own_certificate": False, **settings},
    )
    assert dtr_watch.is_only_watched(node) == watched


@pytest.mark.parametrize("given, changes", [(False, 0), (True, 1)])
def test_an_adopted_node_keeps_its_authority_and_login_for_the_registry(folder, given, changes):
    recorded(MADE)
    (folder / "certs/hub").mkdir(parents=True)
    (folder / "certs/hub/ca.crt").write_text("of the lost controller")
    (folder / ".docker").mkdir()
    (folder / ".docker/config.json").write_text('{"auths": {"hub": {"auth": "eDp5"}}}')
    (folder / "registry.json").write_text('{"address": "hub", "authority": true, "login": true}')
    client = registry_client.Client(
        types.SimpleNamespace(check_mode=True), True, str(folder / "certs"), str(folder / "registry.json"), str(folder)
    )
    client.converge({"address": "hub", "authority": "new", "username": "", "given_authority": given}, "")
    assert len(client.changes) == changes
