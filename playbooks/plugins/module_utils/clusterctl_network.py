"""Addresses: how they are written, which ones this machine has, and which ports are taken."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import ipaddress
import json
import re

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.common.text.converters import to_text

# A host name, or the name of a member that is called after its host.
NAME = re.compile(r"^[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?\Z")


def as_address(text, kind=ipaddress.ip_address):
    """None when the text is something else, for example a host name."""
    try:
        return kind(to_text(text))
    except ValueError:
        return None


def host_of(place):
    """https://10.0.0.1:2379, 10.0.0.1:2377 -> 10.0.0.1"""
    rest = place.split("://", 1)[-1]
    return rest[1:].split("]")[0] if rest.startswith("[") else rest.rsplit(":", 1)[0]


def with_port(host, port):
    """10.0.0.1:2377, or [fd00::1]:2377"""
    return ("[%s]:%d" if ":" in host else "%s:%d") % (host, port)


def interfaces(module):
    """{name: [what `ip` says of each address]} of all interfaces, also those without an address."""
    code, out, error = module.run_command(["ip", "-j", "address", "show"])
    if code != 0:
        raise Problem("ip address show: %s" % error.strip())
    return dict((link["ifname"], [a for a in link.get("addr_info", []) if "local" in a]) for link in json.loads(out) if "ifname" in link)


def listening_sockets():
    """Returns the address in the kernel's notation, the port and the inode of each TCP socket in state LISTEN."""
    found = []
    for path in ("/proc/net/tcp", "/proc/net/tcp6"):
        for line in read_text(path).splitlines()[1:]:
            fields = line.split()
            if len(fields) > 9 and fields[3] == "0A":
                address, port = fields[1].rsplit(":", 1)
                found.append((address, int(port, 16), fields[9]))
    return found


def listening():
    """TCP ports in state LISTEN."""
    return sorted(set(port for _address, port, _inode in listening_sockets()))
