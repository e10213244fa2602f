#include "plan/rules/shared_chassis.h"

#include <fmt/format.h>

#include <algorithm>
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

using Seats = std::vector<const Seat*>;
using SeatsByDomain = std::map<std::string, Seats>;  // by key; nodes without a domain are left out

NodeList nodes_on(const Seats& seats) {
  NodeList out;
  for (const Seat* seat : seats) out.push_back(seat->node);
  std::ranges::sort(out,
                    [](const Node* a, const Node* b) { return natural_less(a->name, b->name); });
  return out;
}

std::string names_on(const Seats& seats) {
  return brief_names(names_of(nodes_on(seats)));
}

std::string node_command(std::string_view verb, const Seats& seats, const std::string& more = "") {
  return fmt::format("`clusterctl node {} {}{}`", verb, names_for_shell(names_of(nodes_on(seats))),
                     more);
}

// A node of an unknown domain may turn out to be in the shared one.
std::string doubt_about(Seats seats) {
  std::erase_if(seats, [](const Seat* seat) { return !seat->domain().empty(); });
  return seats.empty() ? "" : fmt::format(" (no domain is known for {})", names_on(seats));
}

// With fewer than three managers every failure is fatal, and other warnings say so.
bool holds_majority(size_t members, size_t total) {
  const int all = static_cast<int>(total);
  return total >= 3 && members >= 2 && all - static_cast<int>(members) < fleet::majority(all);
}

// Returns true if the node could become a manager or a registry node.
bool could_step_in(const Seat& seat, const catalog::Catalog& catalog) {
  const Node& node = *seat.node;
  if (seat.manages || seat.has_registry || node.status.presence == fleet::Presence::kDisappeared)
    return false;
  if (seat.change) return !catalog.registry().carried(seat.change->capabilities);
  const bool troubled = std::ranges::any_of(node.status.conditions, [](const fleet::Condition& c) {
    return c.type == fleet::condition::kIdentityConflict || c.type == fleet::condition::kReplaced ||
           c.type == fleet::condition::kHardwareReplaced;
  });
  if (troubled) return false;
  if (!seat.in_cluster) {
    return !is_commissioned(node) && node.spec.acceptance == fleet::Acceptance::kAccepted &&
           node.spec.allocation == fleet::Allocation::kInService && !seat.domain().empty();
  }
  return node.status.lifecycle == fleet::Lifecycle::kAllocated &&
         !catalog.registry().carried(node.status.applied->capabilities) &&
         std::ranges::all_of(node.status.services, [](const auto& s) { return s.second.healthy; });
}

struct StandIn {
  const Seat* seat = nullptr;
  std::string domain;  // its key, or ""
};

// Known domains come first, since an unknown one may be the shared one. Workers come before free
// machines.
std::vector<StandIn> stand_ins(const Seating& seating, const catalog::Catalog& catalog) {
  std::vector<StandIn> out;
  for (const Seat& seat : seating.seats) {
    if (could_step_in(seat, catalog)) out.push_back({&seat, lower(seat.domain())});
  }
  std::ranges::sort(out, [](const StandIn& a, const StandIn& b) {
    const auto rank = [](const StandIn& s) {
      return std::tuple(s.domain.empty(), !s.seat->in_cluster);
    };
    return rank(a) != rank(b) ? rank(a) < rank(b)
                              : natural_less(a.seat->node->name, b.seat->node->name);
  });
  return out;
}

class ManagerSpread {
 public:
  ManagerSpread(const Seating& seating, const catalog::Catalog& catalog)
      : seating_(seating), catalog_(catalog) {
    for (const Seat& seat : seating.seats) {
      if (!seat.manages) continue;
      ++total_;
      grows_ = grows_ || seat.change;
      if (const std::string key = lower(seat.domain()); !key.empty())
        domains_[key].push_back(&seat);
    }
    for (auto& [key, seats] : domains_) {
      counts_[key] = seats.size();
      // The advice gives up the first ones: the nodes of the plan, and then the last names.
      std::ranges::sort(seats, [](const Seat* a, const Seat* b) {
        return !a->change != !b->change ? !b->change : natural_less(b->node->name, a->node->name);
      });
    }
  }

  void find(std::vector<SharedDomain>& out) {
    for (const auto& [key, seats] : domains_) {
      if (!holds_majority(seats.size(), total_)) continue;
      SharedDomain& one = out.emplace_back();
      one.who = "managers";
      one.nodes = nodes_on(seats);
      one.message = fmt::format(
          "the failure domain {} holds {} of {} managers ({}), so the majority fails "
          "with it",
          one_line(seats[0]->domain()), seats.size(), total_, names_on(seats));
      advise(seats, one);
    }
  }

 private:
  void advise(const Seats& shared, SharedDomain& out) {
    const size_t needed = shared.size() - (total_ - 1) / 2;
    const Seats heirs = take_heirs(needed), spare = surplus(shared);
    // A cure begins with a promotion. What is left of it afterwards is the demotion.
    if (!spare.empty() && (grows_ || total_ % 2 == 0 || heirs.size() < needed)) {
      out.advice = fmt::format("demote {}, and no domain holds the majority", names_on(spare));
      out.commands = node_command(kind_name::kDemote, spare);
      out.request = {{"kind", kind_name::kDemote}, {"nodes", names_of(nodes_on(spare))}};
    } else if (heirs.empty()) {
      out.advice =
          "there is no node to promote instead; spread the managers over three or more domains";
    } else {
      advise_swap(heirs, Seats(shared.begin(), shared.begin() + std::ssize(heirs)), out);
      if (heirs.size() == needed) return;
      out.advice = "a full cure takes a node in a further domain; until then, " + out.advice;
      out.request = Json();
    }
  }

