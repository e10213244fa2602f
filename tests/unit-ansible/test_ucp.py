"""The role ucp without UCP: tables of versions, verdicts, and what is done in which state of a node."""

import types

import pytest

from ansible.module_utils import ucp_check, ucp_converge, ucp_leave, ucp_node, ucp_upgrade, ucp_verify
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_steps import parsed, step_problem
from ansible.module_utils.ucp_versions import (
    LAST_MINORS,
    engine_name,
    image_of,
    oldest_engine,
    ports_of,
    version_problem,
)
from ucp_world import (  # pylint: disable=unused-import
    FINE,
    Controller,
    cluster,
    container,
    entry,
    node_with_engine,
    upgraded,
)


# ---- versions ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "installed, wanted, message, hint",
    [
        ("3.2.0", "3.2.0", "", ""),
        ("3.2.0", "3.2.8", "", ""),
        ("3.2.8", "3.3.0", "", ""),
        ("2.2.5", "3.0.0", "", ""),
        ("3.2.8", "3.2.0", "an older one (3.2.0) cannot replace it", "3.2.8 or a newer one"),
        ("3.2.0", "3.4.1", "no minor version may be left out", "upgrade to the newest 3.3 first"),
        ("2.1.4", "3.0.0", "no minor version may be left out", "upgrade to the newest 2.2 first"),
        ("2.2.5", "3.1.0", "no minor version may be left out", "upgrade to the newest 3.0 first"),
    ],
)
def test_steps_between_versions(installed, wanted, message, hint):
    found = step_problem("UCP", parsed(installed), parsed(wanted), LAST_MINORS)
    assert message in found[0] and hint in found[1] and bool(found[0]) is bool(message)


@pytest.mark.parametrize(
    "version, image",
    [
        ("2.2.5", "docker/ucp"),
        ("3.1.14", "docker/ucp"),
        ("3.1.15", "mirantis/ucp"),
        ("3.2.0", "docker/ucp"),
        ("3.2.8", "mirantis/ucp"),
        ("3.3.1", "docker/ucp"),
        ("3.3.2", "mirantis/ucp"),
        ("3.7.0", "mirantis/ucp"),
    ],
)
def test_name_of_the_image(version, image):
    assert image_of(version) == "%s:%s" % (image, version)
    assert image_of(version, "registry.example.com:5000/ucp") == "registry.example.com:5000/ucp:" + version


@pytest.mark.parametrize(
    "version, engine", [("2.0.1", "1.12.1"), ("3.1.3", "18.09.0"), ("3.4.1", "19.03.8"), ("3.9.1", "25.0.12")]
)
def test_oldest_engine(version, engine):
    assert engine_name(oldest_engine(parsed(version))) == engine


@pytest.mark.parametrize(
    "text, message",
    [("3.2.8", ""), ("", "not set"), ("3.2", "'3.2'"), ("1.1.4", "not supported"), ("4.0.0", "not supported")],
)
def test_versions_that_cannot_be_meant(text, message):
    assert message in (version_problem(text) or ("",))[0] and bool(version_problem(text)) is bool(message)


def test_ports():
    moved = {"controller_port": 8443, "swarm_port": 2376}
    assert {8443, 2376, 12379, 12386, 6443, 10250} <= set(
        ports_of((3, 2, 0), "manager", moved)
    ) and 443 not in ports_of((3, 2, 0), "manager", moved)
    assert ports_of((2, 2, 0), "worker", moved) == [12376]


# ---- one node ---------------------------------------------------------------------------------


def test_the_first_manager_installs(node):
    def tool(made):
        made.answers["GET", "/containers/json"] = FINE
        return {}

    made = node(tool=tool)
    assert ucp_converge.converge(made.node) == {"version": "3.2.0", "node_id": "n1", "patience": 0}
    ((step, image, words, given),) = made.tools
    assert (
        (step, image) == ("ucp-install", "docker/ucp:3.2.0") and words[-1] == "--debug" and "--force-minimums" in words
    )
    assert words[words.index("--host-address") + 1] == "10.0.0.1" and words[words.index("--san") + 1] == "10.0.0.100"
    assert (
        "pw" not in words
        and given["env"]["UCP_ADMIN_PASSWORD"] == "pw"
        and given["files"] == {"/config/docker_subscription.lic": "{}"}
    )
    assert made.spec["Labels"] == {"com.docker.ucp.SANs": "10.0.0.100"}
    assert made.commands == [["docker", "volume", "rm", "--force", "ucp-kv"]], "volumes of others stay"


