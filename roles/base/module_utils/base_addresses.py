"""Finds the virtual addresses that another program holds on the node. A drain does not move them."""

import glob
import os
import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import processes, read_text

PROC = "/proc"
ADDRESS = re.compile(r"(?<![\w.:])(?:\d+(?:\.\d+){3}|[0-9a-f]*:[0-9a-f:]+)")


def of_keepalived(root: str, words: List[str]) -> str:
    named = [after for before, after in zip(words, words[1:]) if before in ("-f", "--use-file")]
    named += [word.partition("=")[2] for word in words if word.startswith("--use-file=")]
    paths = [root + path for path in named] + glob.glob(root + "/etc/keepalived/**/*.conf", recursive=True)
    text = re.sub(r"[#!].*", "", "\n".join(read_text(path) for path in paths))
    return " ".join(re.findall(r"virtual_ipaddress(?:_excluded)?\s*{([^}]*)}", text))


def of_ucarp(_root: str, words: List[str]) -> str:
    return " ".join(re.findall(r"(?:^| )(?:-a ?|--addr[ =])(\S+)", " ".join(words)))


def of_pacemaker(root: str, _words: List[str]) -> str:
    return " ".join(
        re.findall(
            r"<nvpair (?=[^>]*name=\"ip\")[^>]*value=\"([^\"]+)\"", read_text(root + "/var/lib/pacemaker/cib/cib.xml")
        )
    )


# Each row has a reader for the addresses that the program may hold, and the command that moves them to another machine.
PROGRAMS = {
    "keepalived": (of_keepalived, "systemctl stop keepalived"),
    "ucarp": (of_ucarp, "pkill -USR2 ucarp"),
    "pacemakerd": (of_pacemaker, "crm_standby -v on"),
}


def held_addresses(module: Any) -> List[Dict[str, str]]:
    """The cluster's own virtual addresses are held by units whose names begin with clusterctl-."""
    claims = {}
    for pid, words in processes():
        program, folder = os.path.basename(words[0]), "%s/%d" % (PROC, pid)
        if program in PROGRAMS and not re.search(r"/clusterctl-[^/\n]*\.service", read_text(folder + "/cgroup")):
            claims.update(dict.fromkeys(ADDRESS.findall(PROGRAMS[program][0](folder + "/root", words)), program))
    present = re.findall(r"inet6? ([^\s/]+)", module.run_command(["ip", "-o", "address", "show"])[1]) if claims else []
    return [
        {
            "code": "foreign_address",
            "message": "%s holds the address %s, which stays on the node while the drain stops its tasks"
            % (claims[address], address),
            "hint": (
                "move it first with `%s` on the node, unless the site's before-leave.yml does that"
                % PROGRAMS[claims[address]][1]
            ),
        }
        for address in present
        if address in claims
    ]
