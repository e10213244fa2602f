"""From bare machines to a cluster by `discover`, with real SSH. In order: every test builds on the one before.

node1 is the controller and one of the three managers. node2 wants a password, also for sudo. node3 is fresh from
Debian's installer: it has neither sudo nor Python. node4 has Debian 13, and serves the other ways to log in. The
administrator is ops, and root can log in only where a test allows it.
"""

import json
import re
import subprocess
import sys

import pytest

import product
from dmi import dmi
from test_join import install

sys.path.insert(0, str(product.ROOT / "tests/api"))
from terminal import InTerminal  # pylint: disable=wrong-import-position,wrong-import-order

pytestmark = pytest.mark.full

lab = product.running_lab("discover", 4, "bookworm bookworm bookworm trixie")
PASSWORD, ROOT_PASSWORD = "ops's pass $word", "root-password"
UNDO = "userdel -r clusterctl; rm /etc/sudoers.d/clusterctl-clusterctl"


def configure_sshd(lab, node, *lines):
    """sshd reads this file before the lab's own, and a restart has ended when it listens."""
    lab.feed(
        node,
        "cat >/etc/ssh/sshd_config.d/00-test.conf; systemctl reset-failed ssh; systemctl restart ssh",
        "\n".join([*lines, ""]).encode(),
    )


@pytest.fixture(scope="module", name="site")
def bare_machines(lab):
    install(lab, "node1", "ansible-core", "openssh-client")
    archive = subprocess.check_output(["tar", "-C", product.ROOT, "-c", "playbooks", "roles", "ansible.cfg"])
    lab.feed("node1", "mkdir -p /usr/share/clusterctl && tar -C /usr/share/clusterctl -x --no-same-owner", archive)
    key = lab.sh(
        "node1",
        (
            "runuser -u ops -- ssh-keygen -q -t ed25519 -N '' -f /home/ops/.ssh/id_ed25519; cat"
            " /home/ops/.ssh/id_ed25519.pub"
        ),
    )
    lab.sh("node4", f"echo '{key}' >>/home/ops/.ssh/authorized_keys")
    for node in ("node2", "node3"):
        lab.feed(node, "chpasswd", f"ops:{PASSWORD}\nroot:{ROOT_PASSWORD}\n".encode())
        configure_sshd(
            lab,
            node,
            "PermitRootLogin no",
            "PasswordAuthentication yes" if node == "node3" else "KbdInteractiveAuthentication yes",
        )
    lab.sh("node2", "echo 'ops ALL=(ALL:ALL) ALL' >/etc/sudoers.d/ops")
    lab.sh("node3", "SUDO_FORCE_REMOVE=yes dpkg --purge sudo && dpkg --purge python3-apt python3 python3-minimal")
    dmi(lab, "node2", product_serial="FCH2", sys_vendor="Cisco Systems Inc", product_name="UCSB-B200-M5")
    return lab


def as_ops(lab, command):
    container = f"clusterctl-{lab.settings['LAB_NAME']}-node1"
    return ["--user", "ops", "--workdir", "/home/ops", container, "sh", "-c", command]


def ops(lab, command, code=0):
    done = subprocess.run(
        ["docker", "exec", *as_ops(lab, command)],
        env=dict(lab.env, DOCKER_HOST=lab.settings["DOCKER_HOST"]),
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        timeout=900,
        check=False,
    )
    print("$", command, "\n" + done.stdout)
    assert done.returncode == code
    return done.stdout


def typed(lab, command, *answers):
    """Runs the command in a terminal of 80 columns, and answers its questions in any order."""
    terminal = InTerminal(
        ["docker", "exec", "-it", *as_ops(lab, command)],
        dict(lab.env, DOCKER_HOST=lab.settings["DOCKER_HOST"]),
        columns=80,
    )
    left = dict(answers)
    try:
        while left:
            said = terminal.wait_for(
                lambda said: terminal.process.poll() is not None or any(words in said for words in left),
                str(list(left)),
            )
            asked = [words for words in left if words in said]
            assert asked, said
            terminal.press(left.pop(asked[0]) + "\n")
        assert terminal.end(900) == 0
        return terminal.said.replace("\r", "")
    finally:
        print("$", command, "\n" + terminal.said[-6000:])
        terminal.close()


def node(lab, name):
    return json.loads(
        lab.sh("node1", f"curl -s --unix-socket /run/clusterctl/clusterctl.sock localhost/v1/nodes/{name}")
    )


