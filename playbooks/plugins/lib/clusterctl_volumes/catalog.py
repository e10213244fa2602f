"""Reads backups from the tags of restic's snapshots.

A snapshot is one volume, as a tar archive.
"""

import calendar
import collections
import datetime
import re
import urllib.parse

from typing import Dict, Iterable, List, Set, Tuple

from clusterctl_volumes.processes import Item

READ_BACK = "read-back"
IN_PARTS = "layout=parts"  # Release 1.1.0 has stored the archive as one file.
LISTED_FIELDS = ("id", "time", "node", "services", "repository", "read_back", "bytes", "paused_ms", "cause")


def file_of(place: Item) -> str:
    return re.sub(r"[^\w.-]+", "-", place["source"], flags=re.ASCII).strip("-") + ".tar"


def tags_of(backup: Item, place: Item) -> List[str]:
    """restic splits tags at commas."""
    pairs = [
        ("backup", backup["id"]),
        ("group", backup["group"]),
        ("parts", backup["parts"]),
        ("paused-ms", int(backup["paused_ms"])),
        ("member", backup["hostname"]),
        ("cause", backup["cause"]),
        *(("service", name) for name in backup["services"]),
        *(("userns", one) for one in backup["user_mapping"]),
        (place["kind"], place["source"]),
        ("data", place["data"]),
        *([("generation", place["generation"])] if place["generation"] else []),
        ("bytes", int(place["bytes"])),
        ("files", int(place["files"])),
        *([("file", 1)] if place["is_file"] else []),
        *((key, "%s=%s" % pair) for key in ("label", "option") for pair in sorted(place[key + "s"].items())),
    ]
    return ["%s=%s" % (key, urllib.parse.quote(str(value), safe="/=:")) for key, value in pairs]


def seconds_of(timestamp: str) -> int:
    return calendar.timegm(
        datetime.datetime.strptime(re.sub(r"\.\d+", "", timestamp), "%Y-%m-%dT%H:%M:%S%z").utctimetuple()
    )


def backups_in(snapshots: Iterable[Item], repository: str) -> List[Item]:
    """Leaves out the snapshots that somebody else has made. A backup is `whole` if it has all its volumes."""
    found: Dict[Tuple[str, str], Item] = {}
    for snapshot in snapshots:
        tags: Dict[str, List[str]] = collections.defaultdict(list)
        for key, _sign, value in (tag.partition("=") for tag in snapshot.get("tags") or []):
            tags[key].append(urllib.parse.unquote(value))
        try:
            kind = "volume" if tags["volume"] else "bind"
            volume = {
                "kind": kind,
                "source": tags[kind][0],
                "data": tags["data"][0],
                "generation": "".join(tags["generation"][:1]),
                "bytes": int(tags["bytes"][0]),
                "files": int(tags["files"][0]),
                "is_file": bool(tags["file"]),
                "snapshot": snapshot["id"],
                "in_parts": IN_PARTS in snapshot["tags"],
                **{key + "s": dict(one.split("=", 1) for one in tags[key]) for key in ("label", "option")},
            }
            new = {
                "id": tags["backup"][0],
                "time": seconds_of(snapshot["time"]),
                "node": snapshot["hostname"],
                "hostname": tags["member"][0],
                "services": tags["service"],
                "repository": repository,
                "read_back": True,
                "paused_ms": int(tags["paused-ms"][0]),
                "user_mapping": tags["userns"],
                "cause": "".join(tags["cause"][:1]),
                "parts": int(tags["parts"][0]),
                "volumes": [],
                "snapshots": [],
            }
            backup = found.setdefault((new["id"], tags["group"][0]), new)
        except (IndexError, KeyError, ValueError):
            continue
        backup["snapshots"].append(snapshot["id"])
        if not any(
            (one["kind"], one["source"]) == (kind, volume["source"]) for one in backup["volumes"]
        ):  # A killed `restic tag` leaves two.
            backup["volumes"].append(volume)
        backup["read_back"] &= READ_BACK in tags
    for backup in found.values():
        backup.update(
            whole=len(backup["volumes"]) == backup["parts"], bytes=sum(one["bytes"] for one in backup["volumes"])
        )
        backup["read_back"] &= backup["whole"]
    return list(found.values())


def newest_first(backups: Iterable[Item]) -> List[Item]:
    """A job that has repeated its run has several backups of a service, of which a good one comes first."""
    return sorted(
        backups, key=lambda one: (one["id"], one["read_back"], one["time"], one["node"], one["services"]), reverse=True
    )


def listed(backups: List[Item], most: int) -> List[Item]:
    """Returns what the daemon keeps of them. The newest good backup of each data is always among them."""
    found: List[Item] = []
    seen: Set[Tuple[str, str]] = set()
    names: Set[Tuple[str, str, str]] = set()
    for backup in newest_first(one for one in backups if one["whole"]):
        data = {(one["source"], one["data"]) for one in backup["volumes"]} if backup["read_back"] else set()
        own = {(backup["id"], backup["node"], service) for service in backup["services"]}
        if (len(found) < most or data - seen) and not own & names:
            found.append(
                {
                    **{key: backup[key] for key in LISTED_FIELDS},
                    "volumes": [
                        {key: one[key] for key in ("kind", "source", "bytes", "data", "generation")}
                        for one in backup["volumes"]
                    ],
                }
            )
        seen |= data
        names |= own
    return found
