"""Records which probes pass a node's firewall.

A raw socket gets its copy of a packet after the firewall and before the port. So it does not matter whether a service
has the port already, and no probe needs an answer. The sockets have to outlive the module, so a small process holds
them until a later call takes them back.
"""

import array
import os
import socket
import struct
import subprocess
import sys

from typing import List, Tuple

MARK = b"clusterctl port probe"
PROTOCOLS = {"tcp": socket.IPPROTO_TCP, "udp": socket.IPPROTO_UDP}
SO_ATTACH_FILTER, SO_RCVBUFFORCE = 26, 33
# Instructions of classic BPF. The register X holds the offset of the TCP or UDP header.
X_FROM_IP_HEADER, X_FROM_NUMBER, LOAD_BYTE, LOAD_HALF, LOAD_WORD, AND, JUMP_IF_EQUAL, RETURN = (
    0xB1,
    0x01,
    0x50,
    0x48,
    0x40,
    0x54,
    0x15,
    0x06,
)
SYN, ACK = 0x02, 0x10
KEPT_BYTES = 64

HOLDER = """
import array, os, signal, socket, struct, sys
signal.alarm(int(sys.argv[1]))
door = socket.socket(socket.AF_UNIX, fileno=int(sys.argv[2]))
while True:
    caller = door.accept()[0]
    if struct.unpack("3i", caller.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[1] == os.geteuid():
        caller.sendmsg([b"."], [(socket.SOL_SOCKET, socket.SCM_RIGHTS, array.array("i", map(int, sys.argv[3:])))])
        break
    caller.close()
"""


def packet_filter(family: int, protocol: str, ports: List[int]) -> bytes:
    """Keeps only marked datagrams and first TCP packets for these ports, so that other traffic cannot fill the
    socket.
    """
    code = [(X_FROM_IP_HEADER if family == socket.AF_INET else X_FROM_NUMBER, 0, 0, 0)]
    if protocol == "tcp":
        code += [(LOAD_BYTE, 0, 0, 13), (AND, 0, 0, SYN | ACK), (JUMP_IF_EQUAL, 0, len(ports) + 1, SYN)]
    else:
        code += [(LOAD_WORD, 0, 0, 8), (JUMP_IF_EQUAL, 0, len(ports) + 1, int.from_bytes(MARK[:4], "big"))]
    code += [(LOAD_HALF, 0, 0, 2)] + [(JUMP_IF_EQUAL, len(ports) - index, 0, port) for index, port in enumerate(ports)]
    code += [(RETURN, 0, 0, 0), (RETURN, 0, 0, KEPT_BYTES)]
    return b"".join(struct.pack("HBBI", *instruction) for instruction in code)


def raw_socket(family: int, protocol: str, ports: List[int]) -> socket.socket:
    raw = socket.socket(family, socket.SOCK_RAW, PROTOCOLS[protocol])
    code = array.array("B", packet_filter(family, protocol, ports))
    raw.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", len(code) // 8, code.buffer_info()[0]))
    raw.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 4 << 20)
    return raw


def hold(sockets: List[socket.socket], seconds: int) -> str:
    """Leaves the sockets to a process that ends when they are taken back, or after `seconds`.

    Returns the name under which it waits.
    """
    name = "clusterctl-ports-" + os.urandom(8).hex()
    with socket.socket(socket.AF_UNIX) as door:
        door.bind("\0" + name)
        door.listen(4)
        numbers = [one.fileno() for one in [door] + sockets]
        subprocess.Popen(
            [
                sys.executable,
                "-I",
                "-S",
                "-c",
                HOLDER,
                str(seconds),
                *map(str, numbers),
            ],  # pylint: disable=consider-using-with
            pass_fds=numbers,
            env={"LC_ALL": "C"},
            cwd="/",
            start_new_session=True,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
    return name


def take_back(name: str, kinds: List[Tuple[int, str]]) -> List[socket.socket]:
    """`kinds` holds the family and protocol of each socket. Raises OSError if the holder has ended."""
    with socket.socket(socket.AF_UNIX) as holder:
        holder.settimeout(10)
        holder.connect("\0" + name)
        attached = holder.recvmsg(1, socket.CMSG_SPACE(4 * len(kinds)))[1]
    if not attached:
        raise ConnectionError("the holder of the sockets has ended")
    numbers = array.array("i", attached[0][2])
    return [
        socket.socket(family, socket.SOCK_RAW, PROTOCOLS[protocol], number)
        for (family, protocol), number in zip(kinds, numbers)
    ]


def read_probe(raw: socket.socket) -> Tuple[str, str]:
    """Returns the source address of the next packet, and its port as in "4789/udp"."""
    packet, source = raw.recvfrom(KEPT_BYTES)
    header = (packet[0] & 15) * 4 if raw.family == socket.AF_INET else 0
    return source[0], "%d/%s" % (
        int.from_bytes(packet[header + 2 : header + 4], "big"),
        "tcp" if raw.proto == socket.IPPROTO_TCP else "udp",
    )
