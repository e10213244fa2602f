import json
import pathlib
import re

import pytest
from ansible.errors import AnsibleFilterError

from small_fleet import hosts

TOP = pathlib.Path(__file__).resolve().parents[2]
VECTORS = json.loads((TOP / "tests" / "catalog_vectors.json").read_text())["cases"]


@pytest.fixture(scope="module")
def filters(plugin):
    return plugin("filter", "clusterctl")


@pytest.mark.parametrize("case", VECTORS, ids=[case["name"] for case in VECTORS])
def test_catalog_vectors(filters, case):
    catalog = case.get("catalog") or filters.read_catalog()
    filters.check_catalog(catalog)
    assert filters.services_of(catalog, case["node"], case["vars"]) == case["services"]
    if "role" in case:
        assert filters.role_of(catalog, case["node"]["host_group"], case["node"]["capabilities"]) == case["role"]


def test_a_manager_forgets_lost_members_of_services_that_it_does_not_carry(filters):
    lost = [{"name": "n5", "ids": {"swarm": "a", "dtr": "b"}}, {"name": "n6", "ids": {"gone": "c"}}, {"name": "n7"}]
    assert filters.clusterctl_forgetting(["base", "swarm"], lost) == ["base", "swarm", "dtr"]


def test_every_service_of_the_catalog_has_a_role_with_all_doors(filters):
    for name in filters.read_catalog()["services"]:
        for door in ("check", "main", "upgrade", "verify", "cleanup", "forget"):
            assert (TOP / "roles" / name / "tasks" / (door + ".yml")).exists(), (name, door)


@pytest.mark.parametrize("service, text", [
    ({"on": "all", "color": 1}, "unknown key color"),
    ({"on": "all", "needs": ["later"]}, "needs later"),
    ({"on": "some"}, "`on` must be"),
    ({"on": []}, "`on` must be"),
    ({"on": ["all", {"role": "worker", "host_group": "x"}]}, "`on` must be"),
    ({"on": {"when": "x"}}, "`on` must be"),
    ({}, "`on` must be"),
])
def test_a_catalog_that_cannot_be_meant(filters, service, text):
    with pytest.raises(AnsibleFilterError, match=text):
        filters.check_catalog({"services": {"x": service}})


def test_peer_is_the_given_one(filters):
    known = hosts(w1={"clusterctl_peer": "p1"}, p1={})
    assert filters.clusterctl_peer_for(known, "w1") == "p1"


def test_peer_is_who_joined_and_first_of_all_the_initiator(filters):
    known = hosts(m1={"clusterctl_joined": True}, m3={"clusterctl_joined": True}, w1={"clusterctl_initiator": "m3"})
    assert filters.clusterctl_peer_for(known, "w1") == "m3"
    assert filters.clusterctl_peer_for(hosts(), "w1") == ""
    assert filters.clusterctl_peer_for(hosts(m1={"clusterctl_joined": True}), "m1") == ""


def test_peer_is_not_a_target_that_failed(filters):
    known = hosts(m1={"clusterctl_joined": True}, m2={"clusterctl_joined": True})
    assert filters.clusterctl_peer_for(known, "w1", alive=["m2", "w1"]) == "m2"


def test_peer_while_leaving_is_one_that_stays_then_one_that_has_not_left_yet(filters):
    everyone = {"clusterctl_leaving": ["m2", "m3"], "clusterctl_managers": ["m1"]}
    known = hosts(m2=everyone, m3=everyone)
    assert filters.clusterctl_peer_for(known, "m3", anyone=True) == "m1"
    all_leave = {"clusterctl_leaving": ["m1", "m2", "m3", "w1"], "clusterctl_managers": []}
    known = hosts(m1=all_leave, m2=all_leave, m3=dict(all_leave, clusterctl_left=True), w1=all_leave)
    assert filters.clusterctl_peer_for(known, "m2", anyone=True) == "m1"
    known["m2"]["clusterctl_left"] = True
    assert filters.clusterctl_peer_for(known, "m1", anyone=True) == ""


def test_turns_are_for_services_with_members_and_what_they_need(filters):
    catalog = {"services": {"base": {}, "etcd": {"quorum": "members", "needs": ["base"]}, "address": {"needs": ["base"]},
                            "store": {}, "registry": {"quorum": "members", "needs": ["store"]}}}
    assert filters.clusterctl_in_turn(["etcd", "address", "store", "registry"], catalog=catalog) == ["etcd", "store", "registry"]
    assert filters.clusterctl_in_turn(["address"], catalog=catalog) == []


