"""Filters for the managers of an adopted cluster, whose etcd has a lost authority or does not exist yet."""

import pathlib
import re

from typing import Any, Callable, Dict, List, Mapping, Set


def certificates(text: str) -> Set[str]:
    return {"".join(block.split()) for block in re.findall(r"-----BEGIN CERTIFICATE-----(.*?)-----END", text, re.S)}


def etcd_has_lost_authority(on_node: Mapping[str, Any], node: Mapping[str, Any], pki_dir: str) -> bool:
    """Returns whether an adopted member has certificates that this controller cannot renew. It keeps them until the authority is rotated."""
    theirs, own = certificates(on_node.get("authority") or ""), pathlib.Path(pki_dir, "etcd/ca.crt").expanduser()
    if not (node.get("adoption") and on_node.get("has_data") and theirs):
        return False
    return not theirs & certificates(own.read_text(encoding="ascii") if own.exists() else "")


def etcd_all_answered(probes: List[Mapping[str, Any]]) -> bool:
    """A manager that was not reached may hold the cluster that an interrupted job has founded."""
    return all("has_data" in probe for probe in probes)


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"etcd_has_lost_authority": etcd_has_lost_authority, "etcd_all_answered": etcd_all_answered}
