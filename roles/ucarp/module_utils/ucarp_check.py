"""Finds what would be in the way of the virtual address. `module.params` are those of ucarp_node."""

import ipaddress
import json
import os

from typing import Any, Dict, List, Set

from ansible.module_utils.ucarp_network import Advert, Finding, Links, as_ipv4, ask, carriers, links, place
from ansible.module_utils.ucarp_providers import CONFIG, in_use, mixed_providers, refuse_other_provider

FREE_ADDRESS = "set service_vip to a free address of the control subnet"


def problems(module: Any) -> List[Dict[str, str]]:
    try:
        check_address(module.params)
        refuse_other_provider(module)
        have = links(module)
        interface = place(module.params, have)
        check_subnet(module.params, have, interface)
        if not carriers(have, module.params["vip"]):
            check_segment(module, have, interface)
    except Finding as finding:
        return [{"service": "ucarp", "code": finding.code, "message": str(finding), "hint": finding.hint}]
    return []


def check_address(params: Dict[str, Any]) -> None:
    vip = params["vip"]
    address = as_ipv4(vip)
    if address is None or address.is_loopback or address.is_multicast or address.is_unspecified:
        raise Finding(
            "ucarp_vip", "service_vip %s is no IPv4 address that a machine can hold" % json.dumps(vip), FREE_ADDRESS
        )
    for name in sorted(params["nodes"]):
        if params["nodes"][name] == vip:
            raise Finding("ucarp_vip_is_node", "service_vip %s is the address of node %s" % (vip, name), FREE_ADDRESS)


def check_subnet(params: Dict[str, Any], have: Links, interface: str) -> None:
    vip, subnet = params["vip"], params["subnet"]
    address = as_ipv4(vip)
    try:
        networks = [
            ipaddress.ip_network(text, strict=False)
            for text in ([subnet] if subnet else ["%s/%d" % a for a in have[interface] if a[0] != vip])
        ]
    except ValueError as error:
        raise Finding(
            "ucarp_subnet", "control_subnet %s is no network" % json.dumps(subnet), "write it like 10.0.0.0/24"
        ) from error
    inside = [n for n in networks if address in n]
    if not inside:
        raise Finding(
            "ucarp_vip_subnet",
            "service_vip %s is outside the control subnet (%s)" % (vip, ", ".join(str(n) for n in networks)),
            FREE_ADDRESS,
        )
    if any(n.prefixlen < 31 and address in (n.network_address, n.broadcast_address) for n in inside):
        raise Finding(
            "ucarp_vip_subnet", "service_vip %s is the network or broadcast address of its subnet" % vip, FREE_ADDRESS
        )
    for name in have:
        # Ours is a host address, on a node that has our configuration.
        if any(local == vip and not (length == 32 and os.path.exists(CONFIG)) for local, length in have[name]):
            raise Finding(
                "ucarp_vip_is_node", "service_vip %s is an address of this machine (%s)" % (vip, name), FREE_ADDRESS
            )


def group_taken(vhid: int, sources: Set[str]) -> Finding:
    return Finding(
        "ucarp_vhid_taken",
        "group id %d is used on this network by %s" % (vhid, ", ".join(sorted(sources))),
        "set ucarp_vhid to another number from 1 to 255 on all managers",
    )


def check_segment(module: Any, have: Links, interface: str) -> None:
    params = module.params
    vip, vhid = params["vip"], params["vhid"]
    managers = sorted({params["nodes"][name] for name in params["managers"] if as_ipv4(params["nodes"].get(name, ""))})
    answers, adverts = ask(interface, [vip] + managers, params["listen"])
    friends = {mac for address in managers for mac in answers[address]}
    strangers = answers[vip] - friends
    if strangers:
        raise Finding(
            "ucarp_vip_taken",
            "service_vip %s is taken: %s answers for it" % (vip, ", ".join(sorted(strangers))),
            FREE_ADDRESS,
        )
    others = {
        advert.source
        for advert in adverts
        if (advert.version, advert.vhid) == (2, vhid) and advert.source not in managers
    }
    if (
        others
    ):  # A manager that has moved announces from its old address until it is updated. No stranger answers there.
        owners = ask(interface, sorted(others), params["listen"])[0]
        others = {source for source in others if owners[source] - friends}
    if others:
        raise group_taken(vhid, others)
    running = in_use(module) if adverts else {}
    if str(running.get("vhid")) != str(vhid):
        check_newcomer(
            params, adverts, {local for local, _length in have[interface]}, bool(answers[vip]), bool(running)
        )


def check_newcomer(params: Dict[str, Any], adverts: Set[Advert], own: Set[str], held: bool, renumbered: bool) -> None:
    """Judges the adverts for a node that is not in this group yet. The operator's own groups may run on managers too.

    `held`: a manager answers for the address. `renumbered`: the node takes part under another group id.
    """
    vip, vhid, wanted = params["vip"], params["vhid"], params["provider"]
    for advert in sorted(advert for advert in adverts if advert.vhid == vhid):
        may_be_ours = vip in advert.addresses if advert.provider == "keepalived" else held or wanted == "ucarp"
        if advert.source in own or not may_be_ours:
            raise group_taken(vhid, {advert.source})
        if advert.provider != wanted:
            raise mixed_providers(advert.provider, wanted)
    for advert in sorted(adverts):
        if advert.vhid != vhid and vip in advert.addresses and not renumbered:
            raise Finding(
                "ucarp_vip_taken",
                "service_vip %s is taken: %s announces it in group %d, not %d"
                % (vip, advert.source, advert.vhid, vhid),
                "if that group is this cluster's, set ucarp_vhid to %d; otherwise %s" % (advert.vhid, FREE_ADDRESS),
            )