def test_controllers_of_ucp_come_one_after_another(filters):
    """Two managers that find no UCP at the same time would both install it, and its databases want one new member at a time."""
    assert "ucp" in filters.clusterctl_in_turn(["swarm", "ucp"])


IMAGES = {"host_groups": {}, "capabilities": {"first": {"registry": "controller"}, "further": {"registry": "replica"}, "other": None}, "services": {
    "base": {"on": "all", "needs_cluster": False}, "swarm": {"on": "all", "quorum": "members", "needs": ["base"]},
    "volumes": {"on": [{"role": "manager"}, {"capability": "further"}], "quorum": "members"},
    "images": {"on": {"capability": ["first", "further"]}, "quorum": "members", "needs": ["swarm"]},
    "mirror": {"on": {"capability": "further"}, "needs": ["images"]}, "tools": {"on": {"capability": "other"}}}}


def test_workers_take_turns_only_for_what_has_members_on_them(filters):
    everything = list(IMAGES["services"])
    assert filters.clusterctl_in_turn(everything, "worker", IMAGES) == ["images", "mirror"]
    assert filters.clusterctl_in_turn(["base", "swarm", "volumes", "tools"], "worker", IMAGES) == []
    assert filters.clusterctl_clustered(everything + ["gone"], IMAGES) == everything[1:] + ["gone"]


def test_whoever_begins_the_registry_is_the_first_worker(filters):
    images = {"clusterctl_role": "worker", "clusterctl_services": ["base", "images"]}
    known = {"m1": {"clusterctl_role": "manager", "clusterctl_services": ["base", "images"]},
             "w1": {"clusterctl_role": "worker", "clusterctl_services": ["base", "swarm"], "clusterctl_capabilities": ["first"]},
             "r1": dict(images, clusterctl_capabilities=["further"]), "r2": dict(images, clusterctl_capabilities=["other", "first"]),
             "r3": images}
    assert filters.clusterctl_worker_turns(known, list(known), IMAGES) == ["r2", "r1", "r3"]
    assert filters.clusterctl_worker_turns(known, ["m1", "w1"], IMAGES) == []


def test_the_catalog_names_what_needs_no_cluster(filters):
    services = list(filters.read_catalog()["services"])
    assert [name for name in services if name not in filters.clusterctl_clustered(services)] == [
        "base", "slices", "docker", "docker_users", "registry", "distribution", "haproxy_agent", "haproxy"]


def test_standing_back_when_the_first_manager_failed(filters):
    known = hosts(m2={"clusterctl_initiator": "m1"}, m1={"clusterctl_initiator": "m1"})
    assert filters.clusterctl_first_failed(known, "m2")
    assert not filters.clusterctl_first_failed(known, "m1")
    assert not filters.clusterctl_first_failed(known, "m2", limited=True)
    known["m1"]["clusterctl_node"] = {}
    assert filters.clusterctl_first_failed(known, "m2", limited=True)
    known["m1"]["clusterctl_joined"] = True
    assert not filters.clusterctl_first_failed(known, "m2")
    assert not filters.clusterctl_first_failed(hosts(), "m2")


@pytest.mark.parametrize("versions, founder", [
    ({"m1": "3.5.16-4", "m2": "3.5.16-4", "m3": "3.5.16-4"}, "m1"),
    ({"m1": "3.5.16-4", "m2": "3.5.16-4", "m3": "3.4.23-4+b4"}, "m3"),
    ({"m1": "3.4.23-4+b4", "m2": "3.4.30", "m3": "3.5.16-4"}, "m1"),
    ({"m1": "3.10.1", "m2": "3.9.1"}, "m2"),  # the third has failed already
    ({"m2": "3.4.23"}, "m1"),  # the first has: nobody else begins
    ({}, "m1"),
])
def test_the_oldest_member_begins_a_cluster(filters, versions, founder):
    known = hosts(**{name: {"clusterctl_installed": {"versions": {"etcd-server": version}}} for name, version in versions.items()})
    for values in known.values():
        values.update(clusterctl_initiator="m1", clusterctl_node={"family": "Debian"})
    assert {filters.clusterctl_founder(known, name) for name in known} == {founder}
    assert filters.clusterctl_founder(hosts(), "m1") == ""


