"""What the playbooks reckon on the control host: which services a host carries, and through whom it reaches the cluster.

The functions are plain Python on plain data; tests/catalog_vectors.json is run against this file and against the controller.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import ipaddress
import os
import re

import yaml

from ansible.errors import AnsibleFilterError

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
CATALOG = os.path.join(TOP, "playbooks", "catalog.yml")
SERVICE_KEYS = {
    "on", "when", "needs", "needs_when", "needs_cluster", "version", "version_required", "upgrade", "steps", "least", "quorum", "disrupts",
    "keeps_last", "memory", "ports", "forbids", "formerly", "observed", "schedules", "hands_over", "limits", "needs_tasks", "no_drain",
    "version_whole", "backup", "backup_live_from", "labels", "withdraws", "address", "fetches", "rollback", "host_files", "reads", "knows", "follows",
    "reloads",
}
# Stands for `capabilities` in catalogs that were written before it existed. The controller has the same.
FIRST_CAPABILITIES = {
    "ucp-controller": {"registry": "forbidden"}, "dtr-controller": {"registry": "controller"}, "dtr-replica": {"registry": "replica"},
}
SAFE_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_cache = {}


def read_catalog(path=CATALOG):
    stamp = os.stat(path).st_mtime_ns
    if _cache.get(path, (None,))[0] != stamp:
        with open(path) as handle:
            catalog = yaml.load(handle, SAFE_LOADER)
        for service in catalog["services"].values():
            if True in service:  # YAML 1.1 reads a bare `on` as true
                service["on"] = service.pop(True)
        check_catalog(catalog)
        _cache[path] = (stamp, catalog)
    return _cache[path][1]


def places_of(service):
    """`on` as a list: the kinds of nodes that carry the service."""
    places = service.get("on")
    return places if isinstance(places, list) else [places]


def check_catalog(catalog):
    """Raises on the first thing that cannot be meant."""
    seen = []
    for name, service in catalog["services"].items():
        unknown = set(service) - SERVICE_KEYS
        if unknown:
            raise AnsibleFilterError("catalog: service %s: unknown key %s" % (name, ", ".join(sorted(unknown))))
        for other in service.get("needs", []):
            if other not in seen:
                raise AnsibleFilterError("catalog: service %s needs %s, which does not stand before it" % (name, other))
        places = places_of(service)
        if not places or any(place != "all" and not (isinstance(place, dict) and len(set(place) - {"when"}) == 1) for place in places):
            raise AnsibleFilterError("catalog: service %s: `on` must be all or {role|host_group|capability: …}, or a list of them" % name)
        seen.append(name)


def is_empty(value):
    return value is None or value is False or (isinstance(value, (str, list, dict)) and len(value) == 0)


def as_text(value):
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(value)


def part_of_registry(catalog, capability):
    """controller, replica, forbidden or none."""
    known = catalog.get("capabilities", FIRST_CAPABILITIES) or {}
    return (known.get(capability) or {}).get("registry", "none")


def role_of(catalog, host_group, capabilities):
    """manager: the group says so and the node is not of the registry."""
    group = catalog["host_groups"].get(host_group, {})
    of_registry = any(part_of_registry(catalog, name) in ("controller", "replica") for name in capabilities)
    return "manager" if group.get("manager") and not of_registry else "worker"


def selected(place, node):
    if place == "all":
        return True
    (kind, wanted), = ((key, value) for key, value in place.items() if key != "when")
    names = wanted if isinstance(wanted, list) else [wanted]
    if kind == "role":
        return node["role"] in names
    if kind == "host_group":
        return node["host_group"] in names
    if kind == "capability":
        return any(name in names for name in node["capabilities"])
    raise AnsibleFilterError("catalog: `on: {%s: …}` is not known" % kind)


def condition_holds(condition, variables, defaults):
    if condition is None:
        return True
    if isinstance(condition, dict):
        for name, wanted in condition.items():
            value = variables.get(name)
            if is_empty(value):
                value = defaults.get(name)
            if is_empty(value) or (wanted is not None and as_text(value) != as_text(wanted)):
                return False
        return True
    value = variables.get(condition)
    return not is_empty(defaults.get(condition) if value is None else value)


def services_of(catalog, node, variables):
    """The services of a node {host_group, capabilities, role?} in provisioning order."""
    node = dict(node, capabilities=list(node.get("capabilities") or []))
    node.setdefault("host_group", "")
    if not node.get("role"):
        node["role"] = role_of(catalog, node["host_group"], node["capabilities"])
    defaults = catalog.get("defaults", {})

    def is_here(place):
        wanted = place.get("when") if isinstance(place, dict) else None
        return selected(place, node) and condition_holds(wanted, variables, defaults)

    return [
        name for name, service in catalog["services"].items()
        if any(map(is_here, places_of(service))) and condition_holds(service.get("when"), variables, defaults)
    ]


def clusterctl_services(variables, catalog=None):
    """{{ hostvars[inventory_hostname] | clusterctl_services }}: for inventories that no controller wrote."""
    catalog = catalog or read_catalog()
    group = next((g for g in variables.get("group_names", []) if g in catalog["host_groups"]), "")
    if not group:
        raise AnsibleFilterError(
            "host %s is in none of the host groups %s" % (variables.get("inventory_hostname"), ", ".join(catalog["host_groups"]))
        )
    capabilities = variables.get("clusterctl_capabilities")
    if capabilities is None:
        capabilities = catalog["host_groups"][group].get("capabilities", [])
    node = {"host_group": group, "capabilities": capabilities, "role": variables.get("clusterctl_role")}
    return services_of(catalog, node, variables)


def clusterctl_observed(services, catalog=None):
    """The services of which the last observation matters: those with members, and those that move by themselves."""
    entries = (catalog or read_catalog())["services"]
    return [name for name in services if entries.get(name, {}).get("quorum") == "members" or entries.get(name, {}).get("observed")]


def clusterctl_clustered(services, catalog=None):
    """The services that take their place in a cluster; the others are made on all hosts at the same time."""
    entries = (catalog or read_catalog())["services"]
    return [name for name in services if entries.get(name, {}).get("needs_cluster", True)]


def has_members_by_capability(service):
    """A service that only capabilities bring has a member on each of its nodes. The members of any other service are the managers."""
    return service.get("quorum") == "members" and all(isinstance(place, dict) and "capability" in place for place in places_of(service))


def clusterctl_in_turn(services, role="manager", catalog=None):
    """The services for which hosts of this role go one after another.

    Managers: the services with members, and what these need. Workers: those that have members on workers, and what needs these; all
    other services of a worker are made before its turn.
    """
    entries = (catalog or read_catalog())["services"]
    wanted = set()
    if role == "manager":
        for name in reversed(list(entries)):  # what a service needs stands before it
            if entries[name].get("quorum") == "members" or name in wanted:
                wanted.update([name], entries[name].get("needs", []))
    else:
        for name, service in entries.items():
            if has_members_by_capability(service) or wanted.intersection(service.get("needs", [])):
                wanted.add(name)
    return [name for name in services if name in wanted]


def clusterctl_worker_turns(hostvars, hosts, catalog=None):
    """The workers that go one after another, in this order: the one that begins the registry is the first."""
    catalog = catalog or read_catalog()

    def waits(name):
        return not any(part_of_registry(catalog, capability) == "controller" for capability in hostvars[name].get("clusterctl_capabilities") or [])

    turns = [name for name in hosts if hostvars[name].get("clusterctl_role") == "worker"
             and clusterctl_in_turn(hostvars[name].get("clusterctl_services") or [], "worker", catalog)]
    return sorted(turns, key=waits)


def clusterctl_schedulers(services, catalog=None):
    """The services that keep the availability of nodes."""
    entries = (catalog or read_catalog())["services"]
    return [name for name in services if entries.get(name, {}).get("schedules")]


def clusterctl_engines(services: list) -> list:
    """Returns the services whose restart stops the workloads of their node."""
    return [name for name in services if read_catalog()["services"].get(name, {}).get("disrupts") == "node"]


def clusterctl_needed_by_tasks(services: list) -> list:
    return [name for name in services if name in clusterctl_engines(services) + clusterctl_schedulers(services)]


def clusterctl_handing_over(services, catalog=None):
    """The services that move to another node on request."""
    entries = (catalog or read_catalog())["services"]
    return [name for name in services if entries.get(name, {}).get("hands_over")]


def clusterctl_marked(services: list, *keys: str) -> list:
    """Returns the services whose entry in the catalog has one of these flags."""
    return [name for name in services if any(read_catalog()["services"].get(name, {}).get(key) for key in keys)]


def clusterctl_version_variable(service: str) -> str:
    return read_catalog()["services"][service]["version"]


def clusterctl_reloads(service: str) -> dict:
    return read_catalog()["services"][service].get("reloads", {})


def clusterctl_select(services, only=None):
    """The services of a host, narrowed to `clusterctl_only_services` when that is set."""
    return [name for name in services if is_empty(only) or name in only]


def clusterctl_forgetting(services, lost, catalog=None):
    """The services that have to forget lost nodes: those of the manager that is told, and those that only the lost ones carried."""
    memberships = {name for member in lost for name in member.get("ids") or {}}
    return services + [name for name in (catalog or read_catalog())["services"] if name in memberships and name not in services]


def clusterctl_peer_for(hostvars, host, alive=None, fact="clusterctl_joined", anyone=False):
    """Through whom `host` reaches the cluster: the peer given by the controller, else a manager that joined in this run.

    `alive`: ansible_play_hosts; targets that are not in it have failed. `anyone`: a manager may also be one that was a member
    before this run (verify and cleanup of an inventory without peers). Empty when there is nobody.
    """
    mine = hostvars[host]
    managers = list(mine.get("clusterctl_managers") or [])
    first = mine.get("clusterctl_initiator")
    if first:
        managers = [first] + [name for name in managers if name != first]
    candidates = [mine["clusterctl_peer"]] if mine.get("clusterctl_peer") else []
    candidates += [name for name in managers if name in hostvars and hostvars[name].get(fact)]
    if anyone:
        leaving = list(mine.get("clusterctl_leaving") or [])
        gone = [name for name in leaving if name in hostvars and hostvars[name].get("clusterctl_left")]
        others = [n for n in leaving if n in hostvars and n not in gone and hostvars[n].get("clusterctl_role") == "manager"]
        candidates += managers + others
        candidates = [name for name in candidates if name not in gone]
    targets = mine.get("groups", {}).get("clusterctl_targets", [])
    for name in candidates:
        if name != host and name in hostvars and (alive is None or name in alive or name not in targets):
            return name
    return ""


def control_address(node, wanted="", ansible_host=""):
    """{interface, address, subnet}: where the cluster talks on this node.

    The control_interface that is set; else the interface that holds ansible_host; else the one of the default route.
    """
    known = node["interfaces"]
    holders = [name for name, found in known.items() if any(a["address"] == ansible_host for a in found)]
    name = wanted or (holders + [node.get("default_interface") or ""])[0]
    found = known.get(name) or []
    own = [a for a in found if a["address"] == ansible_host] or [a for a in found if ":" not in a["address"]] or found
    if not own:
        return {"interface": name, "address": "", "subnet": ""}
    network = ipaddress.ip_network("%s/%d" % (own[0]["address"], own[0]["prefix"]), strict=False)
    return {"interface": name, "address": own[0]["address"], "subnet": str(network)}


def clusterctl_turns(hosts, first=""):
    """The order in which managers take their turns: the initiator, then the inventory's order."""
    return [name for name in hosts if name == first] + [name for name in hosts if name != first]


