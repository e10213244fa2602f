"""Turns the settings of an engine into the variables that keep them. No variable gets a value that may be secret."""

import json
import re

from typing import Any, Dict, List

from ansible.module_utils import docker_settings as settings
from ansible.module_utils.docker_settings import AGAINST_SWARM, DEFAULT_LOG_OPTIONS, FILE_DRIVERS, Settings, Sources

SECRET = re.compile(r'@|(token|passw(or)?d|secret|credentials?|api-?key)[\w.-]*("\s*:|=)', re.I)
# These keys name sockets, files or programs of one machine. Another engine would not start with them, so they stay in
# that machine's own file.
OF_THE_MACHINE = re.compile(
    r"hosts|containerd|tls.*|data-root|graph|exec-root|pidfile|bridge|ip|runtimes|default-runtime|authorization-plugins"
    r"|seccomp-profile|init-path|userland-proxy-path|storage-opts"
    r"|node-generic-resources|cluster-.*|swarm-default-advertise-addr"
)
LOOPBACK = ",localhost,127.0.0.1,::1"


def secret_keys(present: Settings) -> List[str]:
    return sorted(key for key, value in present.items() if SECRET.search(json.dumps({key: value})))


def options_by_hand(present: Settings, flags: Settings) -> Settings:
    """Returns the operator's settings that suit any engine. A log driver is of no use without its options."""
    given = dict(flags, **present)
    withheld = secret_keys(given) + (["log-driver"] if "log-opts" in secret_keys(given) else [])
    return {
        key: value
        for key, value in given.items()
        if key not in withheld and not OF_THE_MACHINE.fullmatch(key) and value != AGAINST_SWARM.get(key, [None])[0]
    }


def variables_of_role(present: Settings, given: Sources) -> Dict[str, Any]:
    """Returns the variables with which the role has written this file. `given` has only the data folder."""
    limits = present.get("log-opts") if present.get("log-driver", "json-file") in FILE_DRIVERS else None
    found: Dict[str, Any] = {}
    if (
        isinstance(limits, dict)
        and set(DEFAULT_LOG_OPTIONS) <= set(limits)
        and str(limits["max-file"]).isdigit()
        and limits != given.theirs.get("log-opts")
    ):
        given = given._replace(log_options={name: limits[name] for name in DEFAULT_LOG_OPTIONS})
        found = {"docker_log_max_size": limits["max-size"], "docker_log_max_files": int(limits["max-file"])}
    options: Settings = {}
    for _turn in range(2):  # Another log driver changes what the role writes beside it.
        usual = settings.wanted(given._replace(options=options))
        options.update(
            (key, value)
            for key, value in present.items()
            if usual.get(key) != value and key not in secret_keys(present)
        )
    return dict(found if given.log_options != DEFAULT_LOG_OPTIONS else {}, docker_daemon_options=options)


def proxy_variables(drop_in: str) -> Dict[str, str]:
    """Returns the variable `env` from which the role has made this drop-in, without the role's own exclusions."""
    found = {
        name: value.replace("%%", "%")
        for name, value in re.findall(r'^Environment="([a-z]+_proxy)=(.*)"$', drop_in, re.M)
    }
    found["no_proxy"] = ("," + found.get("no_proxy", "")).partition(LOOPBACK)[0][1:]
    return {name: value for name, value in found.items() if value}
