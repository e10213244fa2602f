"""`docker-context` with the real docker and the real parser of ssh.

A script takes the place of each login, so nothing is contacted.
"""

import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess

import pytest
import yaml
from jinja2.nativetypes import NativeEnvironment

import wanted
from callers import holder

ROLE = pathlib.Path(__file__).resolve().parents[2] / "roles/registry"
VIP = "192.0.2.100"
MANAGERS = ["m1", "m2", "m3"]
PASSWORD = 'it\'s $(a) "secret"'
CA = "-----BEGIN CERTIFICATE-----\nQUJD\n-----END CERTIFICATE-----\n"
REGISTRY = {"registry_provider": "distribution", "registry_address": "192.0.2.4:5000"}
# ssh takes the place of its settings from the account, and not from HOME.
SSH_PARSER = """#!/bin/sh
config=$HOME/.ssh/config
[ -e "$config" ] || config=/dev/null
[ "$1" != -G ] || exec /usr/bin/ssh -F "$config" "$@"
"""


def host_key(number):
    return f"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA{number}"


def set_globals(cluster, **variables):
    cluster.send("PATCH", "/v1/globals", {"vars": variables}).ok()


class Workstation:
    def __init__(self, cluster, home):
        self.cluster, self.home = cluster, home
        (home / "bin").mkdir()
        self.env = {"HOME": str(home), "PATH": f"{home}/bin:/usr/bin:/bin", "USER": "ann"}
        self.ssh_says("ann@host: Permission denied (publickey).")

    def ssh_says(self, text):
        (self.home / "bin/ssh").write_text(f"{SSH_PARSER}echo '{text}' >&2; exit 255\n")
        (self.home / "bin/ssh").chmod(0o755)

    def run(self, *arguments):
        return self.cluster.cli("docker-context", *arguments, env=self.env)

    def run_with(self, settings, mode=0o600):
        """Runs the script with these settings of ssh. Root gives up its right to write a read-only file."""
        config = self.home / ".ssh/config"
        config.parent.mkdir(exist_ok=True)
        config.unlink(missing_ok=True)
        config.write_text(settings)
        config.chmod(mode)
        shell = (
            ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-dac_override", "sh"]
            if os.geteuid() == 0
            else ["sh"]
        )
        return subprocess.run(
            shell, input=self.run("--script").stdout, env=self.env, check=False, capture_output=True, text=True
        )

    def docker(self, *arguments):
        return subprocess.run(
            [shutil.which("docker", path=self.env["PATH"]), *arguments],
            env=self.env,
            check=True,
            capture_output=True,
            text=True,
        ).stdout

    def url(self, name):
        return json.loads(self.docker("context", "inspect", name))[0]["Endpoints"]["docker"]["Host"]


@pytest.fixture(name="desk")
def workstation_of_a_cluster(cluster, tmp_path):
    for number, name in enumerate(MANAGERS + ["w1"], 1):
        cluster.send("PATCH", "/v1/nodes/" + name, {"spec": {"ssh": {"host_key": host_key(number)}}}).ok()
    set_globals(cluster, docker_users="ann, ben")
    (tmp_path / "a home").mkdir()
    return Workstation(cluster, tmp_path / "a home")


@pytest.fixture(name="registry")
def files_of_the_registry(cluster):
    folder = cluster.state_dir / "pki/registry"
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "ca.crt").write_text("-----BEGIN PRIVATE KEY-----\nS0VZ\n-----END PRIVATE KEY-----\n" + CA)
    (folder / "password").write_text(PASSWORD + "\n")
    set_globals(cluster, **REGISTRY)


def test_the_context_leads_to_the_virtual_address_and_trusts_only_the_managers(desk):
    done = desk.run()
    assert (done.returncode, desk.url("clusterctl")) == (69, "ssh://ann@" + VIP)
    assert "does not accept your SSH key for ann" in done.stderr and "leads to" not in done.stdout
    keys = desk.home / f".ssh/clusterctl/{VIP}.keys"
    found = subprocess.check_output(["ssh-keygen", "-F", VIP, "-f", keys], text=True)
    assert [host_key(number) in found for number in range(1, 5)] == [True, True, True, False]
    settings = subprocess.check_output(
        ["ssh", "-G", "-F", keys.with_suffix(".conf"), VIP], text=True, stderr=subprocess.DEVNULL
    )
    assert f"ssh_known_hosts2 {keys}\n" in settings


