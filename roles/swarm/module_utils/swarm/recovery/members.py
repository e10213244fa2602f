"""Compares the members of a restored swarm with the controller's records, which know what has happened since the
backup.

A label may have moved to another machine together with the data. If it came back, a pinned service would start on an
old volume.
"""

from typing import Any, Dict, Optional

from ansible.module_utils.clusterctl_swarm import member
from ansible.module_utils.swarm.base.kept_labels import Labels

JsonObject = Dict[str, Any]


def saved_records(records: JsonObject) -> JsonObject:
    """Returns what an archive keeps of `clusterctl_records`: the record of each member id, and the labels that the
    controller has given.
    """
    return {
        "term": records.get("term", ""),
        "members": {
            record["member_id"]: {"node": key, "labels": record["labels"]}
            for key, record in records.get("nodes", {}).items()
            if record["member_id"]
        },
    }


class Records:
    """`saved` comes from the archive, and is empty in those of earlier releases.

    The methods take a node as the engine describes it.
    """

    def __init__(self, saved: JsonObject, present: JsonObject) -> None:
        self.saved: JsonObject = saved.get("members", {})
        self.nodes: JsonObject = present.get("nodes", {})
        self.by_id = {record["member_id"]: record for record in self.nodes.values() if record["member_id"]}
        self.by_place = {(record["name"], record["addr"]): record for record in self.nodes.values()}
        # A controller with another term may have been restored itself, so its records may be older than the archive.
        self.are_newer = bool(saved.get("term")) and saved["term"] == present.get("term")

    def record_of(self, node: JsonObject) -> Optional[JsonObject]:
        entry = member(node)
        return (
            self.by_id.get(entry["id"])
            or self.nodes.get(self.saved.get(entry["id"], {}).get("node"))
            or self.by_place.get((entry["name"], entry["addr"]))
        )

    def labels_of(self, node: JsonObject) -> Labels:
        """Returns the labels that the controller gives the machine today, and those that somebody else had set."""
        labels, record = node["Spec"].get("Labels") or {}, self.record_of(node)
        if not record:
            return dict(labels)
        given = self.saved.get(node["ID"], {}).get("labels", {}) if self.are_newer else {}
        theirs = {key: value for key, value in labels.items() if given.get(key) != value}
        return {**theirs, **record["labels"]} if record["member"] or self.are_newer else theirs

    def revived_labels(self, node: JsonObject) -> Labels:
        """Returns labels that the controller had given and gives no longer, if nothing shows which of the two states is
        newer.
        """
        record = self.record_of(node)
        given = self.saved.get(node["ID"], {}).get("labels", {}) if record and not self.are_newer else {}
        return {key: value for key, value in given.items() if record and key not in record["labels"]}

    def is_stale(self, node: JsonObject) -> bool:
        """Tells if the machine of this entry has left the swarm since the backup, or has joined it anew."""
        record = self.record_of(node)
        if node["ID"] in self.by_id:
            return False
        if self.are_newer and node["ID"] in self.saved:
            return not record or not record["member"] or bool(record["member_id"])
        return bool(record and not record["member"])