def test_a_node_of_a_cluster_with_ucp_is_waited_for(node):
    made = node(FINE, ["ucp-manager-agent"], labels={"com.docker.ucp.SANs": "a,10.0.0.100"})
    assert ucp_converge.converge(made.node)["version"] == "3.2.0"
    assert made.tools == [] and made.node.changes == [], "the second converge changes nothing"


def test_names_that_somebody_else_has_set_stay(node):
    made = node(FINE, ["ucp-agent"], labels={"com.docker.ucp.SANs": "a", "x": "y"})
    ucp_converge.converge(made.node)
    assert made.spec["Labels"] == {"com.docker.ucp.SANs": "a,10.0.0.100", "x": "y"}


def test_parts_that_were_stopped_are_started(node):
    task = container("ucp-agent.n1.t1", "exited")
    made = node(
        [container("ucp-proxy", "exited"), container("ucp-reconcile", "exited", status="Exited (0) 2 hours ago"), task],
        ["ucp-agent"],
        settings={"role": "worker"},
    )
    with pytest.raises(Problem, match="on this node ucp-proxy is exited"):
        ucp_converge.converge(made.node)
    assert made.commands == [["docker", "container", "start", "ucp-proxy"]] and made.node.changes == [
        "started ucp-proxy"
    ]


@pytest.mark.parametrize(
    "there, removed",
    [(["ucp-proxy", "ucp-kubelet", "k8s_POD_x"], [["ucp-kubelet"], ["k8s_POD_x"], ["ucp-proxy"]]), (["k8s_POD_x"], [])],
)
def test_kubernetes_goes_with_ucp_only(node, there, removed):
    made = node([container(name) for name in there], swarm={"LocalNodeState": "inactive"})
    made.answers["GET", "/volumes"] = {"Volumes": None}
    ucp_leave.clean(made.node)
    assert made.commands == [["docker", "container", "rm", "--force"] + names for names in removed]


def test_a_failed_installation_says_why(node):
    made = node(tool=lambda _: {"code": 1, "fatal": "ports are taken"})
    with pytest.raises(Problem, match="UCP 3.2.0 cannot be installed: ports are taken"):
        ucp_converge.converge(made.node)


@pytest.mark.parametrize(
    "containers, controller, swarm, text",
    [
        ([], {}, {}, "UCP's agent does not run here: its image docker/ucp-agent:3.2.0 is not on the node"),
        ([container("ucp-manager-agent.n1.t1")], {}, {}, "UCP's agent has not made ucp-proxy and ucp-controller yet"),
        (
            [container("ucp-proxy"), container("ucp-reconcile", "exited", status="Exited (1) 2 seconds ago")],
            {},
            {},
            "`docker logs ucp-reconcile` says why",
        ),
        (FINE, {"wrong": "/_ping answers with status 500"}, {}, "status 500"),
        (FINE, {"names": ["10.0.0.1"]}, {}, "the controller's certificate lacks 10.0.0.100"),
        ([], {}, {"NodeID": ""}, "the node is in no swarm"),
    ],
)
def test_what_hinders_a_manager(node, containers, controller, swarm, text):
    made = node(containers, ["ucp-agent"], Controller(**controller), {"com.docker.ucp.SANs": "10.0.0.100"}, swarm=swarm)
    with pytest.raises(Problem) as problem:
        ucp_converge.converge(made.node)
    assert text in str(problem.value)


def test_own_certificates_have_the_names_that_the_operator_wants(node):
    made = node(FINE, ["ucp-agent"], Controller(names=[]), settings={"install_options": ["--external-server-cert"]})
    assert ucp_converge.converge(made.node)["version"] == "3.2.0"


