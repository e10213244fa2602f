"""Moves the virtual address to a chosen manager, so that some machine always answers for it."""

import contextlib
import ctypes
import os
import select
import signal
import socket
import struct
import time

from typing import Any, Iterator, List, Optional

from ansible.module_utils.clusterctl_systemd import show
from ansible.module_utils.ucarp_network import (
    ADVERT_GROUP,
    ALL_PROTOCOLS,
    PACKET_ADD_MEMBERSHIP,
    SOL_PACKET,
    advert_in,
    ask,
)
from ansible.module_utils.ucarp_providers import PROVIDERS
from ansible.module_utils.ucarp_verify import UNITS

# Open requests get this long to end. A client repeats an unanswered connection after one second, and again two seconds
# later.
QUIET_SECONDS = 0.8
# ucarp reads its packets only once a second, and answers only after its script has added the address, which is slow on
# a busy node.
ANSWER_SECONDS = 2.5
REPEAT_SECONDS = 0.5
# Any manager in service has a lower skew and takes over at once. One that stands aside has 240, and does not.
YIELDING_SKEW = 239
# With this priority a VRRP router says that it stops.
YIELDING_PRIORITY = 0
SAFETY_SECONDS = 20
SO_ATTACH_FILTER = 26
# This program for the kernel's packet filter passes only IP protocol 112, so that the traffic of a busy node crowds out
# no advert.
ONLY_ADVERTS = ((0x30, 0, 0, 23), (0x15, 0, 1, 112), (0x06, 0, 0, 2048), (0x06, 0, 0, 0))


def later(module: Any, command: List[str]) -> bool:
    """Lets systemd run the command soon, in case this process is killed before it has done so itself."""
    timer = [
        "systemd-run",
        "--collect",
        "--quiet",
        "--on-active=%d" % SAFETY_SECONDS,
        "--timer-property=AccuracySec=1s",
    ]
    return bool(module.run_command(timer + ["sh", "-c", '"$@" || true', "sh"] + command)[0] == 0)


@contextlib.contextmanager
def new_connections_held(module: Any, vip: str) -> Iterator[None]:
    """New connections get no answer meanwhile, so their clients repeat them and reach the next holder.

    Open ones go on.
    """
    iptables = module.get_bin_path("iptables")
    rule = ["PREROUTING", "-d", vip, "-p", "tcp", "--syn", "-j", "DROP"]
    remove = [iptables, "-w", "-t", "mangle", "-D"] + rule
    held = (
        bool(iptables)
        and later(module, remove)
        and module.run_command([iptables, "-w", "-t", "mangle", "-I"] + rule)[0] == 0
    )
    try:
        time.sleep(QUIET_SECONDS if held else 0)
        yield
    finally:
        if held:
            module.run_command(remove)


def checksum(data: bytes) -> int:
    total: int = sum(struct.unpack("!%dH" % (len(data) // 2), data))
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return total ^ 0xFFFF


def sent_to(advert: bytes, mac: str) -> bytes:
    return bytes.fromhex(mac.replace(":", "")) + advert[6:]


def yielding(advert: bytes, mac: str) -> bytes:
    """Returns this node's advert with a worse skew or priority, for one machine only.

    CARP's signature does not cover the skew.
    """
    heard = advert_in(advert)
    start = 14 + (advert[14] & 15) * 4
    body = bytearray(advert[start : 14 + int.from_bytes(advert[16:18], "big")])
    body[2], body[6:8] = YIELDING_PRIORITY if heard and heard.provider == "keepalived" else YIELDING_SKEW, b"\0\0"
    body[6:8] = checksum(bytes(body)).to_bytes(2, "big")
    return sent_to(advert[:start] + bytes(body), mac)


class Adverts:
    """Hears and sends the adverts of one CARP or VRRP group."""

    def __init__(self, interface: str, vhid: int) -> None:
        self.vhid = vhid
        self.raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS))
        program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in ONLY_ADVERTS))
        self.raw.setsockopt(
            socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", len(ONLY_ADVERTS), ctypes.addressof(program))
        )
        self.raw.bind((interface, ALL_PROTOCOLS))
        self.raw.setsockopt(
            SOL_PACKET,
            PACKET_ADD_MEMBERSHIP,
            struct.pack("iHH8s", socket.if_nametoindex(interface), 0, 6, ADVERT_GROUP),
        )

    def next(self, own: bool, seconds: float) -> Optional[bytes]:
        """Returns the next advert of this machine, or of another one."""
        until = time.monotonic() + seconds
        while select.select([self.raw], [], [], max(0.0, until - time.monotonic()))[0]:
            frame, origin = self.raw.recvfrom(2048)
            advert = advert_in(frame)
            if advert and advert.vhid == self.vhid and (origin[2] == socket.PACKET_OUTGOING) == own:
                return bytes(frame)
        return None


def takes_over(adverts: Adverts, advert: bytes, successor: str, macs: List[str]) -> bool:
    """The other managers go on hearing the usual advert.

    If one of them took the address too, it would reset the successor's connections.
    """
    adverts.raw.send(yielding(advert, successor))
    for _ in range(round(ANSWER_SECONDS / REPEAT_SECONDS)):
        for mac in set(macs) - {successor}:
            adverts.raw.send(sent_to(advert, mac))
        if adverts.next(False, REPEAT_SECONDS):
            return True
    return False


def send_signal(pids: List[int], number: int) -> None:
    for pid in filter(None, pids):
        with contextlib.suppress(ProcessLookupError):  # keepalived's child ends with its parent.
            os.kill(pid, number)


def pass_on(module: Any, interface: str, config: Any, successors: List[str], keeps_connections: bool) -> None:
    """A ucarp that ends leaves the address without a holder for three seconds. After a keepalived, all other managers
    take it at once.

    So the provider is silenced while the node keeps the address, and one node is told to take over. The caller then
    restarts the provider.
    """
    found = ask(interface, successors, 0.2, only_arp=True)[0]
    macs = [min(found[address]) for address in successors if found[address]]
    provider, watchdog = PROVIDERS[config["provider"]].pids(), [int(show(module, UNITS[1])[0].get("MainPID") or 0)]
    # The watchdog would end a provider that is silent, and with it the address.
    if not macs or not provider or not later(module, ["systemctl", "kill", "--signal=CONT", UNITS[1]]):
        return
    adverts = Adverts(interface, int(config["vhid"]))
    with contextlib.closing(adverts.raw):
        advert = adverts.next(True, int(config["advbase"]) + 2)
        if not advert:
            return
        try:
            with contextlib.ExitStack() as meanwhile:
                if not keeps_connections:
                    meanwhile.enter_context(new_connections_held(module, config["vip"]))
                send_signal(watchdog + provider, signal.SIGSTOP)
                for mac in macs:
                    if takes_over(adverts, advert, mac, macs):
                        break
                send_signal(provider, signal.SIGKILL)
        finally:
            send_signal(watchdog, signal.SIGCONT)
