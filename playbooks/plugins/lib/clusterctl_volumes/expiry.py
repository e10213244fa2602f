"""Says which backups a run may delete. The daemon chooses among the good ones, and this checks its conditions."""

from typing import Dict, List, Set, Tuple

from clusterctl_volumes.catalog import newest_first
from clusterctl_volumes.processes import Item

LONGEST_JOB = 2 * 86400


def key_of(backup: Item) -> Tuple[str, str, Tuple[str, ...]]:
    return backup["id"], backup["node"], tuple(sorted(backup["services"]))


def data_of(volume: Item) -> Tuple[str, str, str]:
    return volume["source"], volume["data"], volume.get("generation", "")


def expired(backups: List[Item], wishes: List[Item], job: str, now: float) -> List[Item]:
    """`wishes` is `expire` of store.json, and `job` the id of the new backups.

    Whatever the daemon believes, the newest good backup of any data stays. One that has not been read back may belong
    to a job that is still at work.
    """
    made: Dict[Tuple[str, str, str], int] = {
        data_of(one): one["bytes"]
        for backup in backups
        if backup["id"] == job and backup["read_back"]
        for one in backup["volumes"]
    }
    chosen = {
        key_of(wish) for wish in wishes if all(made.get(data_of(one), -1) >= one["bytes"] for one in wish["needs"])
    }
    gone = []
    kept: Set[Tuple[str, str]] = set()
    for backup in newest_first(backups):
        data = {(one["source"], one["data"]) for one in backup["volumes"]}
        if backup["read_back"]:
            goes = key_of(backup) in chosen and data <= kept
        else:
            goes = now >= backup["time"] + LONGEST_JOB and (not backup["whole"] or data <= kept)
        if goes:
            gone.append(backup)
        elif backup["read_back"]:
            kept |= data
    return gone
