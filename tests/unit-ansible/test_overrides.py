"""A setting is judged as it is in effect, wherever on the machine it is overridden."""

import types

import pytest
from ansible.module_utils import clusterctl_dockerd, clusterctl_overrides, docker_forwarding, docker_overridden

OWN = "# Written by clusterctl.\n[Service]\n"
PROXY = "http://me:secret%40@proxy:3128"


@pytest.fixture(name="machine")
def machine_with_units(tmp_path, monkeypatch):
    def write(name, text):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text.replace("TOP", str(tmp_path)))

    def said(findings):
        assert "secret" not in str(findings) and all(one["fault"] and one["hint"] for one in findings)
        return [one["message"].replace(str(tmp_path) + "/", "") for one in findings]

    folders = tuple(str(tmp_path / name) for name in ("etc", "run", "lib"))
    monkeypatch.setattr(clusterctl_overrides, "FOLDERS", folders)
    monkeypatch.setattr(clusterctl_dockerd, "UNIT_FOLDERS", folders)
    write("lib/docker.service", "[Service]\nEnvironmentFile=-TOP/default\nExecStart=dockerd $DOCKER_OPTS\n")
    write(
        "etc/docker.service.d/clusterctl-proxy.conf",
        OWN
        + "".join(
            'Environment="%s=%s"\n' % (name, PROXY.replace("%", "%%")) for name in ("https_proxy", "HTTPS_PROXY")
        ),
    )
    write(
        "etc/clusterctl-registry.service",
        OWN + "User=registry\nLimitNOFILE=1\nExecStart=registry serve /etc/ours/config.yml\n",
    )
    return types.SimpleNamespace(write=write, said=said, unit=lambda name: clusterctl_overrides.Unit(name, "0"))


@pytest.mark.parametrize(
    "path, text, source",
    [
        (
            "etc/docker.service.d/http-proxy.conf",
            'Environment="A=b" \\\n "HTTPS_PROXY=http://secret"',
            "etc/docker.service.d/http-proxy.conf",
        ),
        ("lib/docker.service.d/vendor.conf", "Environment=HTTPS_PROXY=old", "lib/docker.service.d/vendor.conf"),
        ("run/service.d/site.conf", "Environment=HTTPS_PROXY=old", "run/service.d/site.conf"),
        ("etc/docker.service.d/override.conf", "Environment=", "etc/docker.service.d/override.conf"),
        ("etc/docker.service.d/a.conf", "UnsetEnvironment=HTTPS_PROXY https_proxy", "etc/docker.service.d/a.conf"),
        ("default", 'HTTPS_PROXY="old"', "default"),
        ("default", 'DOCKER_OPTS="--https-proxy old"', "the flag --https-proxy in default"),
        (
            "etc/docker.service.d/a.conf",
            "ExecStart=\nExecStart=dockerd --https-proxy=old",
            "the flag --https-proxy in etc/docker.service.d/a.conf",
        ),
        ("etc/docker.service.d/10-proxy.conf", "Environment=HTTPS_PROXY=old", None),
        ("etc/docker.service.d/x.conf", "Environment=https_proxy=old", None),
        ("etc/docker.service.d/x.conf", "#Environment=HTTPS_PROXY=old", None),
        ("default", "export HTTPS_PROXY=old", None),
        ("default", "HTTPS_PROXY=" + PROXY, None),
        ("default", "HTTP_PROXY=theirs", None),
    ],
)
def test_what_beats_the_proxy_of_env_is_named(machine, path, text, source):
    machine.write(path, text + "\n")
    found = docker_overridden.proxy_findings(machine.unit("docker.service"), {}, {}, {})
    assert machine.said(found) == (["https_proxy of env is overridden by " + source] if source else [])


def test_a_proxy_in_daemon_json_is_named_unless_a_variable_has_put_it_there(machine):
    unit, settings = machine.unit("docker.service"), {"proxies": {"https-proxy": "old"}}
    assert machine.said(docker_overridden.proxy_findings(unit, settings, {}, {})) == [
        "https_proxy of env is overridden by proxies in /etc/docker/daemon.json"
    ]
    assert not docker_overridden.proxy_findings(unit, settings, settings, {"HttpsProxy": "old"})


def test_an_engine_that_still_runs_with_another_proxy_is_named(machine):
    unit = machine.unit("docker.service")
    assert not docker_overridden.proxy_findings(unit, {}, {}, {"HttpsProxy": "http://xxxxx:xxxxx@proxy:3128"})
    assert machine.said(docker_overridden.proxy_findings(unit, {}, {}, {"HttpsProxy": "old"})) == [
        "https_proxy of env is not in effect in the running process"
    ]


def test_a_flag_that_beats_a_chosen_log_limit_is_named(machine):
    machine.write("default", "DOCKER_OPTS=--log-opt max-size=1g\n")
    found = [
        docker_overridden.log_findings(machine.unit("docker.service"), {"max-size": size, "max-file": "3"})
        for size in ("50m", "1g", "11m")
    ]
    assert list(map(machine.said, found)) == [
        [],
        [],
        ["docker_log_max_size is overridden by the flag --log-opt in default"],
    ]


@pytest.mark.parametrize(
    "text, what",
    [
        ("ExecStart=\nExecStart=registry serve /etc/theirs.yml", "the file /etc/ours/config.yml of"),
        ("User=root", "User of"),
        ("Environment=REGISTRY_HTTP_ADDR=:1", "the setting that REGISTRY_HTTP_ADDR replaces in"),
        ("ExecStart=\nExecStart=nice registry serve /etc/ours/config.yml", None),
        ("LimitNOFILE=2\nEnvironment=REGISTRY_LOG_LEVEL=debug", None),
    ],
)
@pytest.mark.parametrize("path", ["etc/clusterctl-registry.service.d/a.conf", "run/clusterctl-.service.d/a.conf"])
def test_a_drop_in_that_changes_one_of_our_units_is_named(machine, path, text, what):
    machine.write(path, "[Service]\n%s\n" % text)
    found = machine.unit("clusterctl-registry.service").findings("REGISTRY_HTTP_ADDR")
    assert machine.said(found) == (
        ["%s clusterctl-registry.service is overridden by %s" % (what, path)] if what else []
    )


def test_a_process_that_was_started_with_another_file_is_named(machine):
    unit = machine.unit("clusterctl-registry.service")
    unit.words = ["registry", "serve", "/etc/theirs.yml"]
    assert machine.said(unit.findings()) == [
        "the file /etc/ours/config.yml of clusterctl-registry.service is not in effect in the running process"
    ]


def test_a_sysctl_file_that_comes_after_ours_is_named(machine, tmp_path, monkeypatch):
    monkeypatch.setattr(
        docker_forwarding, "SYSCTL_FILES", ("", str(tmp_path / "etc/*.conf"), str(tmp_path / "lib/*.conf"))
    )
    for name in ("etc/99-cis.conf", "etc/zz-hardening.conf", "lib/zzz.conf"):
        machine.write(name, "net.ipv4.ip_forward = 0\n")
    machine.write("etc/zzz.conf", "")
    assert machine.said(docker_forwarding.later_files()) == [
        "net.ipv4.ip_forward is overridden by etc/zz-hardening.conf"
    ]
