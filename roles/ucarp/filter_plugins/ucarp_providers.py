"""Filters for the choice between ucarp and keepalived: whether the managers agree on it, and what their units start."""

import re

from typing import Any, Callable, Dict, List, Mapping

FOLDER = "/usr/local/lib/clusterctl-ucarp/"
LAUNCHERS = {"ucarp": "vip", "keepalived": "vip-keepalived"}
USUAL_PYTHON = "/usr/bin/python3"


def ucarp_provider_problems(
    hostvars: Mapping[str, Any], host: str, managers: List[str], wanted: str
) -> List[Dict[str, str]]:
    """Returns at most one problem: the host's provider is unknown, or another manager has the other one."""

    def problem(message: str, hint: str) -> List[Dict[str, str]]:
        return [{"service": "ucarp", "code": "ucarp_provider", "message": message, "hint": hint}]

    if wanted not in LAUNCHERS:
        return problem(
            "vip_provider %s cannot hold the address" % ascii(str(wanted)[:40]), "set it to " + " or ".join(LAUNCHERS)
        )
    for name in managers:
        other = (hostvars[name].get("vip_provider") or "ucarp") if name != host and name in hostvars else wanted
        if other != wanted and str(other) in LAUNCHERS:
            return problem(
                "vip_provider is %s on %s and %s on %s, so both would hold the address" % (wanted, host, other, name),
                "set it once for all managers, with clusterctl global set",
            )
    return []


def ucarp_unit_file(item: Mapping[str, str], provider: str, python: str, has_usual_python: bool) -> Dict[str, str]:
    """Makes a unit start the provider's launcher with the Python that Ansible has found, since a minimal RHEL 8 has no
    /usr/bin/python3.

    Earlier releases started `vip` by its first line. Their text stays wherever it works, because a new one would
    restart ucarp.
    """
    plain = item["content"]
    if provider == "ucarp" and python in (USUAL_PYTHON, ""):
        return dict(item)
    command = '"%s" %s%s' % ((python or USUAL_PYTHON).replace("%", "%%"), FOLDER, LAUNCHERS[provider])
    made = dict(item, content=plain.replace("ExecStart=%svip " % FOLDER, "ExecStart=%s " % command))
    return dict(made, accepts=re.escape(plain)) if provider == "ucarp" and has_usual_python else made


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"ucarp_provider_problems": ucarp_provider_problems, "ucarp_unit_file": ucarp_unit_file}
