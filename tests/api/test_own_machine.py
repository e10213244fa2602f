"""A job reboots the machine of its own controller last, and goes on afterwards."""

import contextlib
import re
import subprocess

import pytest

import group
from conftest import add_fleet
from harness import BINARY
from terminal import InTerminal
from test_maintenance import in_service, out_of_service
from test_site_steps import give_steps
from working import do, rebooted, said, stages_run

BIND = 'mount --bind "$1" "$2" && shift 2 && exec "$@"'

pytestmark = pytest.mark.skipif(
    subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False).returncode != 0,
    reason="a mount namespace gives the daemon its own boot id or machine id, and needs root",
)


def pretend(daemon, path, text):
    """From its next start on, the daemon reads this text from that file."""
    file = daemon.directory / text
    file.write_text(text + "\n")
    daemon.wrapper = ["unshare", "--mount", "sh", "-c", BIND, "sh", str(file), path]


@pytest.fixture(name="hosting")
def cluster_whose_controller_runs_on_m1(cluster):
    cluster.send("PATCH", "/v1/nodes/m1", {"spec": {"labels": {"controller-host": "true"}}}).ok()
    return cluster


def cut_power_in_own_reboot(daemon, job, boot_id=None):
    daemon.double.wait_gate("go")
    assert daemon.job(job["id"])["state"] == "running"
    daemon.power_cut()
    if boot_id:
        pretend(daemon, "/proc/sys/kernel/random/boot_id", boot_id)
    return daemon.start().wait(job["id"])


def test_a_reboot_of_all_takes_the_controllers_machine_last_and_goes_on_after_its_boot(hosting):
    plan = said(hosting.cli("node", "reboot", "--all", "--plan"))
    assert (
        "m1 runs this controller and goes last; clusterctl is away during its reboot, and the job goes on after it"
        in plan
    )
    hosting.double.orders(availability="runs:m1:web", reboot="boots:m1:go")
    job = cut_power_in_own_reboot(hosting, hosting.submit("reboot", all=True), "another-boot")
    assert job["state"] == "succeeded" and rebooted(hosting) == ["m2", "m3", "w1", "m1"], job
    assert stages_run(job)[-6:] == ["reboot", "boot", "verify", "takeback", "restore", "rebalance"]
    assert "the controller's machine has restarted" in hosting.get("/v1/events?limit=1000").body
    in_service(hosting, "m1")


def test_the_plan_on_a_terminal_lists_the_controllers_machine_last(hosting):
    terminal = InTerminal(
        [str(BINARY), "--server", f"unix:{hosting.socket}", "node", "reboot", "--all", "--plan"], hosting.environment()
    )
    with contextlib.closing(terminal):
        assert terminal.end() == 0
    assert re.findall(r"^  \d\. (.*?)(?: in |:)", terminal.said, re.M) == ["m2, m3", "w1", "m1"]


def test_a_patch_goes_on_after_the_boot_too(hosting):
    hosting.double.orders(**{"*": "updates:m1:linux-image"}, reboot="boots:m1:go")
    job = cut_power_in_own_reboot(hosting, hosting.submit("patch", nodes=["m1"]), "another-boot")
    assert job["state"] == "succeeded" and stages_run(job)[-5:] == [
        "reboot",
        "boot",
        "verify",
        "takeback",
        "restore",
    ], job
    in_service(hosting, "m1")


def test_the_steps_of_the_site_return_the_controllers_machine_after_its_boot(hosting):
    give_steps(hosting).double.orders(reboot="boots:m1:go")
    job = cut_power_in_own_reboot(hosting, hosting.submit("reboot", nodes=["m1"]), "another-boot")
    assert job["state"] == "succeeded" and stages_run(job)[-2:] == ["restore", "after-return"], job


def test_a_run_that_dies_without_a_new_boot_does_not_pass_for_a_reboot(hosting):
    hosting.double.orders(reboot="gate:go")
    job = cut_power_in_own_reboot(hosting, hosting.submit("reboot", nodes=["m1"]))
    assert job["state"] == "interrupted" and "boot" not in stages_run(job)
    out_of_service(hosting, "m1")


def test_ansible_keeps_its_files_in_the_runs_folder_if_the_home_has_none(cluster):
    cluster.config["ansible"]["env"]["HOME"] = str(cluster.directory)
    do(cluster.restart(), "verify", "w1")
    assert cluster.double.calls("verify")[-1]["env"]["ANSIBLE_HOME"].startswith(str(cluster.state_dir))


@pytest.mark.full
@pytest.mark.parametrize("cloned", [False, True], ids=["distinct", "cloned"])
def test_three_controllers_reboot_their_machines_and_the_leader_steps_down_before_its_own(cloned):
    machine_ids = {f"m{number}": f"{1 if cloned else number:032x}" for number in (1, 2, 3)}
    with group.prepared(lease_seconds=9) as three:
        for controller, machine_id in zip(three.controllers, machine_ids.values()):
            pretend(controller, "/etc/machine-id", machine_id)
        add_fleet(three.start())
        three.commission("m1", "m2", "m3", "w1")
        three.double.orders(hardware={name: {"machine_id": machine_id} for name, machine_id in machine_ids.items()})
        do(three, "verify")
        assert three.leader().name == "c1"
        job = three.wait(three.submit("reboot", all=True)["id"], "succeeded", seconds=240)
        assert rebooted(three) == (["w1", "m2", "m3", "m1"] if cloned else ["m2", "m3", "w1", "m1"])
        last = [stage["run"] for stage in job["stages"] if stage["name"] == "reboot"][-1]
        (ordered_by,) = (call for call in three.double.calls("reboot") if call["env"]["CLUSTERCTL_RUN_ID"] == last)
        assert (
            ordered_by["env"]["CLUSTERCTL_RUN_DIR"].startswith(str(three.first.directory)) == cloned
        ), "clones cannot tell whose machine it is"
        for name in machine_ids:
            in_service(three, name)
