"""Judges whether a node takes part in holding the virtual address, and whether exactly one machine answers for it."""

import re

from typing import Any, Dict

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.ucarp_network import ask, carriers, links, place
from ansible.module_utils.ucarp_providers import RUN, UNIT, applied_provider

UNITS = (UNIT, "clusterctl-ucarp-watchdog.service")

Fact = Dict[str, Any]


def package_version(module: Any, package: str) -> str:
    query = (
        ["dpkg-query", "-W", "-f", "${Version}"]
        if module.get_bin_path("dpkg-query")
        else ["rpm", "-q", "--qf", "%{VERSION}"]
    )
    code, out, _error = module.run_command(query + [package])
    return re.sub(r"^\d+:|[+-].*$", "", out.strip()) if code == 0 else ""


def address_problem(module: Any, settings: Dict[str, Any], states: Dict[str, Dict[str, str]], fact: Fact) -> str:
    """Returns what is wrong, or "", and sets `role` and `cause` of the fact.

    `states` are systemd's properties of the units.
    """
    fact.pop("role", None)
    fact.pop("cause", None)
    have = links(module)
    holds = bool(carriers(have, settings["vip"]))
    if holds:
        fact["role"] = "holder"
    provider = applied_provider(settings["provider"])
    wrong = unit_problem(states, fact)
    if wrong:
        return wrong
    wrong = provider.why_not_taking_part(states[UNIT].get("MainPID", "0"))
    if wrong:
        fact["cause"] = "stopped"
        return wrong
    fact.setdefault("role", "backup")
    interface = place(settings, have)
    wrong = misplaced(settings["vip"], provider.name, have)
    # Answers come at once. Only the check needs the whole time, to hear announcements that come once a second.
    return wrong or answer_problem(interface, settings["vip"], settings["listen"] / 3, fact)


def unit_problem(states: Dict[str, Dict[str, str]], fact: Fact) -> str:
    wrong = []
    for name, state in states.items():
        if state.get("ActiveState") != "active":
            fact["cause"] = "stopped"
            wrong.append("%s is %s" % (name, state.get("ActiveState")))
        if state.get("LoadState") == "not-found":
            return "the virtual address is not set up by clusterctl on this node (%s is missing)" % name
        if state.get("UnitFileState") != "enabled":
            wrong.append("%s is not enabled for boot" % name)
    return "; ".join(wrong)


def misplaced(vip: str, provider: str, have: Any) -> str:
    """Compares the node's interfaces with what the provider has noted."""
    held, where = read_text(RUN + "/held").split(), carriers(have, vip)
    if held and held[1:] != [vip]:
        return "%s holds %s, not %s" % (provider, " ".join(held[1:]), vip)
    if held and where != [held[0]]:
        return "this node is the holder, but the address is on %s" % (", ".join(where) or "none of its interfaces")
    if not held and where:
        return "this node is not the holder, but the address is on %s" % ", ".join(where)
    return (
        "the address was added with a subnet route"
        if any(a[0] == vip and a[1] != 32 for name in where for a in have[name])
        else ""
    )


def answer_problem(interface: str, vip: str, seconds: float, fact: Fact) -> str:
    macs, holds = sorted(ask(interface, [vip], seconds, only_arp=True)[0][vip]), fact["role"] == "holder"
    if len(macs) + holds == 1:
        return ""
    fact["cause"] = "address_shared" if macs else "address_unheld"
    if holds:
        return "this node is the holder, but %s answers for the address, too" % ", ".join(macs)
    return "several machines answer for the address: %s" % ", ".join(macs) if macs else "nobody holds the address"
