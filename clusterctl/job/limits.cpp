#include "job/limits.h"

#include <algorithm>
#include <format>
#include <vector>

#include "base/time.h"
#include "job/run_hosts.h"

namespace clusterctl::job {
namespace {

// Returns the nodes that the run needs: its targets, or the manager through which it works.
std::vector<const fleet::Node*> partners(const StageStatus& stage, const fleet::Snapshot& fleet) {
  if (type_of(stage.def).through_manager && !stage.def.vars.peer.empty()) {
    const fleet::Node* peer = fleet.by_name(stage.def.vars.peer);
    return peer ? std::vector{peer} : std::vector<const fleet::Node*>();
  }
  std::vector<const fleet::Node*> out;
  for (const std::string& id : stage.nodes) {
    const auto node = fleet.nodes.find(id);
    if (node != fleet.nodes.end()) out.push_back(&node->second);
  }
  return out;
}

}  // namespace

const StageStatus* running_stage(const Job& job) {
  for (const StageStatus& s : job.live_stages()) {
    if (s.state == StageState::kRunning) return &s;
  }
  return nullptr;
}

bool has_lost_its_nodes(const StageStatus& stage, const fleet::Snapshot& fleet, Time now) {
  if (type_of(stage.def).falls_silent || !hosts_of(stage.def).contacts_nodes) return false;
  if (type_of(stage.def).runs_site_steps) return false;
  const auto nodes = partners(stage, fleet);
  return !nodes.empty() && std::all_of(nodes.begin(), nodes.end(), [&](const fleet::Node* n) {
    return n->status.presence == fleet::Presence::kDisappeared &&
           now - n->status.last_seen.value_or(Time{}) >= kGoneWait;
  });
}

std::optional<Overrun> lost_nodes_overrun(const Job& job, const fleet::Snapshot& fleet, Time now,
                                          std::optional<Time> last_output) {
  const StageStatus* stage = running_stage(job);
  if (!stage || stage->undoes() || job.overrun.at || !has_lost_its_nodes(*stage, fleet, now))
    return std::nullopt;
  const Time since = std::max(stage->started.value_or(now), last_output.value_or(Time{}));
  if (now - since < kGoneWait) return std::nullopt;
  const auto nodes = partners(*stage, fleet);
  const std::string more = nodes.size() > 1 ? std::format(" and {} more", nodes.size() - 1) : "";
  return Overrun{
      job.cancel_requested ? "" : "nodes_gone",
      std::format("{}{} did not answer for {} in stage {}, and Ansible was silent",
                  nodes.front()->name, more, format_duration(kGoneWait), stage->def.name),
      now};
}

const StageStatus* limited_stage(const Job& job) {
  for (const StageStatus& s : job.live_stages()) {
    if (!s.run.empty() && !s.undoes() && !is_final(s.state)) return &s;
  }
  return nullptr;
}

std::optional<Overrun> overrun(const Job& job, Time now, std::optional<Time> last_output) {
  if (job.state != State::kRunning || job.overrun.at || !job.started) return std::nullopt;
  const bool undoing =
      std::ranges::any_of(job.live_stages(), [](const StageStatus& s) { return s.added_to_undo; });
  if (undoing) return std::nullopt;
  // A cancelled job is stopped at the same limit, but it ends as cancelled.
  const auto word = [&](std::string reason) { return job.cancel_requested ? "" : reason; };
  const StageStatus* stage = limited_stage(job);
  const std::string where = stage ? " in stage " + stage->def.name : "";
  if (const auto limit = job.request.timeout;
      limit && now - *job.started - job.pause.sum >= *limit) {
    return Overrun{
        word("timeout"),
        std::format("not done within {}{}: stopped by its timeout", format_duration(*limit), where),
        now};
  }
  const auto limit = job.request.silence_timeout;
  if (!limit || !stage || !stage->started) return std::nullopt;
  if (now - std::max(*stage->started, last_output.value_or(Time{})) < *limit) return std::nullopt;
  return Overrun{word("silence_timeout"),
                 std::format("no output for {}{}: stopped by its silence timeout",
                             format_duration(*limit), where),
                 now};
}

}  // namespace clusterctl::job
