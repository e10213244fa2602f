"""No variable brings a file of the controller itself to a node."""

import pytest


def requests_with(variables):
    """Each way in by which somebody gives variables to nodes."""
    node = {"name": "n9", "spec": {"addr": "192.0.2.99", "vars": variables}}
    job = {"kind": "commission", "nodes": ["m1"], "vars": variables}
    return (
        ("POST", "/v1/nodes", node),
        ("PATCH", "/v1/nodes/m1", {"spec": {"vars": variables}}),
        ("PUT", "/v1/globals", {"vars": variables}),
        ("PATCH", "/v1/globals", {"vars": variables}),
        ("POST", "/v1/jobs", job),
        ("POST", "/v1/plans", {"job": job}),
        ("POST", "/v1/plans", {"document": {"nodes": [node]}}),
        ("POST", "/v1/plans", {"changes": {"globals": variables}}),
    )


@pytest.mark.parametrize(
    "name, place",
    [
        ("registry_ca_file", "token"),
        ("ucp_license_file", "id_ed25519"),
        ("dtr_key_file", "state/pki/etcd/ca.key"),
        ("ucp_admin_password_file", "clusterctl.yml"),
        ("docker_repository_key_file", "double/../state/token"),
    ],
)
def test_no_way_in_takes_a_file_of_the_controller(daemon, name, place):
    daemon.add("m1", "service-master")
    before = daemon.get("/v1/nodes").body, daemon.get("/v1/globals").body
    for method, path, body in requests_with({name: "%s/%s" % (daemon.directory, place)}):
        problem = daemon.send(method, path, body).problem(400, "bad_value")
        assert name in problem["detail"] and problem["hint"], (method, path)
    assert (daemon.get("/v1/nodes").body, daemon.get("/v1/globals").body) == before
    assert daemon.get("/v1/jobs").ok()["jobs"] == []


def test_files_beside_them_are_the_operators(daemon):
    (daemon.directory / "ca.crt").write_text("x")
    wanted = {
        "registry_ca_file": str(daemon.directory / "ca.crt"),
        "ucp_license_file": "/etc/clusterctl/docker_subscription.lic",
        "image_archives": [str(daemon.directory)],
    }
    daemon.send("PATCH", "/v1/globals", {"vars": wanted}).ok()
    assert daemon.get("/v1/globals").ok()["vars"] == wanted
