"""--plan of commands that change something, what a plan says, and its exit codes."""

import json

from wanted import FOUR, events_since, last_event, records, write


def test_small_commands_plan_and_change_nothing(fleet):
    before, seq = records(fleet), last_event(fleet)
    for arguments, word in ((("node", "add", "n9", "--addr", "192.0.2.90"), "+ n9"), (("node", "rm", "w1"), "- w1"), (("node", "label", "w1", "rack=r3"), "labels.rack"),
                            (("node", "reject", "w1"), "acceptance"), (("node", "allocate", "w1", "--as", "spare"), "allocation"),
                            (("node", "accept", "w1", "--label", "zone=east"), "labels.zone"), (("node", "move", "w1", "192.0.2.91"), "addr"), (("global", "set", "x=1", "service_vip-"), "service_vip"),
                            (("global", "set", "--replace", "y=1"), "service_vip"), (("node", "rename", "w1", "w7"), "w7"),
                            (("cluster", "update", "--drift-policy", "never"), "never")):
        done = fleet.cli(*arguments, "--plan")
        assert done.returncode == 0 and word in done.stdout, (arguments, done.stdout, done.stderr)
    assert fleet.cli("node", "add", "n9", "--addr", "192.0.2.1", "--plan").returncode == 65, "an address that is taken"
    assert fleet.cli("node", "rm", "nobody", "--plan").returncode == 65
    assert records(fleet) == before and events_since(fleet, seq) == []


# Commands that change nothing that could be planned: they look, concern a job, a token, a mute or the controllers, prepare the machine they run on (some with
# --dry-run), or name another spelling.
PLANLESS = {"node ls", "node inspect", "node get", "node history", "job ls", "job inspect", "job logs", "job wait", "job cancel", "job pause", "cluster info", "global get",
            "notification ls", "notification test",
            "inventory export", "inventory import", "service ls", "revision ls", "manager ls", "plan", "status", "events", "ui", "version", "bug-report", "completion", "serve", "cluster init", "cluster join", "cluster leave", "cluster token",
            "backup", "restore", "config get", "config set", "context ls", "context set", "context rm", "context use",
            "bmc add", "bmc ls", "bmc update", "bmc rm", "bmc machines", "audit ls", "audit verify",
            "node disk", "workload ls", "workload ps", "health explain", "health mute", "health unmute", "health dismiss",
            *("controller " + verb for verb in ("ls", "enable", "token", "join", "step-down", "rm", "disable"))}


def commands(daemon, path=(), entry=None):
    entry = entry or json.loads(daemon.cli("__commands").stdout)
    if not entry["commands"]:
        return [(" ".join(path), daemon.cli(*path, "--help").stdout)]
    return [found for below in entry["commands"] for found in commands(daemon, path + (below["name"],), below)]


def test_every_command_that_changes_something_has_plan(daemon):
    found = dict(commands(daemon))
    assert len(found) > 40
    assert [name for name in sorted(found) if "--plan" not in found[name] and name not in PLANLESS] == []


def test_an_option_without_its_value_means_nothing_less_than_everything(fleet):
    before = records(fleet)
    for arguments in (("plan", "-f", ""), ("apply", "-f", "", "--yes"), ("node", "update", "-l", "", "--yes"), ("node", "drain", "-g", ""), ("node", "ls", "-l", "")):
        done = fleet.cli(*arguments)
        assert done.returncode == 64 and "is empty" in done.stderr, (arguments, done)
    assert records(fleet) == before


def test_exit_codes(daemon, tmp_path):
    path = write(daemon, FOUR)
    assert daemon.cli("plan", "-f", path).returncode == 2
    assert daemon.cli("plan", "-f", str(tmp_path / "none.yml")).returncode == 3
    assert daemon.cli("plan", "-f", path, "--to-revision", "1").returncode == 64
    assert daemon.cli("apply").returncode == 64
    assert daemon.cli("apply", "-f", path).returncode == 64
    assert daemon.cli("apply", "-f", path, "--plan").returncode == 0
    assert daemon.cli("plan", "-f", path, env={"CLUSTERCTL_SERVER": "unix:/nowhere"}).returncode == 69
    daemon.double.orders(check="fail:2")
    assert daemon.cli("apply", "-f", path, "--yes").returncode == 1
    daemon.double.orders()
    assert daemon.cli("plan").returncode == 2, "what is missing to what the records say"
    assert daemon.cli("apply", "-f", path, "--yes").returncode == 0
    assert daemon.cli("plan", "-f", path).returncode == 0 == daemon.cli("plan").returncode


def test_a_plan_says_order_quorum_and_where_there_is_no_way_back(daemon):
    text = daemon.cli("plan", "-f", write(daemon, FOUR)).stdout
    for words in ("order: managers one after the other", "first change: stage", "QUORUM", "TOLERATES", "service_vip: - → 192.0.2.100"):
        assert words in text, text
