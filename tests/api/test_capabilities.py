"""Capabilities place a node that has no host group, by every way in. A host group overrules them, and the plan says so.
"""

import pytest

from adopting import member, put_members
from bare import Bare
from contiv import finish, post, refused, up
from joining import host_key
from wanted import apply, plan, write
from working import do, inventory_of, plan_of, said, warnings_of

MANAGER, WORKER = "service-master", "service-worker"
ADDRESSES = {"m": "192.0.2.71", "w": "192.0.2.72"}
CAPABILITIES = {"m": "ucp-controller", "w": "service-worker"}
AS_UCP, AS_REGISTRY = {"clusterctl_capabilities": ["ucp-controller"]}, {"capabilities": ["dtr-controller"]}


def ok(daemon, *words):
    result = daemon.cli(*words)
    assert result.returncode == 0, result
    return said(result)


def choose_swarm(daemon):
    daemon.send("PATCH", "/v1/globals", {"vars": {"scheduler_provider": "swarm-mode"}}).ok()


def placed(daemon, *names):
    return [
        (node["role"], node["spec"]["host_group"], node["status"]["applied"]["host_group"])
        for node in map(daemon.node, names)
    ]


def inventory(daemon, capabilities):
    hosts = {
        name: {"ansible_host": ADDRESSES[name], "clusterctl_capabilities": [one]} for name, one in capabilities.items()
    }
    return write(daemon, {"all": {"hosts": hosts}})


def by_node_add(daemon):
    for name, capability in CAPABILITIES.items():
        ok(daemon, "node", "add", name, "--addr", ADDRESSES[name], "--capabilities", capability)


def by_import(daemon):
    assert "none of the host groups" not in ok(daemon, "inventory", "import", inventory(daemon, CAPABILITIES))


def by_list(daemon):
    path = daemon.directory / "machines.csv"
    path.write_text(
        "name,address,capabilities\n"
        + "".join(f"{name},{ADDRESSES[name]},{one}\n" for name, one in CAPABILITIES.items())
    )
    ok(daemon, "inventory", "import", str(path))


def by_acceptance(daemon):
    for name, capability in CAPABILITIES.items():
        daemon.add(name, addr=ADDRESSES[name], acceptance="pending")
        assert "--host-group" not in ok(daemon, "node", "accept", name, "--capabilities", capability)


@pytest.mark.parametrize("way_in", [by_node_add, by_import, by_list, by_acceptance])
def test_ucp_controller_is_refused_until_a_scheduler_is_chosen_and_then_installs_ucp(daemon, way_in):
    way_in(daemon)
    done = daemon.cli("node", "commission", "--all", "--yes")
    assert done.returncode == 65 and "UCP would not be installed" in said(done)
    assert all(f"`clusterctl global set scheduler_provider={one}`" in said(done) for one in ("ucp-swarm", "swarm-mode"))
    ok(daemon, "global", "set", "scheduler_provider=ucp-swarm", "ucp_version=3.8.11", "volplugin_version=v0.3.0")
    ok(daemon, "node", "commission", "--all", "--yes")
    assert all({"ucp", "volplugin"} <= set(daemon.node(name)["status"]["applied"]["services"]) for name in "mw")


def test_apply_and_a_promotion_refuse_ucp_controller_too(cluster):
    file = write(cluster, {"all": {"hosts": {"m": {"ansible_host": ADDRESSES["m"], **AS_UCP}}}})
    for words in (["apply", "-f", file], ["node", "promote", "w1", "--capability", "ucp-controller"]):
        done = cluster.cli(*words, "--yes")
        assert done.returncode != 0 and "UCP would not be installed" in said(done), done


def test_a_plain_swarm_keeps_working_with_the_capability_that_its_managers_have(cluster):
    given = {"capabilities": ["storage", "ucp-controller"]}
    do(cluster, "update", "m3", **given)
    cluster.add("n")
    assert not warnings_of(plan_of(cluster, "replace", nodes=["m3"], **{"with": "n"}), "ucp_not_made")
    assert plan_of(cluster, "promote", nodes=["w1"], host_group=MANAGER, capabilities=["ucp-controller"])


def test_a_registry_capability_is_refused_with_the_two_registries_and_for_no_storage(cluster):
    cluster.add("r1", capabilities=["dtr-controller"])
    cluster.add("r2", capabilities=["dtr-replica"])
    for request in ({"kind": "commission", "all": True}, {"kind": "update", "nodes": ["w1"], **AS_REGISTRY}):
        problem = cluster.send("POST", "/v1/jobs", request).problem(422, "registry_not_made")
        assert {one["code"] for one in problem["problems"]} == {"registry_not_made"}
        assert "scheduler_provider=ucp-swarm" in problem["hint"] and "registry_provider=distribution" in problem["hint"]
    external = {"kind": "commission", "nodes": ["r1"], "vars": {"registry_provider": "external"}}
    cluster.send("POST", "/v1/jobs", external).problem(422, "registry_not_made")
    without = plan_of(cluster, "commission", all=True, vars={"registry_provider": "none"})
    assert len(warnings_of(without, "registry_not_made")) == 2 and not warnings_of(without, "local_storage")


