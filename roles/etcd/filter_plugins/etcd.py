"""Where the other etcd members may be found."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re


def etcd_address_of(hostvars, name):
    """The address at which the others reach the member on host `name`."""
    variables = hostvars[name]
    return str(variables.get("etcd_address") or variables.get("ansible_host") or name)


def etcd_peers(hostvars, host, names, port):
    """[{name, address, port}] of all `names` that the inventory knows, without `host`."""
    found = []
    for name in dict.fromkeys(names):
        if name and name != host and name in hostvars:
            found.append({"name": name, "address": etcd_address_of(hostvars, name), "port": int(hostvars[name].get("etcd_client_port") or port)})
    return found


def etcd_pending(hostvars, host, hosts):
    """Managers among `hosts` whose turn in this run is still to come."""
    managers = hostvars[host].get("clusterctl_managers") or []
    return [name for name in hosts if name != host and name in managers and not hostvars[name].get("clusterctl_joined")]


def etcd_lost(lost):
    """`clusterctl_lost` in the form that the module takes."""
    return [{"name": m.get("name") or "", "address": m.get("addr") or "", "id": (m.get("ids") or {}).get("etcd") or ""} for m in lost]


# Each minor version needs at least this release on all members. Before 3.5.26, the promotion of a learner was not stored where 3.6 looks for
# it: members become learners again, and the cluster stops.
FLOORS = {(3, 6): (3, 5, 26), (3, 7): (3, 6, 11)}
FIRST_WITH_LEARNERS = (3, 4)


def numbers(version):
    """1:3.4.23-4+b4 -> (3, 4, 23); () when the text is no version."""
    found = re.match(r"(?:\d+:)?(\d+)\.(\d+)(?:\.(\d+))?", str(version or ""))
    return tuple(int(part or 0) for part in found.groups()) if found else ()


def dotted(version):
    return ".".join(str(part) for part in version)


def etcd_version_problems(hostvars, host, warnings=False):
    """Why the version that this node will have does not go with those of the others: problems of the door `check`, or else its warnings.

    Without a cluster the others are the managers of this run. The one with the oldest version begins the cluster.
    """
    managers = [host] + [name for name in hostvars[host].get("clusterctl_managers") or [] if name in hostvars and name != host]
    checked = dict((name, hostvars[name].get("etcd_checked") or {}) for name in managers)
    mine = numbers(checked[host].get("version"))
    if not mine:
        return []
    answers = list(checked.values()) + [hostvars[name].get("etcd_asked") or {} for name in managers]
    running = next((answer["releases"] for answer in answers if answer.get("releases")), {})
    versions = dict((name, numbers(checked[name].get("version"))) for name in managers)
    versions.update((name, numbers(version)) for name, version in running.get("members", {}).items())
    versions = dict((name, version) for name, version in versions.items() if version)
    cluster = (numbers(running.get("cluster")) or min(versions.values()))[:2]

    def problem(message, hint, is_warning=False):
        found = [{"service": "etcd", "code": "etcd_version", "message": "etcd %s %s" % (dotted(mine), message), "hint": hint}]
        return found if is_warning == warnings else []

    if mine[:2] < cluster:
        return problem("would come to this node, and the cluster is at %s already: an older member is refused" % dotted(cluster),
                       "install a newer release of the operating system, set etcd_version to one from %s on that its repositories or etcd_archive have, "
                       "or make the node a worker" % dotted(cluster))
    if mine[:2] > (cluster[0], cluster[1] + 1):
        return problem("would come to this node, and the cluster is at %s: only one minor version at a time works" % dotted(cluster),
                       "set etcd_version to %d.%d first" % (cluster[0], cluster[1] + 1))
    if mine[:2] < FIRST_WITH_LEARNERS:
        return problem("has no learners, so no manager can be added or replaced",
                       "set etcd_archive, etcd_version and etcd_checksums to install 3.4 or later from its release archive",
                       bool(checked[host].get("is_member")))
    floor = FLOORS.get(mine[:2], ())
    old = sorted(name for name, version in versions.items() if version < floor)
    if old:
        return problem("needs members that run %s or later, and %s" % (dotted(floor), ", ".join("%s has %s" % (n, dotted(versions[n])) for n in old)),
                       "set etcd_version to %s or a later %s and update all managers first" % (dotted(floor), dotted(floor[:2])),
                       numbers(checked[host].get("current"))[:2] == mine[:2])
    return []


def etcd_certificate_changes(on_node: dict, issued: dict) -> list:
    """Returns what a converge would replace, given what the node has and what the authority would issue."""
    if not issued.get("certificate"):
        return ["renew the member's certificate"]
    texts = {"authority": "wrote the authority's certificate", "revoked": "wrote the list of revoked certificates"}
    return [text for name, text in texts.items() if on_node[name] != issued[name]]


class FilterModule(object):
    def filters(self):
        return {"etcd_address_of": etcd_address_of, "etcd_peers": etcd_peers, "etcd_pending": etcd_pending, "etcd_lost": etcd_lost,
                "etcd_version_problems": etcd_version_problems, "etcd_certificate_changes": etcd_certificate_changes}
