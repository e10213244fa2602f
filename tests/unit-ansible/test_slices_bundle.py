"""The edit of a container's OCI bundle, and the wrapper of runc that starts it."""

import json
import os
import subprocess
import sys

import jinja2
import pytest

from ansible.module_utils import slices_bundle

OWN, OTHER = "a" * 64, "b" * 64
IN_SYSTEMD, IN_CGROUPFS = f"workloads.slice:docker:{OWN}", f"/workloads.slice/{OWN}"


def make_bundle(folder, image, place=IN_SYSTEMD, hosts_of=OWN, score=0):
    """Returns the arguments with which containerd creates that container."""
    record = folder / "containers" / OWN / "config.v2.json"
    record.parent.mkdir(parents=True)
    record.write_text(json.dumps({"Config": {"Image": image}}))
    mounts = [{"source": "proc"}, {"source": f"{folder}/containers/{hosts_of}/hosts"}]
    (folder / "config.json").write_text(
        json.dumps({"process": {"oomScoreAdj": score}, "mounts": mounts, "linux": {"cgroupsPath": place}})
    )
    return [
        "--root",
        "/run/docker/runtime-runc/moby",
        "--systemd-cgroup",
        "create",
        "--bundle",
        str(folder),
        "--pid-file",
        "init.pid",
        OWN,
    ]


def place_and_score(folder):
    spec = json.loads((folder / "config.json").read_text())
    return spec["linux"]["cgroupsPath"], spec["process"]["oomScoreAdj"]


@pytest.fixture(autouse=True)
def privileged(monkeypatch):
    monkeypatch.setattr(slices_bundle, "may_lower_oom_score", lambda: True)


@pytest.mark.parametrize(
    "image",
    [
        "docker/ucp-controller:3.2.0",
        "mirantis/ucp-agent:3.8.11@sha256:0f",
        "docker.io/mirantis/dtr-nginx:2.9.27",
        "registry.mirantis.com/msr/dtr-api:2.10.0",
        "mirantis/ucp:3.8.11",
    ],
)
@pytest.mark.parametrize("place", [IN_SYSTEMD, IN_CGROUPFS])
def test_a_container_of_the_vendor_gets_its_own_slice_and_a_lower_oom_score(tmp_path, image, place):
    slices_bundle.edit_bundle(make_bundle(tmp_path, image, place))
    assert place_and_score(tmp_path) == (place.replace("workloads", "datacenter"), -250)


@pytest.mark.parametrize(
    "image, place",
    [
        ("postgres:17", IN_SYSTEMD),
        ("shop/ucp-exporter:1", IN_SYSTEMD),
        ("docker/dtrace:1", IN_SYSTEMD),
        ("mirantis/ucp-pause:3.8.11", f"kubepods-burstable.slice:docker:{OWN}"),
        ("mirantis/ucp-agent:3.8.11", f"system.slice:docker:{OWN}"),
    ],
)
def test_another_image_or_parent_leaves_the_bundle_as_it_is(tmp_path, image, place):
    slices_bundle.edit_bundle(make_bundle(tmp_path, image, place))
    assert place_and_score(tmp_path) == (place, 0)


def test_a_container_in_the_network_of_another_is_judged_by_its_own_image(tmp_path):
    slices_bundle.edit_bundle(make_bundle(tmp_path, "mirantis/ucp-proxy:3.8.11", hosts_of=OTHER))
    assert place_and_score(tmp_path)[0].startswith("datacenter.slice:")


@pytest.mark.parametrize("score, allowed", [(-999, True), (0, False)])
def test_a_score_that_is_set_or_cannot_be_lowered_stays(tmp_path, monkeypatch, score, allowed):
    monkeypatch.setattr(slices_bundle, "may_lower_oom_score", lambda: allowed)
    slices_bundle.edit_bundle(make_bundle(tmp_path, "mirantis/ucp-proxy:3.8.11", score=score))
    assert place_and_score(tmp_path) == (f"datacenter.slice:docker:{OWN}", score)


@pytest.mark.parametrize("python, slice_name", [(sys.executable, "datacenter"), ("/no/python", "workloads")])
def test_the_wrapper_runs_the_real_runc_whether_the_edit_works_or_not(top, tmp_path, python, slice_name):
    home, programs = tmp_path / "home", tmp_path / "bin"
    templates = jinja2.Environment()
    templates.filters["quote"] = str
    script = templates.from_string((top / "roles/slices/templates/runc.j2").read_text())
    for path, text in (
        (
            home / "runc",
            script.render(slices_home=home, slices_python=python, slices_usual_path=f"{programs}:/usr/bin:/bin"),
        ),
        (home / "edit_bundle", (top / "roles/slices/module_utils/slices_bundle.py").read_text()),
        (programs / "runc", '#!/bin/sh\nprintf "%s\\n" "$@"; cat; exit 7\n'),
    ):
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
    arguments = make_bundle(tmp_path, "mirantis/ucp-proxy:3.8.11")
    result = subprocess.run(
        ["runc", *arguments],
        env={"PATH": f"{home}:{os.defpath}"},
        input="input",
        capture_output=True,
        text=True,
        check=False,
    )
    assert (result.returncode, result.stdout.split(), result.stderr) == (7, arguments + ["input"], "")
    assert place_and_score(tmp_path)[0] == f"{slice_name}.slice:docker:{OWN}"
