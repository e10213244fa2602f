"""What keeps the engine from its overlay networks, without which replicas do not reach each other."""

import glob
import json
import os

from typing import Any, List, Tuple

from ansible.module_utils.clusterctl_machine import read_text

# UCP's own network for Kubernetes shares the port with the engine.
FRIENDS = ("vxlan.calico",)


def left_over_links(module: Any, port: int) -> List[str]:
    """VXLAN links on the port in the machine's own name space.

    An engine moves its links out of there at once, unless it is killed.
    """
    code, out, _error = module.run_command(["ip", "-j", "-d", "link", "show", "type", "vxlan"])
    try:
        links = json.loads(out or "[]") if code == 0 else []
    except ValueError:
        links = []
    found = []
    for link in links:
        data = (link.get("linkinfo") or {}).get("info_data") or {}
        if link.get("ifname") and link["ifname"] not in FRIENDS and data.get("port", port) == port:
            found.append(str(link["ifname"]))
    return sorted(found)


def owners(port: int, proc: str = "/proc") -> List[Tuple[int, str]]:
    """[(process, program)] that hold the UDP port. The engine's overlay networks hold it without a process."""
    sockets = set()
    for name in ("udp", "udp6"):
        for line in read_text("%s/net/%s" % (proc, name)).splitlines()[1:]:
            fields = line.split()
            if len(fields) > 9 and int(fields[1].rsplit(":", 1)[1], 16) == port:
                sockets.add("socket:[%s]" % fields[9])
    found = set()
    for path in glob.glob(proc + "/[0-9]*/fd/*") if sockets else []:
        try:
            if os.readlink(path) in sockets:
                number = path[len(proc) :].split("/")[1]
                found.add((int(number), str(read_text("%s/%s/comm" % (proc, number))).strip()))
        except OSError:
            continue  # the process has ended
    return sorted(found)
