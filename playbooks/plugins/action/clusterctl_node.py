"""Begin of a playbook on a host: the variables that only a controller writes, then one module run on the node.

The result holds `facts`, for a set_fact: what a module returns as ansible_facts would let a node set any variable.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import importlib.util
import os
import re
import sys
import time

from ansible.errors import AnsibleActionFail, AnsibleError

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "lib"))
from clusterctl_bundle.action import BundlingAction
from clusterctl_bundle.payload import Call
from clusterctl_bundle.preload import preload


def load_filters():
    path = os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "filter", "clusterctl.py")
    spec = importlib.util.spec_from_file_location("clusterctl_filters", path)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


filters = load_filters()
with contextlib.suppress(Exception):  # The task reports a broken catalog.
    filters.read_catalog()
preload()  # Every playbook begins with this action.


def chosen_services(variables, catalog):
    """A misspelt provider would silently select no service. A controller refuses it before the run."""
    for name, words in catalog.get("choices", {}).items():
        word = variables.get(name)
        if not filters.is_empty(word) and word not in words:
            raise AnsibleError("%s %s is not known: set it to one of %s" % (name, ascii(str(word)[:40]), ", ".join(words)))
    return filters.clusterctl_services(variables, catalog)


def refuse_withheld_secrets(variables: dict, services: list) -> None:
    """The controller's dynamic inventory has only the name of each secret. A role would write that name to the node as its value."""
    selected = tuple(service + "_" for service in services if service in (variables.get("clusterctl_only_services") or services))
    for name, value in sorted(variables.items()):
        withheld = isinstance(value, dict) and list(value) == ["secret"] and re.search(r"@\d+$", str(value["secret"]))
        # An unlock key is written nowhere, and only a locked node needs it.
        if withheld and name.startswith(selected) and not name.endswith("_unlock_key"):
            raise AnsibleError("%s is a secret, and the controller's inventory does not hold its value: pass it with -e" % name)


def carriers(services: set, hosts: dict, hostvars: dict, catalog: dict) -> dict:
    """Returns the hosts of each of these services. `hosts` has the group and the capabilities of each host."""
    found = {service: [] for service in services}
    for name, (group, capabilities) in sorted(hosts.items()):
        host = {"name": name, "addr": hostvars[name].get("ansible_host", name), "role": filters.role_of(catalog, group, capabilities)}
        for service in services.intersection(filters.services_of(catalog, {"host_group": group, "capabilities": capabilities}, hostvars[name])):
            found[service].append(host)
    return found


def missing_variables(variables, catalog):
    """What an inventory that no controller wrote leaves open: only names that are not set."""
    host, groups = variables["inventory_hostname"], variables["groups"]
    hostvars = variables["hostvars"]
    mine = collections.ChainMap({}, hostvars[host])  # A copy would evaluate every variable.
    mine.update(inventory_hostname=host, group_names=variables["group_names"])

    def capabilities(name):
        given = hostvars[name].get("clusterctl_capabilities")
        group = next((g for g in catalog["host_groups"] if name in groups.get(g, [])), "")
        return group, given if given is not None else catalog["host_groups"].get(group, {}).get("capabilities", [])

    found = {}

    def value(key, make):
        if key not in mine or mine[key] is None:
            found[key] = mine[key] = make()
        return mine[key]

    value("clusterctl_run_id", lambda: "")
    value("clusterctl_cluster_name", lambda: "default")
    value("clusterctl_availability", lambda: "active")
    value("clusterctl_machine_role", lambda: "base")  # has the doors `packages` and `reboot`, whatever services the catalog lists
    value("clusterctl_recorded", dict)
    value("clusterctl_lost", list)
    value("clusterctl_leaving", list)
    value("clusterctl_cleanup_level", lambda: "state")
    value("clusterctl_pki_dir", lambda: os.path.join(os.path.expanduser("~"), ".clusterctl", "pki"))
    value("clusterctl_capabilities", lambda: list(capabilities(host)[1]))
    value("clusterctl_role", lambda: filters.role_of(catalog, *capabilities(host)))
    value("clusterctl_services", lambda: chosen_services(mine, catalog))
    known = {other for name in mine["clusterctl_services"] for other in catalog["services"].get(name, {}).get("knows", [])}
    if known:
        hosts = {name: capabilities(name) for name in groups.get("clusterctl_targets", []) + groups.get("clusterctl_peers", [])}
        value("clusterctl_carriers", lambda: carriers(known, hosts, hostvars, catalog))
    plain = "clusterctl_managers" not in mine
    members = [n for n in groups.get("clusterctl_targets", []) + groups.get("clusterctl_peers", [])
               if plain and n not in mine["clusterctl_leaving"] and filters.role_of(catalog, *capabilities(n)) == "manager"]
    value("clusterctl_managers", lambda: list(dict.fromkeys(members)))
    if plain and not mine.get("clusterctl_peer") and mine["clusterctl_managers"]:
        value("clusterctl_initiator", lambda: mine["clusterctl_managers"][0])
    managers = mine["clusterctl_managers"]
    if managers and (mine.get("service_vip") or len(managers) == 1):
        value("clusterctl_endpoint", lambda: mine.get("service_vip") or hostvars[managers[0]].get("ansible_host", managers[0]))
    return found