@pytest.mark.parametrize("way_in", [by_node_add, by_import, by_list, by_acceptance])
def test_capabilities_alone_make_a_manager_and_a_worker(daemon, way_in):
    choose_swarm(daemon)
    way_in(daemon)
    assert [daemon.node(name)["role"] for name in "mw"] == ["manager", "worker"]
    assert ok(daemon, "node", "ls", "-g", "manager", "-q") == "m"
    assert ok(daemon, "node", "commission", "-g", "manager", "--plan", "-q") == "m"
    done = ok(daemon, "node", "commission", "--all", "--yes")
    assert "its host group makes it" not in done and "UCP would not be installed" in done
    assert placed(daemon, "m", "w") == [("manager", MANAGER, MANAGER), ("worker", WORKER, WORKER)]


def test_a_check_examines_a_node_for_the_role_that_its_capabilities_give(daemon):
    by_node_add(daemon)
    do(daemon, "check", host_group=MANAGER)
    checked = inventory_of(daemon.double.calls("check")[-1])[2]
    assert {name: host["clusterctl_role"] for name, host in checked.items()} == {"m": "manager"}
    assert daemon.node("m")["spec"]["host_group"] == ""


def test_apply_places_nodes_once_and_a_later_capability_changes_no_role(daemon):
    choose_swarm(daemon)
    apply(daemon, inventory(daemon, CAPABILITIES))
    assert "nothing to do" in apply(daemon, inventory(daemon, CAPABILITIES)).stdout
    changed = inventory(daemon, dict.fromkeys("mw", "ucp-controller"))
    planned = plan(daemon, "-f", changed)
    assert [step["kind"] for step in planned["steps"]] == ["update"] and warnings_of(planned, "capability_overruled")
    apply(daemon, changed)
    assert placed(daemon, "m", "w") == [("manager", MANAGER, MANAGER), ("worker", WORKER, WORKER)]


def test_discover_names_the_commission_that_fits_the_capabilities(stopped):
    bare = Bare(stopped)
    stopped.start()
    choose_swarm(stopped)
    bare.put(11, 12)
    assert "discover --host-group manager" in bare.cli(
        "discover", "ops@127.0.1.11", "--capabilities", "service-worker", "--yes"
    )
    assert "node commission --host-group=manager" in bare.cli(
        "discover", "ops@127.0.1.12", "--capabilities", "ucp-controller", "--yes"
    )
    assert stopped.node("n12")["status"]["requested"]["host_group"] == MANAGER
    assert bare.cli("node", "commission", "--host-group=manager", "--plan", "-q").split() == ["n12"]


def test_contivs_commission_needs_no_host_group_for_a_placed_node(contiv):
    up(contiv, "m", "1", ADDRESSES["m"])
    refused(post(contiv, "/commission/nodes", nodes=["m-1"]), 400, "empty host-group")
    contiv.send("PATCH", "/v1/nodes/m-1", {"spec": {"capabilities": ["ucp-controller"]}}).ok()
    choose_swarm(contiv)
    finish(contiv, post(contiv, "/commission/nodes", nodes=["m-1"]))
    assert placed(contiv, "m-1") == [("manager", MANAGER, MANAGER)]


def test_the_host_group_overrules_a_capability_and_the_node_can_still_be_repaired(cluster):
    cluster.add("n", capabilities=["ucp-controller"])
    says = ["n has the capability ucp-controller, but its host group makes it a worker"]
    assert warnings_of(plan_of(cluster, "check", nodes=["n"], host_group=WORKER), "capability_overruled") == says
    assert warnings_of(plan_of(cluster, "replace", nodes=["w1"], **{"with": "n"}), "capability_overruled") == says
    assert says[0] in ok(cluster, "node", "commission", "n", "-g", "worker", "--plan")
    cluster.commission("n", host_group=WORKER)
    do(cluster, "update", "n", always=True)
    assert placed(cluster, "n") == [("worker", WORKER, WORKER)] and not cluster.node("n")["status"]["conditions"]
    assert warnings_of(
        plan_of(cluster, "update", nodes=["m3"], capabilities=["service-worker"]), "capability_overruled"
    ) == ["m3 has the capability service-worker, but its host group makes it a manager"]


def test_an_adoption_keeps_the_roles_of_the_swarm_and_the_capabilities_that_fit(daemon):
    addresses = {"m1": "198.51.100.1", "w1": "198.51.100.2", "w2": "198.51.100.3"}
    put_members(
        daemon, {name: member(name, addr, host_key=host_key(i + 1)) for i, (name, addr) in enumerate(addresses.items())}
    )
    daemon.add("w1", addr=addresses["w1"], capabilities=["ucp-controller"])
    daemon.add("w2", addr=addresses["w2"], capabilities=["service-worker", "storage"])
    assert "its capabilities ask for a manager, but it stays a worker" in ok(
        daemon, "cluster", "adopt", addresses["m1"], "--yes"
    )
    assert placed(daemon, "w1", "w2") == [("worker", WORKER, WORKER)] * 2
    assert daemon.node("w2")["spec"]["capabilities"] == ["service-worker", "storage"]