def test_a_second_run_keeps_the_users_linked_ssh_config_and_adds_one_line(desk):
    (desk.home / ".ssh").mkdir()
    (desk.home / "dotfile").write_text("Host *\n  User me")
    (desk.home / ".ssh/config").symlink_to(desk.home / "dotfile")
    desk.run("prod")
    desk.run("prod", "--user", "ben")
    assert (desk.home / "dotfile").read_text() == "Include clusterctl/*.conf\n\nHost *\n  User me"
    assert (desk.home / ".ssh/config").is_symlink() and desk.url("prod") == "ssh://ben@" + VIP


def test_the_users_settings_for_all_hosts_do_not_reach_the_context(desk):
    general = "Host *\n  Port 2222\n  RemoteCommand tmux\n  RequestTTY force\n"
    for settings in (general, general + "Include clusterctl/*.conf\n", "Host other\nInclude clusterctl/*.conf\n"):
        desk.run_with(settings)
        used = subprocess.check_output([desk.home / "bin/ssh", "-G", VIP, "docker"], env=desk.env, text=True)
        assert (
            "\nport 22\n" in used and "tmux" not in used and "requesttty auto" in used and f"{VIP}.keys" in used
        ), settings


def test_a_failure_names_the_line_to_add_or_move(desk):
    for settings, mode, code, words in (
        ("Host m2\n  IdentityFile ~/.ssh/work\n", 0o600, 69, f"Host {VIP}\n    IdentityFile ~/.ssh/work\n"),
        (f"Host {VIP}\n  IdentityFile ~/.ssh/work\n", 0o600, 69, "ssh-copy-id"),
        ("Include ~/.ssh/clusterctl/*.conf\n", 0o400, 69, "ssh-copy-id"),
        ("Host other\nInclude clusterctl/*.conf\n", 0o400, 74, "the Include in line 2"),
        ("", 0o400, 74, "make this its first line"),
        ("Prot 22\n", 0o600, 65, "line 1: Bad configuration option"),
    ):
        done = desk.run_with(settings, mode)
        assert done.returncode == code and words in done.stderr, (settings, done.stderr)


def test_a_jump_host_is_named_in_the_plan_and_when_the_address_does_not_answer(desk):
    desk.ssh_says(f"ssh: connect to host {VIP} port 22: No route to host")
    assert "see clusterctl status" in desk.run().stderr
    desk.cluster.send("PATCH", "/v1/nodes/m2", {"spec": {"ssh": {"jump": "ops@192.0.2.200:2200"}}}).ok()
    for options in (["--plan"], ["--script"], []):
        assert "ProxyJump ops@192.0.2.200:2200" in desk.run(*options).stderr, options
    assert "ProxyJump mine\n" in desk.run_with("Host m1\n  ProxyJump mine\n").stderr
    assert "ProxyJump" not in desk.run_with(f"Host {VIP}\n  ProxyJump mine\n").stderr


def test_a_run_after_a_broken_one_keeps_the_saved_ssh_config(desk):
    saved = desk.home / ".ssh/clusterctl/config.before"
    saved.parent.mkdir(parents=True)
    saved.write_text("Host mine\n")
    (desk.home / ".ssh/config").write_text("")
    done = desk.run()
    assert (done.returncode, saved.read_text(), str(saved) in done.stderr) == (74, "Host mine\n", True)


def test_a_context_of_the_user_is_not_replaced(desk):
    desk.docker("context", "create", "prod", "--docker", "host=unix:///mine")
    done = desk.run("prod")
    assert (done.returncode, desk.url("prod"), (desk.home / ".ssh").exists()) == (65, "unix:///mine", False)


def test_a_context_for_one_node_has_its_address_and_key(desk):
    desk.run("--node", "w1")
    address = desk.cluster.node("w1")["spec"]["addr"]
    assert desk.url("clusterctl-w1") == "ssh://ann@" + address
    assert (desk.home / f".ssh/clusterctl/{address}.keys").read_text().split()[1:] == [*host_key(4).split(), "w1"]


def test_an_account_outside_the_group_is_led_to_the_variable(desk):
    desk.ssh_says("dial unix /var/run/docker.sock: connect: permission denied")
    assert "add ann to the variable docker_users" in desk.run().stderr


def test_bad_input_and_a_plan_write_nothing(desk):
    for arguments in (["default"], ["a b"], ["--user", "-oProxyCommand=x"], ["--user", "a'b"], ["--node", "nobody"]):
        done = desk.run(*arguments)
        assert done.returncode in (64, 65) and done.stderr.count("error:") == 1, arguments
    assert "would lead to ann@" + VIP in desk.run("--plan").stdout
    desk.env["USER"] = "carl"
    assert "pass --user with one of ann, ben" in desk.run().stderr
    set_globals(desk.cluster, docker_users=None)
    assert "clusterctl global set docker_users=NAME" in desk.run().stderr
    assert [path.name for path in desk.home.iterdir()] == ["bin"]


