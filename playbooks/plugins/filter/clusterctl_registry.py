"""Names what verify pushes to the open registry. Whoever can pull it knows that a replica reads its storage."""

import hashlib
import re

from typing import Any, Callable, Dict


def clusterctl_trial_layer(node: str) -> str:
    """Returns the path of the layer that the replica on this node has pushed."""
    return "/v2/clusterctl/verify-%s/blobs/sha256:%s" % (
        re.sub("[^a-z0-9]+", "-", node),
        hashlib.sha256(bytes(1024)).hexdigest(),
    )


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"clusterctl_trial_layer": clusterctl_trial_layer}