@pytest.mark.parametrize(
    "state, named",
    [
        ({}, []),
        ({"labels": {}}, ["set Labels={'com.docker.ucp.SANs': '10.0.0.100'} of n1"]),
        ({"labels": {}, "settings": {"role": "worker"}}, []),
        ({"services": []}, ["removed what was left of an earlier UCP", "installed UCP 3.2.0"]),
        ({"containers": FINE + [container("ucp-kv", "exited")]}, ["started ucp-kv"]),
    ],
)
def test_compare_names_changes_without_making_them(node, state, named):
    made = node(
        **{"containers": FINE, "services": ["ucp-agent"], "labels": {"com.docker.ucp.SANs": "10.0.0.100"}, **state}
    )
    assert ucp_converge.compare(made.node) == {"changed": False} and made.node.changes == named
    assert made.tools == made.commands == [] and {method for method, _path, _body in made.engine.calls} == {"GET"}


# ---- upgrade ----------------------------------------------------------------------------------


@pytest.mark.parametrize("running", [{"node1": "3.2.0", "node2": "3.2.0"}, {"node1": "3.3.4", "node2": "3.2.0"}])
def test_one_command_upgrades_the_managers(node, running):
    here = running["node1"]
    made = node(
        [container("ucp-proxy", version=here), container("ucp-controller", version=here)],
        ["ucp-agent"],
        Controller(containers=cluster(**running)),
        tool=upgraded,
        settings={"version": "3.3.4"},
    )
    assert ucp_upgrade.upgrade(made.node)["version"] == "3.3.4"
    ((step, image, words, given),) = made.tools
    assert (step, image) == ("ucp-upgrade", "mirantis/ucp:3.3.4") and given["env"]["UCP_ADMIN_USER"] == "admin"
    assert words == ["upgrade", "--id", "cluster", "--pull", "missing", "--manual-worker-upgrade", "--force-minimums"]


def test_nothing_to_upgrade(node):
    made = node(FINE, ["ucp-agent"], Controller(containers=cluster(node1="3.2.0")))
    assert ucp_upgrade.upgrade(made.node)["version"] == "3.2.0" and made.tools == [] and made.node.changes == []


def test_other_nodes_wait_for_their_version(node):
    made = node(FINE, ["ucp-agent"], settings={"version": "3.3.4"}, leads=False)
    with pytest.raises(Problem, match="UCP 3.2.0 runs here, 3.3.4 has not come yet"):
        ucp_upgrade.upgrade(made.node)
    assert made.tools == []


@pytest.mark.parametrize("version, text", [("3.4.1", "no minor version may be left out"), ("3.1.4", "an older one")])
def test_wrong_steps_are_refused_before_the_command(node, version, text):
    made = node(FINE, ["ucp-agent"], Controller(containers=cluster(node1="3.2.0")), settings={"version": version})
    with pytest.raises(Problem, match=text):
        ucp_upgrade.upgrade(made.node)
    assert made.tools == []


def test_a_held_worker_is_released(node):
    made = node(members=[{"name": "node1", "ids": ["n1"]}], labels={"com.docker.ucp.upgrade-hold": "true", "x": "y"})
    made.answers["GET", "/nodes"] = [
        {"ID": "n1", "Description": {"Hostname": "node1"}, "Spec": made.spec, "Status": {"State": "ready"}}
    ]
    ucp_upgrade.release(made.node)
    assert made.spec["Labels"] == {"x": "y"} and made.node.changes
    made.node.changes.clear()
    ucp_upgrade.release(made.node)
    assert made.node.changes == []


# ---- leaving ----------------------------------------------------------------------------------


def test_the_last_manager_uninstalls(node):
    made = node(FINE, ["ucp-agent"], last=True)
    assert ucp_leave.leave(made.node) == {"message": ""}
    assert made.tools[0][:3] == (
        "ucp-uninstall",
        "docker/ucp:3.2.0",
        ["uninstall-ucp", "--id", "cluster", "--pull", "missing", "--purge-config"],
    )


