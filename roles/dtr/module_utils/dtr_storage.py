"""Where a replica keeps its images, and how a restore is told so without losing them."""

import re

from typing import Any, Dict, List
from urllib.parse import urlsplit

from ansible.module_utils.clusterctl_engine import EngineError, segment
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_registry import Replica
from ansible.module_utils.dtr_versions import known

SHARE = "dtr-images-on-nfs"  # This volume takes the place of --nfs-storage-url where that flag erases the tags.
ERASES_TAGS_FROM, ERASES_TAGS_BELOW = (2, 5, 0), (2, 6, 4)
NEEDS_FLAG_FROM = (2, 6, 0)


def storage_mount(replica: Replica) -> Dict[str, Any]:
    return next(
        (
            one
            for one in replica.parts.get("dtr-registry", {}).get("Mounts") or []
            if one.get("Destination") == "/storage"
        ),
        {},
    )


def storage_of(engine: Any, replica: Replica) -> Dict[str, Any]:
    """Returns the variables for the volume that holds the images.

    An object store looks like the replica's own volume.
    """
    mount = storage_mount(replica)
    name = mount.get("Name") or mount.get("Source") or ""
    options = (engine.get("/volumes/" + segment(name)).get("Options") or {}) if mount.get("Name") else {}
    server = re.search(r"\baddr=([^,]+)", options.get("o", ""))
    if server and options.get("type", "").startswith("nfs"):
        return {
            "dtr_storage": "nfs",
            "dtr_nfs_url": "nfs://%s%s" % (server.group(1), options.get("device", "").lstrip(":")),
        }
    return {"dtr_storage": "filesystem", "dtr_volume": name} if name and not name.endswith(replica.id) else {}


def place_of(engine: Any, replica: Replica) -> str:
    """Returns the share, volume or path with the images, or "" for the replica's own volume."""
    found = storage_of(engine, replica)
    return str(found.get("dtr_nfs_url") or found.get("dtr_volume") or "")


def wanted_place(settings: Dict[str, Any]) -> str:
    return str(settings["nfs_url"] if settings["storage"] == "nfs" else settings["volume"])


def restore_words(node: Any, version: str) -> List[str]:
    """Makes the volume that these flags name.

    The tool takes the storage only from its flags, and an object store from the backup.
    """
    if node.s["storage"] == "nfs" and not ERASES_TAGS_FROM <= known(version) < ERASES_TAGS_BELOW:
        return ["--nfs-storage-url", node.s["nfs_url"]]
    if node.s["storage"] == "nfs":
        prepare_share(node)
        return ["--dtr-storage-volume", SHARE]
    if node.s["volume"]:
        return ["--dtr-storage-volume", node.s["volume"]]
    return ["--dtr-use-default-storage"] if known(version) >= NEEDS_FLAG_FROM else []


def prepare_share(node: Any) -> None:
    """Each replica needs this volume, or its engine would make an empty local one of that name."""
    url = urlsplit(node.s["nfs_url"])
    try:
        node.engine.post(
            "/volumes/create",
            {
                "Name": SHARE,
                "DriverOpts": {"type": "nfs", "o": "addr=%s,rw,sync" % url.hostname, "device": ":" + url.path},
            },
        )
    except EngineError as error:
        raise Problem(
            "the engine does not make the volume %s for the share %s: %s" % (SHARE, node.s["nfs_url"], error)
        ) from None
