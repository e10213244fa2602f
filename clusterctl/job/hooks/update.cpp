#include "job/hooks/update.h"

#include <algorithm>

#include "base/digest.h"
#include "base/strings.h"
#include "fleet/service_causes.h"
#include "plan/drift/drift.h"
#include "plan/update/compared.h"

namespace clusterctl::job {
namespace {

// The texts in a job's record are limited.
constexpr size_t kMaxBytesPerService = 400;
constexpr size_t kMaxBytesPerJob = 128 << 10;

std::string short_digest(const std::string& fingerprint) {
  return sha256_hex(fingerprint).substr(0, 8);
}

bool is_updated(const Job& job, const std::string& service) {
  return job.request.services.empty() || contains(job.request.services, service);
}

// Joins the entries of the fact by service. A service without a healthy fact differs in any case.
Comparison read_differences(const Job& job, const std::vector<std::string>& services,
                            const Json& fact, const NodeChange& seen) {
  Comparison out;
  for (const Json& entry : fact) {
    std::string service = get_string(entry, "service").value_or("");
    if (!contains(services, service)) service.clear();
    if (!service.empty() && !is_updated(job, service)) continue;  // `base` is always checked.
    if (!get_bool(entry, "reload", false).value_or(false) || service.empty()) {
      out.reloaded.erase(service);
    } else if (!out.differences.contains(service)) {
      out.reloaded.insert(service);
    }
    std::string& line = out.differences[service];
    if (!line.empty()) line += "; ";
    line += one_line(get_string(entry, "message").value_or(""));
  }
  for (const std::string& service : services) {
    if (!is_updated(job, service)) continue;
    const auto status = seen.services.find(service);
    if (status == seen.services.end()) {
      out.differences.try_emplace(service, "verify reported nothing");
    } else if (!status->second.healthy) {
      out.differences.try_emplace(service, status->second.message);
    } else {
      continue;
    }
    out.reloaded.erase(service);
  }
  return out;
}

void shorten(Comparison& comparison, size_t& stored) {
  for (auto& [service, line] : comparison.differences) {
    if (line.empty() || stored >= kMaxBytesPerJob) line = "see the events of the check";
    if (line.size() > kMaxBytesPerService) line = truncate_utf8(line, kMaxBytesPerService) + "…";
    stored += line.size();
  }
}

// A node whose engine is down has no workloads to move, and a drain could block its repair. The
// engine runs if it or the scheduler is healthy, unless a part of it is stopped.
bool stops_workloads(const Comparison& comparison, const NodeChange& seen,
                     const catalog::Catalog& catalog) {
  bool differs = false, runs = false;
  for (const auto& [name, status] : seen.services) {
    const catalog::Service* service = catalog.service(name);
    if (!service) continue;
    const bool engine = service->disrupts == "node";
    if (engine && status.cause == fleet::cause::kStopped) return false;
    differs = differs ||
              (engine && comparison.differences.count(name) && !comparison.reloaded.count(name));
    runs = runs || ((engine || service->schedules) && status.healthy);
  }
  return differs && runs;
}

std::set<std::string> inactive_services(const ansible::RunResult& result, const std::string& host,
                                        const NodeChange& seen) {
  std::set<std::string> out;
  for (const auto& [name, status] : seen.services) {
    const Json* fact = result.fact(host, "clusterctl_service_" + name);
    if (!status.healthy && fact && fact->contains("inactive") && fact->at("inactive") == true)
      out.insert(name);
  }
  return out;
}

// Returns the node if the job still has to deal with it.
const fleet::Node* unfinished_node(const NodeOutcome& n, const fleet::Snapshot& fleet) {
  if (has_failed(n) || is_up_to_date(n) || is_left_out(n)) return nullptr;
  const auto it = fleet.nodes.find(n.node);
  return it != fleet.nodes.end() && it->second.status.applied ? &it->second : nullptr;
}

// A check that compares comes before the batches.
size_t check_index(const Job& job) {
  for (auto s = job.stages.begin(); s != job.stages.end() && s->def.batch == 0; ++s) {
    if (is_check(s->def)) return s.index();
  }
  return job.stages.size();
}

}  // namespace

void record_comparison(Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                       const catalog::Catalog& catalog, const ansible::RunResult& result,
                       StageOutcome& outcome) {
  if (!stage.def.vars.compare) return;
  size_t stored = 0;
  for (NodeChange& seen : outcome.observations) {
    NodeOutcome* n = job.outcome(seen.id);
    const fleet::Node* node = n && outcome.error.empty() ? unfinished_node(*n, fleet) : nullptr;
    const Json* fact = node ? result.fact(node->name, "clusterctl_differences") : nullptr;
    if (!fact || !fact->is_array()) {
      seen.services.clear();
      continue;
    }
    Comparison found = read_differences(job, stage.def.services.at(seen.id), *fact, seen);
    found.disrupts = stops_workloads(found, seen, catalog);
    found.inactive = inactive_services(result, node->name, seen);
    if (!found.differences.empty()) found.variables = short_digest(job.rendered[seen.id]);
    shorten(found, stored);
    std::erase_if(seen.services, [&](const auto& entry) {
      return !found.differences.empty() || !is_updated(job, entry.first);
    });
    n->comparison = std::move(found);
  }
}

bool has_just_compared(const Job& job) {
  const size_t next = check_index(job) + 1;
  return next < job.stages.size() && job.stages[next].state == StageState::kPending &&
         job.reason.empty() &&
         std::ranges::any_of(
             job.nodes, [](const NodeOutcome& n) { return n.comparison.has_value(); });
}

std::vector<NodeChange> finish_up_to_date(Job& job, const fleet::Snapshot& fleet,
                                          const catalog::Catalog& catalog) {
  const plan::Stage& check = job.stages.at(check_index(job)).def;
  std::vector<NodeChange> out;
  for (NodeOutcome& n : job.nodes.edit_all()) {
    const fleet::Node* node = unfinished_node(n, fleet);
    if (!node || !n.comparison || !n.comparison->differences.empty()) continue;
    const bool current =
        job.rendered[n.node] ==
        plan::config_fingerprint(fleet, catalog, *node, node->status.applied->host_group);
    std::string reason = current ? plan::reason_to_converge(job.request, check, *node)
                                 : "its variables changed during the check";
    if (!reason.empty()) {
      n.comparison->differences[""] = std::move(reason);
      continue;
    }
    n.state = OutcomeState::kSucceeded;
    n.settled = !job.work.basis.empty();
    NodeChange& change = out.emplace_back();
    change.id = n.node;
    change.applied = plan::applied_as_compared(fleet, catalog, job.request, check, *node);
    change.reach(fleet::Milestone::kWorkSucceeded);
  }
  job.rendered.clear();  // Each batch notes its own.
  return out;
}

void doubt_old_comparison(NodeOutcome& n, const fleet::Snapshot& fleet,
                          const catalog::Catalog& catalog) {
  const fleet::Node* node = unfinished_node(n, fleet);
  if (!node || !n.comparison || n.comparison->variables.empty()) return;
  const std::string now =
      plan::config_fingerprint(fleet, catalog, *node, node->status.applied->host_group);
  if (short_digest(now) != n.comparison->variables)
    n.comparison->differences.try_emplace("", "its variables have changed since the check");
}

void widen_if_outdated(const Job& job, StageStatus& stage) {
  const auto is_current = [&](const std::string& id) {
    const NodeOutcome* n = job.outcome(id);
    const auto now = job.rendered.find(id);
    return n && n->comparison && now != job.rendered.end() &&
           short_digest(now->second) == n->comparison->variables;
  };
  if (!std::ranges::all_of(stage.nodes, is_current)) stage.def.vars.due_services.clear();
}

bool plan_differing(Job& job, const fleet::Snapshot& fleet, const catalog::Catalog& catalog) {
  std::vector<const fleet::Node*> nodes;
  for (NodeOutcome& n : job.nodes.edit_all()) {
    doubt_old_comparison(n, fleet, catalog);
    if (const fleet::Node* node = unfinished_node(n, fleet)) nodes.push_back(node);
  }
  job.stages.cut(check_index(job) + 1);
  job.put_aside = {};
  job.work.later.clear();
  std::erase_if(job.warnings, [](const Problem& w) { return w.code == "not_drained"; });
  if (nodes.empty()) return false;
  plan::Plan plan =
      plan::plan_remaining(fleet, catalog, request_after_comparison(job), std::move(nodes));
  for (plan::Stage& def : plan.stages) {
    if (!is_check(def)) job.stages.emplace_back().def = std::move(def);
  }
  job.work.later = std::move(plan.work.later);
  if (!job.work.basis.empty()) job.work.basis = std::move(plan.work.basis);
  job.warnings.insert(job.warnings.end(), plan.warnings.begin(), plan.warnings.end());
  return true;
}

plan::Request request_after_comparison(const Job& job) {
  plan::Request out = job.request;
  out.compared = std::map<std::string, plan::Compared>();
  for (const NodeOutcome& n : job.nodes) {
    // A node's comparison is outdated once the job has changed the node.
    if (!n.comparison || n.touched) continue;
    if (n.comparison->disrupts) out.disrupted.insert(n.node);
    plan::Compared& found = (*out.compared)[n.node];
    for (const auto& [service, line] : n.comparison->differences)
      (n.comparison->reloaded.contains(service) ? found.reloaded : found.differing).insert(service);
    found.inactive = n.comparison->inactive;
  }
  return out;
}

}  // namespace clusterctl::job