def logins(lab, name):
    """Returns the lines of sshd that name a user, whether the login succeeded or not."""
    return [
        line
        for line in lab.sh(name, "journalctl --sync; journalctl -q -o cat -u ssh").splitlines()
        if re.search(r"ops|root|clusterctl", line)
    ]


def forget_node4(lab):
    assert node(lab, "node4")["spec"]["ssh"]["user"] == "clusterctl"
    lab.sh("node1", "clusterctl node rm node4")


def test_init_names_the_next_command(site):
    assert "next: clusterctl discover " in ops(site, f"sudo clusterctl cluster init --vip {site.vip}")


def test_one_password_serves_ssh_and_sudo_and_an_unconfirmed_machine_sees_no_login(site):
    before = logins(site, "node4")
    shown = typed(
        site,
        f"sudo clusterctl discover {site.address('node1')}-14 --host-group service-master",
        ("Log in to these 4 machines?", "1-3"),
        ("Password of ops: ", PASSWORD),
        ("Password of root, for su: ", ROOT_PASSWORD),
    )
    assert shown.count("Password of ops") == 1 and PASSWORD not in shown and logins(site, "node4") == before
    assert site.sh("node2", "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub").split()[1] in shown
    assert "installed sudo python3" in shown and shown.endswith(
        "next: clusterctl node commission --host-group=manager\n"
    )
    assert [node(site, "node2")["status"]["hardware"][key] for key in ("serial", "series")] == ["FCH2", "b-series"]
    assert site.sh("node2", "cat /home/clusterctl/.ssh/authorized_keys").startswith("restrict,pty ssh-ed25519 ")
    assert "pass $word" not in site.sh("node2", "journalctl -q") + site.sh("node1", "journalctl -q")


def test_a_repeat_changes_nothing_and_a_wrong_password_is_tried_once(site):
    before = site.sh("node1", "clusterctl revision ls -o json")
    assert "known: node[1-3]" in ops(site, f"sudo clusterctl discover {site.address('node1')}-13")
    assert "nothing was missing" in ops(site, "sudo clusterctl discover --known localhost --yes")
    ops(site, "echo wrong | sudo clusterctl discover --known node[2-3] --yes --password-stdin", code=1)
    assert (
        len([line for name in ("node2", "node3") for line in logins(site, name) if "authentication failure;" in line])
        == 1
    )
    assert site.sh("node1", "clusterctl revision ls -o json") == before


def test_the_key_of_ops_serves_under_sudo_and_the_undo_leaves_nothing(site):
    state = "cat /etc/passwd /home/ops/.ssh/authorized_keys; ls /home /etc/sudoers.d"
    before = site.sh("node4", state)
    assert UNDO in ops(site, f"sudo clusterctl discover {site.address('node4')} --yes")
    forget_node4(site)
    product.Product.until(
        lambda: not site.sh("node4", "pgrep -u clusterctl", check=False), what="the controller's session to end"
    )
    site.sh("node4", UNDO)
    assert site.sh("node4", state) == before


def test_an_agent_a_passphrase_and_the_ssh_config_serve(site):
    ops(
        site,
        (
            "ssh-keygen -q -p -P '' -N phrase -f .ssh/id_ed25519 && cp .ssh/id_ed25519 unlocked && ssh-keygen -q -p -P"
            " phrase -N '' -f unlocked"
        ),
    )
    ops(site, f"ssh-agent sh -c 'ssh-add -q unlocked && sudo clusterctl discover {site.address('node4')} --yes'")
    forget_node4(site)
    typed(site, f"sudo clusterctl discover {site.address('node4')} --yes", ("Enter passphrase for key", "phrase"))
    forget_node4(site)
    # The caller is not root, and reaches node4 through a jump host, which the controller does not need.
    configure_sshd(site, "node4", "Port 22", "Port 2222")
    site.feed(
        "node1",
        (
            "usermod -aG clusterctl ops; runuser -u ops -- tee /home/ops/.ssh/config >/dev/null; chmod 600"
            " /home/ops/.ssh/config"
        ),
        f"""
        Host rack_4
          HostName {site.address('node4')}
          Port 2222
          ProxyJump gate
          ForwardAgent yes
        Host gate
          HostName {site.address('node4')}
          StrictHostKeyChecking accept-new
        Host *
          User ops
          IdentityFile ~/unlocked
        """.encode(),
    )
    ops(site, "clusterctl discover rack_4 --yes")
    assert [node(site, "node4")["spec"]["ssh"][key] for key in ("port", "jump")] == [2222, ""]
    forget_node4(site)


