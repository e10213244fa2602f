#include "fleet/placement/placement.h"

#include <algorithm>
#include <format>
#include <map>
#include <set>

#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/identity/recognize.h"
#include "fleet/input_checks.h"
#include "fleet/placement/host.h"
#include "fleet/placement/identity.h"
#include "fleet/placement/ranges.h"
#include "fleet/placement/registry.h"
#include "fleet/placement/storage.h"
#include "fleet/placement/versions.h"
#include "fleet/placement/vip.h"
#include "fleet/vars.h"
#include "fleet/words.h"

namespace clusterctl::fleet {
namespace {

void may_be_used(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    const NodeSpec& spec = c.node->spec;
    if (spec.acceptance != Acceptance::kAccepted) {
      out.refuse("not_accepted", c,
                 std::format("{} is {}, not accepted", c.node->name, word(spec.acceptance)),
                 std::format("`clusterctl node accept {}`", c.node->name));
    }
    if (spec.allocation != Allocation::kInService) {
      out.refuse("not_in_service", c,
                 std::format("{} is marked {}", c.node->name, word(spec.allocation)),
                 std::format("`clusterctl node allocate {} --as in-service` first", c.node->name));
    }
    if (const Condition* conflict = find_condition(c.node->status, condition::kIdentityConflict)) {
      out.refuse("identity_conflict", c,
                 std::format("{} has an identity conflict: {}", c.node->name, conflict->reason),
                 conflict_hint(*c.node));
    }
  }
}

void worker_needs_manager(const Placement& p, Findings& out) {
  const bool new_manager = std::any_of(p.candidates.begin(), p.candidates.end(),
                                       [](const Candidate& c) { return c.role == Role::kManager; });
  if (p.peer || (p.managers.empty() && new_manager)) return;
  for (const Candidate& c : p.candidates) {
    if (p.managers.empty()) {
      out.refuse("no_manager", c,
                 std::format("{} would be a worker of a cluster without a manager", c.node->name),
                 "commission a manager first, or name one in the same request: "
                 "`clusterctl node commission NAME --host-group=manager`");
    } else {
      const Problem why = no_manager_to_ask(
          p.managers,
          std::format("{} has to join through a manager, and none of them answers", c.node->name));
      out.refuse(why.code, c, why.message, why.hint);
    }
  }
}

void memory(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    if (!c.node->status.hardware || c.node->status.hardware->memory_mb <= 0) continue;
    const int64_t there = c.node->status.hardware->memory_mb;
    if (c.memory_mb <= there) continue;
    out.refuse("too_little_memory", c,
               std::format("{} has {} MB of memory, its services need at least {} MB", c.node->name,
                           there, c.memory_mb),
               "add memory, or choose a host group with fewer of these services: " +
                   join(c.services, ", "));
  }
}

// Prefers the variables that the operator has set, since the other port may be fixed by now.
std::string variables_to_move(const Candidate& c, const PortUse& first, const PortUse& second) {
  std::vector<std::string> changed{first.variable, second.variable};
  std::erase_if(changed, [&](const std::string& name) { return !find_var(c.vars, name); });
  if (!changed.empty()) return join(changed, " or ");
  return second.variable.empty() ? first.variable : second.variable;
}

void ports(const Placement& p, Findings& out) {
  const auto name = [](const PortUse& u) {
    return u.service + (u.variable.empty() ? "" : " (" + u.variable + ")");
  };
  for (const Candidate& c : p.candidates) {
    std::map<int, const PortUse*> taken;
    for (const PortUse& use : c.ports) {
      if (use.port < 1 || use.port > 65535) {
        out.refuse(
            "bad_port", c,
            std::format("{}: the variable {} is not a valid port", c.node->name, use.variable),
            "set it to a number from 1 to 65535");
        continue;
      }
      const auto [it, fresh] = taken.emplace(use.port, &use);
      if (fresh) continue;
      const std::string movable = variables_to_move(c, *it->second, use);
      out.refuse("port_conflict", c,
                 std::format("{}: {} and {} both use port {}", c.node->name, name(*it->second),
                             name(use), use.port),
                 movable.empty() ? "put the services on different nodes"
                                 : std::format("set {} to a free port", movable));
    }
  }
}

