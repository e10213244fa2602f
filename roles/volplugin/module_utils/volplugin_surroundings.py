"""Finds what volplugin's programs cannot cope with on this machine. Each finding is (code, message, hint)."""

import http.client
import ipaddress
import json
import socket

from typing import Any, Dict, List, Tuple

from ansible.module_utils.clusterctl_network import as_address, listening
from ansible.module_utils.volplugin_policies import mount_of, share_of

Finding = Tuple[str, str, str]

DEFAULT_ETCD_PORT = 2379
OTHER_SERVER = (
    "use an IPv4 address or a name in a subnet of a plain network card; the driver takes no router, bond, VLAN or"
    " bridge"
)


def subnets(node: Any) -> List[Tuple[Any, str, str]]:
    """Returns (subnet, interface, kind) for each address.

    A plain network card and the loopback interface have no kind.
    """
    return [
        (
            ipaddress.ip_interface("%(local)s/%(prefixlen)d" % address).network,
            link["ifname"],
            link.get("linkinfo", {}).get("info_kind", ""),
        )
        for link in json.loads(node.must("ip", "-details", "-json", "address", "show"))
        for address in link.get("addr_info", [])
        if "local" in address
    ]


def addresses_of(server: str) -> List[Any]:
    try:
        return [as_address(str(entry[4][0]).partition("%")[0]) for entry in socket.getaddrinfo(server, None)]
    except (OSError, UnicodeError):
        return []


def unfit_server(node: Any, server: str) -> str:
    """Returns why the driver finds no client address for a server, or "". A name that does not resolve is left to the
    trial volume.
    """
    if ":" in server:
        return "the driver cannot read the IPv6 address %s" % server
    addresses = addresses_of(server)
    around = [
        (interface, kind)
        for subnet, interface, kind in subnets(node)
        if any(address in subnet for address in addresses)
    ]
    if not addresses or any(not kind for _interface, kind in around):
        return ""
    if around:
        return "%s lies behind %s, which is a %s" % (server, around[0][0], around[0][1])
    return "%s lies in no subnet of this node" % server


def unfit_shares(node: Any) -> List[Finding]:
    """The driver mounts only from a server in a subnet of a plain network card, and refuses the option that would say
    otherwise.
    """
    found = []
    for name, policy in sorted(node.s["policies"].items()):
        server, _path = share_of(node.s["trials"].get(name) or {})
        if not isinstance(policy, dict) or mount_of(policy) != "nfs" or not server:
            continue
        if "clientaddr" in str(policy.get("driver") or ""):
            reason, hint = "it sets the option clientaddr", "remove that option from the policy"
        else:
            reason, hint = unfit_server(node, server), OTHER_SERVER
        if reason:
            found.append(
                ("volplugin_share", "volplugin cannot mount the share of the policy %s: %s" % (name, reason), hint)
            )
    server, _path = share_of(node.s["registry_volume"])
    reason = unfit_server(node, server) if server else ""
    return found + (
        [("volplugin_share", "volplugin cannot mount the share in dtr_volume_options: %s" % reason, OTHER_SERVER)]
        if reason
        else []
    )


def answers_plain_http(host: str) -> bool:
    connection = http.client.HTTPConnection(host, DEFAULT_ETCD_PORT, timeout=2)
    try:
        connection.request("GET", "/version")
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def plain_etcd(settings: Dict[str, Any]) -> List[Finding]:
    """`--etcd` adds to the programs' default address.

    The cluster's own etcd does no harm there, because it speaks only TLS.
    """
    if settings["store"] and settings["etcd_port"] == DEFAULT_ETCD_PORT:
        return []
    if DEFAULT_ETCD_PORT not in listening() or not any(answers_plain_http(host) for host in ("127.0.0.1", "::1")):
        return []
    return [
        (
            "volplugin_plain_etcd",
            "an etcd without TLS answers on local port %d, and volplugin would take it for its store"
            % DEFAULT_ETCD_PORT,
            "stop that etcd, or move it to another port",
        )
    ]