def test_turns(filters):
    assert filters.clusterctl_turns(["a", "b", "c"], "c") == ["c", "a", "b"]
    assert filters.clusterctl_turns(["b", "a"]) == ["b", "a"]


def test_packages(filters, tmp_path):
    (tmp_path / "docker" / "vars").mkdir(parents=True)
    (tmp_path / "docker" / "vars" / "Debian.yml").write_text("docker_packages: [docker.io, x]\ndocker_version_package: docker.io\n")
    ask = lambda **v: filters.clusterctl_packages(["base", "docker"], "Debian", v, str(tmp_path))
    assert ask() == ["docker.io", "x"]
    assert ask(docker_version="20.10.24") == ["docker.io=20.10.24", "x"]
    assert ask(docker_version="") == ["docker.io", "x"]
    assert ask(docker_packages=["mine"]) == ["mine"]


def test_a_missing_package_list_is_an_error(filters, plugin):
    with pytest.raises(filters.AnsibleFilterError, match="etcd has no package list for the OS family Suse: add roles/etcd/vars/Suse.yml"):
        filters.clusterctl_packages(["etcd"], "Suse", {})
    problems = plugin("filter", "clusterctl_base").base_family_problems
    assert [(p["service"], p["code"]) for p in problems(["etcd", "ucarp"], "Suse")] == [("etcd", "os_unsupported"), ("ucarp", "os_unsupported")]
    assert problems(["etcd"], "Debian") == problems(["etcd"], "") == []


def test_a_role_without_packages_needs_no_package_list(filters):
    assert filters.clusterctl_packages(["swarm", "role_without_vars"], "Suse", {}) == []


def test_the_command_docker_has_the_version_of_the_engine(filters):
    assert filters.clusterctl_packages(["docker"], "Debian", {"docker_version": "26.1"}) == ["docker.io=26.1", "docker-cli?=26.1"]


@pytest.mark.parametrize("family, edition, packages", [
    ("Debian", None, ["docker.io=26.1", "docker-cli?=26.1"]),
    ("Debian", "distribution", ["docker.io=26.1", "docker-cli?=26.1"]),
    ("Debian", "ce", ["docker-ce=26.1", "docker-ce-cli=26.1", "containerd.io"]),
    ("Debian", "mcr", ["docker-ee=26.1", "docker-ee-cli?=26.1", "containerd.io?"]),
    ("Debian", "cs", ["docker-engine=26.1"]),
    ("RedHat", "ce", ["docker-ce=26.1", "docker-ce-cli=26.1", "containerd.io"]),
])
def test_editions_of_the_engine(filters, family, edition, packages):
    assert filters.clusterctl_packages(["docker"], family, {"docker_version": "26.1", "docker_edition": edition}) == packages
    assert filters.clusterctl_version_package(family, "docker", edition=edition) == packages[0].split("=")[0]


def test_no_proxy(plugin):
    given = plugin("filter", "clusterctl_docker").clusterctl_no_proxy("intranet, .corp", ["10.0.0.5", "192.0.2.1", "name", ""], "10.0.0.0/24", ["n1", "n1"])
    assert given.split(",") == ["intranet", ".corp", "localhost", "127.0.0.1", "::1", "10.0.0.0/24", "192.0.2.1", "name", "n1"]


def test_unhealthy(filters):
    facts = {"clusterctl_service_a": {"healthy": True}, "clusterctl_service_b": {"healthy": False, "message": "down"}}
    assert filters.clusterctl_unhealthy(facts, ["a", "b", "c"]) == ["b: down", "c: nothing was reported"]


@pytest.mark.parametrize("wanted, ansible_host, expected", [
    ("eth1", "10.0.0.5", {"interface": "eth1", "address": "192.0.2.7", "subnet": "192.0.2.0/25"}),
    ("", "10.0.0.5", {"interface": "eth0", "address": "10.0.0.5", "subnet": "10.0.0.0/24"}),
    ("", "elsewhere", {"interface": "eth1", "address": "192.0.2.7", "subnet": "192.0.2.0/25"}),
    ("nope", "10.0.0.5", {"interface": "nope", "address": "", "subnet": ""}),
])
def test_control_address(filters, wanted, ansible_host, expected):
    node = {"default_interface": "eth1", "interfaces": {
        "eth0": [{"address": "10.0.0.5", "prefix": 24}], "eth1": [{"address": "2001:db8::1", "prefix": 64}, {"address": "192.0.2.7", "prefix": 25}]}}
    assert filters.control_address(node, wanted, ansible_host) == expected


