#include "plan/rules/shared_chassis.h"

#include <algorithm>
#include <format>
#include <map>
#include <tuple>
#include <utility>

#include "base/name_lists.h"
#include "base/name_ranges.h"
#include "base/plain_names.h"
#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/words.h"
#include "plan/kinds.h"
#include "plan/planned_nodes.h"

namespace clusterctl::plan {
namespace {

constexpr const char* kSharedChassis = "shared_chassis";

using PlannedNodes = std::vector<const PlannedNode*>;
using NodesByDomain =
    std::map<std::string, PlannedNodes>;  // by key; nodes without a domain are left out

NodeList nodes_on(const PlannedNodes& nodes) {
  NodeList out;
  for (const PlannedNode* planned : nodes) out.push_back(planned->node);
  std::ranges::sort(out,
                    [](const Node* a, const Node* b) { return natural_less(a->name, b->name); });
  return out;
}

std::string names_on(const PlannedNodes& nodes) {
  return brief_names(names_of(nodes_on(nodes)));
}

std::string node_command(std::string_view verb, const PlannedNodes& nodes,
                         const std::string& more = "") {
  return std::format("`clusterctl node {} {}{}`", verb, names_for_shell(names_of(nodes_on(nodes))),
                     more);
}

// A node of an unknown domain may turn out to be in the shared one.
std::string doubt_about(PlannedNodes nodes) {
  std::erase_if(nodes, [](const PlannedNode* planned) { return !planned->domain().empty(); });
  return nodes.empty() ? "" : std::format(" (no domain is known for {})", names_on(nodes));
}

// With fewer than three managers every failure is fatal, and other warnings say so.
bool holds_majority(size_t members, size_t total) {
  const int all = static_cast<int>(total);
  return total >= 3 && members >= 2 && all - static_cast<int>(members) < fleet::majority(all);
}

// Returns true if the node could become a manager or a registry node.
bool could_step_in(const PlannedNode& planned, const catalog::Catalog& catalog) {
  const Node& node = *planned.node;
  if (planned.manages || planned.has_registry ||
      node.status.presence == fleet::Presence::kDisappeared)
    return false;
  if (planned.change) return !catalog.registry().carried(planned.change->capabilities);
  const bool troubled = std::ranges::any_of(node.status.conditions, [](const fleet::Condition& c) {
    return c.type == fleet::condition::kIdentityConflict || c.type == fleet::condition::kReplaced ||
           c.type == fleet::condition::kHardwareReplaced;
  });
  if (troubled) return false;
  if (!planned.in_cluster) {
    return !is_commissioned(node) && node.spec.acceptance == fleet::Acceptance::kAccepted &&
           node.spec.allocation == fleet::Allocation::kInService && !planned.domain().empty();
  }
  return node.status.lifecycle == fleet::Lifecycle::kAllocated &&
         !catalog.registry().carried(node.status.applied->capabilities) &&
         std::ranges::all_of(node.status.services, [](const auto& s) { return s.second.healthy; });
}

struct StandIn {
  const PlannedNode* planned = nullptr;
  std::string domain;  // its key, or ""
};

// Known domains come first, since an unknown one may be the shared one. Workers come before free
// machines.
std::vector<StandIn> stand_ins(const PlannedFleet& planned_fleet, const catalog::Catalog& catalog) {
  std::vector<StandIn> out;
  for (const PlannedNode& planned : planned_fleet.nodes) {
    if (could_step_in(planned, catalog)) out.push_back({&planned, lower(planned.domain())});
  }
  std::ranges::sort(out, [](const StandIn& a, const StandIn& b) {
    const auto rank = [](const StandIn& s) {
      return std::tuple(s.domain.empty(), !s.planned->in_cluster);
    };
    return rank(a) != rank(b) ? rank(a) < rank(b)
                              : natural_less(a.planned->node->name, b.planned->node->name);
  });
  return out;
}

class ManagerSpread {
 public:
  ManagerSpread(const PlannedFleet& planned_fleet, const catalog::Catalog& catalog)
      : planned_fleet_(planned_fleet), catalog_(catalog) {
    for (const PlannedNode& planned : planned_fleet.nodes) {
      if (!planned.manages) continue;
      ++total_;
      grows_ = grows_ || planned.change;
      if (const std::string key = lower(planned.domain()); !key.empty())
        domains_[key].push_back(&planned);
    }
    for (auto& [key, nodes] : domains_) {
      counts_[key] = nodes.size();
      // The advice gives up the first ones: the nodes of the plan, and then the last names.
      std::ranges::sort(nodes, [](const PlannedNode* a, const PlannedNode* b) {
        return !a->change != !b->change ? !b->change : natural_less(b->node->name, a->node->name);
      });
    }
  }

