"""Policies of volplugin: what is wrong with them before anybody has seen them, and what a trial volume needs."""

import re

from typing import Any, Dict, List, Tuple

NAME = re.compile(r"^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}\Z")
MOUNTS = ("ceph", "nfs")


def mount_of(policy: Dict[str, Any]) -> str:
    """The back end that mounts volumes of a policy. `backend` is the short form of `backends`."""
    backends = policy.get("backends")
    return str((backends.get("mount") if isinstance(backends, dict) else "") or policy.get("backend") or "")


def share_of(options: Dict[str, Any]) -> Tuple[str, str]:
    """(server, path) of the option mount=SERVER:/PATH; ("", "") without one."""
    server, colon, path = str(options.get("mount") or "").partition(":/")
    return (server.strip("[]"), "/" + path) if server and colon else ("", "")


def names_with_points(policies: Dict[str, Any]) -> List[Tuple[str, str]]:
    return [
        (
            "volplugin_policies: volplugin refuses the name %s, because it has a point" % name,
            "rename the policy, for example to " + name.replace(".", "-"),
        )
        for name in sorted(policies)
        if "." in name
    ]


def wrong_policies(policies: Dict[str, Any], trials: Dict[str, Any]) -> List[Tuple[str, str]]:
    """[(what is wrong, what to do)]"""
    found = []
    for name, policy in sorted(policies.items()):
        if not NAME.match(name) or not isinstance(policy, dict):
            found.append(
                (
                    "volplugin_policies: %r is no policy" % name,
                    "write a name of letters, digits and hyphens, and its settings below it",
                )
            )
        elif mount_of(policy) not in MOUNTS:
            found.append(
                (
                    "volplugin_policies: %s names no back end that volplugin has" % name,
                    "set its backends.mount to ceph or nfs",
                )
            )
        elif mount_of(policy) == "nfs" and not share_of(trials.get(name) or {})[0]:
            found.append(
                (
                    "volplugin_trials names no share for the policy %s, so nobody can say whether its volumes work"
                    % name,
                    'set volplugin_trials: {%s: {mount: "SERVER:/PATH"}} to a share that may be mounted' % name,
                )
            )
    for name in sorted(set(trials) - set(policies)):
        found.append(("volplugin_trials: there is no policy %s" % name, "add it to volplugin_policies, or take it out"))
    return found
