#include "controller/jobs/move_source.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/name_lists.h"

namespace clusterctl::controller {
namespace {

// Returns the names of the nodes that should run the service or for which it waits, or else of
// those where it has failed. While it waits, a task that has not started may only be hitting a
// guard.
std::vector<std::string> nodes_of_workload(const fleet::Snapshot& fleet,
                                           const fleet::Workloads& workloads,
                                           const std::string& service) {
  std::set<std::string> current, former;
  for (const fleet::Workload& one : workloads.services) {
    if (one.name == service) current.insert(one.waits_for.begin(), one.waits_for.end());
  }
  const bool waits = !current.empty();
  for (const fleet::WorkloadTask& task : workloads.tasks) {
    if (task.service == service && !task.member_id.empty() && (!waits || task.state == "running"))
      (task.desired == "running" ? current : former).insert(task.member_id);
  }
  const auto has_task = [&](const auto& entry) {
    return (current.empty() ? former : current).contains(entry.second.member_id);
  };
  std::vector<std::string> out;
  for (const auto& [id, node] : fleet.nodes) {
    if (std::ranges::any_of(node.status.services, has_task)) out.push_back(node.name);
  }
  return out;
}

std::unexpected<Error> unknown_source(std::string why) {
  return fail(Code::kConflict, "source_unknown", std::move(why),
              "name the node whose data should move with --from");
}

}  // namespace

Status check_workload_seen(const fleet::Looked& looked, const std::string& service) {
  if (!looked.workloads || looked.workloads->truncated ||
      std::ranges::count(looked.workloads->services, service, &fleet::Workload::name) > 0)
    return {};
  return fail(Code::kNotFound, "no_such_workload",
              std::format("the daemon has not seen a service \"{}\"", service),
              "`clusterctl workload ls` lists the services");
}

Result<plan::Request> with_source_of_move(const fleet::Snapshot& fleet, const fleet::Looked& looked,
                                          plan::Request request) {
  if (!request.from.empty()) return request;
  const std::string& service = request.workloads.at(0);
  if (!looked.workloads)
    return unknown_source(std::format("the daemon has not seen where {} runs", service));
  if (auto ok = check_workload_seen(looked, service); !ok) return fail(ok.error());
  const auto nodes = nodes_of_workload(fleet, *looked.workloads, service);
  if (nodes.empty()) return unknown_source(service + " has no task on a node of the fleet");
  if (nodes.size() > 1)
    return unknown_source(std::format("{} has tasks on {}", service, brief_names(nodes)));
  request.from = nodes[0];
  return request;
}

}  // namespace clusterctl::controller