# ---- base -------------------------------------------------------------------------------------

GOOD = {
    "clusterctl_services": ["base", "docker"],
    "clusterctl_node": {"family": "Debian", "pretty_name": "Debian 12", "uid": 0, "systemd": True, "free_mb": 9000, "clock_skew": 1,
                        "interfaces": {"eth0": []}, "address": "10.0.0.5", "interface": "eth0"},
    "clusterctl_hardware": {"memory_mb": 4096, "host_name": "n1", "os": "debian", "os_version": "12"},
}


@pytest.mark.parametrize("change, code", [
    ({}, None),
    ({"family": ""}, "os_unsupported"),
    ({"uid": 1000}, "not_root"),
    ({"systemd": False}, "no_systemd"),
    ({"free_mb": 10}, "disk_full"),
    ({"clock_skew": 400}, "clock_skew"),
    ({"address": ""}, "no_control_address"),
    ({"memory_mb": 300}, "memory_too_small"),
    ({"control_interface": "nope0"}, "no_control_interface"),
])
def test_base_problems(plugin, change, code):
    change = dict(change)
    interface = change.pop("control_interface", "")
    hardware = dict(GOOD["clusterctl_hardware"], memory_mb=change.pop("memory_mb", 4096))
    variables = dict(GOOD, clusterctl_node=dict(GOOD["clusterctl_node"], **change), clusterctl_hardware=hardware)
    found = plugin("filter", "clusterctl_base").base_problems(variables, 2048, 30, interface)
    assert [problem["code"] for problem in found] == ([code] if code else [])
    assert all(problem["hint"] and problem["message"] and problem["service"] == "base" for problem in found)


@pytest.mark.parametrize("package, service, words, advice", [
    ({"name": "docker.io", "version": "99.0", "offered": ["20.10.24", "20.10.5"]}, "docker", "version 99.0 of docker.io, only 20.10.24, 20.10.5", "docker_version"),
    ({"name": "docker.io", "version": "99.0", "offered": [], "reason": "mirror is down"}, "docker", "version 99.0 of docker.io (mirror is down)", "repository"),
    ({"name": "nfs-comon", "version": "", "offered": []}, "base", "the package nfs-comon", "base_extra_packages"),
])
def test_packages_that_cannot_be_installed(plugin, package, service, words, advice):
    found = plugin("filter", "clusterctl_base").base_package_problems([dict({"reason": ""}, **package)], ["base", "docker"], dict(GOOD, docker_version="99.0"))
    assert [(p["service"], p["code"]) for p in found] == [(service, "no_such_package")]
    assert found[0]["message"] == "no repository of the node has " + words and advice in found[0]["hint"]


def test_base_hosts(plugin):
    known = hosts(m1={"ansible_host": "10.0.0.1"}, m2={"ansible_host": "10.0.0.2"}, m3={"ansible_host": "a name\n10.0.0.9 evil"},
                  w1={"ansible_host": "10.0.0.4", "clusterctl_endpoint": "10.0.0.100"})
    assert plugin("filter", "clusterctl_base").base_hosts(known, "w1", "api") == ["10.0.0.4 w1", "10.0.0.1 m1", "10.0.0.2 m2", "10.0.0.100 api"]


def test_an_address_is_no_host_name(plugin):
    base = plugin("filter", "clusterctl_base")
    known = hosts(**{"192.0.2.31": {"ansible_host": "192.0.2.31"}, "m2": {"ansible_host": "192.0.2.32"}})
    assert base.base_hosts(known, "192.0.2.31") == ["192.0.2.32 m2"]
    assert base.is_address("192.0.2.31") and base.is_address("fd00::1") and not base.is_address("192.0.2.31.example.com")


def test_only_the_node_itself_and_the_endpoint_have_to_be_in_its_hosts_file(plugin):
    own_lines = plugin("filter", "clusterctl_base").base_own_lines
    assert own_lines(["10.0.0.4 w1", "10.0.0.1 m1", "10.0.0.2 m2", "10.0.0.100 api"], "w1", "api") == ["10.0.0.4 w1", "10.0.0.100 api"]
    assert own_lines([], "w1", "api") == []
    assert own_lines(["10.0.0.4 w1", "10.0.0.1 m1", "10.0.0.1 api"], "w1", "api") == ["10.0.0.4 w1"], "another manager may be the first one tomorrow"