def test_a_failure_to_uninstall_matters_when_the_swarm_stays(node):
    failing = {"tool": lambda _: {"code": 1, "fatal": "Uninstalling UCP took too long"}, "last": True}
    assert "took too long" in ucp_leave.leave(node(FINE, ["ucp-agent"], **failing).node)["message"]


@pytest.mark.parametrize(
    "more", [{"last": False}, {"last": True, "services": []}, {"last": True, "swarm": {"ControlAvailable": False}}]
)
def test_nothing_is_uninstalled(node, more):
    made = node(**dict({"containers": FINE, "services": ["ucp-agent"]}, **more))
    assert ucp_leave.leave(made.node) == {"message": ""} and made.tools == []


def test_a_controller_that_leaves_is_waited_for(node):
    made = node(FINE + [container("ucp-agent.n1.t1")], ["ucp-agent"], swarm={"ControlAvailable": False})
    assert "has not removed its controller" in ucp_leave.leave(made.node)["message"]


def test_a_machine_that_still_manages_its_old_swarm_is_not_waited_for(node):
    made = node(FINE + [container("ucp-agent.n1.t1")], ["ucp-agent"])
    assert ucp_leave.leave(made.node) == {"message": ""}


# ---- check and verify -------------------------------------------------------------------------


def codes(made):
    return [problem["code"] for problem in ucp_check.check(made.node)["problems"]]


@pytest.mark.parametrize(
    "settings, more, found",
    [
        ({}, {}, []),
        ({"version": "3.2"}, {}, ["ucp_version"]),
        ({"version": "3.4.1"}, {}, ["ucp_step"]),
        ({"password": ""}, {"password_file": "/x"}, ["ucp_password"]),
        ({"license": ""}, {"license_file": "/x"}, ["ucp_license"]),
        ({"role": "worker", "password": ""}, {}, []),
    ],
)
def test_check_on_a_member(node, monkeypatch, settings, more, found):
    monkeypatch.setattr(ucp_check, "engine", lambda *_: [])
    assert codes(node(FINE, ["ucp-agent"], settings=settings, **more)) == found


@pytest.mark.parametrize(
    "settings, more, found",
    [
        ({}, {"cluster": ""}, ["ucp_port"]),
        ({"controller_port": 8443}, {}, []),
        ({"controller_port": 8443}, {"cluster": "3.1.4"}, ["ucp_version_differs"]),
        ({"controller_port": 8443, "pull": "never"}, {}, ["ucp_image"]),
        ({"controller_port": 8443, "pull": "never"}, {"archives": ["a"]}, []),
    ],
)
def test_check_on_a_new_node(node, monkeypatch, settings, more, found):
    monkeypatch.setattr(ucp_check, "engine", lambda *_: [])
    monkeypatch.setattr(ucp_check, "listening", lambda: [22, 443])
    assert codes(node(settings=settings, **more)) == found


@pytest.mark.parametrize(
    "version, found",
    [("18.09.1", ["ucp_engine"]), ("5:19.03.14~3-0~debian-buster", []), ("20.10.24+dfsg1-1", []), ("", [])],
)
def test_an_old_engine(node, monkeypatch, version, found):
    monkeypatch.setattr("ansible.module_utils.ucp_risks.version_to_be", lambda *_, **__: version)
    assert codes(node(FINE, ["ucp-agent"], engine={"package": "docker.io"})) == found


@pytest.mark.parametrize(
    "nodes, message",
    [
        ([entry("n1")], ""),
        ([], "UCP does not list the node"),
        ([entry("n1", "down", "Unhealthy")], "UCP sees the node as down: Unhealthy"),
    ],
)
def test_look(node, nodes, message):
    seen = ucp_verify.look(node(FINE, ["ucp-agent"], Controller(nodes=nodes)).node)["seen"]
    assert (seen["message"], seen["version"], seen["node_id"], seen["endpoint"]) == (
        message,
        "3.2.0",
        "n1",
        "https://10.0.0.1",
    )


