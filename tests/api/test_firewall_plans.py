"""The plan of a commission names the ports that it opens in a node's firewall."""


def firewall_warnings(daemon, nodes, **request):
    plan = daemon.send("POST", "/v1/jobs", dict(request, kind="commission", nodes=nodes, dry_run=True, look=True)).ok()[
        "plan"
    ]
    return [
        (warning["code"], warning["message"]) for warning in plan["warnings"] if warning["code"].startswith("firewall_")
    ]


def test_the_plan_names_the_ports_of_the_role_that_the_node_gets(daemon):
    daemon.add("m1", "service-worker")
    daemon.double.orders(survey="firewall:m1")
    shown = daemon.cli("node", "commission", "m1", "--host-group", "service-master", "--plan")
    assert "warning: m1: the commission opens the ports of base, docker, etcd, swarm" in shown.stdout
    assert daemon.double.variables("survey")["m1"]["clusterctl_role"] == "manager"


def test_a_node_without_a_firewall_gets_no_warning_and_a_silent_one_is_unknown(daemon):
    daemon.add("m1", "service-master")
    daemon.add("w1", "service-worker")
    assert firewall_warnings(daemon, ["m1", "w1"]) == []
    daemon.double.orders(survey="unreachable:w1")
    assert firewall_warnings(daemon, ["m1", "w1"]) == [
        ("firewall_unknown", "it is not known whether the commission opens ports in a firewall of w1")
    ]


def test_a_commission_itself_starts_no_survey(daemon):
    daemon.add("m1", "service-master")
    assert daemon.cli("node", "commission", "m1").returncode == 0
    assert daemon.double.calls("survey") == []