# ---- docker -----------------------------------------------------------------------------------

def test_docker_proxy_has_both_spellings_and_lets_no_line_through(plugin):
    docker = plugin("filter", "clusterctl_docker")
    known = hosts(w1={"ansible_host": "10.0.0.4", "clusterctl_node": {"address": "10.0.0.4", "subnet": "10.0.0.0/24"}, "clusterctl_endpoint": "10.0.0.100"})
    assert docker.docker_proxy(known, "w1", {}) == []
    assert docker.docker_proxy(known, "w1", {"no_proxy": "x"}) == []
    lines = docker.docker_proxy(known, "w1", {"HTTP_PROXY": "http://u:p%40@p:80\nExecStartPre=/bin/evil", "no_proxy": "intranet"})
    assert 'Environment="http_proxy=http://u:p%%40@p:80ExecStartPre=/bin/evil"' in lines
    assert 'Environment="HTTP_PROXY=http://u:p%%40@p:80ExecStartPre=/bin/evil"' in lines
    excluded = [line for line in lines if "no_proxy=" in line][0]
    assert excluded == 'Environment="no_proxy=intranet,localhost,127.0.0.1,::1,10.0.0.0/24,w1,clusterctl-endpoint"'


@pytest.mark.parametrize("endpoint, subnet", [("10.0.0.100", "10.0.0.0/24"), ("192.0.2.100", "10.0.0.0/24"), ("192.0.2.1", "10.0.0.0/24"), ("10.0.0.100", "")])
def test_a_new_manager_changes_no_proxy_of_another_node(plugin, endpoint, subnet):
    docker, env = plugin("filter", "clusterctl_docker"), {"http_proxy": "http://proxy:3128"}

    def lines(*managers, endpoint=endpoint):
        known = {name: {"ansible_host": "192.0.2.%d" % number} for number, name in enumerate(managers, 1)}
        known["w1"] = {"clusterctl_managers": list(managers), "clusterctl_endpoint": endpoint, "clusterctl_node": {"address": "10.0.0.4", "subnet": subnet}}
        return docker.docker_proxy(known, "w1", env)
    assert lines("m1", "m2") == lines("m1", "m2", "m3")
    # Without a virtual address the endpoint is the first manager by name.
    assert lines("m1", endpoint="192.0.2.1") == lines("a1", "m1", endpoint="192.0.2.1")


@pytest.mark.parametrize("excluded, stays", [
    ("corp,localhost,127.0.0.1,::1,10.0.0.0/24,192.0.2.100,w1,clusterctl-endpoint", True),
    ("corp,localhost,127.0.0.1,::1,10.0.0.0/24,192.0.2.100,192.0.2.1,w1,m1,m2,clusterctl-endpoint", True),  # of an earlier release
    ("localhost,127.0.0.1,::1,10.0.0.0/24,192.0.2.100,w1,clusterctl-endpoint", False),
    ("corp,old,localhost,127.0.0.1,::1,10.0.0.0/24,192.0.2.100,w1,clusterctl-endpoint", False),
    ("corp,localhost,127.0.0.1,::1,10.0.0.0/24,w1,clusterctl-endpoint", False),
])
def test_a_list_with_managers_stays_and_restarts_nothing(plugin, excluded, stays):
    docker, env = plugin("filter", "clusterctl_docker"), {"http_proxy": "http://proxy:3128", "no_proxy": "corp"}
    known = hosts(w1={"clusterctl_endpoint": "192.0.2.100", "clusterctl_node": {"address": "10.0.0.4", "subnet": "10.0.0.0/24"}})
    text = "\n".join(docker.docker_proxy(known, "w1", env)) + "\n"
    wanted = "corp,localhost,127.0.0.1,::1,10.0.0.0/24,192.0.2.100,w1,clusterctl-endpoint"
    assert text.count(wanted) == 2
    assert bool(re.fullmatch(docker.docker_proxy_accepts(known, "w1", env), text.replace(wanted, excluded))) is stays


def proxy_files(plugin, proxy, unasked=False):
    known = hosts(w1={"clusterctl_node": {"address": "10.0.0.4", "subnet": "10.0.0.0/24"}})
    return plugin("filter", "clusterctl_docker").docker_proxy_files(known, "w1", {"ftp_proxy": proxy}, "/u.conf", "/u.env", unasked)


