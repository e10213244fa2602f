"""The replicas of the registry, known by their containers."""

import json
import re

from typing import Any, Dict, Iterable, List, Optional

NETWORK = "dtr-ol"
# /dtr-nginx-0123456789ab from an engine, /NODE/dtr-nginx-0123456789ab from UCP.
NAME = re.compile(r"^/(?:([^/]+)/)?(dtr-[a-z-]+)-([0-9a-f]{12})$")
VERSION = "com.docker.dtr.version"
# Each replica has them in every version since 2.4.
PARTS = frozenset(
    "dtr-" + part
    for part in (
        "api",
        "garant",
        "jobrunner",
        "nginx",
        "notary-server",
        "notary-signer",
        "registry",
        "rethinkdb",
        "scanningstore",
    )
)
# DTR 2.6 listens on 80 and 443 in its container. A version without root would use the usual higher ports.
INNER_PORTS = {80: "http_port", 443: "https_port", 8080: "http_port", 8443: "https_port"}
FILTERS = {"name": ["dtr-"]}


class Replica:
    """One replica. `address` is empty when its node is not known."""

    def __init__(self, number: str, node: str, address: str = "") -> None:
        self.id, self.node, self.address = number, node, address
        self.version, self.http_port, self.https_port = "", 0, 0
        self.parts: Dict[str, Dict[str, Any]] = {}

    def add(self, part: str, container: Dict[str, Any]) -> None:
        """Takes over what one of its containers tells."""
        self.parts[part] = container
        image = str(container.get("Image", ""))
        self.version = (container.get("Labels") or {}).get(VERSION) or image.rpartition(":")[2]
        for port in container.get("Ports") or []:
            if part == "dtr-nginx" and port.get("PublicPort"):
                name = INNER_PORTS.get(port.get("PrivatePort"))
                if name:
                    setattr(self, name, int(port["PublicPort"]))

    @property
    def missing(self) -> List[str]:
        """Parts that have no container."""
        return sorted(PARTS - set(self.parts))

    def container_problem(self) -> str:
        """Names the containers that are missing or do not run, or returns ""."""
        if self.missing:
            return "replica %s has no container %s" % (self.id, ", ".join(self.missing))
        stopped = sorted(part for part, container in self.parts.items() if container.get("State") != "running")
        return (
            "%s of replica %s: not running; `clusterctl node update %s` starts them"
            % (", ".join(stopped), self.id, self.node)
            if stopped
            else ""
        )


def replicas_of(
    containers: Iterable[Dict[str, Any]], node: str = "", addresses: Optional[Dict[str, str]] = None
) -> List[Replica]:
    """The replicas that these containers make up. `node` is where those of an engine run."""
    found: Dict[str, Replica] = {}
    for container in containers:
        for name in container.get("Names") or []:
            match = NAME.match(name)
            if match:
                place = match.group(1) or node
                replica = found.setdefault(
                    match.group(3), Replica(match.group(3), place, (addresses or {}).get(place, ""))
                )
                replica.add(match.group(2), container)
                break
    return [found[number] for number in sorted(found)]


def on_all_nodes(ucp: Any) -> List[Replica]:
    """The replicas in the cluster. Those on nodes that UCP does not reach are missing."""
    addresses = {node["Description"]["Hostname"]: (node.get("Status") or {}).get("Addr", "") for node in ucp.nodes()}
    return replicas_of(ucp.containers(FILTERS), addresses=addresses)


def on_this_node(engine: Any, name: str) -> List[Replica]:
    """The replicas on the node of the engine: one at most, unless something was left over."""
    return replicas_of(engine.get("/containers/json", {"all": "true", "filters": json.dumps(FILTERS)}), name)
