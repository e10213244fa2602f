"""Facts about the versions of UCP, which is called MKE from 3.3 on.

Each table names the first version for which a row holds.
"""

from typing import Any, Dict, List, Optional, Tuple

from ansible.module_utils.clusterctl_steps import Version, parsed, step_problem

OLDEST, TOO_NEW = (2, 0, 0), (4, 0, 0)
LAST_MINORS = {2: 2}  # 3.0 follows 2.2
OLDEST_START = {(3, 9): (3, 8, 11)}  # An upgrade to this minor version has to start from that patch or a later one.
NEW_ENGINE = (29, 0, 0)  # It refuses the API versions of older engines.

# (UCP, the oldest engine that it works with)
ENGINES: List[Tuple[Version, Version]] = [
    ((2, 0, 0), (1, 12, 1)),
    ((2, 1, 0), (1, 13, 0)),
    ((2, 2, 0), (17, 6, 0)),
    ((3, 0, 0), (17, 6, 2)),
    ((3, 1, 0), (18, 9, 0)),
    ((3, 2, 0), (19, 3, 0)),
    ((3, 3, 0), (19, 3, 8)),
    ((3, 9, 0), (25, 0, 12)),
]
# The first patch of a minor version whose images are called mirantis/ucp. Later minor versions have no others.
MIRANTIS = {(3, 1): 15, (3, 2): 8, (3, 3): 2}

# What the vendor's tool can do: {name: the first version that can}
ABILITIES: Dict[str, Version] = {
    "restore": (2, 1, 0),  # 2.0 has `install --from-backup` instead
    "cluster-id": (2, 2, 0),  # UCP is identified by the id of its swarm; before, it has one of its own
    "purge-config": (2, 2, 0),
    "force-minimums": (3, 0, 0),
    "pod-range": (3, 0, 0),
    "service-range": (3, 2, 0),
    "live-backup": (3, 2, 0),  # a backup stops nothing, and takes no id
    "hold-workers": (3, 2, 0),  # workers keep their version until a label is taken away
    "upgrade-minimums": (3, 2, 0),
    "restore-options": (3, 2, 0),  # restore takes --swarm-grpc-port and --force-minimums
    "uninstall-logs": (3, 5, 0),  # uninstall-ucp wants /var/log
    "cgroup-v2": (3, 4, 0),  # its kubelet is 1.19 or later
    "new-engine": (3, 8, 11),
}

# TCP ports beside those of the swarm: (port, the setting that moves it, only on managers, since)
PORTS: List[Tuple[int, str, bool, Version]] = [
    (443, "controller_port", True, OLDEST),
    (2376, "swarm_port", True, OLDEST),
    (12376, "", False, OLDEST),
    *[(port, "", True, OLDEST) for port in range(12379, 12387)],
    (12387, "", True, (2, 1, 0)),
    (6443, "", True, (3, 0, 0)),
    (12388, "", True, (3, 0, 0)),
    *[(port, "", False, (3, 0, 0)) for port in (179, 6444, 9099, 10250, 12378)],
    *[(port, "", True, (3, 8, 0)) for port in (9055, 12389, 12390, 12391, 12392)],
]

# Containers without which a node is no part of UCP. All versions have them.
CONTAINERS = {"manager": ("ucp-proxy", "ucp-controller"), "worker": ("ucp-proxy",)}

# What the vendor asks of a machine: (MB of memory, processors), from 3.0 on
MINIMUMS = {"manager": (8000, 2), "worker": (4000, 1)}


def can(version: Version, ability: str) -> bool:
    return version >= ABILITIES[ability]


def has_kubernetes(version: Version, install_options: List[str]) -> bool:
    return version >= (3, 0, 0) and not {"--swarm-only", "--swarm-only=true"} & set(install_options)


def upgrade_problem(installed: Version, wanted: Version) -> Tuple[str, str]:
    """Returns (the problem, what to do) if one upgrade cannot lead from the installed version to the wanted one, or
    else ("", "").
    """
    message, hint = step_problem("UCP", installed, wanted, LAST_MINORS)
    start = OLDEST_START.get(wanted[:2], OLDEST)
    if message or installed >= start:
        return message, hint
    return (
        "UCP %d.%d can only be reached from %d.%d.%d or newer" % (wanted[:2] + start),
        "upgrade to %d.%d.%d or a later patch first" % start,
    )


def oldest_engine(version: Version) -> Version:
    return [engine for since, engine in ENGINES if since <= version][-1]


def engine_name(engine: Version) -> str:
    """The vendor's spelling: 19.03.8, not 19.3.8."""
    return "%d.%02d.%d" % engine if 17 <= engine[0] <= 20 else "%d.%d.%d" % engine


def ports_of(version: Version, role: str, settings: Dict[str, Any]) -> List[int]:
    return [
        int(settings.get(variable) or port)
        for port, variable, managers, since in PORTS
        if since <= version and (role == "manager" or not managers)
    ]


def image_of(text: str, given: str = "") -> str:
    """The image of the vendor's tool. `given`: the operator's own name for it, without a version."""
    version = parsed(text)
    if not given and version:
        minor = version[:2]
        mirantis = minor > max(MIRANTIS) or version[2] >= MIRANTIS.get(minor, version[2] + 1)
        given = "mirantis/ucp" if mirantis else "docker/ucp"
    return "%s:%s" % (given, text)


def version_problem(text: str) -> Optional[Tuple[str, str]]:
    """(the problem, what to do) with the wanted version, else None."""
    version = parsed(text)
    if version is None:
        return (
            "ucp_version is %r" % text if text else "ucp_version is not set"
        ), 'set it to a whole version in quotes, for example "3.8.11"'
    if not OLDEST <= version < TOO_NEW:
        return "UCP %s is not supported" % text, "set ucp_version to a version of UCP 2, UCP 3 or MKE 3"
    return None
