// Computes how many workers may be unavailable at once, and which ones are.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "fleet/member_reports.h"
#include "fleet/words.h"
#include "plan/context.h"

namespace clusterctl::plan {
namespace {

// Returns true if the report only says that the engine or the cluster did not answer. A manager
// that reaches the node later disproves that, but no other finding.
bool was_only_silent(const catalog::Service* service, const fleet::ServiceStatus& status) {
  if (!service) return false;
  return service->schedules ? status.role.empty()
                            : service->disrupts == "node" && status.version.empty();
}

bool is_away(const fleet::MemberReports& managers, const catalog::Catalog& catalog,
             const fleet::Node& node) {
  if (node.status.presence == fleet::Presence::kDisappeared) return true;
  if (node.status.lifecycle == fleet::Lifecycle::kMaintenance) return true;
  if (last_availability(node) == fleet::Availability::kDrain) return true;
  bool seen_since = false;  // A manager has reached it after its own last report.
  for (const auto& [name, status] : node.status.services) {
    const catalog::Service* service = catalog.service(name);
    if (!service || !service->schedules) continue;
    if (managers.is_newly_unreachable(node, name)) return true;
    seen_since = seen_since || managers.is_newly_reachable(node, name);
  }
  return std::ranges::any_of(node.status.services, [&](const auto& entry) {
    const auto& [name, status] = entry;
    return !status.healthy && !(seen_since && was_only_silent(catalog.service(name), status));
  });
}

}  // namespace

std::optional<int> budget(const std::string& max_unavailable, int workers) {
  int number = 0;
  const char* end = max_unavailable.data() + max_unavailable.size();
  const auto [p, ec] = std::from_chars(max_unavailable.data(), end, number);
  const bool percent = p != end && *p == '%' && p + 1 == end;
  if (ec != std::errc() || number < 1 || (p != end && !percent)) return std::nullopt;
  if (!percent) return number;
  if (number > 100) return std::nullopt;
  return std::max(1, workers * number / 100);
}

WorkerState worker_state(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog) {
  WorkerState out;
  const fleet::MemberReports managers(snapshot);
  for (const auto& [id, node] : snapshot.nodes) {
    const fleet::Lifecycle l = node.status.lifecycle;
    const bool leaves = l == fleet::Lifecycle::kCancelled;
    const bool serves =
        l == fleet::Lifecycle::kAllocated || l == fleet::Lifecycle::kMaintenance || leaves;
    if (!serves || !node.status.applied || role_of(catalog, node) != fleet::Role::kWorker) continue;
    out.all.insert(id);
    if (leaves || is_away(managers, catalog, node)) {
      out.unavailable.insert(id);
    } else if (node.spec.availability == fleet::Availability::kDrain) {
      out.pending_drain.insert(id);
    }
  }
  return out;
}

Budget budget_for(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                  const std::string& max_unavailable, const std::vector<std::string>& nodes,
                  const std::set<std::string>& waiting) {
  const WorkerState state = worker_state(snapshot, catalog);
  Budget out;
  out.wanted = max_unavailable.empty() ? snapshot.cluster.max_unavailable : max_unavailable;
  out.workers = static_cast<int>(state.all.size());
  out.may = budget(out.wanted, out.workers).value_or(1);
  out.away = state.unavailable;
  for (const std::string& id : nodes) {
    if (state.all.count(id) && !state.unavailable.count(id)) out.costing.insert(id);
  }
  for (const std::string& id : state.pending_drain) {
    if (!out.costing.count(id) && !waiting.count(id)) out.away.insert(id);
  }
  return out;
}

Problem over_budget(const Budget& budget, const fleet::Snapshot& snapshot) {
  const auto names = [&](const std::set<std::string>& ids) {
    NodeList nodes;
    for (const std::string& id : ids) nodes.push_back(&snapshot.nodes.at(id));
    sort_by_name(nodes);
    return some_names(nodes);
  };
  const size_t away = budget.away.size();
  const std::string now =
      away == 0 ? fmt::format("all {} are in use", budget.workers)
                : fmt::format("{} of {} {} out of use already ({})", away, budget.workers,
                              away == 1 ? "is" : "are", names(budget.away));
  return {"budget",
          fmt::format("{} {} would go down, {}, and max_unavailable is {}",
                      budget.costing.size() == 1 ? "worker" : "workers", names(budget.costing), now,
                      budget.wanted),
          "take fewer nodes at a time, bring the others back first, or raise --max-unavailable",
          ""};
}

}  // namespace clusterctl::plan
