"""Brings the registry back after UCP, in the way that loses least: as it runs, by an emergency repair from a replica's
volumes, or from the backup.
"""

import contextlib
import re

from typing import Any, Dict, List, Optional

from ansible.module_utils.clusterctl_engine import EngineError, segment
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.clusterctl_transfer import discard
from ansible.module_utils.dtr_keep import reconfigure, start_stopped
from ansible.module_utils.dtr_node import RESTORE
from ansible.module_utils.dtr_registry import NETWORK, Replica
from ansible.module_utils.dtr_settings import OBJECT_STORES, port_words, prepare_volume, settings_words
from ansible.module_utils.dtr_storage import restore_words, wanted_place
from ansible.module_utils.dtr_versions import known
from ansible.module_utils.dtr_watch import is_only_watched

PAUSE = 2
REPAIRS_FROM = (2, 6, 0)
VOLUME = re.compile(r"(?:[^/]+/)?dtr-([a-z-]+)-([0-9a-f]{12})")  # UCP may put the node's name in front.


def notice(code: str, message: str, hint: str) -> Dict[str, Any]:
    return {"service": "dtr", "code": code, "message": message, "hint": hint, "once": True}


def trouble_of(node: Any, replica: Replica) -> str:
    """Takes any certificate, because the question has no secret and the door main renews an untrusted one."""
    web = node.web(replica)
    web.authority = None
    return str(replica.container_problem() or web.trouble())


def revive(node: Any) -> Dict[str, Any]:
    """Runs on each node of the registry. What it cannot start is judged by `repair`."""
    node.follow()
    with contextlib.suppress(Problem, EngineError):
        prepare_volume(node)  # A backup without the data of volplugin has not brought it back.
    for mine in [] if node.note.get("began") else node.here():
        with contextlib.suppress(Problem, EngineError):
            reattach(node, mine)
            start_stopped(node, mine)
    return {}


def reattach(node: Any, mine: Replica) -> None:
    """A worker that has joined the swarm anew has taken its containers out of their network."""
    for part, container in sorted(mine.parts.items()):
        if (container.get("NetworkSettings") or {}).get("Networks") == {}:
            node.engine.post("/networks/%s/connect" % NETWORK, {"Container": container["Id"]}, timeout=60)
            node.engine.post("/containers/%s/restart" % container["Id"], timeout=60)
            node.changes.append("connected %s to %s again" % (part, NETWORK))


def healthy_replica(node: Any, seconds: int) -> Optional[Replica]:
    found: List[Replica] = []

    def none_yet() -> str:
        found.extend(replica for replica in node.replicas() if not trouble_of(node, replica))
        return "" if found else "no replica is healthy"

    still_wrong(none_yet, seconds, PAUSE)
    return found[0] if found else None


def repair(node: Any) -> Dict[str, Any]:
    """Runs on one node. `wants_archive` says that only `restore` can help."""
    answer: Dict[str, Any] = {"wants_archive": False, "notes": []}
    if is_only_watched(node):
        return answer
    if node.note.get("began") != "restore":
        everywhere = node.replicas()
        counted = {replica.id for replica in everywhere} | set(node.s["others"])
        may_start = 2 * sum(not replica.container_problem() for replica in everywhere) > len(counted)
        working = healthy_replica(node, node.s["start_wait"] if may_start else 0) or repair_from_volumes(
            node, everywhere, answer["notes"]
        )
        if working:
            relink(node, working)
            return answer
    check_backup(node)
    return dict(answer, wants_archive=True)


def refuse_while_replicas_are_away(node: Any) -> None:
    ready = {
        entry["Description"]["Hostname"]
        for entry in node.ucp.nodes()
        if (entry.get("Status") or {}).get("State") == "ready"
    }
    away = sorted(set(node.s["others"].values()) - ready)
    if away and not node.module.params["force"]:
        raise Problem(
            "no replica of the registry is healthy, and UCP does not reach those on %s, which may have newer data:"
            " bring them back, or if they are gone for good add --force to %s" % (", ".join(away), RESTORE)
        )


def volumes_of_replicas(node: Any) -> List[Any]:
    """Returns a match for each volume in the cluster, with its part and its replica as groups."""
    return list(
        filter(
            None,
            (VOLUME.fullmatch(one["Name"]) for one in (node.ucp.call("GET", "/volumes") or {}).get("Volumes") or []),
        )
    )


