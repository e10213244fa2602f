"""Makes the node a working part of UCP: the first manager installs it, everybody else gets it from UCP's own agents."""

import base64

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_before import spared
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.ucp_node import Node
from ansible.module_utils.ucp_ranges import advice, pool_collision, range_words
from ansible.module_utils.ucp_ready import OWN_CERTIFICATE, wait_until_fine
from ansible.module_utils.ucp_versions import can, image_of

NAMES_LABEL = "com.docker.ucp.SANs"
KUBELET = "ucp-kubelet"


def converge(node: Node) -> Dict[str, Any]:
    bring_in_line(node)
    return wait_until_fine(node)


def compare(node: Node) -> Dict[str, Any]:
    """Takes the steps of a converge in check mode."""
    node.module.check_mode = node.swarm.check = True
    bring_in_line(node)
    return {"changed": False}


def bring_in_line(node: Node) -> None:
    manager = node.s["role"] == "manager"
    if manager:
        name_controller(node)
    if manager and (node.vendor("ucp-install").pending() or not node.agents()):
        install(node)
    elif not node.version():
        node.fetch_images(node.s["version"])
    start_stopped(node)


def images(node: Node) -> Dict[str, Any]:
    """Prepares a node for an upgrade, which another node begins."""
    if node.version() != node.s["version"]:
        node.fetch_images(node.s["version"])
    return {}


def docker(node: Node, kind: str, verb: List[str], names: List[str], problem: str) -> None:
    """One docker command on containers or volumes. `problem` says what it means when the engine refuses."""
    code, _out, error = node.module.run_command(["docker", kind] + verb + names)
    if code != 0:
        raise Problem("%s: %s" % (problem, error.strip().splitlines()[-1] if error.strip() else "exit code %d" % code))


def start_stopped(node: Node) -> None:
    """UCP's agent makes what is missing, and leaves alone what somebody has stopped."""
    names = node.stopped()
    if names:
        node.changes.append("started %s" % ", ".join(names))
        if not node.module.check_mode:
            docker(node, "container", ["start"], names, "parts of UCP that were stopped do not start")


def name_controller(node: Node) -> None:
    """UCP puts the names in this label of a manager into the certificate of its controller.

    Names that somebody else has set stay.
    """
    own = node.member()["NodeID"]
    labels = node.ask("/nodes/%s" % own)["Spec"].get("Labels") or {}
    there = [name for name in labels.get(NAMES_LABEL, "").split(",") if name]
    missing = [name for name in node.s["names"] if name not in there]
    if missing:
        node.swarm.set_spec(own, Labels=dict(labels, **{NAMES_LABEL: ",".join(there + missing)}))


def install(node: Node) -> None:
    text, version = node.wanted()
    if not node.vendor("ucp-install").pending():
        refuse_takeover(node)
        # The role swarm may have chosen its pool only after the check.
        collision = (
            "" if "ucp_address_range" in node.s["accept_risks"] else pool_collision(node.s, version, node.member())
        )
        if collision:
            raise Problem("%s: %s" % (collision, advice("pod")))
        remove_leftovers(node)
    words = [
        "install",
        "--host-address",
        node.member()["NodeAddr"],
        "--pull",
        node.fetch_images(text),
        "--controller-port",
        str(node.s["controller_port"]),
        "--swarm-port",
        str(node.s["swarm_port"]),
        "--swarm-grpc-port",
        str(node.s["grpc_port"]),
    ] + range_words(node.s, version)
    for name in node.s["names"]:
        words += ["--san", name]
    if node.s["force_minimums"] and can(version, "force-minimums"):
        words.append("--force-minimums")
    licence = base64.b64decode(node.s["license"]).decode()
    files = {"/config/docker_subscription.lic": licence} if licence else {}
    node.changes.append("installed UCP %s" % text)
    if node.module.check_mode:
        return
    answer = node.tool(
        "ucp-install",
        image_of(text, node.s["image"]),
        words + node.s["install_options"],
        env=node.administrator(),
        files=files,
    )
    if answer["code"] != 0:
        raise Problem("UCP %s cannot be installed: %s" % (text, node.failure(answer)))


def volumes_of_ucp(node: Node) -> List[str]:
    """The volume with the operator's own certificate is not among them."""
    keep = ["ucp-controller-server-certs"] if OWN_CERTIFICATE in node.s["install_options"] else []
    names = [str(volume["Name"]) for volume in (node.ask("/volumes") or {}).get("Volumes") or []]
    return [name for name in names if name.startswith("ucp-") and name not in keep]


def refuse_takeover(node: Node) -> None:
    kept = sorted((set(node.containers()) & spared("containers")) | (set(volumes_of_ucp(node)) & spared("volumes")))
    if kept:
        raise Problem(
            "an installation of UCP would take over containers or volumes that were there before the commission (%s):"
            " remove them if their data is not needed" % ", ".join(kept)
        )


def remove_leftovers(node: Node) -> None:
    """Containers and volumes of an installation that broke off before the cluster knew of it: the next one would
    stumble over them.
    """
    volumes = [name for name in volumes_of_ucp(node) if name not in spared("volumes")]
    steps = [("container", names) for names in in_order(node)] + [("volume", volumes)]
    if not any(names for _kind, names in steps):
        return
    node.changes.append("removed what was left of an earlier UCP")
    for kind, names in steps:
        if names and not node.module.check_mode:
            docker(node, kind, ["rm", "--force"], names, "what is left of an earlier UCP cannot be removed")


def in_order(node: Node) -> List[List[str]]:
    """The containers that go together: first the one that would make those of Kubernetes again, then these, then all
    others.
    """
    kept = spared("containers")
    own = sorted(set(node.containers()) - kept)
    # A Kubernetes on a machine without UCP is somebody else's.
    return [
        [name for name in own if name == KUBELET],
        sorted(set(node.containers("k8s_")) - kept) if own else [],
        [name for name in own if name != KUBELET],
    ]
