"""Another version of UCP: one command of the vendor's tool for all managers, then workers as they are released."""

from typing import Any, Dict, List, Tuple

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_steps import Version, parsed
from ansible.module_utils.ucp_backup import back_up_before_upgrade, upgrade_has_begun
from ansible.module_utils.ucp_containers import version_of
from ansible.module_utils.ucp_node import Node
from ansible.module_utils.ucp_ready import wait_until_fine
from ansible.module_utils.ucp_versions import can, image_of, upgrade_problem

HOLD_LABEL = "com.docker.ucp.upgrade-hold"


def upgrade(node: Node) -> Dict[str, Any]:
    """`leads` is set for the one manager that gives the vendor's command.

    All others wait until their own version is the wanted one.
    """
    text, version = node.wanted()
    if node.module.params["leads"]:
        while node.vendor("ucp-upgrade").pending() or behind(node, text, version):
            if not node.vendor("ucp-upgrade").pending():
                prepare(node, text)
            if not run_tool(node, text, version):
                break
    return {} if node.module.check_mode else wait_until_fine(node, text)


def behind(node: Node, text: str, version: Version) -> List[str]:
    """Nodes that the vendor's command has to bring to the wanted version. Workers that can be held are none of them."""
    installed = node.version()
    if not installed:
        raise Problem("UCP is not on this node, so it cannot be upgraded: commission or update the node first")
    running = (
        {"this node": installed}
        if installed != text
        else others(node, "ucp-controller" if can(version, "hold-workers") else "ucp-proxy")
    )
    older = {place: found for place, found in running.items() if found != text}
    refuse_wrong_steps(older, version)
    return sorted(older)


def others(node: Node, container: str) -> Dict[str, str]:
    """{node: version}. An upgrade that stopped half-way may have left some of them behind."""
    wait_until_fine(node)
    names = [
        (str(one["Names"][0]).strip("/").rpartition("/"), one)
        for one in node.healthy_controller().containers({"name": [container]})
    ]
    return {place: version_of(one) for (place, _, name), one in names if name == container}


def refuse_wrong_steps(running: Dict[str, str], version: Version) -> None:
    for place, found in sorted(running.items()):
        installed = parsed(found)
        message, hint = upgrade_problem(installed, version) if installed else ("", "")
        if message:
            raise Problem("%s (on %s); %s" % (message, place, hint))


def prepare(node: Node, text: str) -> None:
    """Refuses managers without an agent, and takes the backup.

    An upgrade that has stopped half-way keeps the one from before it.
    """
    idle = sorted(
        str(one["Description"]["Hostname"])
        for one in node.ask("/nodes", {"filters": '{"role": ["manager"]}'})
        if one["Spec"].get("Availability", "active") != "active"
    )
    if idle:
        raise Problem("UCP cannot upgrade a manager that is drained or paused: activate %s first" % ", ".join(idle))
    if node.s["backup"] and not upgrade_has_begun(node, text):
        back_up_before_upgrade(node)


def words_for(node: Node, image: str, version: Version) -> List[str]:
    words = ["upgrade", "--id", node.identity(image), "--pull", node.fetch_images(node.s["version"])]
    if can(version, "hold-workers"):
        words.append("--manual-worker-upgrade")
    if node.s["force_minimums"] and can(version, "upgrade-minimums"):
        words.append("--force-minimums")
    return words + list(node.s["upgrade_options"])


def run_tool(node: Node, text: str, version: Version) -> bool:
    """True when the command belonged to an earlier run, which may have wanted another version: then it has to be looked
    at again.
    """
    node.changes.append("upgraded UCP to %s" % text)
    if node.module.check_mode:
        return False
    image = image_of(text, node.s["image"])
    answer = node.tool("ucp-upgrade", image, words_for(node, image, version), env=node.administrator())
    if answer["code"] != 0:
        raise Problem("UCP cannot be upgraded to %s: %s" % (answer["image"].rpartition(":")[2], node.failure(answer)))
    return bool(answer["resumed"])


def release(node: Node) -> Dict[str, Any]:
    """On a manager: lets UCP upgrade the workers in `members`, which a label holds back."""
    for place, labels in held(node):
        node.swarm.set_spec(place, Labels={key: value for key, value in labels.items() if key != HOLD_LABEL})
    return {}


def held(node: Node) -> List[Tuple[str, Dict[str, str]]]:
    found = []
    for wanted in node.module.params["members"]:
        for entry in node.swarm.find(wanted):
            labels = node.ask("/nodes/%s" % entry["id"])["Spec"].get("Labels") or {}
            if HOLD_LABEL in labels:
                found.append((entry["id"], labels))
    return found
