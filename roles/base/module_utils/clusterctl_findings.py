"""Turns what a machine holds into the findings of the check: whether it may be commissioned, and what happens to its
contents.
"""

import os

from typing import Any, Dict, Iterable, List, NamedTuple, Tuple

from ansible.module_utils import clusterctl_dockerd as dockerd
from ansible.module_utils import clusterctl_in_use as in_use
from ansible.module_utils.clusterctl_before import Before, has_traces
from ansible.module_utils.clusterctl_engine import Engine, EngineError, segment
from ansible.module_utils.clusterctl_machine import read_text

MOST_NAMES = 10
UCP_CERTIFICATE = "ucp-controller-server-certs"
RESTORE = "if clusterctl built this cluster, restore that controller's backup with `clusterctl restore`"
RETURNING = "this node was removed without a cleanup, and its commission ends the old membership first"
AFTER_CLEANUP = "a cleanup leaves the volumes that have content, so repeat the command with one of two options"
ADOPT = "`clusterctl cluster adopt %s` takes over that swarm as it runs"


class Finding(NamedTuple):
    service: str
    code: str
    what: str  # completes "the machine holds …"
    obstacle: str = ""  # why it cannot be kept, and what to do about that
    advice: str = ""  # a way out that changes nothing on the machine
    wipeable: bool = True


def counted(noun: str, names: Iterable[str]) -> str:
    listed = sorted(names)
    shown = ", ".join(listed[:MOST_NAMES]) + (
        " and %d more" % (len(listed) - MOST_NAMES) if len(listed) > MOST_NAMES else ""
    )
    return "%d %s%s (%s)" % (len(listed), noun, "" if len(listed) == 1 else "s", shown)


class Examination:
    """`params` are those of the module clusterctl_ownership, and `held` comes from clusterctl_in_use.look."""

    def __init__(self, params: Dict[str, Any], held: Dict[str, Any]) -> None:
        self.params, self.held, self.engine = params, held, held["engine"]

    def findings(self) -> List[Finding]:
        """After `--level membership` this controller knows the machine's contents, except for a swarm that it has
        joined since.
        """
        if self.was_left_by_us() and self.params["existing"] != "wipe":
            return self.swarm()
        return self.swarm() + self.etcd() + self.workloads() + self.other_engine() + self.foreign_files()

    def was_left_by_us(self) -> bool:
        last = Before().last
        if last.get("controller"):
            return bool(last.get("ended")) and last["controller"] == self.params["controller"]
        return self.params["returning"] and has_traces()

    def swarm(self) -> List[Finding]:
        if not self.engine["swarm"]:
            return []
        managers = self.engine.get("swarm_managers")
        where = "with the managers %s" % ", ".join(managers) if managers else "(its engine is stopped or locked)"
        what = "a %s of a swarm %s" % ("manager" if self.engine.get("swarm_control") else "member", where)
        return [
            Finding("swarm", "foreign_cluster", what, self.swarm_obstacle(managers or []), self.ways_to_take_over())
        ]

    def ways_to_take_over(self) -> str:
        if self.params["returning"] and Before().last.get("controller") == self.params["controller"]:
            return RETURNING
        adopt = ADOPT % (self.engine.get("swarm_managers") or ["ADDRESS"])[0]
        return "; ".join(([adopt] if self.engine["swarm"] else []) + ([RESTORE] if has_traces() else []))

    def swarm_obstacle(self, managers: List[str]) -> str:
        """A membership can be kept if the node's swarm is the one that this commission builds on."""
        if not managers:
            return "start or unlock the engine, so that the swarm can be examined"
        if not set(managers) <= set(self.params["managers"]):
            return "its managers are not all managers of this cluster"
        if not set(self.params["joins_through"]) & set(managers):
            return "this cluster's first manager is not a manager of that swarm"
        if not self.engine["swarm_control"]:
            return ""
        try:
            availability = Engine(timeout=20).get("/nodes/" + segment(self.engine["swarm"]))["Spec"]["Availability"]
        except EngineError as error:
            return "the swarm does not answer: %s" % error
        return (
            ""
            if availability == self.params["availability"]
            else "the node is set to %s there, so add --availability %s" % ((availability,) * 2)
        )

    def etcd(self) -> List[Finding]:
        wanted = os.path.realpath(self.params["etcd_data_dir"]) if "etcd" in self.params["services"] else ""
        runs = self.held["units"].get("etcd.service", {}).get("active")
        authority = self.params["etcd_authority"].strip()
        ours = bool(authority) and authority in read_text(in_use.ETCD_CONFIG + "/ca.crt")
        found = []
        for folder in self.held["etcd"]:
            if folder == in_use.PACKAGED_ETCD and folder != wanted and runs and in_use.packaged_etcd_is_empty():
                continue
            obstacle = ""
            if folder == wanted and not ours:
                obstacle = "it belongs to another etcd cluster and lies in etcd_data_dir"
            elif wanted and runs and not ours:
                obstacle = "this node needs etcd.service for its own member, so stop that etcd first"
            found.append(
                Finding(
                    "etcd",
                    "etcd_unmanaged",
                    "data of etcd in %s" % folder,
                    obstacle,
                    self.ways_to_take_over() if has_traces() else "",
                )
            )
        return found

    def workloads(self) -> List[Finding]:
        named = (("container", self.engine["containers"].values()), ("volume", self.engine["volumes"]))
        parts = [counted(noun, names) for noun, names in named if names]
        advice = AFTER_CLEANUP if self.params["returning"] and self.engine["volumes"] else ""
        return [Finding("docker", "engine_in_use", " and ".join(parts), self.ucp_obstacle(), advice)] if parts else []

    def ucp_obstacle(self) -> str:
        """Without a swarm these are the remains of another UCP. The volume for the operator's own certificate is meant
        to be there first.
        """
        names = sorted(
            name
            for name in {*self.engine["containers"].values(), *self.engine["volumes"]} - {UCP_CERTIFICATE}
            if name.startswith("ucp-")
        )
        if "ucp" not in self.params["services"] or self.engine["swarm"] or not names:
            return ""
        return "UCP would take over %s" % ", ".join(names[:MOST_NAMES])

    def other_engine(self) -> List[Finding]:
        """Its contents are not in the record, and a second engine would take its socket, bridge and firewall rules."""
        return [
            Finding(
                "docker",
                "engine_unmanaged",
                "a Docker engine outside docker.service (process %d), such as that of a snap" % pid,
                "two engines cannot share a machine",
                "stop and disable that engine",
                wipeable=False,
            )
            for pid in self.held.get("other_engines", [])[:1]
        ]

    def foreign_files(self) -> List[Finding]:
        """The engine and etcd restrict access to their folders, and the engine empties `tmp` in its own at each
        start.
        """
        found = []
        for service, variable in (("docker", "docker_data_root"), ("etcd", "etcd_data_dir")):
            folder = self.params[variable]
            known = dockerd.own_entries(folder) if service == "docker" else ["member"]
            foreign = sorted(set(dockerd.entries(folder)) - set(known) - {"lost+found", "nuke-graph-directory.sh"})
            if service not in self.params["services"] or not foreign:
                continue
            clashing = [
                name
                for name in foreign
                if service == "docker" and name in dockerd.STATE_ENTRIES + dockerd.IMAGE_ENTRIES
            ]
            obstacle = "the engine would take over %s" % ", ".join(clashing) if clashing else ""
            advice = "set %s to a folder of its own, such as %s" % (variable, os.path.join(folder, service))
            found.append(
                Finding(
                    service,
                    "data_folder_in_use",
                    "%s in %s (%s)" % (counted("other file", foreign), folder, variable),
                    obstacle,
                    advice,
                    wipeable=False,
                )
            )
        return found


