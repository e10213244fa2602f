"""Takes volplugin off this node, as far as the level promises. The store's member has gone before."""

import pwd

from ansible.module_utils.clusterctl_before import is_spared_container, spared
from ansible.module_utils.clusterctl_engine import Engine, EngineError, remove_container
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.volplugin_layout import (
    APISERVER,
    CONFIG,
    DATA,
    DRIVER,
    FIREWALL,
    FIREWALL_WATCH,
    HOME,
    SUPERVISOR,
    SYSTEMD,
    parts,
    stopped,
)
from ansible.module_utils.volplugin_node import USER, Node


def wipe(node: Node, level: str) -> None:
    """Level membership keeps all files."""
    everything = level != "membership"
    if everything:
        remove_containers(node)
    names = [APISERVER, SUPERVISOR, DRIVER] + ([FIREWALL_WATCH, FIREWALL] if everything else [])
    units = [stopped(name) for name in names]
    node.apply(
        parts(units=units, absent=[SYSTEMD + name for name in names] + [HOME, CONFIG, DATA] if everything else [])
    )
    if not everything:
        return
    try:
        pwd.getpwnam(USER)
    except KeyError:
        return
    node.must("userdel", USER)
    node.changes.append("removed the user %s" % USER)


def remove_containers(node: Node) -> None:
    """Without the driver the engine could neither stop them nor let go of their volumes."""
    for container in [item["Id"] for item in node.containers() if not is_spared_container(item, spared("containers"))]:
        try:
            remove_container(Engine(timeout=60), container)
        except EngineError as error:
            raise Problem(
                "removing the container %s, which has a volume of volplugin: %s" % (container[:12], error)
            ) from None
        node.changes.append("removed the container %s, which had a volume of volplugin" % container[:12])