def repair_from_volumes(node: Any, everywhere: List[Replica], notes: List[Dict[str, Any]]) -> Optional[Replica]:
    """Returns None if the backup has to be used.

    The volumes of a replica that an earlier repair has dropped are out of date.
    """
    if node.module.params["recovers"]:
        raise Problem("no replica of the registry is healthy: run %s" % RESTORE)
    refuse_while_replicas_are_away(node)
    versions = {replica.id: replica.version for replica in everywhere}
    current = {node.s["recorded"], *node.s["others"], *versions}
    ids = sorted(
        {found.group(2) for found in volumes_of_replicas(node) if found.group(1) == "rethink"} & current,
        key=lambda one: (one not in versions, one),
    )
    wrong = ""
    for number in ids:
        wrong = emergency_repair(node, number, versions.get(number) or node.s["version"])
        working = None if wrong else healthy_replica(node, node.s["start_wait"])
        if working:
            notes.append(
                notice(
                    "dtr_repaired",
                    "the registry had lost its majority, and was rebuilt from the volumes of replica %s" % number,
                    "the other replicas join anew; remove their old volumes once the registry has proved complete",
                )
            )
            return working
    if ids and not node.module.params["force"]:
        raise Problem(
            "the registry cannot be repaired from the volumes of %s (%s): mend that, or add --force to %s, which"
            " deletes their settings and tags for those of the backup"
            % (", ".join(ids), wrong or "it does not become healthy", RESTORE)
        )
    return None


def emergency_repair(node: Any, number: str, version: str) -> str:
    """Returns why that has failed, or "". Without --prune, the tool keeps the volumes of the other replicas."""
    if known(version) < REPAIRS_FROM:
        return "DTR %s has no emergency-repair" % version
    fatal = str(node.tool("emergency-repair", ["--existing-replica-id", number, "--yes"], version))
    node.changes.append("%s the registry from replica %s" % ("failed to repair" if fatal else "repaired", number))
    return fatal


def relink(node: Any, working: Replica) -> None:
    """The registry asks UCP about each login, at an address that may have been a lost manager's."""
    web = node.web(working)
    if web.seconds_left() is None or not still_wrong(
        lambda: "" if web.members() else "it lists no replica", node.s["verify_wait"], PAUSE
    ):
        return
    reconfigure(node, working, ["address of UCP"])
    node.changes.append("gave the registry the address %s of UCP" % node.ucp.url)


def check_backup(node: Any) -> None:
    saved, wanted = node.module.params["saved"], wanted_place(node.s)
    if not saved.get("version"):
        raise Problem(
            "no replica of the registry has its data, and the backup holds none either: name another backup in %s"
            % RESTORE
        )
    if not re.fullmatch(r"[0-9a-f]{12}", str(saved.get("member_id") or "")):
        raise Problem(
            "the backup does not say which replica was saved: add --var dtr_replica_id=ID with the 12 digits that end"
            " the names of its containers and volumes, as in dtr-registry-ID; any such number will do unless the images"
            " were in that volume"
        )
    # Backups of earlier releases do not say where the images were.
    if str(saved.get("storage", wanted)).rstrip("/") != wanted.rstrip("/") and not node.module.params["force"]:
        own = "the replica's own volume"
        raise Problem(
            "the backup's images were in %s, but dtr_storage, dtr_nfs_url and dtr_volume name %s: correct them, or add"
            " --force if you have copied the images there" % (saved["storage"] or own, wanted or own)
        )


def remove_old_replicas(node: Any, saved_id: str) -> None:
    """The vendor's `destroy` would delete the volumes with images too."""
    everywhere = node.replicas()
    for replica in everywhere:
        for container in replica.parts.values():
            node.ucp.call("DELETE", "/containers/%s?force=true" % container["Id"])
        node.changes.append("removed what was left of replica %s" % replica.id)
    for found in volumes_of_replicas(node):
        if found.group(2) in [saved_id] + [replica.id for replica in everywhere] and "registry" not in found.group(1):
            node.ucp.call("DELETE", "/volumes/" + "/".join(map(segment, found.group().split("/"))))


def lacks_images(node: Any, saved_id: str) -> bool:
    if wanted_place(node.s) or node.s["storage"] in OBJECT_STORES:
        return False
    return all(
        one["Name"] != "dtr-registry-" + saved_id for one in (node.engine.get("/volumes") or {}).get("Volumes") or []
    )


def restore(node: Any) -> Dict[str, Any]:
    saved, archive = node.module.params["saved"], node.module.params["archive"]
    number, version = saved["member_id"], saved["version"]
    notes = [
        notice(
            "dtr_restored",
            "the registry is as it was at the time of the backup, without its vulnerability database",
            "push newer images again, update that database if you scan images, and make a new backup",
        )
    ]
    try:
        if lacks_images(node, number):
            notes.append(
                notice(
                    "dtr_images_missing",
                    "the registry's images were in a volume that %s does not have" % node.name,
                    "copy them into the volume dtr-registry-%s there" % number,
                )
            )
        prepare_volume(node)
        words = (
            ["--ucp-node", node.name, "--replica-id", number]
            + port_words(node.s)
            + settings_words(node.s)
            + restore_words(node, version)
        )
        node.remember(began="restore", order="", address=node.s["registry"])
        remove_old_replicas(node, number)
        fatal = node.run_tool("restore", words, version, feed=archive)["fatal"]
    finally:
        discard(archive)
    if fatal or not healthy_replica(node, node.s["start_wait"]):
        raise Problem("the registry cannot be restored: %s" % (fatal or "replica %s does not become healthy" % number))
    node.remember(began="")
    node.changes.append("restored the registry as replica %s" % number)
    return {"notes": notes}