// The scheduler starts no task on a node that is drained or paused. Such a service can then neither
// install itself nor follow a change of role.
void takes_tasks(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    if (c.needing_tasks.empty() || c.availability == Availability::kActive) continue;
    const std::string& name = c.node->name;
    const std::string message =
        std::format("{} has the availability {}, but {} can only set up an active node", name,
                    word(c.availability), c.needing_tasks[0]);
    if (!is_commissioned(*c.node) || !c.node->status.applied) {
      out.refuse("not_active", c, message,
                 "commission it with --availability=active; to keep work off managers, use UCP's "
                 "own setting (Admin Settings > Scheduler)");
    } else if (c.becomes_manager) {
      out.refuse("not_active", c, message,
                 std::format("`clusterctl node activate {}` first", name));
    }
  }
}

// Services that are healthy where they were last seen.
std::set<std::string> healthy_services(const Placement& p) {
  std::set<std::string> out;
  for (const auto& [id, node] : p.snapshot->nodes) {
    if (!is_commissioned(node) || node.status.presence == Presence::kDisappeared) continue;
    for (const auto& [service, status] : node.status.services) {
      if (status.healthy) out.insert(service);
    }
  }
  for (const Candidate& c : p.candidates) out.insert(c.services.begin(), c.services.end());
  return out;
}

// A worker's part of a managed service proves nothing. The service must be healthy on a manager, or
// be installed on one by the same request.
bool managers_are_healthy(const Placement& p, const std::string& service) {
  const auto manager = [&](const Node* node) {
    const auto it = node->status.services.find(service);
    return node->status.presence != Presence::kDisappeared && it != node->status.services.end() &&
           it->second.healthy;
  };
  const auto candidate = [&](const Candidate& c) {
    return c.role == Role::kManager && contains(c.services, service);
  };
  return std::any_of(p.managers.begin(), p.managers.end(), manager) ||
         std::any_of(p.candidates.begin(), p.candidates.end(), candidate);
}

bool is_carried(const Placement& p, const std::string& service) {
  return std::any_of(p.managers.begin(), p.managers.end(), [&](const Node* node) {
    return node->status.services.count(service) ||
           (node->status.applied && contains(node->status.applied->services, service));
  });
}

void check_need(const Placement& p, const Candidate& c, const std::string& service,
                const std::string& need, const std::set<std::string>& healthy, Findings& out) {
  const bool managed = p.managed_services.count(need) && c.role == Role::kWorker;
  if (managed ? managers_are_healthy(p, need) : healthy.count(need) != 0) return;
  if (managed && is_carried(p, need)) {
    out.refuse(
        "unhealthy_service", c,
        std::format("{}: {} needs {}, which is not healthy on any reachable manager", c.node->name,
                    service, need),
        std::format("`clusterctl node verify {}` says what is wrong with it", p.managers[0]->name));
  } else {
    out.refuse("missing_service", c,
               std::format("{}: {} needs {}, which is not healthy on any node", c.node->name,
                           service, need),
               std::format("commission a node that carries {} first", need));
  }
}

void together(const Placement& p, Findings& out) {
  const std::set<std::string> healthy = healthy_services(p);
  for (const Candidate& c : p.candidates) {
    for (const auto& [service, other] : c.forbids) {
      if (!contains(c.services, service) || !contains(c.services, other)) continue;
      out.refuse("forbidden_together", c,
                 std::format("{}: {} and {} must not be on one node", c.node->name, service, other),
                 "choose other capabilities: `clusterctl node commission NAME --capabilities=…`");
    }
    for (const auto& [service, need] : c.needs) check_need(p, c, service, need, healthy, out);
  }
}

