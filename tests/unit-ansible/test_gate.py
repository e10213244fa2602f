"""The node's gate, with the real script in a temporary folder, and the shell plugin in a real Ansible."""

import concurrent.futures
import json
import os
import shlex
import shutil
import subprocess
import sys
import types

import pytest
import yaml
from ansible.module_utils import clusterctl_gate, clusterctl_machine
from python_file import load


class Node:
    def __init__(self, top, folder):
        self.folder, self.live, self.kept = folder, folder / "run/clusterctl-gate", folder / "lib/clusterctl-gate"
        self.live.parent.mkdir()
        self.salt = os.urandom(4).hex()  # The gate ends processes by their holder, and other tests run beside this one.
        for name in ("shell_plugins", "group_vars"):
            shutil.copytree(top / "playbooks" / name, folder / name)
        script = folder / "shell_plugins/gate.sh"
        # Older processes get a tenth of their time.
        script.write_text(
            script.read_text()
            .replace("=/run/", f"={folder}/run/")
            .replace("=/var/lib/", f"={folder}/lib/")
            .replace("-le 40", "-le 4")
        )
        self.plugin = load(folder / "shell_plugins/clusterctl_gate.py", "gate_" + self.salt)

    def words(self, gate):
        mode, term, holder, *rest = gate.split()
        return " ".join([mode, term, holder + self.salt, *rest])

    def command(self, gate, command):
        return self.plugin.gate_command(self.words(gate)) + " " + command

    def passes(self, gate, shell="/bin/sh"):
        done = subprocess.run(
            self.command(gate, "echo done").replace("/bin/sh", shell),
            shell=True,
            input="",
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.stdout == "done\n" or json.loads(done.stdout)["code"] == "other_controller", done
        return done.returncode == 0

    def start(self, gate, script):
        process = subprocess.Popen(
            "exec env " + self.command(gate, "sh -c " + shlex.quote(script)), shell=True, stdout=subprocess.PIPE
        )
        assert process.stdout.readline() == b"ready\n"
        return process


@pytest.fixture
def node(top, tmp_path):
    return Node(top, tmp_path)


# Each step is "MODE TERM HOLDER CONTROLLER ASKED" after + if it passes and - if not, or an event.
STORIES = {
    "a lower term": "+claim 1 a A 0, +claim 2 b A 0, -claim 1 a A 0, -ask 1 a A 0, -claim 1 a A 500, +claim 2 b A 0",
    "an equal term": "+claim 5 a A 0, -claim 5 b A 0, -claim 5 c B 0, +claim 5 a A 0",
    "asking takes nothing": "+claim 1 a A 0, +ask 2 b A 0, +claim 1 a A 0",
    "an adoption": (
        "+claim 1 a A 100, +claim 200 b B 0, -claim 1 a A 0, -claim 1 a A 100, -claim 2 c A 0, +claim 300 d A 0"
    ),
    "a takeover in another cluster": "+claim 1 a A 100, -claim 2 b B 0",
    "a commission by a stranger": (
        "+claim 900 a A 100, +claim 1 b B 50, -claim 900 a A 0, -claim 900 a A 100, +claim 1 b B 0, +claim 900 a A 901"
    ),
    "two commissions at once": "+claim 1 a A 101, +claim 1 b B 100, -claim 1 a A 101",
    "a decommission": "+claim 900 b A 0, release, -claim 1 a A 0, +claim 1 c B 0",
}


@pytest.mark.parametrize("shell", ["/bin/sh", "/bin/bash --posix"])
@pytest.mark.parametrize("story", STORIES)
def test_the_rule_is_the_same_on_a_node_and_in_the_stand_in(top, node, story, shell):
    hosts = {}
    double = load(top / "tests/doubles/gate_double.py", "gate_double").Gates(
        types.SimpleNamespace(hosts=hosts), types.SimpleNamespace(folder=node.folder, terms=True)
    )
    for step in STORIES[story].split(", "):
        if step == "release":
            shutil.rmtree(node.kept)
            double.release("n")
            continue
        hosts["n"] = {"clusterctl_gate": step[1:]}
        assert [node.passes(step[1:], shell), not double.refusal("n")] == [step[0] == "+"] * 2, step


def test_asking_leaves_no_trace(node):
    assert node.passes("ask 1 a A 100") and not node.live.exists() and not node.kept.exists()


def test_the_term_survives_a_reboot_and_is_reported_until_a_cleanup(node, monkeypatch):
    monkeypatch.setattr(clusterctl_gate, "LIVE", str(node.live))
    monkeypatch.setattr(clusterctl_gate, "KEPT", str(node.kept))
    assert node.passes("claim 7 b A 100")
    shutil.rmtree(node.live)
    assert not node.passes("claim 6 a A 0") and clusterctl_gate.term_to_beat() == 100
    clusterctl_gate.release()
    assert clusterctl_gate.term_to_beat() == 0 and node.passes("claim 1 c B 0")


def test_a_disk_that_takes_nothing_blocks_no_repair_and_admits_no_older_term(node):
    node.kept.parent.write_text("")
    assert node.passes("claim 2 b A 0") and node.passes("claim 2 b A 0") and not node.passes("claim 1 a A 0")


@pytest.mark.parametrize("text", ["", "\0\0\0", "x y z\n", "5 a A\n"])
def test_a_damaged_gate_is_made_anew(node, text):
    node.kept.mkdir(parents=True)
    (node.kept / "term").write_text(text)
    assert node.passes("claim 2 b A 0") and not node.passes("claim 1 a A 0")


def test_no_command_of_a_newer_term_runs_before_the_older_processes_have_ended(node):
    with node.start("claim 1 a A 0", "echo ready; exec sleep 600") as old, node.start(
        "ask 1 a A 0", "echo ready; exec sleep 600"
    ) as looking:
        assert node.passes("claim 1 a A 0") and old.poll() is None
        command = node.command("claim 2 b A 0", f"cat /proc/{old.pid}/cmdline")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            seen = list(
                pool.map(
                    lambda _: subprocess.run(command, shell=True, capture_output=True, check=False).stdout, range(3)
                )
            )
        assert seen == [b""] * 3 and old.wait() == -15 and looking.poll() is None
        looking.kill()


def test_a_session_ends_by_itself_when_another_term_is_admitted(top, node):
    server = (
        top / "playbooks/plugins/lib/clusterctl_bundle/node_main.py"
    ).read_text() + f"\nGATE = '{node.live}/term'\nIDLE_SECONDS = 600\nserve()"
    with subprocess.Popen(
        node.command("claim 1 a A 0", shlex.join([sys.executable, "-c", server])),
        shell=True,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as session:
        assert session.stdout.readline()
        (node.live / "term").write_text("2 b A 0 -\n")
        assert session.wait(60) == 0


def play(top, node, gates, tasks):
    """Runs the tasks on one host for each of the gates, and on a host that has none."""
    hosts = {name: {"clusterctl_gate": node.words(gate)} for name, gate in gates.items()}
    inventory = {
        "all": {
            "vars": {"ansible_connection": "local", "ansible_python_interpreter": sys.executable},
            "hosts": {"by-hand": {}},
            "children": {"clusterctl_gated": {"hosts": hosts}},
        }
    }
    (node.folder / "inventory.json").write_text(json.dumps(inventory))
    (node.folder / "play.yml").write_text(json.dumps([{"hosts": "all", "tasks": tasks}]))
    return subprocess.run(
        ["ansible-playbook", "-i", node.folder / "inventory.json", node.folder / "play.yml"],
        stdin=subprocess.DEVNULL,
        text=True,
        env=dict(os.environ, ANSIBLE_CONFIG=str(top / "ansible.cfg"), LANG="C.UTF-8"),
        capture_output=True,
        check=False,
    )


def test_ansible_passes_the_gate_of_the_machine_on_which_a_task_runs(top, node):
    assert node.passes("claim 2 b A 0")
    tasks = [
        {"command": f"touch {node.folder}/{{{{ inventory_hostname }}}}.1"},
        {"command": f"touch {node.folder}/{{{{ inventory_hostname }}}}.2", "delegate_to": "old"},
    ]
    done = play(top, node, {"old": "claim 1 a A 0", "new": "claim 2 b A 0"}, tasks)
    assert sorted(path.name for path in node.folder.glob("*.[12]")) == ["by-hand.1", "new.1"], done
    assert done.stdout.count('"msg": "the machine serves another controller') == 3


def test_the_last_step_of_a_cleanup_leaves_the_node_released(top, node):
    last = yaml.safe_load((top / "playbooks/cleanup.yml").read_text())[0]["tasks"][-1]
    assert node.passes("claim 2 b A 0")
    shutil.rmtree(node.kept)
    done = play(top, node, {"left": "claim 2 b A 0"}, [{"command": "true", "vars": last.get("vars", {})}])
    assert done.returncode == 0 and not node.kept.exists(), done


def test_the_etcd_of_the_controllers_is_no_service_of_the_node(tmp_path, monkeypatch):
    (tmp_path / "group").mkdir()
    (tmp_path / "group/member.json").touch()
    others = [(2, ["/usr/bin/etcd", "--data-dir=/srv/group/etcd"]), (3, ["etcd"])]
    monkeypatch.setattr(
        clusterctl_machine,
        "processes",
        lambda: [(1, ["etcd", f"--data-dir={tmp_path}/group/etcd"]), *others, (4, ["sh"])],
    )
    assert clusterctl_machine.etcd_processes() == others