def clusterctl_first_failed(hostvars, host, limited=False):
    """True when `host` has to stand back because the first manager did not get through.

    `limited`: the run was narrowed with --limit. Then a first manager that did not take part has not failed.
    """
    first = hostvars[host].get("clusterctl_initiator")
    if not first or first == host or first not in hostvars or hostvars[first].get("clusterctl_joined"):
        return False
    return not (limited and hostvars[first].get("clusterctl_node") is None)


def clusterctl_unhealthy(variables, services):
    """Returns one line per service that is not healthy, or of which nothing is known. A service that has stopped with one that it needs has none."""
    lines, stopped = [], set()
    for name in services:
        fact = variables.get("clusterctl_service_" + name)
        if not isinstance(fact, dict):
            lines.append("%s: nothing was reported" % name)
        elif fact.get("healthy") is not True:
            if fact.get("cause") == "stopped":
                stopped.add(name)
            if name not in stopped or not stopped.intersection(read_catalog()["services"].get(name, {}).get("needs", [])):
                lines.append("%s: %s" % (name, fact.get("message") or "not healthy"))
    return lines


def packages_of(service, family, edition="", roles=None, variable=lambda name: None):
    """({packages}, [those whose version is that of the service]) as roles/<service>/vars/<family>.yml says.

    Where a service comes in several editions, <service>_editions there has `packages` and `version_package` of each but the usual one.
    """
    path = os.path.join(roles or os.path.join(TOP, "roles"), service, "vars", "%s.yml" % family)
    if not os.path.exists(path):
        return None, []
    stamp = os.stat(path).st_mtime_ns
    if _cache.get(path, (None,))[0] != stamp:
        with open(path) as handle:
            _cache[path] = (stamp, yaml.load(handle, SAFE_LOADER) or {})
    known = _cache[path][1]
    usual = {"packages": known.get(service + "_packages", []), "version_package": known.get(service + "_version_package")}
    chosen = (known.get(service + "_editions") or {}).get(variable(known.get(service + "_edition_variable", "")) or edition, usual)
    pinned = chosen["version_package"] or []
    return chosen["packages"], pinned if isinstance(pinned, list) else [pinned]


