"""The roles haproxy and distribution cope with systems and versions that the lab does not have."""

import json
import subprocess
import types

import pytest
import yaml


@pytest.mark.parametrize(
    "release, installed, enforce, boolean, codes",
    [
        ("8.10", "", "0", "0 0", ["haproxy_version"]),
        ("8.10", "2.8.14", "1", "1 1", []),
        ("8.10", "1.8.27", "0", "0 0", ["haproxy_version"]),
        ("9.4", "", "1", "0 0", ["haproxy_selinux"]),
        ("9.4", "", "0", "0 0", []),
        ("10.0", "3.0.5", "1", "1 1", []),
    ],
)
def test_an_old_haproxy_and_selinux_are_reported(
    plugin, monkeypatch, tmp_path, release, installed, enforce, boolean, codes
):
    module = plugin("modules", "haproxy_node")
    (tmp_path / "booleans").mkdir()
    (tmp_path / "booleans/haproxy_connect_any").write_text(boolean)
    (tmp_path / "enforce").write_text(enforce)
    monkeypatch.setattr(module, "SELINUX", str(tmp_path))
    monkeypatch.setattr(module, "PROGRAM", str(tmp_path / ("enforce" if installed else "none")))
    monkeypatch.setattr(module, "os_release", lambda: {"VERSION_ID": release})
    node = types.SimpleNamespace(run_command=lambda _: (0, f"HA-Proxy version {installed}-493ce0b 2020/11/06\n", ""))
    assert [problem["code"] for problem in module.obstacles(node)] == codes


def test_only_registry_3_is_told_to_put_the_bucket_into_the_path(top, tmp_path):
    own = {"bucket": "images", "regionendpoint": "http://store:8333"}
    cases = {
        "two": (2, own),
        "three": (3, own),
        "amazon": (3, {"bucket": "images"}),
        "chosen": (3, dict(own, forcepathstyle=False)),
    }
    hosts = {
        name: {"distribution_prepared": {"major": major}, "dtr_storage_settings": given}
        for name, (major, given) in cases.items()
    }
    (tmp_path / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts, "vars": {"ansible_connection": "local"}}}))
    task = {
        "ansible.builtin.debug": {
            "msg": "RESULT {{ inventory_hostname }} {{ distribution_s3.forcepathstyle | default('unset') }}."
        }
    }
    play = {
        "hosts": "all",
        "gather_facts": False,
        "vars_files": [str(top / "roles/distribution/vars/main.yml")],
        "tasks": [task],
    }
    (tmp_path / "play.yml").write_text(yaml.safe_dump([play]))
    said = subprocess.run(
        ["/usr/bin/ansible-playbook", "-i", "hosts.json", "play.yml"],
        cwd=tmp_path,
        env={"LANG": "C.UTF-8", "HOME": str(tmp_path)},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    assert [
        line for line in ("two unset", "three True", "amazon unset", "chosen False") if f"RESULT {line}." not in said
    ] == []
