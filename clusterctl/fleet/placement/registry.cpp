#include "fleet/placement/registry.h"

#include <algorithm>
#include <format>

#include "base/plain_names.h"
#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/input_checks.h"
#include "fleet/name_index.h"
#include "fleet/vars.h"

namespace clusterctl::fleet {
namespace {

const std::string kProvider = "registry_provider";
const std::string kSetAddress = "`clusterctl global set registry_address=registry.example.com`";

bool is_healthy(const Node& node, const std::vector<std::string>& services) {
  if (node.status.presence == Presence::kDisappeared) return false;
  return std::all_of(services.begin(), services.end(), [&](const std::string& name) {
    const auto it = node.status.services.find(name);
    return it == node.status.services.end() || it->second.healthy;
  });
}

bool carries_registry(const Placement& p, const std::vector<std::string>& services) {
  return std::ranges::find_first_of(services, p.registry_services) != services.end();
}

}  // namespace

std::vector<const ExistingNode*> existing_registry(const Placement& p) {
  std::vector<const ExistingNode*> out;
  for (const ExistingNode& s : p.existing) {
    if (p.registry.carried(s.node->status.applied->capabilities)) out.push_back(&s);
  }
  return out;
}

std::vector<std::string> with_implied_capabilities(const Node& node, std::vector<std::string> given,
                                                   const std::vector<std::string>& group_default,
                                                   const Json& vars, const Json& own_vars,
                                                   const RegistryCapabilities& registry) {
  if (registry.carried(given)) return given;
  const Json* replica = find_var(own_vars, "dtr_replica");
  const bool controller = var_text(vars, "dtr_bootstrap_node_name") == node.name;
  if (!controller && !(replica && *replica == true)) return given;
  const std::string& meant = controller ? registry.controller : registry.replica;
  if (meant.empty()) return given;  // the catalog knows no registry
  if (given.empty()) {
    given = group_default;
    // Drop the group's defaults that conflict with the registry.
    std::erase_if(given, [&](const std::string& c) { return contains(registry.forbidden, c); });
  }
  given.push_back(meant);
  std::sort(given.begin(), given.end());
  return given;
}

void check_registry(const Placement& p, Findings& out) {
  const std::string founder = plain_name(NameOf::kCapability, p.registry.controller),
                    further = plain_name(NameOf::kCapability, p.registry.replica);
  std::string first;
  for (const ExistingNode* s : existing_registry(p)) {
    if (contains(s->node->status.applied->capabilities, p.registry.controller))
      first = s->node->name;
  }
  for (const Candidate& c : p.candidates) {
    const bool controller = contains(c.capabilities, p.registry.controller),
               replica = contains(c.capabilities, p.registry.replica);
    const std::string excluded = p.registry.excluded(c.capabilities);
    if (p.registry.carried(c.capabilities) && !excluded.empty()) {
      out.refuse("ucp_with_dtr", c,
                 std::format("{} cannot be {} and carry the registry", c.node->name, excluded),
                 std::format("put the registry on another node: `--capabilities={}` without {}",
                             founder, excluded));
    }
    if (controller && replica) {
      out.refuse("dtr_twice", c,
                 std::format("{} cannot be {} and {}", c.node->name, founder, further),
                 "name one of the two");
    }
    if (c.group_manages && p.registry.carried(c.capabilities)) {
      out.warn(
          "joins_as_worker", c.node->name,
          std::format(
              "{} joins as a worker although its group is {}: a registry node cannot be a manager",
              c.node->name, plain_name(NameOf::kHostGroup, c.host_group)),
          "`--host-group=worker` makes this explicit");
    }
    if (!controller) continue;
    if (!first.empty()) {
      out.refuse(
          "second_dtr_controller", c,
          std::format("{} would be a second {}; {} is the first", c.node->name, founder, first),
          std::format("add further registry nodes with `--capabilities={}`", further));
    }
    first = c.node->name;
  }
}

// A replica needs another registry node. The catalog's `needs` covers dependencies such as ucp.
void check_registry_cluster(const Placement& p, Findings& out) {
  const auto existing = existing_registry(p);
  const bool healthy = std::any_of(existing.begin(), existing.end(), [&](const ExistingNode* s) {
    return is_healthy(*s->node, p.registry_services);
  });
  const bool comes = std::any_of(p.candidates.begin(), p.candidates.end(), [&](const Candidate& c) {
    return contains(c.capabilities, p.registry.controller);
  });
  if (healthy || (comes && existing.empty())) return;
  for (const Candidate& c : p.candidates) {
    if (!contains(c.capabilities, p.registry.replica) ||
        contains(c.capabilities, p.registry.controller))
      continue;
    if (existing.empty()) {
      out.refuse("no_registry", c,
                 std::format("{} would be a replica, but there is no registry", c.node->name),
                 std::format("commission a {0} first, or name one in the same request: `clusterctl "
                             "node commission NAME --host-group=worker --capabilities={0}`",
                             plain_name(NameOf::kCapability, p.registry.controller)));
    } else {
      const std::string& other = existing[0]->node->name;
      out.refuse(
          "registry_unhealthy", c,
          std::format("{} needs a healthy registry node to join through, and none is healthy: {}",
                      c.node->name, other),
          std::format("bring {0} back, then `clusterctl node verify {0}`", other));
    }
  }
}

namespace {

// Checks dtr_bootstrap_node_name, which names the registry's controller.
void check_bootstrap(const Placement& p, Findings& out) {
  std::optional<NameIndex> index;
  const bool registry =
      std::any_of(p.candidates.begin(), p.candidates.end(),
                  [&](const Candidate& c) { return p.registry.carried(c.capabilities); });
  for (const Candidate& c : p.candidates) {
    const std::string name = var_text(c.vars, "dtr_bootstrap_node_name");
    if (name.empty()) continue;
    if (!index) index.emplace(*p.snapshot);
    if (!index->by_name(name)) {
      std::string hint = "`clusterctl node ls` shows the names";
      if (const Node* other = p.snapshot->by_addr(name))
        hint = "that is the address of " + other->name;
      if (registry) {
        out.refuse("unknown_bootstrap_node", c,
                   std::format("{}: dtr_bootstrap_node_name names {}, and there is no such node",
                               c.node->name, shown(name)),
                   hint);
      } else if (&c == &p.candidates.front()) {
        out.warn("unused_registry_variable", "",
                 std::format("dtr_bootstrap_node_name names {}, and there is no such node; this "
                             "request has no registry node",
                             shown(name)),
                 hint);
      }
      continue;
    }
    if (contains(c.capabilities, p.registry.controller) && name != c.node->name) {
      out.refuse("registry_contradiction", c,
                 std::format("{} has the capability {}, but dtr_bootstrap_node_name says {}",
                             c.node->name, p.registry.controller, name),
                 std::format("make it {}, or set dtr_bootstrap_node_name to its name",
                             p.registry.replica));
    }
    if (contains(c.capabilities, p.registry.replica) && name == c.node->name) {
      out.refuse(
          "registry_contradiction", c,
          std::format(
              "{} has the capability {}, but dtr_bootstrap_node_name makes it the controller",
              c.node->name, p.registry.replica),
          "remove either the variable or the capability");
    }
  }
}

}  // namespace

void check_registry_variables(const Placement& p, Findings& out) {
  check_bootstrap(p, out);
  if (p.candidates.empty()) return;
  if (const Json* everywhere = find_var(p.snapshot->globals, "dtr_replica");
      everywhere && *everywhere != false) {
    return out.refuse(
        "dtr_replica_everywhere", p.candidates.front(),
        "dtr_replica is set globally, which would make every node a registry node",
        std::format("set it only on the replicas, or use `--capabilities={}`", p.registry.replica));
  }
  for (const Candidate& c : p.candidates) {
    const Json* value = find_var(c.vars, "dtr_replica");
    if (!value) continue;
    const bool replica = contains(c.capabilities, p.registry.replica);
    if (!value->is_boolean()) {
      out.refuse("registry_contradiction", c,
                 std::format("{}: dtr_replica is {}, not true or false", c.node->name,
                             shown(dump_json(*value))),
                 "without quotes: dtr_replica: true");
    } else if (*value == true && !replica) {
      out.refuse("registry_contradiction", c,
                 std::format("{} has dtr_replica: true but the capability {}", c.node->name,
                             p.registry.controller),
                 "remove either the variable or the capability");
    } else if (*value == false && replica) {
      out.refuse("registry_contradiction", c,
                 std::format("{} has dtr_replica: false but the capability {}", c.node->name,
                             p.registry.replica),
                 "remove either the variable or the capability");
    }
  }
}

void check_registry_provider(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    if (!p.registry.carried(c.capabilities) || c.registry_unmet.empty()) continue;
    const std::string provider = var_text(c.vars, kProvider);
    const bool is_chosen = contains(c.registry_unmet, kProvider);
    std::string message = std::format(
        "{} would carry the registry ({}), but {}, so none would be installed", c.node->name,
        join(plain_capabilities(c.capabilities), ", "),
        is_chosen ? "registry_provider is " + shown(provider) : "DTR needs a cluster with UCP");
    std::string hint =
        is_chosen ? "an external registry needs no node: choose other capabilities, or `clusterctl "
                    "global set registry_provider-`"
                  : "for a new cluster with UCP and DTR, run `clusterctl global set "
                    "scheduler_provider=ucp-swarm` (docs/datacenter.md); for the open registry, "
                    "`clusterctl global set registry_provider=distribution`";
    // One inventory may describe a fleet with UCP and DTR, and the same fleet without both.
    const bool wants_neither = provider == "none" && c.registry_unmet.size() > 1;
    const auto& applied = c.node->status.applied;
    if (wants_neither ||
        (is_commissioned(*c.node) && applied && p.registry.carried(applied->capabilities) &&
         !carries_registry(p, applied->services))) {
      out.warn("registry_not_made", c.node->name, std::move(message), std::move(hint));
    } else {
      out.refuse("registry_not_made", c, std::move(message), std::move(hint));
    }
  }
}

