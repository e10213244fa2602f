"""What UCP and DTR have on nodes, by version, as far as it is known.

The stand-ins are held to it, and tests/field-check compares real clusters with it.
"""

from typing import NamedTuple


class Known(NamedTuple):
    """A container, volume or port of UCP. `workers`: they have it, too. `since`: the first version."""

    what: object
    workers: bool
    since: tuple


UCP_CONTAINERS = (
    Known("ucp-proxy", True, (2, 0)),
    Known("ucp-dsinfo", True, (2, 2)),
    Known("ucp-kubelet", True, (3, 0)),
    Known("ucp-kube-proxy", True, (3, 0)),
    Known("ucp-auth-api", False, (2, 0)),
    Known("ucp-auth-store", False, (2, 0)),
    Known("ucp-auth-worker", False, (2, 0)),
    Known("ucp-client-root-ca", False, (2, 0)),
    Known("ucp-cluster-root-ca", False, (2, 0)),
    Known("ucp-controller", False, (2, 0)),
    Known("ucp-kv", False, (2, 0)),
    Known("ucp-swarm-manager", False, (2, 0)),
    Known("ucp-metrics", False, (2, 1)),
    Known("ucp-kube-apiserver", False, (3, 0)),
    Known("ucp-kube-controller-manager", False, (3, 0)),
    Known("ucp-kube-scheduler", False, (3, 0)),
)
UCP_PORTS = (
    Known(12376, True, (2, 0)),
    *(Known(port, True, (3, 0)) for port in (179, 6444, 9099, 10250, 12378)),
    *(Known(port, False, (2, 0)) for port in (443, 2376, *range(12379, 12387))),
    Known(12387, False, (2, 1)),
    *(Known(port, False, (3, 0)) for port in (6443, 12388)),
    *(Known(port, False, (3, 8)) for port in (9055, *range(12389, 12393))),
)
UCP_VOLUMES = {
    "ucp-auth-api-certs",
    "ucp-auth-store-certs",
    "ucp-auth-store-data",
    "ucp-auth-worker-certs",
    "ucp-auth-worker-data",
    "ucp-client-root-ca",
    "ucp-cluster-root-ca",
    "ucp-controller-client-certs",
    "ucp-controller-server-certs",
    "ucp-kv",
    "ucp-kv-certs",
    "ucp-metrics-data",
    "ucp-metrics-inventory",
    "ucp-node-certs",
}

# Of a replica; a hyphen and its ID follow. Since DTR 2.3.
DTR_CONTAINERS = [
    "dtr-api",
    "dtr-garant",
    "dtr-jobrunner",
    "dtr-nginx",
    "dtr-notary-server",
    "dtr-notary-signer",
    "dtr-registry",
    "dtr-rethinkdb",
    "dtr-scanningstore",
]
DTR_VERSION_LABEL, DTR_REPLICA_LABEL = "com.docker.dtr.version", "com.docker.dtr.replica"


def of_ucp(table, version, manager):
    """The names or numbers in a table that a node has with this version, such as (3, 2)."""
    return {known.what for known in table if known.since <= tuple(version) and (manager or known.workers)}