def test_a_lost_member_that_is_still_listed(node):
    made = node(
        FINE, ["ucp-agent"], Controller(nodes=[entry("n1"), entry("n9")]), members=[{"name": "gone", "ids": ["n9"]}]
    )
    with pytest.raises(Problem, match="UCP still lists n9"):
        ucp_verify.forget(made.node)
    made.module.params["members"] = [{"name": "gone", "ids": ["n8"]}]
    assert ucp_verify.forget(made.node) == {}


NODES = [
    {"id": "m", "name": "m1", "state": "ready", "message": ""},
    {"id": "w", "name": "w1", "state": "down", "message": "[Pending] x"},
]


@pytest.mark.parametrize(
    "own, witness, wanted, message",
    [
        ({"seen": {"node_id": "m", "version": "3.2.0", "message": "", "nodes": NODES}}, {}, "3.2.0", ""),
        ({"seen": {"node_id": "m", "version": "3.2.0", "message": "", "nodes": NODES}}, {}, "3.3.4", ""),
        (
            {"seen": {"node_id": "w", "version": "3.2.0", "message": ""}},
            {},
            "",
            "UCP sees the node as down: [Pending] x",
        ),
        (
            {"seen": {"node_id": "w", "version": "3.2.0", "message": ""}},
            {"seen": {"nodes": [dict(NODES[1], state="ready")]}},
            "",
            "",
        ),
        (
            {"seen": {"node_id": "x", "version": "3.2.0", "message": ""}},
            {"seen": {"nodes": [], "message": "does not answer"}},
            "",
            "does not answer",
        ),
        ({"seen": {"node_id": "m", "version": "", "message": "no agent"}}, {}, "", "no agent"),
        ({"msg": "broken"}, {}, "", "broken"),
    ],
)
def test_verdict(role_filter, own, witness, wanted, message):
    hostvars = {
        "m1": {"ucp_seen": {"seen": {"nodes": NODES}}},
        "h": {"ucp_seen": own, "ucp_witness": witness, "clusterctl_role": "worker"},
    }
    fact = role_filter("ucp").ucp_verdict(hostvars, "h", ["m1", "h"], wanted)
    assert fact["healthy"] is (not message) and message in fact["message"] and fact["role"] == "worker"
    assert [warning["code"] for warning in fact.get("warnings", [])] == (["other_version"] if wanted == "3.3.4" else [])
    assert fact.get("member_id") == own.get("seen", {}).get("node_id")


def test_who_brings_images_to_whom(role_filter):
    peers = {"groups": {"clusterctl_peers": ["m2", "m3"]}}
    hostvars = {"m1": peers, "w1": peers, "m2": {"clusterctl_services": ["ucp"]}, "m3": {}}
    assert [role_filter("ucp").ucp_carriers(hostvars, host, "m1") for host in ("m1", "w1")] == [["m1", "m2"], ["w1"]]


def test_lost_members(role_filter):
    lost = [{"name": "a", "ids": {"swarm": "s"}}, {"name": "b", "ids": {"ucp": "u", "swarm": "s"}}, {"name": "c"}]
    assert [one["ids"] for one in role_filter("ucp").ucp_lost(lost)] == [["s"], ["u", "s"], []]


def test_the_cause_of_a_failed_setup_outlasts_the_next_attempt():
    module = types.SimpleNamespace(
        params={"settings": {"answer_wait": 0, "role": "worker", "availability": "active"}},
        check_mode=False,
        run_command=lambda _words: (0, "", "FATA[0001] no space left"),
    )
    node = ucp_node.Node(module)
    node.member = lambda: None

    def hindrance(state, status):
        node.containers = lambda: {
            ucp_node.RECONCILE: {"State": state, "Status": status},
            "ucp-proxy": {"State": "created"},
        }
        return node.hindrance()

    assert (
        hindrance("exited", "Exited (1)") == hindrance("running", "Up") == "UCP cannot set up this node: no space left"
    )
    assert hindrance("exited", "Exited (0)") == "on this node ucp-proxy is created"