void manager_count(const Placement& p, Findings& out) {
  int fresh = 0;
  for (const Candidate& c : p.candidates) fresh += c.role == Role::kManager ? 1 : 0;
  const int total = static_cast<int>(p.managers.size()) + fresh;
  if (fresh == 0) return;
  if (total % 2 == 0) {
    out.warn("even_managers", "",
             std::format("{} managers are no safer than {}: in both cases {} may fail", total,
                         total - 1, total == 2 ? "none" : std::format("only {}", (total - 1) / 2)),
             "use an odd number of managers: 1, 3, 5 or 7");
  }
  if (total > 7) {
    out.warn(
        "many_managers", "",
        std::format("{} managers slow the cluster down, because every change waits for {} of them",
                    total, total / 2 + 1),
        "3 or 5 are enough for most clusters, 7 for the largest");
  }
}

}  // namespace

void Findings::refuse(std::string code, const Candidate& c, std::string message, std::string hint,
                      std::vector<std::string> lifted_by) {
  problems.add(Code::kRefused, Problem{std::move(code), std::move(message), std::move(hint),
                                       c.node->name, std::move(lifted_by)});
}

void Findings::warn(std::string code, const std::string& node, std::string message,
                    std::string hint) {
  warnings.push_back({std::move(code), std::move(message), std::move(hint), node});
}

const std::vector<Rule>& placement_rules() {
  static const std::vector<Rule> kRules{
      {"may be used", {"not_accepted", "not_in_service", "identity_conflict"}, may_be_used},
      {"a worker needs a manager", {"no_manager", "no_reachable_manager"}, worker_needs_manager},
      {"names and addresses are unique", {"same_name", "same_addr"}, check_distinct},
      {"machine ids", {"same_machine_id"}, check_machine_ids, false, true},
      {"serial numbers", {"same_serial", "shared_serial"}, check_serials},
      {"the virtual address", vip_codes(), check_vip, true},
      {"registry nodes",
       {"ucp_with_dtr", "dtr_twice", "second_dtr_controller", "joins_as_worker"},
       check_registry},
      {"a replica needs a registry", {"no_registry", "registry_unhealthy"}, check_registry_cluster},
      {"the registry is made here", {"registry_not_made"}, check_registry_provider},
      {"where nodes reach the registry",
       {"registry_address_missing", "bad_registry_address"},
       check_registry_address,
       true},
      {"where the registry keeps images",
       {"unknown_storage", "storage_differs", "local_storage_on_blade", "storage_not_shared",
        "local_storage", "storage_locked"},
       check_registry_storage,
       true,
       true},
      {"variables of the registry",
       {"unknown_bootstrap_node", "registry_contradiction", "dtr_replica_everywhere",
        "unused_registry_variable"},
       check_registry_variables},
      {"the first manager",
       {"misplaced_variable", "unknown_first_manager", "first_manager_missing"},
       check_first_manager},
      {"the controller's own machine", {"own_host"}, check_own_host},
      {"memory", {"too_little_memory"}, memory, false, true},
      {"ports", {"bad_port", "port_conflict"}, ports, true},
      {"services together",
       {"forbidden_together", "missing_service", "unhealthy_service"},
       together},
      {"versions", {"number_as_version", "unknown_service"}, check_versions},
      {"versions that go together",
       {"version_missing", "version_incomplete", "version_too_old", "version_unsupported"},
       check_version_compatibility,
       true},
      {"the scheduler reaches the node", {"not_active"}, takes_tasks},
      {"address ranges", {"ucp_address_range"}, check_address_ranges},
      {"providers", {"unknown_provider"}, check_providers, true},
      {"number of managers", {"even_managers", "many_managers"}, manager_count},
      {"number of registry nodes", {"even_registry"}, check_registry_count},
  };
  return kRules;
}

std::vector<std::string> rule_variables() {
  return {"dtr_bootstrap_node_name", "dtr_replica",       "dtr_storage",
          "registry_address",        "registry_provider", "ucp_bootstrap_node_name"};
}

Findings check_placement(const Placement& placement, Rules rules) {
  Findings out;
  for (const Rule& rule : placement_rules()) {
    const bool asked = rules == Rules::kAll ||
                       (rules == Rules::kVariables && rule.reads_variables) ||
                       (rules == Rules::kHardware && rule.reads_hardware);
    if (asked) rule.check(placement, out);
  }
  return out;
}

}  // namespace clusterctl::fleet
