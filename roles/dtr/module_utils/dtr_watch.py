"""The doors for an adopted replica whose certificate or password the controller lacks.

It is watched and started, and never reconfigured.
"""

from typing import Any, Callable, Dict

from ansible.module_utils.clusterctl_before import Before
from ansible.module_utils.clusterctl_problem import Problem, other_version
from ansible.module_utils.clusterctl_starting import wrong_in_the_end
from ansible.module_utils.dtr_verify import PAUSE, still_starting
from ansible.module_utils.dtr_web import Web

HINT = (
    "set ucp_admin_password, and the registry's own certificate in dtr_certificate_file, dtr_key_file and"
    " registry_ca_file"
)
WATCHED = {
    "code": "dtr_watched",
    "message": "the adopted registry is only watched, and its own list of replicas is not read",
    "hint": HINT,
}


def is_only_watched(node: Any) -> bool:
    """The usual doors would give the registry a certificate that its clients do not trust."""
    here = node.here() if Before().adoption() and not node.note.get("began") else []
    if not here:
        return False
    if not (node.s["ucp_password"] and node.s["host"] and node.s["authority"]):
        return True
    return not node.s["own_certificate"] and node.web(here[0]).seconds_left() is None


def trouble(node: Any) -> str:
    """No secret is sent, so any certificate will do."""
    mine, address = node.here()[0], node.s["node_address"]
    return str(
        mine.container_problem() or Web(address, mine.https_port or node.s["https_port"], address, None).trouble()
    )


def verify(node: Any) -> Dict[str, Any]:
    wrong = wrong_in_the_end(lambda: trouble(node), node.s["verify_wait"], lambda: still_starting(node, {}), PAUSE)
    mine = node.here()[0]
    warnings = [WATCHED] + (
        [] if node.s["version"] in ("", mine.version) else [other_version("dtr", mine.version, node.s["version"])]
    )
    fact = {
        "v": 1,
        "version": mine.version,
        "healthy": not wrong,
        "message": wrong,
        "endpoint": node.s["registry"],
        "member_id": mine.id,
        "role": "member",
        "warnings": warnings,
    }
    return {"fact": dict(fact, cause="stopped") if mine.container_problem() else fact}


def converge(node: Any) -> Dict[str, Any]:
    mine = node.here()[0]
    if mine.version != node.s["version"]:
        raise Problem(
            "the adopted registry runs %s, and cannot be upgraded to %s yet: %s"
            % (mine.version, node.s["version"], HINT)
        )
    for part, container in sorted(mine.parts.items()):
        if container.get("State") in ("exited", "created"):
            node.changes.append("started " + part)
            if not node.dry:
                node.engine.post("/containers/%s/start" % container["Id"])
    return {"member_id": mine.id}


def compare(node: Any) -> Dict[str, Any]:
    node.dry = True
    return dict(converge(node), changed=False)


def leave(node: Any) -> Dict[str, Any]:
    node.forget_note()
    return {"kept": "replica %s was adopted, so its containers and volumes stay" % node.here()[0].id}


WATCHING: Dict[str, Callable[[Any], Dict[str, Any]]] = {
    "check": lambda _node: {"problems": [], "notes": []},
    "prepare": lambda _node: {"csr": ""},
    "converge": converge,
    "compare": compare,
    "verify": verify,
    "leave": leave,
}
