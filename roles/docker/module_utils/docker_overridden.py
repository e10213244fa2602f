"""Finds the variables of the role that the machine's own drop-ins, environment files, flags or daemon.json override."""

from typing import Any, Dict, List, Tuple

from ansible.module_utils.clusterctl_dockerd import flags_in, settings_path, start_words
from ansible.module_utils.clusterctl_overrides import Finding, Unit, Values, environment_of, overridden
from ansible.module_utils.docker_flags import flag_settings
from ansible.module_utils.docker_settings import DEFAULT_LOG_OPTIONS

# Each variable has the field of the engine's /info that shows it.
PROXIES = {
    "http_proxy": "HttpProxy",
    "https_proxy": "HttpsProxy",
    "no_proxy": "NoProxy",
    "all_proxy": "",
    "ftp_proxy": "",
}
LOG_VARIABLES = {"max-size": "docker_log_max_size", "max-file": "docker_log_max_files"}


def flag_source(unit: Unit, flag: str) -> str:
    """A flag stands in the command, or in a variable of it."""
    path = next(
        (path for value, path in unit.environment.values() if "--" + flag in value), unit.last_other("ExecStart")
    )
    return "the flag --%s in %s" % (flag, path)


def chosen(environment: Values, name: str) -> Tuple[str, str]:
    """The engine takes the name in upper case, unless that is empty."""
    upper = environment.get(name.upper(), ("", ""))
    return upper if upper[0] else environment.get(name, upper)


def without_login(url: str) -> str:
    return url.rpartition("@")[2]


def proxy_finding(unit: Unit, name: str, wanted: str, settings: Dict[str, Any]) -> Finding:
    """Judges what the next start would bring. A flag and daemon.json both win over the environment."""
    key, what, flags = name.replace("_", "-"), "%s of env" % name, flags_in(start_words())
    in_file = (settings.get("proxies") or {}).get(key)
    if flags.get(key):
        return overridden(what, flag_source(unit, key)) if flags[key] != wanted else {}
    if in_file:
        hint = 'add {"proxies": {}} to docker_daemon_options, and run clusterctl node update'
        return dict(overridden(what, "proxies in " + settings_path(flags)), hint=hint) if in_file != wanted else {}
    value, source = chosen(unit.environment, name)
    return overridden(what, source or unit.last_other("Environment")) if value != wanted else {}


def proxy_findings(
    unit: Unit, settings: Dict[str, Any], options: Dict[str, Any], info: Dict[str, Any]
) -> List[Finding]:
    """`info` is empty while the engine has yet to be restarted. A proxy in docker_daemon_options is meant to win."""
    own, found = environment_of(unit.own), []
    for name, field in PROXIES.items():
        if name not in own or (options.get("proxies") or {}).get(name.replace("_", "-")):
            continue
        wanted = own[name][0]
        differs = field in info and without_login(info[field]) != without_login(wanted)
        found.append(
            proxy_finding(unit, name, wanted, settings) or (overridden("%s of env" % name, "") if differs else {})
        )
    return list(filter(None, found))


def log_findings(unit: Unit, log_options: Dict[str, str]) -> List[Finding]:
    """With any flag --log-opt the role writes no log options.

    That is in order only as long as the operator has asked for none.
    """
    flags = flag_settings(start_words()).get("log-opts")
    return [
        dict(
            overridden(LOG_VARIABLES[name], flag_source(unit, "log-opt")),
            hint="take the flag out, and run clusterctl node update",
        )
        for name, value in sorted(log_options.items())
        if flags and value not in (DEFAULT_LOG_OPTIONS[name], flags.get(name))
    ]
