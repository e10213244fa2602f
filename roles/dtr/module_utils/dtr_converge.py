"""Makes the node carry a healthy replica: the first one installs the registry, all others join it."""

from typing import Any, Dict, List, Optional

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_certificate import prepare
from ansible.module_utils.dtr_keep import keep
from ansible.module_utils.dtr_node import RESTORE
from ansible.module_utils.dtr_registry import NETWORK, Replica
from ansible.module_utils.dtr_remove import take_out
from ansible.module_utils.dtr_settings import (
    forget_key,
    port_words,
    prepare_volume,
    put_object_store,
    secrets_of,
    settings_words,
    storage_words,
)
from ansible.module_utils.dtr_storage import SHARE, prepare_share, storage_mount


def converge(node: Any) -> Dict[str, Any]:
    """The door main."""
    try:
        return {"member_id": run_replica(node).id}
    finally:
        forget_key(node)


def compare(node: Any) -> Dict[str, Any]:
    """Takes the steps of the door main as a dry run. A replica that is not established yet is a single difference."""
    node.dry = True
    prepare(node)
    mine = None if node.note.get("began") else own_replica(node)
    if mine:
        keep(node, mine)
    else:
        node.changes.append("set up the replica")
    forget_key(node)
    return {"changed": False}


def run_replica(node: Any) -> Replica:
    """The healthy replica of this node."""
    node.follow()
    if node.note.get("began") == "restore":
        raise Problem("a restore of the registry broke off on %s: run %s" % (node.name, RESTORE))
    mine = own_replica(node)
    if not mine:
        everywhere = node.replicas()
        if everywhere:
            join(node, everywhere)
        else:
            install(node)
        mine = own_replica(node)
        if not mine:
            raise Problem("the tool reported success, and there is no replica on %s" % node.name)
    if node.note.get("began") == "install":
        put_object_store(node, mine)
    node.remember(began="")
    keep(node, mine)
    return mine


def own_replica(node: Any) -> Optional[Replica]:
    """The replica on this node, or None. What a broken-off command left and does not come up is removed."""
    here: List[Replica] = node.here()
    if not here:
        return None
    if len(here) > 1:
        raise Problem(
            "%s carries parts of several replicas (%s): decommission the node, which removes these replicas and its"
            " other containers, and commission it again" % (node.name, ", ".join(one.id for one in here))
        )
    if not node.note.get("began"):
        return here[0]
    # Only what never was in use may go: a replica that once worked is repaired or reported, not removed.
    wrong = "parts are missing: %s" % ", ".join(here[0].missing) if here[0].missing else node.comes_up(here[0])
    if not wrong:
        return here[0]
    take_out(node, [here[0].id])
    node.changes.append("removed the unfinished replica %s (%s)" % (here[0].id, wrong))
    return None


def install(node: Any) -> None:
    """The first replica. A registry that is only out of reach must not get a second, empty one beside it."""
    refuse_second_registry(node)
    secrets = secrets_of(node)
    if not secrets:
        raise Problem(
            "the registry went while its node was looked at, and there is no certificate for a new one: repeat the run"
        )
    prepare_volume(node)
    node.remember(began="install", order=node.s["order"], address=node.s["registry"])
    words = (
        ["--ucp-node", node.name]
        + port_words(node.s)
        + settings_words(node.s)
        + storage_words(node.s)
        + list(node.s["options"])
    )
    finish(node, node.tool("install", words, node.s["version"], secrets), "the installation of DTR")
    node.changes.append("installed the registry")


def refuse_second_registry(node: Any) -> None:
    """Nobody carries a replica. Was there one before?"""
    if not node.s["may_install"]:
        raise Problem("there is no registry that this replica could join: commission a dtr-controller first")
    if node.s["recorded"] and not node.note.get("began"):
        raise Problem(
            "replica %s, which this node carried, is gone, and there is no other: restore the registry by %s, or"
            " decommission the node and commission it again for an empty one, which deletes the node's containers"
            % (node.s["recorded"], RESTORE)
        )
    away = [
        entry["Description"]["Hostname"]
        for entry in node.ucp.nodes()
        if (entry.get("Status") or {}).get("State") != "ready"
    ]
    if away and any(network.get("Name") == NETWORK for network in node.ucp.call("GET", "/networks")):
        raise Problem(
            "the registry's network is there and none of its replicas, and UCP does not reach %s: bring it back, or, if"
            " it carried no registry, remove the network %s" % (", ".join(sorted(away)), NETWORK)
        )


def join(node: Any, others: List[Replica]) -> None:
    """A further replica, through any healthy one."""
    through = node.healthy(others)
    if through.version != node.s["version"]:
        raise Problem(
            "the registry runs %s, and a replica of version %s cannot join it: set dtr_version to %s, or upgrade the"
            " registry first" % (through.version, node.s["version"], through.version)
        )
    prepare_volume(node)
    if storage_mount(through).get("Name") == SHARE:
        prepare_share(node)
    node.remember(began="join", order="", address=node.s["registry"])
    words = ["--ucp-node", node.name, "--existing-replica-id", through.id] + port_words(node.s)
    finish(node, node.tool("join", words, node.s["version"]), "joining the registry")
    node.changes.append("joined the registry through replica %s on %s" % (through.id, through.node))


def finish(node: Any, fatal: str, what: str) -> None:
    """Waits for the new replica. One that failed is taken away again, since the others may count it already."""
    here = node.here()
    wrong = fatal or ("no container was made" if not here else node.comes_up(here[0]))
    if not wrong:
        return
    if here:
        try:
            take_out(node, [one.id for one in here])
        except Problem as problem:
            wrong += " (and what is left of it could not be removed: %s)" % problem
    raise Problem("%s failed: %s" % (what, wrong))