def test_the_password_of_a_proxy_is_not_in_the_unit_and_a_new_one_restarts_the_engine(plugin):
    private, drop_in = proxy_files(plugin, 'http://ops:a%40"b\nX=y@proxy')
    assert (private["path"], private["mode"]) == ("/u.env", "0600")
    assert 'FTP_PROXY="http://ops:a%40\\"bX=y@proxy"' in private["content"].splitlines()
    assert "EnvironmentFile=/u.env\n" in drop_in["content"] and "ops" not in drop_in["content"]
    assert proxy_files(plugin, "http://ops:other@proxy")[1]["content"] != drop_in["content"]


def test_a_proxy_without_a_login_keeps_its_drop_in_and_one_with_it_waits_for_an_update_by_hand(plugin):
    [plain] = proxy_files(plugin, "http://proxy")
    assert 'Environment="ftp_proxy=http://proxy"\n' in plain["content"]
    released = plain["content"].replace("//proxy", "//ops:pw@proxy")
    assert re.fullmatch(proxy_files(plugin, "http://ops:pw@proxy", unasked=True)[1]["accepts"], released)
    assert not proxy_files(plugin, "http://ops:pw@proxy")[1]["accepts"]


@pytest.mark.parametrize("options, store", [
    ({}, ""), ({"features": {"containerd-snapshotter": True}}, "containerd"), ({"features": {"containerd-snapshotter": False}}, "engine"),
    ({"features": {"other": True}}, ""), ({"storage-driver": "overlay2"}, "engine"),
    ({"storage-driver": "overlayfs", "features": {"containerd-snapshotter": True}}, "containerd"),
])
def test_where_the_configuration_puts_images(plugin, options, store):
    assert plugin("filter", "clusterctl_docker").docker_image_store(options) == store


def test_an_engine_of_another_edition_is_not_replaced(plugin):
    found = plugin("filter", "clusterctl_docker").docker_problems({"answers": False, "others": ["docker.io"]}, "/d", edition="ce")
    assert [problem["code"] for problem in found] == ["engine_edition"] and "comes from the package docker.io" in found[0]["message"]


@pytest.mark.parametrize("files, more, text", [
    (["a.deb"], {"folder": "/srv", "key_file": "/dev/null"}, None), ([], {}, None),
    ([], {"folder": "/srv"}, "the control host has no packages"),
    (["a.rpm"], {"folder": "/srv", "family": "RedHat"}, "works on Debian and Ubuntu only"),
    ([], {"key_file": "/no/such/key"}, "cannot read /no/such/key"),
    (["/srv/docker-ce_27.3.1-1~debian_amd64.deb"], {"folder": "/srv", "version": "5:27.3.1"}, None),
    (["/srv/docker-ce_27.3.1-1~debian_amd64.deb"], {"folder": "/srv", "version": "99.0"}, "no package in /srv has version 99.0"),
])
def test_packages_of_the_operator_that_cannot_be_used(plugin, files, more, text):
    found = plugin("filter", "clusterctl_docker").docker_source_problems(files, **more)
    assert [problem["code"] for problem in found] == (["engine_packages"] if text else []) and (not text or text in found[0]["message"])


@pytest.mark.parametrize("free, ours, codes", [(2048, False, []), (100, False, ["image_space"]), (100, True, [])])
def test_a_new_node_needs_space_for_images(plugin, free, ours, codes):
    answer = {"answers": False, "ours": ours, "images": {"folder": "/var/lib/containerd", "free_mb": free}}
    found = plugin("filter", "clusterctl_docker").docker_problems(answer, "/d", 2048)
    assert [problem["code"] for problem in found] == codes and all("/var/lib/containerd" in problem["message"] for problem in found)


@pytest.mark.parametrize("size, files, wrong", [
    ("50m", 3, []), ("1.5 GiB", 1, []), (1000, 1, []), ("banana", 3, ["docker_log_max_size"]), ("0", 0, ["docker_log_max_size", "docker_log_max_files"])])
def test_log_limits_with_which_no_container_starts(plugin, size, files, wrong):
    assert [problem["message"].split()[0] for problem in plugin("filter", "clusterctl_docker").docker_log_problems(size, files)] == wrong
