#include "controller/state/derived_conditions.h"

#include <format>
#include <set>
#include <string_view>

#include "base/strings.h"
#include "controller/state/event_log.h"
#include "controller/state/matched_machines.h"
#include "controller/state/moved_managers.h"
#include "fleet/conditions.h"
#include "fleet/node.h"
#include "fleet/operation.h"
#include "fleet/snapshot.h"
#include "fleet/spec_fields.h"
#include "job/job.h"
#include "plan/drift/carriers.h"
#include "plan/drift/drift.h"
#include "plan/drift/labels.h"
#include "plan/membership/pending.h"

namespace clusterctl::controller {
namespace {

using Reason = std::optional<std::string>;  // nullopt if the condition does not hold

// Checks whether two records agree in everything that the conditions are derived from.
bool same_inputs(const fleet::Node& a, const fleet::Node& b) {
  if (!fleet::same_but_labels(a.spec, b.spec) || a.status.lifecycle != b.status.lifecycle ||
      plan::labels_drift(a) != plan::labels_drift(b) || a.status.applied != b.status.applied ||
      a.status.presence != b.status.presence || a.status.conditions != b.status.conditions ||
      a.status.services.size() != b.status.services.size())
    return false;
  for (const auto& [name, s] : a.status.services) {
    const auto it = b.status.services.find(name);
    if (it == b.status.services.end() || it->second.healthy != s.healthy ||
        it->second.members != s.members)
      return false;
  }
  return true;
}

// Only the beginning and the end of a job change whether its nodes are busy.
bool begins_or_ends(const State& before, const job::Job& job) {
  return !before.jobs.count(job.id) || job::is_final(job.state);
}

// Returns true if the change adds or removes a node, or changes one for which `alike` fails.
template <typename Alike>
bool changes_any_node(const State& before, const Change& change, Alike alike) {
  return !change.removed_nodes.empty() || std::ranges::any_of(change.nodes, [&](const auto& entry) {
    const auto was = before.fleet->nodes.find(entry.first);
    return was == before.fleet->nodes.end() || !alike(was->second, entry.second);
  });
}

bool changes_inputs(const State& before, const Change& change) {
  return change.globals || change.cluster || !change.secrets.empty() ||
         changes_any_node(before, change, same_inputs) ||
         std::ranges::any_of(
             change.jobs, [&](const auto& entry) { return begins_or_ends(before, entry.second); });
}

// Returns the nodes of all unfinished jobs.
std::set<std::string> nodes_with_jobs(const State& state) {
  std::set<std::string> out;
  for (const auto& [id, job] : state.jobs) {
    if (job::is_final(job->state)) continue;
    for (const job::NodeOutcome& n : job->nodes) out.insert(n.node);
  }
  return out;
}

// Returns the nodes in the change and the nodes of the jobs that it begins or ends.
std::set<std::string> touched_nodes(const State& before, const Change& change) {
  std::set<std::string> out;
  for (const auto& [id, node] : change.nodes) out.insert(id);
  for (const auto& [id, job] : change.jobs) {
    if (!begins_or_ends(before, job)) continue;
    for (const job::NodeOutcome& n : job.nodes) out.insert(n.node);
  }
  return out;
}

// Returns the nodes with these ids, or all of them.
std::vector<const fleet::Node*> nodes_among(const fleet::Snapshot& fleet,
                                            const std::set<std::string>* ids) {
  std::vector<const fleet::Node*> out;
  if (!ids) {
    for (const auto& [id, node] : fleet.nodes) out.push_back(&node);
    return out;
  }
  for (const std::string& id : *ids) {
    if (fleet.nodes.count(id)) out.push_back(&fleet.nodes.at(id));
  }
  return out;
}

bool follows_others(const catalog::Catalog& catalog, const fleet::Node& node) {
  return node.status.applied && std::ranges::any_of(catalog.services(), [&](const auto& service) {
           return service.follows && contains(node.status.applied->services, service.name);
         });
}

void update_condition(Change& change, const fleet::Node& now, std::string_view type,
                      const Reason& reason, Time time) {
  const fleet::Condition* old = fleet::find_condition(now.status, type);
  if (reason ? old && old->reason == *reason : !old) return;
  const auto stored = change.nodes.find(now.id);
  fleet::Node node = stored == change.nodes.end() ? now : stored->second;
  Event event;
  event.type = "node.condition";
  event.node = node.name;
  if (reason) {
    fleet::set_condition(node, type, *reason, "", time);
    event.message = std::format("{}: {}", type, *reason);
  } else {
    fleet::clear_condition(node, type);
    event.message = std::format("{} cleared", type);
  }
  change.nodes[node.id] = std::move(node);
  change.events.push_back(std::move(event));
}

}  // namespace

std::optional<std::string> DerivedConditions::derive(const State& before,
                                                     const catalog::Catalog& catalog, Time now,
                                                     Change& change) const {
  match_machines(before, change, derive_all_);
  if (!derive_all_ && !changes_inputs(before, change)) return std::nullopt;
  note_moved_managers(*before.fleet, catalog, change);
  const State after = apply(before, change);
  const fleet::Snapshot& fleet = *after.fleet;
  const auto are_workers = [&](const fleet::Node& a, const fleet::Node& b) {
    return plan::role_of(catalog, a) != fleet::Role::kManager &&
           plan::role_of(catalog, b) != fleet::Role::kManager;
  };
  std::string managers = derive_all_ || changes_any_node(before, change, are_workers)
                             ? plan::pending_key(fleet, catalog)
                             : pending_key_;
  const bool all = derive_all_ || change.globals || !change.secrets.empty();
  const bool all_pending =
      all || change.cluster || !change.removed_nodes.empty() || managers != pending_key_;
  const auto touched = touched_nodes(before, change);
  std::optional<std::set<std::string>> busy;
  // why_pending() reads the whole fleet, so it serves only the change of a single node.
  std::optional<plan::PendingReasons> reasons;
  const auto pending = [&](const fleet::Node& node) -> Reason {
    if (!plan::waits_for_service(catalog, node)) return std::nullopt;
    if (!busy) busy = nodes_with_jobs(after);
    if (busy->count(node.id)) return std::nullopt;
    if (!all_pending && touched.size() == 1) return plan::why_pending(fleet, catalog, node);
    if (!reasons) reasons.emplace(fleet, catalog);
    return reasons->of(node);
  };
  const bool followed = changes_any_node(before, change, plan::is_known_alike);
  for (const fleet::Node* one : nodes_among(fleet, all_pending || followed ? nullptr : &touched)) {
    const fleet::Node& node = *one;
    const bool this_one = touched.count(node.id) != 0;
    if (all || this_one || (followed && follows_others(catalog, node))) {
      const auto items = plan::drift_of(fleet, catalog, node);
      update_condition(change, node, fleet::condition::kDrifted,
                       items.empty() ? Reason() : Reason(plan::drift_reason(items)), now);
    }
    if (all_pending || this_one)
      update_condition(change, node, fleet::condition::kPending, pending(node), now);
  }
  return managers;
}

void DerivedConditions::note_commit(const std::optional<std::string>& pending_key) {
  derive_all_ = false;
  if (pending_key) pending_key_ = *pending_key;
}

}  // namespace clusterctl::controller
