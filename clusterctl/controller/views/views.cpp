#include "controller/views/views.h"

#include <algorithm>
#include <map>

#include "base/time.h"
#include "controller/jobs/resumable.h"
#include "controller/views/mended.h"
#include "controller/views/status_problems.h"
#include "controller/views/status_warnings.h"
#include "fleet/placement/vip.h"
#include "fleet/words.h"
#include "job/job_json.h"
#include "plan/plan.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kShownJobs = 5;

Json node_counts(const fleet::Snapshot& fleet) {
  std::map<std::string, int64_t> counts;
  for (const std::string& word : fleet::all_words<fleet::Lifecycle>()) counts[word] = 0;
  for (const auto& [id, node] : fleet.nodes)
    ++counts[std::string(fleet::word(node.status.lifecycle))];
  Json out = counts;
  out["total"] = fleet.nodes.size();
  return out;
}

Json members(const fleet::View& view) {
  Json out = Json::array();
  for (const fleet::SeenMember& m : view.members) {
    out.push_back(
        {{"name", m.name}, {"id", m.id}, {"reachable", m.reachable}, {"leader", m.leader}});
  }
  return out;
}

Json needs(int members) {
  return {{"majority", fleet::majority(members)},
          {"to_stop_one", fleet::needed_for(fleet::Step::kDisrupt, members)},
          {"to_remove_one", fleet::needed_for(fleet::Step::kRemove, members)}};
}

Json service_counts(const std::vector<fleet::View>& views) {
  Json out = Json::object();
  for (const fleet::View& view : views) {
    const fleet::Count count = view.count();
    if (count.total == 0) continue;
    out[view.service] = {{"members", count.total},
                         {"reachable", count.reachable},
                         {"tolerates", count.tolerates()},
                         {"needs", needs(count.total)},
                         {"leader", view.leader()},
                         {"list", members(view)},
                         {"observed", view.observed ? Json(format_time(*view.observed)) : Json()}};
  }
  return out;
}

Json vip(const fleet::Snapshot& fleet, const std::string& service) {
  const std::string address = get_string(fleet.globals, "service_vip").value_or("");
  if (address.empty()) return Json();
  Json holders = Json::array();
  std::optional<Time> observed;
  for (const fleet::Node* node : fleet::vip_holders(fleet, service)) holders.push_back(node->name);
  for (const auto& [id, node] : fleet.nodes) {
    const auto report = node.status.services.find(service);
    if (report != node.status.services.end())
      observed = std::max(observed.value_or(Time{}), report->second.observed);
  }
  return {{"address", address},
          {"holders", holders},
          {"observed", observed ? Json(format_time(*observed)) : Json()}};
}

Json monitor(const fleet::Snapshot& fleet) {
  std::map<std::string, int64_t> counts;
  for (const std::string& word : fleet::all_words<fleet::Presence>()) counts[word] = 0;
  for (const auto& [id, node] : fleet.nodes)
    ++counts[std::string(fleet::word(node.status.presence))];
  return {
      {"presence", counts},
      {"isolated_since", fleet.isolated_since ? Json(format_time(*fleet.isolated_since)) : Json()}};
}

}  // namespace

Json status_view(const State& state, const catalog::Catalog& catalog, Time now,
                 const StatusParts& parts) {
  const auto views = plan::observe_members(*state.fleet, catalog);
  Json out{
      {"cluster", state.fleet->cluster.shown_name()},
      {"nodes", node_counts(*state.fleet)},
      {"services", service_counts(views)},
      {"leaders", catalog.leaders()},
      {"vip", vip(*state.fleet, catalog.address_service())},
      {"monitor", monitor(*state.fleet)},
      {"problems", parts.problems ? status_problems(state, catalog, views, now) : Json::array()},
      {"failed_jobs", Json::array()},
      {"running_jobs", Json::array()}};
  if (Json warnings = status_warnings(*state.fleet); !warnings.empty())
    out["warnings"] = std::move(warnings);
  Resumable resumable(state);
  Mended mended(state);
  for (auto it = state.jobs.rbegin(); it != state.jobs.rend(); ++it) {
    const job::Job& job = *it->second;
    const bool bad = job.state == job::State::kFailed || job.state == job::State::kInterrupted;
    if (parts.failed_jobs && bad && out["failed_jobs"].size() < kShownJobs && !mended.covers(job))
      out["failed_jobs"].push_back(resumable.view(job));
    if (parts.running_jobs && !job::is_final(job.state))
      out["running_jobs"].push_back(job::to_json(job, *state.fleet));
  }
  return out;
}

}  // namespace clusterctl::controller