def unsupported_family(service, family, roles=None):
    """Returns {message, hint} if the role lists packages for other OS families but has no vars file for this one, else None.

    A role that lists no packages needs no such file. An unknown operating system has no family; the role base reports that.
    """
    folder = os.path.join(roles or os.path.join(TOP, "roles"), service, "vars")
    families = {os.path.basename(path)[:-len(".yml")] for path in glob.glob(os.path.join(glob.escape(folder), "[A-Z]*.yml"))}
    if not family or family in families or not any(packages_of(service, other, roles=roles)[0] for other in families):
        return None
    return {"message": "the role %s has no package list for the OS family %s" % (service, family),
            "hint": "add roles/%s/vars/%s.yml with %s_packages, which may be empty" % (service, family, service)}


def clusterctl_packages(services, family, variables, roles=None):
    """The packages of all `services` for apt or dnf, versions pinned where the operator did.

    The host variable <service>_packages replaces the list. docs/dev/run-contract.md says which variables choose
    another edition.
    """
    catalog = read_catalog()
    wanted = []
    for service in services:
        edition = "archive" if variables.get(service + "_archive") else variables.get(service + "_edition")
        known, pinned = packages_of(service, family, edition, roles, variables.get)
        if known is None:
            problem = unsupported_family(service, family, roles)
            if problem:
                raise AnsibleFilterError("%(message)s: %(hint)s" % problem)
            continue
        names = variables.get(service + "_packages")
        names = known if names is None else names
        version_variable = catalog["services"].get(service, {}).get("version")
        version = variables.get(version_variable) if version_variable else None
        for name in names:
            spec = "%s=%s" % (name, version) if name in pinned and not is_empty(version) else name
            if spec not in wanted:
                wanted.append(spec)
    return wanted


