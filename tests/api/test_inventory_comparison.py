"""Generated inventory folders mean the same to clusterctl and to the real ansible-inventory, or clusterctl tells the
difference.

All that is expected here comes from Ansible's answers. Run it with -s to see how the folders came out."""

import collections
import json
import re

import pytest

from harness import SEED
from inventory_folders import Folder
from inventory_oracle import Oracle

HOST_GROUPS = ("service-master", "service-worker")
# The variables that may differ, and the words of the note that must then say so.
TOLD = {"keyed": "is kept as text, but Ansible reads it as", "huge": "a number beyond 64 bits is kept as text"}


@pytest.fixture(scope="module")
def oracle(tmp_path_factory):
    made = Oracle(tmp_path_factory.mktemp("oracle"))
    yield made
    made.close()


def members(listing, group):
    body = listing.get(group, {})
    return set(body.get("hosts", [])).union(*(members(listing, child) for child in body.get("children", [])))


def plain(variables):
    return {name: value for name, value in variables.items() if not name.startswith("ansible_") and value is not None}


def expected_node(listed, host):
    variables = listed["_meta"]["hostvars"].get(host, {})

    def setting(name, default=None):  # Ansible's ssh plugin takes the last name that is set.
        return variables.get("ansible_ssh_" + name, variables.get("ansible_" + name, default))

    node = {
        "addr": setting("host", host.lower()),
        "ssh.user": setting("user"),
        "ssh.port": int(setting("port", 22)),
        "host_group": next((group for group in HOST_GROUPS if host in members(listed, group)), None),
        **plain(variables),
    }
    if "title" in node and "site" in node:
        node["title"] = re.sub(r"{{ ?site ?}}", node["site"], node["title"].replace("{{ inventory_hostname }}", host))
    return node


def found_node(entry, found_globals):
    fields = {field["field"]: field["to"] for field in entry["fields"]}
    own = {name.removeprefix("vars."): value for name, value in fields.items() if name.startswith("vars.")}
    return {
        "addr": fields["addr"],
        "ssh.user": fields.get("ssh.user"),
        "ssh.port": fields.get("ssh.port", 22),
        "host_group": fields.get("host_group"),
        **plain({**found_globals, **own}),
    }


def differences(expected, found):
    def text(value):
        return json.dumps(value, sort_keys=True)

    return {
        name: (expected.get(name), found.get(name))
        for name in {*expected, *found}
        if text(expected.get(name)) != text(found.get(name))
    }


def compare(daemon, oracle, folder):
    """Returns how the folder came out."""
    done = daemon.cli("apply", "-f", str(folder.path), "--plan", "--records-only", "-o", "json", timeout=120)
    if done.returncode != 0:
        line, *hint = done.stderr.splitlines()
        assert done.returncode == 65 and len(hint) <= 1 and re.match(r"error: \S+:\d+:", line), done.stderr
        assert (
            (folder.mistake and folder.mistake + ":" in line) or "beyond 64 bits" in line or "u[08:100]" in folder.hosts
        ), line
        return "refused in one line"
    if folder.mistake:
        assert folder.mistake + ":" in done.stderr and " is left out" in done.stderr, done.stderr
        return "told: a file with a mistake is left out"
    exported, listed = oracle.listing(*folder.arguments, "--export"), oracle.listing(*folder.arguments)
    if listed is None:
        assert "Ansible itself refuses a padded range" in done.stderr, done.stderr
        return "told: Ansible refuses the range"

    plan = json.loads(done.stdout)
    found_globals = {field["field"].removeprefix("vars."): field["to"] for field in plan["globals"]}
    found = {entry["name"]: found_node(entry, found_globals) for entry in plan["nodes"]}
    hosts = members(exported, "all")
    assert sorted(found) == sorted(host.lower() for host in hosts - {"localhost"})
    assert ("localhost" in hosts) == ("localhost is left out" in done.stderr)
    differing = differences(plain(exported["all"].get("vars", {})), plain(found_globals))
    differing.pop("title", None)  # A template is compared for each host.
    for host in hosts - {"localhost"}:
        differing.update(differences(expected_node(listed, host), found[host.lower()]))
    assert all(TOLD.get(name, "nothing tells it") in done.stderr for name in differing), (differing, done.stderr)
    if differing:
        return "told: " + ", ".join(sorted(differing))
    return "agrees, through Ansible" if "read by ansible-inventory" in done.stderr else "agrees"


@pytest.mark.parametrize(
    "seeds",
    [range(4)] + [pytest.param(range(first, first + 80), marks=pytest.mark.full) for first in range(4, 324, 80)],
    ids=str,
)
def test_folders_mean_what_they_mean_to_ansible(daemon, oracle, tmp_path, seeds):
    outcomes, failures = collections.Counter(), []
    for seed in seeds:
        folder = Folder(SEED + seed, tmp_path / str(seed))
        try:
            outcomes[compare(daemon, oracle, folder)] += 1
        except AssertionError as error:
            failures.append(f"{folder.path}: {error}")
    print(dict(outcomes))
    assert not failures, "\n\n".join(failures)
    assert outcomes["agrees"] + outcomes["agrees, through Ansible"] > len(seeds) / 2 - 2