def test_the_controller_uses_the_jump_host_if_it_has_to(site):
    site.sh("node4", f"iptables -A INPUT -p tcp -s {site.address('node1')} --dport 2222 -j DROP")
    assert "must also accept the key in /etc/clusterctl/id_ed25519.pub" in ops(
        site, "clusterctl discover rack_4 --yes", code=1
    )
    site.sh(
        "node4",
        (
            "cd /home/ops/.ssh; cp -p authorized_keys saved; echo"
            f" '{site.sh('node1', 'cat /etc/clusterctl/id_ed25519.pub')}' >>authorized_keys"
        ),
    )
    ops(site, "clusterctl discover rack_4 --yes")
    assert node(site, "node4")["spec"]["ssh"]["jump"] == "ops@" + site.address("node4")
    site.sh("node4", "cd /home/ops/.ssh; mv saved authorized_keys; iptables -F INPUT")
    forget_node4(site)


def test_a_shell_of_root_uses_roots_key_and_two_addresses_make_one_node(site):
    key = site.sh("node1", "ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519; cat /root/.ssh/id_ed25519.pub")
    second = site.address("node4") + "0"
    site.sh("node4", f"echo '{key}' >>/root/.ssh/authorized_keys; ip addr add {second}/24 dev eth0")
    shown = ops(site, f"echo clusterctl discover {site.address('node4')},{second} --yes | sudo -i")
    assert "root@" in shown and f"node4: it also answers at {second}" in shown
    forget_node4(site)


def test_a_machine_that_shuts_the_controller_out_is_no_node_and_the_hint_works(site):
    configure_sshd(site, "node4", "AllowUsers ops")
    assert "--controller-user" in ops(site, f"clusterctl discover {site.address('node4')} --yes", code=1)
    before = site.sh("node4", "cat /home/ops/.ssh/authorized_keys")
    ops(site, f"clusterctl discover {site.address('node4')} --yes --controller-user ops")
    assert site.sh("node4", "cat /home/ops/.ssh/authorized_keys").startswith(before + "\nrestrict,pty ")
    site.sh("node1", "clusterctl node rm node4")


def test_a_key_that_contradicts_known_hosts_gets_no_login(site):
    before = logins(site, "node4")
    ops(site, f"echo {site.address('node4')} $(cat /etc/ssh/ssh_host_ed25519_key.pub) >.ssh/known_hosts")
    assert "contradicts /home/ops/.ssh/known_hosts" in ops(
        site, f"clusterctl discover {site.address('node4')} --yes", code=1
    )
    assert [
        line for line in logins(site, "node4")[len(before) :] if "Accepted" in line or "authenticating" in line
    ] == []


def test_rest_uses_the_controllers_key_and_what_it_finds_waits(site):
    curl = "curl -s --unix-socket /run/clusterctl/clusterctl.sock localhost/v1/discoveries"
    request = json.dumps({"targets": [site.address("node2"), site.address("node4"), "127.0.0.1:1"], "ssh_user": "ops"})
    path = f"{curl}/" + json.loads(ops(site, f"{curl} --json '{request}'"))["id"]
    product.Product.until(lambda: json.loads(site.sh("node1", path))["state"] == "ended")
    found = json.loads(ops(site, path))
    assert [(row["node"], row["finding"]) for row in found["machines"]] == [
        ("node2", "known"),
        ("node4", "new"),
    ] and found["silent"] == ["127.0.0.1:1"]
    assert node(site, "node4")["spec"]["acceptance"] == "pending"
    site.sh("node1", "clusterctl node rm node4")


def test_the_fourth_command_makes_a_cluster_that_survives_a_failure(site):
    discovered = node(site, "node2")["status"]["hardware"]
    typed(site, "sudo clusterctl node commission --host-group=service-master", ("[y/N]", "y"))
    assert node(site, "node2")["status"]["hardware"] == discovered, "the playbooks see the same hardware"
    assert sorted(site.sh("node1", "docker node ls --format '{{.Hostname}}'").split()) == ["node1", "node2", "node3"]
    managers = ["node1", "node2", "node3"]
    holder = next(name for name in managers if f" {site.vip}/" in site.sh(name, "ip -o addr"))
    site.run("kill", holder)
    managers.remove(holder)
    product.Product.until(
        lambda: any(f" {site.vip}/" in site.sh(name, "ip -o addr") for name in managers),
        120,
        "another holder of the address",
    )
    product.Product.until(lambda: "Leader" in site.sh(managers[0], "docker node ls", check=False), 120, "a leader")