def clusterctl_version_package(family, service, roles=None, edition=""):
    """The package whose version is that of the service; empty when no version can be chosen."""
    return (packages_of(service, family, edition, roles)[1] or [""])[0]


def clusterctl_founder(hostvars, host):
    """The manager that begins a new cluster: the initiator, unless another one has an older release of a service with members.

    A member may be newer than its cluster, never older. Asked after the packages were installed. Empty when no cluster begins.
    """
    first = hostvars[host].get("clusterctl_initiator") or ""
    if first not in hostvars:
        return first

    def release(name, service):
        package = clusterctl_version_package((hostvars[name].get("clusterctl_node") or {}).get("family"), service)
        version = ((hostvars[name].get("clusterctl_installed") or {}).get("versions") or {}).get(package)
        found = re.match(r"(?:\d+:)?(\d+)\.(\d+)", version or "")
        return tuple(map(int, found.groups())) if found else None

    managers = clusterctl_turns([name for name in hostvars[host].get("clusterctl_managers") or [] if name in hostvars], first)
    for service, entry in read_catalog()["services"].items():
        if entry.get("quorum") == "members" and release(first, service):
            return min((name for name in managers if release(name, service)), key=lambda name: release(name, service))
    return first


class FilterModule(object):
    def filters(self):
        return {
            "clusterctl_services": clusterctl_services,
            "clusterctl_observed": clusterctl_observed,
            "clusterctl_clustered": clusterctl_clustered,
            "clusterctl_in_turn": clusterctl_in_turn,
            "clusterctl_worker_turns": clusterctl_worker_turns,
            "clusterctl_schedulers": clusterctl_schedulers, "clusterctl_engines": clusterctl_engines,
            "clusterctl_handing_over": clusterctl_handing_over, "clusterctl_needed_by_tasks": clusterctl_needed_by_tasks,
            "clusterctl_marked": clusterctl_marked, "clusterctl_version_variable": clusterctl_version_variable,
            "clusterctl_reloads": clusterctl_reloads,
            "clusterctl_select": clusterctl_select,
            "clusterctl_forgetting": clusterctl_forgetting,
            "clusterctl_peer_for": clusterctl_peer_for,
            "clusterctl_turns": clusterctl_turns,
            "clusterctl_first_failed": clusterctl_first_failed,
            "clusterctl_unhealthy": clusterctl_unhealthy,
            "clusterctl_packages": clusterctl_packages,
            "clusterctl_version_package": clusterctl_version_package,
            "clusterctl_founder": clusterctl_founder,
        }
