"""Decides whether the managers may found a new etcd cluster together."""

from typing import Any, Callable, Dict, Mapping


def release_of(variables: Mapping[str, Any]) -> str:
    versions = (variables.get("clusterctl_installed") or {}).get("versions") or {}
    return ".".join((versions.get("etcd-server") or versions.get("etcd") or "").split(".")[:2])


def etcd_founding_plan(hostvars: Mapping[str, Any], host: str) -> Dict[str, Any]:
    """Returns {id, token, members}, which is the same on all managers, or {} if they have to take turns.

    Every manager must have answered in this run. Data may be discarded only if all of it comes from one unfinished
    founding and no member serves. Another attempt keeps that founding's id, so that it can be interrupted as well.
    """
    names = hostvars[host]["clusterctl_managers"]
    managers = {name: hostvars[name] for name in names if name in hostvars}
    answers = {name: managers.get(name, {}).get("etcd_prepared") or {} for name in names}
    if host not in answers or not all("has_data" in answer for answer in answers.values()):
        return {}
    unfinished = {answer["founding"] for answer in answers.values() if answer["has_data"]}
    if "" in unfinished or len(unfinished) > 1 or any(answer["serves"] for answer in answers.values()):
        return {}
    if not unfinished and len(set(map(release_of, managers.values()))) > 1:
        return {}  # The oldest release has to be first: a cluster that formed without it would refuse it.
    token = answers[names[0]]["nonce"]
    return {
        "id": unfinished.pop() if unfinished else token,
        "token": token,
        "members": {name: answer["peer_url"] for name, answer in answers.items()},
    }


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"etcd_founding_plan": etcd_founding_plan}
