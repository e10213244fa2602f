"""--plan shows and does nothing: every command that has it, by the recorded help of all commands."""

import pathlib
import re

import pytest

from hardware import UcsManager, add_bmc, blades
from volume_backups import leave_backup_of_db

GOLDEN = pathlib.Path(__file__).parent / "golden"
FILE = "all:\n  hosts:\n    n9: {ansible_host: 192.0.2.99}\n"
COMMANDS = {
    "apply": "-f {file}", "cluster backup": "m1", "cluster backups": "expire --keep 1",
    "cluster update": "--max-unavailable 2", "discover": "--controller-key 127.0.0.1:1", "global set": "mtu=9000", "inventory import": "{file}",
    "job resume": "{failed}", "job retry": "{failed}", "node accept": "pending", "node activate": "w1", "node add": "n9 --addr 192.0.2.99",
    "node allocate": "n1 --as spare", "node check": "n1", "node commission": "n1", "node confirm-hardware": "n1", "node decommission": "w1",
    "node demote": "m3", "node drain": "w1", "node forget-hostkey": "w1", "node label": "w1 rack=r1", "node maintenance": "enter w1",
    "node move": "n1 192.0.2.98", "node pause": "w1", "node promote": "w1", "node reboot": "w1", "node reject": "pending", "node rename": "n1 n9",
    "node replace": "w1 --with n1", "node rm": "n1", "node update": "w1", "node verify": "m[1-3] w1",
    "cluster rotate": "ssh-key", "node patch": "--all",
    "docker-context": "--user ann", "cluster patch-policy": "--days sun --window 02:00-05:00 --time-zone UTC",
    "node unlock": "m1 --var swarm_unlock_key=SWMKEY-1-x", "service upgrade": "docker --version 26.1",
    "cluster adopt": "m1", "cluster backup-policy": "--every 1d", "cluster recover": "--from m1", "node release-address": "m1",
    "bmc scan": "", "node power": "cycle w1", "node locate": "w1", "workload rebalance": "", "node release": "w1",
    "node prune": "w1", "cluster shutdown": "", "cluster start": "", "workload move": "db --from w1 --to m1",
    "workload pin": "db --to w1", "workload start-empty": "db", "workload restore": "db --to w1",
}


@pytest.fixture
def site(cluster):
    cluster.add("n1", "service-worker")
    cluster.add("pending", "service-worker", acceptance="pending")
    cluster.double.orders(site="fail:2")
    cluster.failed = cluster.commission("n1", state="failed")["id"]
    cluster.double.orders()
    with UcsManager(blades("w1")) as ucs:
        add_bmc(cluster, ucs)
        yield cluster


def everything(daemon):
    return [daemon.get(path).body for path in ("/v1/nodes", "/v1/jobs", "/v1/globals", "/v1/cluster", "/v1/plans", "/v1/revisions", "/v1/events?since=1")]


def test_what_is_only_shown_is_not_done(site):
    have = {path.stem for path in GOLDEN.glob("*.txt") if re.search(r"^  (\S+, )*--plan\b", path.read_text().split("\n$ ")[0], re.M)}
    assert have == {name.replace(" ", "-") for name in COMMANDS}
    file = site.directory / "hosts.yml"
    file.write_text(FILE)
    leave_backup_of_db(site)
    before, calls = everything(site), len(site.double.calls())
    for name, arguments in COMMANDS.items():
        done = site.cli(*name.split(), *arguments.format(file=file, failed=site.failed).split(), "--plan")
        nothing_to_do = name in ("node confirm-hardware", "cluster recover", "node release-address", "cluster start")
        assert done.returncode == (65 if nothing_to_do else 0), (name, done)
        assert everything(site) == before, name
    assert set(site.double.playbooks()[calls:]) <= {"assess"}
