"""Reads from the kernel which TCP ports listen, and which connections to an address are open."""

import contextlib
import socket
import struct

from typing import Dict, Iterator, NamedTuple, Set, Tuple

from ansible.module_utils.clusterctl_machine import read_text

# The states of /proc/net/tcp. Data may still be due in ESTABLISHED, SYN_RECV, FIN_WAIT1, CLOSE_WAIT and LAST_ACK.
OPEN_STATES, LISTEN = (1, 3, 4, 8, 9), 10
# The kernel's connection tracking has numbers of its own: SYN_RECV, ESTABLISHED, FIN_WAIT and CLOSE_WAIT.
TRACKED_OPEN_STATES = (2, 3, 4, 5)
NETLINK_NETFILTER, GET_CONNECTIONS, REQUEST_ALL, LAST_MESSAGES = 12, 0x101, 0x301, (2, 3)
CTA_TUPLE_ORIG, CTA_STATUS, CTA_PROTOINFO, IPS_DST_NAT = 1, 3, 4, 1 << 5
ANY = "0.0.0.0"

End = Tuple[str, int]


class Connection(NamedTuple):
    client: str
    client_port: int
    port: int


def end_in(text: str) -> End:
    """An IPv6 socket may serve IPv4 too. Any other IPv6 address becomes ""."""
    words, port = text.split(":")
    packed = b"".join(struct.pack("=I", int(words[start : start + 8], 16)) for start in range(0, len(words), 8))
    is_ipv4 = packed[:-4] in (b"", bytes(10) + b"\xff\xff") or not any(packed)
    return socket.inet_ntoa(packed[-4:]) if is_ipv4 else "", int(port, 16)


def sockets() -> Iterator[Tuple[End, End, int]]:
    for name in ("tcp", "tcp6"):
        for line in read_text("/proc/net/" + name).splitlines()[1:]:
            local, remote, state = line.split()[1:4]
            yield end_in(local), end_in(remote), int(state, 16)


def listening(*addresses: str) -> Set[int]:
    return {local[1] for local, _remote, state in sockets() if state == LISTEN and local[0] in addresses}


def attributes(data: bytes) -> Dict[int, bytes]:
    found = {}
    while len(data) >= 4:
        length, kind = struct.unpack_from("=HH", data)
        found[kind & 0x3FFF], data = data[4:length], data[max(4, (length + 3) & ~3) :]
    return found


def tracked() -> Iterator[bytes]:
    """Yields the entries of the connection tracking. Ubuntu has no file for them in /proc."""
    with contextlib.suppress(OSError), socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER) as link:
        link.settimeout(5)
        link.send(struct.pack("=IHHIIB3x", 20, GET_CONNECTIONS, REQUEST_ALL, 1, 0, socket.AF_INET))
        while True:
            data = link.recv(1 << 16)
            while data:
                length, kind = struct.unpack_from("=IH", data)
                if kind in LAST_MESSAGES:
                    return
                yield data[20:length]
                data = data[(length + 3) & ~3 :]


def translated(address: str) -> Iterator[Connection]:
    """Yields the open connections that lead to a container or into the mesh. The node has no socket for them."""
    packed = socket.inet_aton(address)
    for entry in (attributes(data) for data in tracked() if packed in data):
        state = attributes(attributes(entry.get(CTA_PROTOINFO, b"")).get(1, b"")).get(1, b"\0")[0]
        ends = attributes(entry[CTA_TUPLE_ORIG])
        addresses, ports = attributes(ends[1]), attributes(ends[2])
        if (
            state in TRACKED_OPEN_STATES
            and addresses[2] == packed
            and int.from_bytes(entry[CTA_STATUS], "big") & IPS_DST_NAT
        ):
            yield Connection(
                socket.inet_ntoa(addresses[1]), int.from_bytes(ports[2], "big"), int.from_bytes(ports[3], "big")
            )


def open_connections(address: str) -> Set[Connection]:
    served = listening(ANY, address)
    own = {
        Connection(remote[0], remote[1], local[1])
        for local, remote, state in sockets()
        if local[0] == address and local[1] in served and state in OPEN_STATES
    }
    return own.union(translated(address))