@pytest.mark.usefixtures("registry")
def test_only_an_admin_gets_the_password_and_the_audit_records_it(desk):
    cluster = desk.cluster
    context = holder(cluster, "reader", "viewer").send("GET", "/v1/docker-context").ok()
    assert context["registry"] == {"address": REGISTRY["registry_address"], "ca": CA, "has_login": True}
    holder(cluster, "worker", "operator").send("POST", "/v1/registry-login").problem(403, "missing_right")
    values = desk.run("--script").stdout.replace("main </dev/null", 'printf %s "$registry_user:$registry_password"')
    assert subprocess.check_output(["sh"], input=values, text=True) == "clusterctl:" + PASSWORD
    assert len(cluster.get("/v1/audit?act=registry-login&outcome=done").ok()["records"]) == 1
    assert PASSWORD not in desk.run("-o", "json").stdout + cluster.log()


@pytest.mark.usefixtures("registry")
def test_the_login_follows_the_variables_but_never_leaves_for_a_foreign_registry(desk):
    set_globals(desk.cluster, registry_username="robot", registry_password="given")
    assert desk.cluster.ask("POST", "/v1/registry-login").ok() == {
        "address": REGISTRY["registry_address"],
        "username": "robot",
        "password": "given",
    }
    set_globals(desk.cluster, registry_provider="external")
    desk.cluster.ask("POST", "/v1/registry-login").problem(409, "no_registry_login")
    assert desk.cluster.get("/v1/docker-context").ok()["registry"] == {
        "address": REGISTRY["registry_address"],
        "ca": "",
        "has_login": False,
    }


def variables_of_the_role(given):
    """Evaluates the role's variables in their order, as Ansible would on a node."""
    jinja = NativeEnvironment()
    jinja.tests["file"] = lambda path: os.path.isfile(path or "")
    jinja.filters["clusterctl_stored_secret"] = lambda path: pathlib.Path(path).read_text().rstrip()
    known = {
        **yaml.safe_load((ROLE / "defaults/main.yml").read_text()),
        **given,
        "lookup": lambda _, path: pathlib.Path(path).read_text(),
    }

    def evaluated(value):
        return (
            {key: evaluated(one) for key, one in value.items()}
            if isinstance(value, dict)
            else jinja.from_string(value).render(known) or ""
        )

    for name, value in yaml.safe_load((ROLE / "vars/main.yml").read_text()).items():
        known[name] = evaluated(value)
    return known


@pytest.mark.usefixtures("registry")
def test_the_controller_gives_the_address_ca_and_login_that_the_role_gives_the_nodes(cluster, tmp_path):
    pki = cluster.state_dir / "pki"
    (pki / "registry/ca.crt").write_text(CA)
    (tmp_path / "given.crt").write_text(CA.replace("QUJD", "REVG"))
    choices = {
        "scheduler_provider": ["swarm-mode", "ucp-swarm"],
        "registry_provider": ["distribution", "dtr", "external", "none"],
        "registry_ca_file": ["", str(tmp_path / "given.crt")],
        "registry_username": ["", "robot"],
        "registry_password": ["", "given"],
    }
    for values in itertools.product(*choices.values()):
        given = dict(REGISTRY, **dict(zip(choices, values)))
        set_globals(cluster, **given)
        role = variables_of_the_role(dict(given, clusterctl_pki_dir=str(pki)))
        settings = role["registry_settings"]
        login = {
            "address": settings["address"],
            "username": settings["username"],
            "password": role["registry_login_password"],
        }
        has_login = bool(role["registry_own"]) and all(login.values())
        wanted_registry = (
            {"address": settings["address"], "ca": settings["authority"], "has_login": has_login}
            if settings["address"]
            else None
        )
        assert cluster.get("/v1/docker-context").ok()["registry"] == wanted_registry, given
        if has_login:
            assert cluster.ask("POST", "/v1/registry-login").ok() == login, given


def test_a_cluster_without_a_manager_has_no_context(fleet):
    fleet.get("/v1/docker-context").problem(409, "no_engine")
    fleet.get("/v1/docker-context?node=m1").problem(409, "no_engine")


@pytest.mark.parametrize("variables", [{"docker_users": "ann"}, dict(REGISTRY, registry_provider="external"), REGISTRY])
def test_new_users_or_a_registry_drain_no_node(cluster, variables):
    fleet = yaml.safe_load(cluster.cli("inventory", "export").stdout)
    fleet["all"]["vars"].update(variables)
    stages = re.findall(r'"name": "([a-z-]+)"', json.dumps(wanted.plan(cluster, "-f", wanted.write(cluster, fleet))))
    assert "site" in stages and "drain" not in stages
