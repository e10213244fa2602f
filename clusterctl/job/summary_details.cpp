// Writes the lists of a job's summary that are too long for a list of jobs or a notification.
#include <algorithm>

#include "job/summary.h"

namespace clusterctl::job {
namespace {

// Returns the indices of the nodes that have had each of the job's changes.
std::vector<std::vector<size_t>> nodes_of_changes(const Job& job) {
  std::vector<std::vector<size_t>> out(job.packages.size());
  for (auto n = job.nodes.begin(); n != job.nodes.end(); ++n) {
    if (!n->patch) continue;
    for (const auto& [first, count] : n->patch->packages) {
      for (size_t i = first; i < out.size() && i - first < count; ++i) out[i].push_back(n.index());
    }
  }
  return out;
}

// Changes that the same nodes have had form a group. The group with most nodes comes first.
Json package_changes_json(const Job& job) {
  std::map<std::vector<size_t>, std::vector<const PackageChange*>> by_nodes;
  auto nodes = nodes_of_changes(job);
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!nodes[i].empty()) by_nodes[std::move(nodes[i])].push_back(&job.packages.at(i));
  }
  std::vector<Json> groups;
  for (auto& [indices, changes] : by_nodes) {
    Json names = Json::array(), packages = Json::array();
    for (const size_t index : indices) names.push_back(job.nodes[index].name);
    std::ranges::stable_sort(changes, {}, &PackageChange::name);
    for (const PackageChange* c : changes)
      packages.push_back({{"name", c->name}, {"from", c->from}, {"to", c->to}});
    groups.push_back({{"nodes", std::move(names)}, {"packages", std::move(packages)}});
  }
  std::ranges::stable_sort(groups, std::greater(),
                           [](const Json& group) { return group.at("nodes").size(); });
  return groups;
}

}  // namespace

Json summary_details(const Job& job) {
  const auto has_patch = [](const NodeOutcome& n) { return n.patch.has_value(); };
  if (std::ranges::none_of(job.nodes, has_patch)) return Json::object();
  const Summary summary = summarize(job);
  Json reasons = Json::array(), restarted = Json::array();
  for (const RebootReason& one : summary.reboot_reasons)
    reasons.push_back({{"reason", one.reason}, {"rebooted", one.rebooted}, {"nodes", one.nodes}});
  for (const auto& [service, nodes] : summary.restarted)
    restarted.push_back({{"service", service}, {"nodes", nodes}});
  size_t unlisted = 0;
  for (const NodeOutcome& n : job.nodes) unlisted += n.patch ? n.patch->unlisted : 0;
  return {{"changes", package_changes_json(job)},
          {"unlisted_changes", unlisted},
          {"reboot_reasons", std::move(reasons)},
          {"restarted", std::move(restarted)}};
}

}  // namespace clusterctl::job
