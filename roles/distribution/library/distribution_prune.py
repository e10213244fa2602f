#!/usr/bin/python
"""The steps by which the garbage of the open registry is deleted."""

DOCUMENTATION = r"""
module: distribution_prune
short_description: Find and delete the garbage of the registry, and stop the uploads meanwhile
description:
  - C(find) changes nothing. It says what would be deleted, and how long the replicas may have to be read-only for that.
  - C(set_timer) lets the node resume its uploads after O(seconds) by itself. C(stop_uploads) and C(resume_uploads)
    restart the replica.
  - C(delete) deletes the garbage, and stops at O(ends).
options:
  op: {description: The step., type: str, required: true, choices: [find, set_timer, stop_uploads, delete,
    resume_uploads]}
  needed: {description: The images of all services and their rollbacks., type: list, elements: str, default: []}
  seconds: {description: The time of the timer., type: int, default: 0}
  ends: {description: The result C(ends) of C(set_timer) on this node., type: float, default: 0}
author: [clusterctl]
"""

RETURN = r"""
notices: {description: what would be or was deleted, type: list, elements: dict, returned: by find and delete}
seconds: {description: an ample time for the deletion; 0 without garbage, type: int, returned: by find}
ends: {description: when the deletion has to end by the node's monotonic clock, type: float, returned: by set_timer}
"""

import collections
import time

from typing import Any, Dict, List

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.clusterctl_pruning import MOST_NAMES, Notice, counted, deleted, digest_in, megabytes, named
from ansible.module_utils.distribution_garbage import Collector, Garbage, Manifest
from ansible.module_utils.distribution_uploads import Uploads

FIND_SECONDS = 4 * 3600
MARGIN = 45  # The timers of the replicas are set within so many seconds of each other.


def images_in_words(manifests: List[Manifest]) -> str:
    """Many images are counted by their repository."""
    if len(manifests) <= MOST_NAMES:
        return str(named(["%s@%s" % (name, digest[:19]) for name, digest in manifests], "untagged image"))
    counts = ["%s: %d" % pair for pair in collections.Counter(name for name, _digest in manifests).items()]
    return "%s in %s" % (counted(len(manifests), "untagged image"), named(counts, "repo"))


def in_notices(garbage: Garbage, preview: bool) -> List[Notice]:
    parts = [images_in_words(garbage.manifests)] if garbage.manifests else []
    parts += (
        ["%s in %s" % (megabytes(sum(garbage.blobs.values())), counted(len(garbage.blobs), "blob"))]
        if garbage.blobs
        else []
    )
    return list(deleted("distribution", preview, parts))


def take_step(module: Any) -> Dict[str, Any]:
    given, began = module.params, time.monotonic()
    needed = {digest_in(one) for one in given["needed"]} - {""}
    if given["op"] == "find":
        garbage = Collector(module, needed, FIND_SECONDS).find()
        seconds = 60 + 6 * (time.monotonic() - began) + len(garbage.manifests) + len(garbage.blobs) / 4
        return {
            "changed": False,
            "notices": in_notices(garbage, True),
            "seconds": int(seconds) if garbage.manifests or garbage.blobs else 0,
        }
    if given["op"] == "delete":
        return {
            "changed": True,
            "notices": in_notices(Collector(module, needed, given["ends"] - began).delete(), False),
        }
    if given["op"] == "set_timer":
        Uploads(module).set_timer(given["seconds"] + MARGIN)
        return {"changed": True, "ends": began + given["seconds"]}
    return {"changed": Uploads(module).stop() if given["op"] == "stop_uploads" else Uploads(module).resume()}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "op": {
                "type": "str",
                "required": True,
                "choices": ["find", "set_timer", "stop_uploads", "delete", "resume_uploads"],
            },
            "needed": {"type": "list", "elements": "str", "default": []},
            "seconds": {"type": "int", "default": 0},
            "ends": {"type": "float", "default": 0},
        }
    )
    try:
        module.exit_json(**take_step(module))
    except (Problem, OSError, ValueError) as error:
        module.fail_json(msg=in_words(error))


if __name__ == "__main__":
    main()