namespace {

// Engines read "registry/x" as a path on Docker Hub, so a registry's name needs a dot or a port.
bool begins_image_names(std::string_view address) {
  const auto place = read_login(address);
  if (!place || !place->user.empty()) return false;
  return place->port != 0 || is_ip(place->host) || place->host == "localhost" ||
         place->host.contains('.');
}

}  // namespace

void check_registry_address(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    const std::string address = var_text(c.vars, "registry_address");
    if (address.empty() && carries_registry(p, c.services)) {
      out.refuse(
          "registry_address_missing", c,
          std::format("{} would carry the registry, but registry_address is not set", c.node->name),
          kSetAddress);
    } else if (!address.empty() && !begins_image_names(address)) {
      out.refuse("bad_registry_address", c,
                 std::format("{}: registry_address {} is not HOST.DOMAIN or HOST:PORT",
                             c.node->name, shown(address)),
                 kSetAddress);
    }
  }
}

void check_registry_count(const Placement& p, Findings& out) {
  int fresh = 0;
  for (const Candidate& c : p.candidates) fresh += p.registry.carried(c.capabilities) ? 1 : 0;
  const int total = static_cast<int>(existing_registry(p).size()) + fresh;
  if (fresh == 0 || total % 2 != 0 || !p.registry_votes) return;
  out.warn("even_registry", "",
           std::format("{} registry nodes are no safer than {}: in both cases {} may fail", total,
                       total - 1, total == 2 ? "none" : std::format("only {}", (total - 1) / 2)),
           "use an odd number: 1, 3, 5 or 7");
}

}  // namespace clusterctl::fleet