def statement(finding: Finding) -> str:
    return "the machine %s %s" % ("is" if finding.service == "swarm" else "holds", finding.what)


def refusal(finding: Finding, existing: str, option: Dict[str, str]) -> Dict[str, str]:
    ways = [finding.advice] if finding.advice else []
    if finding.advice == RETURNING:
        ways.append("%s keeps its volumes" % option["keep"])
    elif finding.obstacle:
        ways.append("%s cannot keep it: %s" % (option["keep"], finding.obstacle))
    else:
        ways.append("%s keeps it and goes on" % option["keep"])
    if finding.wipeable and existing != "wipe" and finding.advice != RETURNING:
        ways.append(
            "%s deletes %s for good" % (option["wipe"], "its part of the swarm" if finding.service == "swarm" else "it")
        )
    is_unknown = finding.wipeable and finding.advice != AFTER_CLEANUP
    message = statement(finding) + (", of which this controller has no record" if is_unknown else "")
    return {"service": finding.service, "code": finding.code, "message": message, "hint": "; ".join(ways)}


def notice(finding: Finding, code: str, fate: str) -> Dict[str, Any]:
    return {
        "service": finding.service,
        "code": code,
        "message": "%s; %s" % (statement(finding), fate),
        "hint": "",
        "once": True,
    }


def judge(findings: List[Finding], existing: str, by_hand: bool) -> Tuple[List[Dict[str, str]], List[Dict[str, Any]]]:
    """Returns the problems and the warnings.

    `existing` is refuse, keep or wipe; `by_hand` means that no controller runs the playbook.
    """
    option = (
        {"keep": "-e clusterctl_existing=keep", "wipe": "-e clusterctl_existing=wipe"}
        if by_hand
        else {"keep": "--keep-existing", "wipe": "--wipe"}
    )
    problems, warnings = [], []
    for finding in findings:
        if existing == "wipe" and finding.wipeable:
            warnings.append(notice(finding, "wiped", "the commission deletes that"))
        elif existing == "refuse" or finding.obstacle:
            problems.append(refusal(finding, existing, option))
        else:
            warnings.append(notice(finding, "kept", "that is kept"))
    return problems, warnings