class ActionModule(BundlingAction):
    TRANSFERS_FILES = False
    _VALID_ARGS = frozenset(("fence", "fence_wait", "problems", "leaving", "converges", "stranger"))

    def run(self, tmp=None, task_vars=None):
        result = super(ActionModule, self).run(tmp, task_vars)
        del tmp
        arguments = dict(self._task.args)
        problems = arguments.pop("problems", False)
        leaving = arguments.pop("leaving", False)
        converges = arguments.pop("converges", False)
        stranger = arguments.pop("stranger", False)  # The machine is no node yet, so it may have any service.
        try:
            found = {"clusterctl_services": list(filters.read_catalog()["services"])} if stranger else {}
            if leaving and "clusterctl_leaving" not in task_vars:
                if not task_vars.get("ansible_limit"):
                    raise AnsibleError("no host is named to leave the cluster: pass --limit HOSTS, or --limit all")
                found["clusterctl_leaving"] = list(task_vars["ansible_play_hosts_all"])
                task_vars = dict(task_vars)
            if not stranger:
                found.update(missing_variables(self._with(task_vars, found), filters.read_catalog()))
            if converges:
                refuse_withheld_secrets(task_vars, found.get("clusterctl_services") or task_vars.get("clusterctl_services") or [])
        except AnsibleError as error:
            raise AnsibleActionFail(str(error))
        if problems:
            found.update(clusterctl_problems=[], clusterctl_warnings=[])
        result["changed"] = False
        before = time.time()
        result.update(self.call_on_node([Call("clusterctl_node", arguments, bool(self._task.check_mode))], task_vars)[0])
        after = time.time()
        # Only what is expected: a node says what it is, it does not set variables.
        result.pop("ansible_facts", None)
        node, hardware = result.pop("node", None), result.pop("hardware", None)
        if node and hardware:
            # The node's clock was read at some moment between these two.
            node["clock_skew"] = round(max(before - node["time"], node["time"] - after, 0), 3)
            node.update(filters.control_address(node, task_vars.get("control_interface"), task_vars.get("ansible_host")))
            found.update(clusterctl_node=node, clusterctl_hardware=hardware)
        result["facts"] = found
        return result

    @staticmethod
    def _with(task_vars, found):
        if not found:
            return task_vars
        host = task_vars["inventory_hostname"]
        hostvars = {name: task_vars["hostvars"][name] for name in task_vars["hostvars"]}
        hostvars[host] = collections.ChainMap(dict(found), hostvars[host])
        return dict(task_vars, hostvars=hostvars)