  void find(std::vector<SharedDomain>& out) {
    for (const auto& [key, nodes] : domains_) {
      if (!holds_majority(nodes.size(), total_)) continue;
      SharedDomain& one = out.emplace_back();
      one.who = "managers";
      one.nodes = nodes_on(nodes);
      one.message = std::format(
          "the failure domain {} holds {} of {} managers ({}), so the majority fails "
          "with it",
          one_line(nodes[0]->domain()), nodes.size(), total_, names_on(nodes));
      advise(nodes, one);
    }
  }

 private:
  void advise(const PlannedNodes& shared, SharedDomain& out) {
    const size_t needed = shared.size() - (total_ - 1) / 2;
    const PlannedNodes replacements = take_replacements(needed), spare = surplus(shared);
    // A remedy begins with a promotion. What is left of it afterwards is the demotion.
    if (!spare.empty() && (grows_ || total_ % 2 == 0 || replacements.size() < needed)) {
      out.advice = std::format("demote {}, and no domain holds the majority", names_on(spare));
      out.commands = node_command(kind_name::kDemote, spare);
      out.request = {{"kind", kind_name::kDemote}, {"nodes", names_of(nodes_on(spare))}};
    } else if (replacements.empty()) {
      out.advice =
          "there is no node to promote instead; spread the managers over three or more domains";
    } else {
      advise_swap(replacements,
                  PlannedNodes(shared.begin(), shared.begin() + std::ssize(replacements)), out);
      if (replacements.size() == needed) return;
      out.advice = "a full fix takes a node in a further domain; until then, " + out.advice;
      out.request = Json();
    }
  }

  static void advise_swap(const PlannedNodes& replacements, const PlannedNodes& replaced,
                          SharedDomain& out) {
    PlannedNodes workers, unused;
    for (const PlannedNode* planned : replacements)
      (planned->in_cluster ? workers : unused).push_back(planned);
    const std::string& group = replaced[0]->host_group();
    std::vector<std::string> steps;
    if (!workers.empty()) steps.push_back(node_command(kind_name::kPromote, workers));
    if (!unused.empty())
      steps.push_back(node_command(kind_name::kCommission, unused,
                                   " --host-group=" + plain_name(NameOf::kHostGroup, group)));
    out.advice =
        std::format("make {} {} instead of {}", names_on(replacements),
                    replacements.size() == 1 ? "a manager" : "managers", names_on(replaced));
    out.advice += doubt_about(replacements);
    out.commands = join(steps, ", ") + ", then " + node_command(kind_name::kDemote, replaced);
    if (unused.empty())
      out.request = {{"kind", kind_name::kPromote}, {"nodes", names_of(nodes_on(workers))}};
  }

  // Takes up to `needed` nodes whose own domains would not hold the majority then.
  PlannedNodes take_replacements(size_t needed) {
    if (!stand_ins_) stand_ins_ = stand_ins(planned_fleet_, catalog_);
    PlannedNodes out;
    for (StandIn& one : *stand_ins_) {
      if (out.size() == needed) break;
      if (!one.planned || (!one.domain.empty() && holds_majority(counts_[one.domain] + 1, total_)))
        continue;
      ++counts_[one.domain];
      out.push_back(std::exchange(one.planned, nullptr));
    }
    return out;
  }