  static void advise_swap(const Seats& heirs, const Seats& replaced, SharedDomain& out) {
    Seats workers, unused;
    for (const Seat* seat : heirs) (seat->in_cluster ? workers : unused).push_back(seat);
    const std::string& group = replaced[0]->host_group();
    std::vector<std::string> steps;
    if (!workers.empty()) steps.push_back(node_command(kind_name::kPromote, workers));
    if (!unused.empty())
      steps.push_back(node_command(kind_name::kCommission, unused,
                                   " --host-group=" + plain_name(NameOf::kHostGroup, group)));
    out.advice = fmt::format("make {} {} instead of {}", names_on(heirs),
                             heirs.size() == 1 ? "a manager" : "managers", names_on(replaced));
    out.advice += doubt_about(heirs);
    out.commands = join(steps, ", ") + ", then " + node_command(kind_name::kDemote, replaced);
    if (unused.empty())
      out.request = {{"kind", kind_name::kPromote}, {"nodes", names_of(nodes_on(workers))}};
  }

  // Takes up to `needed` nodes whose own domains would not hold the majority then.
  Seats take_heirs(size_t needed) {
    if (!stand_ins_) stand_ins_ = stand_ins(seating_, catalog_);
    Seats out;
    for (StandIn& one : *stand_ins_) {
      if (out.size() == needed) break;
      if (!one.seat || (!one.domain.empty() && holds_majority(counts_[one.domain] + 1, total_)))
        continue;
      ++counts_[one.domain];
      out.push_back(std::exchange(one.seat, nullptr));
    }
    return out;
  }

  // Returns the fewest managers without which no domain holds the majority, or none. It never
  // advises to undo the plan.
  Seats surplus(const Seats& shared) const {
    if (shared[0]->change) return {};
    for (size_t gone = 1; gone < shared.size() && total_ - gone >= 3; ++gone) {
      const bool cured = std::ranges::none_of(domains_, [&](const auto& entry) {
        const size_t left = entry.second.size() - (&entry.second == &shared ? gone : 0);
        return holds_majority(left, total_ - gone);
      });
      if (cured) return {shared.begin(), shared.begin() + static_cast<std::ptrdiff_t>(gone)};
    }
    return {};
  }

  const Seating& seating_;
  const catalog::Catalog& catalog_;
  size_t total_ = 0;
  bool grows_ = false;  // The plans make a manager.
  SeatsByDomain domains_;
  std::map<std::string, size_t> counts_;  // managers by domain, with the heirs advised so far
  std::optional<std::vector<StandIn>> stand_ins_;
};

std::string replica_command(const Seat& seat, const std::string& registry_group,
                            const catalog::Catalog& catalog) {
  const std::string replica = plain_name(NameOf::kCapability, catalog.registry().replica);
  if (!seat.in_cluster) {
    return node_command(kind_name::kCommission, {&seat},
                        fmt::format(" --host-group={} --capabilities={}",
                                    plain_name(NameOf::kHostGroup, registry_group), replica));
  }
  auto capabilities = catalog.capabilities_for(
      seat.host_group(),
      seat.change ? seat.change->capabilities : seat.node->status.applied->capabilities);
  capabilities.push_back(replica);
  return node_command(kind_name::kUpdate, {&seat}, " --capabilities=" + join(capabilities, ","));
}

void find_shared_registry(const Seating& seating, const catalog::Catalog& catalog,
                          std::vector<SharedDomain>& out) {
  Seats all;
  for (const Seat& seat : seating.seats) {
    if (seat.has_registry) all.push_back(&seat);
  }
  const std::string key = all.size() < 2 ? "" : lower(all[0]->domain());
  const auto is_elsewhere = [&](const Seat* seat) { return lower(seat->domain()) != key; };
  if (key.empty() || std::ranges::any_of(all, is_elsewhere)) return;
  SharedDomain one{"registry nodes", nodes_on(all),
                   fmt::format("the failure domain {} holds all registry nodes ({}), so the "
                               "registry fails with it",
                               one_line(all[0]->domain()), names_on(all)),
                   "there is no node in another domain that could carry a replica"};
  for (const StandIn& other : stand_ins(seating, catalog)) {
    if (other.domain == key) continue;
    one.advice = "put a replica on " + other.seat->node->name + doubt_about({other.seat});
    one.commands = replica_command(*other.seat, all[0]->host_group(), catalog);
    break;
  }
  out.push_back(std::move(one));
}

}  // namespace

std::vector<SharedDomain> shared_domains(const fleet::Snapshot& snapshot,
                                         const catalog::Catalog& catalog) {
  const Seating seating = seating_after(snapshot, catalog, {});
  std::vector<SharedDomain> out;
  ManagerSpread(seating, catalog).find(out);
  find_shared_registry(seating, catalog, out);
  return out;
}

void drop_shared_chassis(std::vector<Problem>& warnings) {
  std::erase_if(warnings, [](const Problem& w) { return w.code == kSharedChassis; });
}

void warn_of_shared_chassis(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                            const std::vector<const Plan*>& plans, std::vector<Problem>& warnings) {
  drop_shared_chassis(warnings);
  if (std::ranges::none_of(plans, [](const Plan* plan) { return changes_seats(*plan); })) return;
  const Seating seating = seating_after(snapshot, catalog, plans);
  std::vector<SharedDomain> found;
  if (seating.concerns_managers) ManagerSpread(seating, catalog).find(found);
  if (seating.concerns_registry) find_shared_registry(seating, catalog, found);
  for (const SharedDomain& one : found)
    warnings.push_back({kSharedChassis, one.message, one.hint(), ""});
}

}  // namespace clusterctl::plan
