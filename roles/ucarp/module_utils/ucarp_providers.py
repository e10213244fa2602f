"""What differs between ucarp and keepalived on a node. Both run in the same unit, whose main process is `pid`."""

import os
import re

from typing import Any, Dict, List, Union

from ansible.module_utils.clusterctl_machine import processes, read_text
from ansible.module_utils.clusterctl_notes import read_note
from ansible.module_utils.clusterctl_systemd import show
from ansible.module_utils.ucarp_network import Finding

RUN = "/run/clusterctl-ucarp"
CONFIG = "/etc/clusterctl-ucarp/config.json"
UNIT = "clusterctl-ucarp.service"
PACKAGE_UNIT = "keepalived.service"


def is_suspended(pid: Union[int, str]) -> bool:
    return bool(re.search(r"^State:\s+[Tt]", read_text("/proc/%s/status" % pid), re.M))


def command_of(pid: str) -> List[str]:
    return read_text("/proc/%s/cmdline" % pid).split("\0")


class Ucarp:
    name = "ucarp"

    @staticmethod
    def pids() -> List[int]:
        """Returns the processes that our launcher has started. The operator's have other files."""
        return [
            pid
            for pid, words in processes()
            if os.path.basename(words[0]) == "ucarp"
            and any(word.startswith("--passfile=/etc/clusterctl-ucarp/") for word in words)
        ]

    @staticmethod
    def why_not_taking_part(pid: str) -> str:
        if os.path.basename(command_of(pid)[0]) != "ucarp":
            return "ucarp does not run yet"
        return "ucarp is stopped and does not take part" if is_suspended(pid) else ""

    @staticmethod
    def skew(pid: str) -> int:
        """Returns the skew that it was started with, or 0 if it does not run."""
        found = re.search(r"--advskew=(\d+)", " ".join(command_of(pid)))
        return int(found.group(1)) if found else 0


class Keepalived:
    name = "keepalived"

    @staticmethod
    def pids() -> List[int]:
        return [pid for pid, words in processes() if words[1:2] == ["--use-file=%s/keepalived.conf" % RUN]]

    def why_not_taking_part(self, pid: str) -> str:
        running, state = self.pids(), read_text(RUN + "/keepalived.state").strip()
        if is_suspended(pid) or any(map(is_suspended, running)):
            return "keepalived is stopped and does not take part"
        if running and state == "FAULT":
            return "keepalived does not take part, because its interface is down or has no address"
        return "" if running and state in ("MASTER", "BACKUP") else "keepalived does not run yet"

    @staticmethod
    def skew(pid: str) -> int:
        found = re.search(r"^ *priority (\d+)$", read_text(RUN + "/keepalived.conf"), re.M)
        return 254 - int(found.group(1)) if found and pid != "0" else 0


Provider = Union[Ucarp, Keepalived]
PROVIDERS: Dict[str, Provider] = {"ucarp": Ucarp(), "keepalived": Keepalived()}


def applied() -> Dict[str, Any]:
    """Returns the settings that the node was set up with, if it was. Those of ucarp name no provider."""
    config = read_note(CONFIG)
    return dict({"provider": "ucarp"}, **config) if config else {}


def applied_provider(wanted: str) -> Provider:
    return PROVIDERS.get(applied().get("provider", wanted), PROVIDERS["ucarp"])


def in_use(module: Any) -> Dict[str, Any]:
    """Returns the applied settings, unless a cleanup has stopped and disabled the unit."""
    config = applied()
    state = show(module, UNIT)[0] if config else {}
    return (
        config
        if state.get("UnitFileState") == "enabled" or state.get("ActiveState") in ("active", "activating")
        else {}
    )


def mixed_providers(running: str, wanted: str) -> Finding:
    return Finding(
        "ucarp_provider",
        "the cluster runs %s, and with %s beside it two managers would hold the address" % (running, wanted),
        "set vip_provider back to %s, or run clusterctl node update --service ucarp first with vip_provider=external"
        " and then with %s; nobody holds the address in between" % (running, wanted),
    )


def refuse_other_provider(module: Any) -> None:
    """A sole manager may change its provider, because the old one ends before the new one starts."""
    wanted = module.params["provider"]
    if not module.params["alone"] and applied().get("provider", wanted) != wanted and in_use(module):
        raise mixed_providers(applied()["provider"], wanted)


def disable_package_unit(module: Any) -> List[str]:
    """Debian enables it with the package, and at the next boot it would run any keepalived.conf that was left on the
    machine.
    """
    state = show(module, PACKAGE_UNIT)[0]
    if (state.get("UnitFileState"), state.get("ActiveState")) != ("enabled", "inactive") or os.path.lexists(
        "/etc/systemd/system/" + PACKAGE_UNIT
    ):
        return []
    module.run_command(["systemctl", "disable", "--quiet", "--", PACKAGE_UNIT], check_rc=True)
    return ["disabled " + PACKAGE_UNIT]