  // Returns the fewest managers without which no domain holds the majority, or none. It never
  // advises to undo the plan.
  PlannedNodes surplus(const PlannedNodes& shared) const {
    if (shared[0]->change) return {};
    for (size_t gone = 1; gone < shared.size() && total_ - gone >= 3; ++gone) {
      const bool is_spread = std::ranges::none_of(domains_, [&](const auto& entry) {
        const size_t left = entry.second.size() - (&entry.second == &shared ? gone : 0);
        return holds_majority(left, total_ - gone);
      });
      if (is_spread) return {shared.begin(), shared.begin() + static_cast<std::ptrdiff_t>(gone)};
    }
    return {};
  }

  const PlannedFleet& planned_fleet_;
  const catalog::Catalog& catalog_;
  size_t total_ = 0;
  bool grows_ = false;  // The plans make a manager.
  NodesByDomain domains_;
  std::map<std::string, size_t>
      counts_;  // managers by domain, with the replacements advised so far
  std::optional<std::vector<StandIn>> stand_ins_;
};

std::string replica_command(const PlannedNode& planned, const std::string& registry_group,
                            const catalog::Catalog& catalog) {
  const std::string replica = plain_name(NameOf::kCapability, catalog.registry().replica);
  if (!planned.in_cluster) {
    return node_command(kind_name::kCommission, {&planned},
                        std::format(" --host-group={} --capabilities={}",
                                    plain_name(NameOf::kHostGroup, registry_group), replica));
  }
  auto capabilities = catalog.capabilities_for(
      planned.host_group(),
      planned.change ? planned.change->capabilities : planned.node->status.applied->capabilities);
  capabilities.push_back(replica);
  return node_command(kind_name::kUpdate, {&planned}, " --capabilities=" + join(capabilities, ","));
}

void find_shared_registry(const PlannedFleet& planned_fleet, const catalog::Catalog& catalog,
                          std::vector<SharedDomain>& out) {
  PlannedNodes all;
  for (const PlannedNode& planned : planned_fleet.nodes) {
    if (planned.has_registry) all.push_back(&planned);
  }
  const std::string key = all.size() < 2 ? "" : lower(all[0]->domain());
  const auto is_elsewhere = [&](const PlannedNode* planned) {
    return lower(planned->domain()) != key;
  };
  if (key.empty() || std::ranges::any_of(all, is_elsewhere)) return;
  SharedDomain one{"registry nodes", nodes_on(all),
                   std::format("the failure domain {} holds all registry nodes ({}), so the "
                               "registry fails with it",
                               one_line(all[0]->domain()), names_on(all)),
                   "there is no node in another domain that could carry a replica"};
  for (const StandIn& other : stand_ins(planned_fleet, catalog)) {
    if (other.domain == key) continue;
    one.advice = "put a replica on " + other.planned->node->name + doubt_about({other.planned});
    one.commands = replica_command(*other.planned, all[0]->host_group(), catalog);
    break;
  }
  out.push_back(std::move(one));
}

}  // namespace

std::vector<SharedDomain> shared_domains(const fleet::Snapshot& snapshot,
                                         const catalog::Catalog& catalog) {
  const PlannedFleet planned_fleet = nodes_after(snapshot, catalog, {});
  std::vector<SharedDomain> out;
  ManagerSpread(planned_fleet, catalog).find(out);
  find_shared_registry(planned_fleet, catalog, out);
  return out;
}

void drop_shared_chassis(std::vector<Problem>& warnings) {
  std::erase_if(warnings, [](const Problem& w) { return w.code == kSharedChassis; });
}

void warn_of_shared_chassis(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                            const std::vector<const Plan*>& plans, std::vector<Problem>& warnings) {
  drop_shared_chassis(warnings);
  if (std::ranges::none_of(plans, [](const Plan* plan) { return changes_membership(*plan); }))
    return;
  const PlannedFleet planned_fleet = nodes_after(snapshot, catalog, plans);
  std::vector<SharedDomain> found;
  if (planned_fleet.concerns_managers) ManagerSpread(planned_fleet, catalog).find(found);
  if (planned_fleet.concerns_registry) find_shared_registry(planned_fleet, catalog, found);
  for (const SharedDomain& one : found)
    warnings.push_back({kSharedChassis, one.message, one.hint(), ""});
}

}  // namespace clusterctl::plan
