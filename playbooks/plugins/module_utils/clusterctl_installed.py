"""The record of what clusterctl installed on a node: which packages were not there before.

{"v": 1, "packages": {name: {version, time, requested?, keep_files?}}, "transaction"?: {began, requested, configured}, "blacklist"?: true}

`requested` is false for a dependency, and `keep_files` marks a package whose configuration was there before it. `transaction` is present during
an installation and after an interrupted one; a second file then lists the packages that it brings. Earlier releases wrote "before": [names]
instead, which lists the packages that were there.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from typing import Set

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_notes import read_note

RECORD = "/var/lib/clusterctl-node/installed.json"


def arrivals_file(path: str) -> str:
    return path + ".arrivals"


def read_arrivals(path: str) -> Set[str]:
    return set(read_text(arrivals_file(path)).split())


def read_record(path=RECORD):
    record = read_note(path)
    if not isinstance(record.get("packages"), dict):
        return {"v": 1, "packages": {}}
    if "transaction" in record:
        record["transaction"]["arrivals"] = sorted(read_arrivals(path))
    return record


def installed_by_us(record, name):
    return name in record["packages"] or name in record.get("transaction", {}).get("arrivals", []) or ("before" in record and name not in record["before"])
