"""Sends packets from a network namespace of the engine to the same namespace on other nodes.

Their kernels answer, so no program sees them.
"""

import contextlib
import ctypes
import errno
import fcntl
import os
import select
import socket
import struct
import threading
import time

from typing import Any, Callable, Dict, List, Set

CLONE_NEWNET, SIOCGIFADDR, SIOCGIFMTU = 0x40000000, 0x8915, 0x8921
ECHO, ECHO_REPLY, IP_HEADER = 8, 0, 20
INTERFACE = b"eth0"
REPEAT_SECONDS = 0.5


def in_namespace(path: str, work: Callable[[], Any]) -> Any:
    """Returns the result of the work, or raises its error.

    It runs in a thread of its own, so nothing stays in the namespace.
    """
    outcome: Dict[str, Any] = {}

    def enter_and_work() -> None:
        try:
            with open(path, "rb") as namespace:
                if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                    raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
            outcome["result"] = work()
        except Exception as error:  # pylint: disable=broad-except
            outcome["error"] = error

    thread = threading.Thread(target=enter_and_work, daemon=True)
    thread.start()
    thread.join()
    if "error" in outcome:
        raise outcome["error"]
    return outcome["result"]


def ask_interface(question: int) -> bytes:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as channel:
        return fcntl.ioctl(channel.fileno(), question, struct.pack("16s24x", INTERFACE))[16:]


def own_address() -> str:
    """Returns "" if the interface is not set up yet, or has only IPv6."""
    try:
        return socket.inet_ntoa(ask_interface(SIOCGIFADDR)[4:8])
    except OSError:
        return ""


def full_echo(mark: int) -> bytes:
    """Returns a request for an echo that is as large as the interface allows."""
    total = (ECHO << 8) + mark
    checksum = ~((total & 0xFFFF) + (total >> 16)) & 0xFFFF
    return struct.pack("!BBHHH", ECHO, 0, checksum, mark, 0).ljust(
        struct.unpack("i", ask_interface(SIOCGIFMTU)[:4])[0] - IP_HEADER, b"\0"
    )


def echoing(addresses: List[str], seconds: float) -> Set[str]:
    """Returns the addresses that send a packet of full size back."""
    mark, until, found = os.getpid() & 0xFFFF, time.monotonic() + seconds, set()
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as channel:
        channel.setblocking(False)
        request, missing = full_echo(mark), set(addresses)
        while missing and time.monotonic() < until:
            for address in missing:
                with contextlib.suppress(OSError):
                    channel.sendto(request, (address, 0))
            again = min(until, time.monotonic() + REPEAT_SECONDS)
            while (
                missing
                and time.monotonic() < again
                and select.select([channel], [], [], max(0, again - time.monotonic()))[0]
            ):
                packet, (sender, _port) = channel.recvfrom(64)
                if (
                    packet[IP_HEADER : IP_HEADER + 1] == bytes([ECHO_REPLY])
                    and packet[IP_HEADER + 4 : IP_HEADER + 6] == request[4:6]
                ):
                    missing.discard(sender)
                    found.add(sender)
    return found


def refusing(addresses: List[str], seconds: float) -> Set[str]:
    """Returns the addresses that refuse a connection to port 0, which no service can have.

    Some broken network cards lose TCP, but no echo.
    """
    until, found = time.monotonic() + seconds, set()
    with contextlib.ExitStack() as stack:
        waiting = {stack.enter_context(socket.socket()): address for address in addresses}
        errors = {}
        for channel, address in waiting.items():
            channel.setblocking(False)
            errors[channel] = channel.connect_ex((address, 0))
        while waiting:
            ended = select.select([], list(waiting), [], max(0, until - time.monotonic()))[1]
            if not ended:
                break
            for channel in ended:
                address = waiting.pop(channel)
                if errno.ECONNREFUSED in (errors[channel], channel.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)):
                    found.add(address)
    return found


def losses(addresses: List[str], seconds: float) -> Dict[str, str]:
    """Returns for each address which packets get lost: "all", "large" or ""."""
    small = refusing(addresses, seconds)
    large = echoing(sorted(small), seconds)
    return {address: "" if address in large else "large" if address in small else "all" for address in addresses}
