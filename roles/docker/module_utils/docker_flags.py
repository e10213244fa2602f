"""Reads the flags of the engine as the keys of daemon.json that mean the same."""

import contextlib

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_dockerd import flags_in

LISTS = ("insecure-registries", "registry-mirrors", "dns", "dns-opts", "dns-search", "labels", "exec-opts")
MAPS = ("log-opts",)
TEXTS = (
    "log-driver",
    "log-level",
    "storage-driver",
    "bip",
    "fixed-cidr",
    "fixed-cidr-v6",
    "metrics-addr",
    "userns-remap",
)
NUMBERS = ("mtu", "max-concurrent-downloads", "max-concurrent-uploads", "shutdown-timeout")
SWITCHES = (
    "debug",
    "experimental",
    "icc",
    "init",
    "ip-forward",
    "ip-masq",
    "iptables",
    "ip6tables",
    "ipv6",
    "no-new-privileges",
    "userland-proxy",
)


def flag_settings(words: List[str]) -> Dict[str, Any]:
    """`words` is the engine's command line. Flags that the tables do not name are left out."""
    found: Dict[str, Any] = {}
    for index, word in enumerate(words):
        if not word.startswith("-"):
            continue
        value_follows = [following for following in words[index + 1 : index + 2] if not following.startswith("-")]
        ((key, value),) = flags_in([word] + value_follows).items()
        if key in LISTS:
            found.setdefault(key, []).append(value)
        elif key in MAPS:
            found.setdefault(key, {}).update([value.partition("=")[::2]])
        elif key in TEXTS:
            found[key] = value
        elif key in SWITCHES:
            found[key] = value.lower() in ("true", "t", "1")
        elif key in NUMBERS:
            with contextlib.suppress(ValueError):
                found[key] = int(value)
    return found
