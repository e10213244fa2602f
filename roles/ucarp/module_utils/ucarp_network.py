"""The node's interfaces, and what can be heard on one of them about the virtual address."""

import ipaddress
import re
import select
import socket
import struct
import time

from typing import Any, Dict, List, NamedTuple, Optional, Set, Tuple

from ansible.module_utils.clusterctl_network import as_address, interfaces
from ansible.module_utils.clusterctl_problem import Problem

Links = Dict[str, List[Tuple[str, int]]]  # Each interface has IPv4 addresses, with the length of their prefix.

INTERFACE = re.compile(r"^[A-Za-z0-9_.@:-]{1,15}$")
ALL_PROTOCOLS, SOL_PACKET, PACKET_ADD_MEMBERSHIP = 0x0003, 263, 1
ARP, IP = b"\x08\x06", b"\x08\0"
# CARP and VRRP share their IP protocol, their multicast group, and the place of the group id.
ADVERT_PROTOCOL, ADVERT_GROUP = 112, b"\x01\0\x5e\0\0\x12"
VERSIONS = {0x21: 2, 0x31: 3}
CARP_LENGTH = 36


class Finding(Problem):
    """What the check reports, with its code and what to do about it."""

    def __init__(self, code: str, message: str, hint: str) -> None:
        super().__init__(message)
        self.code, self.hint = code, hint


class Advert(NamedTuple):
    source: str
    provider: str  # "ucarp" stands for CARP, and "keepalived" for VRRP.
    version: int
    vhid: int
    addresses: Tuple[str, ...]  # CARP names none.


def as_ipv4(text: str) -> Optional[ipaddress.IPv4Address]:
    return as_address(text, ipaddress.IPv4Address)


def links(module: Any) -> Links:
    try:
        found = interfaces(module)
    except Problem as problem:
        raise Finding("ucarp_ip", str(problem), "install iproute2") from problem
    return {name: [(a["local"], a["prefixlen"]) for a in found[name] if a["family"] == "inet"] for name in found}


def carriers(have: Links, address: str) -> List[str]:
    return [name for name in have if any(local == address for local, _length in have[name])]


def place(params: Dict[str, Any], have: Links) -> str:
    """Returns the interface that was asked for, or else the one that carries the node's address."""
    name, wanted = params["interface"], params["address"]
    if name:
        if not INTERFACE.match(name) or not [a for a in have.get(name, []) if a[0] != params["vip"]]:
            raise Finding(
                "ucarp_interface",
                "interface %s (control_interface) does not exist or has no address" % name,
                "set control_interface to one of: %s" % ", ".join(n for n in sorted(have) if n != "lo" and have[n]),
            )
        return name
    addresses = [wanted]
    if not as_ipv4(wanted):
        try:
            addresses = socket.gethostbyname_ex(wanted)[2]
        except (OSError, UnicodeError):
            pass
    for name in have:
        if name != "lo" and any(a[0] in addresses for a in have[name]):
            return name
    raise Finding(
        "ucarp_interface", "no interface carries %s" % (wanted or "the node's address"), "set control_interface"
    )


def advert_in(frame: bytes) -> Optional[Advert]:
    if frame[12:14] != IP or len(frame) < 42 or frame[23] != ADVERT_PROTOCOL:
        return None
    body = frame[14 + (frame[14] & 15) * 4 : 14 + int.from_bytes(frame[16:18], "big")]
    if len(body) < 8 or body[0] not in VERSIONS:
        return None
    source, version, count = socket.inet_ntoa(frame[26:30]), VERSIONS[body[0]], body[3]
    # Where VRRP counts its addresses, CARP has a 7. VRRP 2 with seven addresses is longer.
    if (version, count, len(body)) == (2, 7, CARP_LENGTH):
        return Advert(source, "ucarp", version, body[1], ())
    starts = range(8, min(8 + 4 * count, len(body) - 3), 4)
    return Advert(
        source, "keepalived", version, body[1], tuple(socket.inet_ntoa(body[start : start + 4]) for start in starts)
    )


def ask(
    interface: str, addresses: List[str], seconds: float, only_arp: bool = False
) -> Tuple[Dict[str, Set[str]], Set[Advert]]:
    """Returns the MACs of other machines that answer for each address, and the adverts that were heard meanwhile, also
    this machine's.

    With `only_arp` it hears no adverts, but the other traffic of a busy node neither costs time nor crowds out the
    answers.
    """
    protocol = int.from_bytes(ARP, "big") if only_arp else ALL_PROTOCOLS
    answers: Dict[str, Set[str]] = {address: set() for address in addresses}
    adverts: Set[Advert] = set()
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(protocol)) as raw:
        raw.bind((interface, protocol))
        if not only_arp:
            # A network card drops the frames of a group that nobody has joined. The membership ends with the socket.
            raw.setsockopt(
                SOL_PACKET,
                PACKET_ADD_MEMBERSHIP,
                struct.pack("iHH8s", socket.if_nametoindex(interface), 0, 6, ADVERT_GROUP),
            )
        mac, began, sent = raw.getsockname()[4], time.monotonic(), 0
        while True:
            passed = time.monotonic() - began
            if passed >= seconds:
                return answers, adverts
            if sent < 3 and passed >= sent * seconds / 4:
                sent += 1
                for address in addresses:
                    # The sender's address is 0.0.0.0, so the question changes nobody's ARP cache.
                    raw.send(
                        b"\xff" * 6
                        + mac
                        + ARP
                        + struct.pack("!HHBBH", 1, 0x0800, 6, 4, 1)
                        + mac
                        + b"\0" * 10
                        + socket.inet_aton(address)
                    )
            if not select.select([raw], [], [], min(0.1, seconds - passed))[0]:
                continue
            frame = raw.recv(2048)
            advert = advert_in(frame)
            if advert:
                adverts.add(advert)
            elif frame[12:14] == ARP and len(frame) >= 42 and frame[20:22] == b"\0\x02":
                source, owner = socket.inet_ntoa(frame[28:32]), frame[22:28]
                if source in answers and owner != mac:
                    answers[source].add(":".join("%02x" % byte for byte in owner))
