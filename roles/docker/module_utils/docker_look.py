"""The quick look at the engine: it runs, answers, and has room."""

from typing import Any, Dict

from ansible.module_utils.clusterctl_dockerd import DAEMON_JSON, configured_root
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.docker_disks import disk_findings
from ansible.module_utils.docker_failures import CONTAINERD, engine_trouble, lacks_containerd
from ansible.module_utils.docker_found import as_found, read_found
from ansible.module_utils.look_engine import UNIT, answering_engine
from ansible.module_utils.look_node import DISK_WARNINGS, Fact, Fault, Node, fact

UNITS = (UNIT, "docker.socket")
FILES = (
    DAEMON_JSON,
    "/etc/default/docker",
    "/etc/systemd/system/docker.service",
    "/etc/systemd/system/docker.service.d/*.conf",
    "/etc/sysctl.d/zz-clusterctl-forwarding.conf",
    "/var/lib/clusterctl-node/services/docker",
)
DEFAULTS = {"docker_min_free_mb": 2048}


def engine_info(node: Node) -> Dict[str, Any]:
    """Returns {} on a manager that waits for a leader, which is a fault of the swarm."""
    engine = answering_engine(node)
    try:
        return dict(engine.info())
    except Fault:
        if node.request.get("role") != "manager":
            raise
        return {}


def require_units(node: Node) -> None:
    """An adopted engine is judged by the units that its operator had running and enabled."""
    units = as_found([{"name": name, "enabled": True} for name in UNITS], read_found())
    for unit in units:
        node.require_running(unit["name"])
    node.require_units([unit["name"] for unit in units if unit["enabled"]])
    if lacks_containerd(node):
        raise Fault("%s is not running" % CONTAINERD, "stopped")


def explained(node: Node, fault: Fault) -> Fault:
    """Returns the reason why the engine is down in place of the mere fact, if there is one."""
    trouble = engine_trouble(node) if fault.cause == "stopped" else None
    return Fault(trouble[0], trouble[1], fault.patience) if trouble else fault


def look(node: Node) -> Fact:
    info: Dict[str, Any] = {}
    try:
        info = engine_info(node)
        require_units(node)
        found = fact()
    except Fault as fault:
        found = explained(node, fault).fact()
    except EngineError as error:
        found = fact("the engine refuses to answer: %s" % error, "stopped")
    disks = disk_findings(info or {"DockerRootDir": configured_root()}, node.variables(DEFAULTS)["docker_min_free_mb"])
    broken = [finding for finding in disks if finding.get("broken")]
    if broken:
        found = fact(
            "; ".join(filter(None, [finding["message"] for finding in broken] + [found["message"]])), broken[0]["code"]
        )
    return dict(
        found,
        version=info.get("ServerVersion"),
        covers=DISK_WARNINGS,
        warnings=[finding for finding in disks if finding not in broken],
    )
