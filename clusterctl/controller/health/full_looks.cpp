#include "controller/health/full_looks.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/pause.h"
#include "controller/health/under_work.h"
#include "controller/jobs/side_runs.h"
#include "controller/nodes/node_records.h"
#include "job/evaluate.h"
#include "plan/context.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kFullLookBatch = 20;
constexpr std::chrono::seconds kFullLookLimit{300}, kFullLookTick{1};
constexpr const char* kLookStage = "look";

job::StageStatus look_stage(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                            const std::vector<std::string>& ids) {
  const plan::Request none;
  const plan::Context context(fleet, catalog, none);
  plan::NodeList nodes;
  for (const std::string& id : ids) nodes.push_back(&fleet.nodes.at(id));
  const Json vars =
      plan::effective_vars(fleet, catalog, *nodes[0], nodes[0]->status.applied->host_group);
  job::StageStatus out;
  out.def = context.stage(kLookStage, nodes,
                          context.run_vars(context.managers(), context.peer({}), vars));
  out.nodes = out.def.nodes;
  return out;
}

std::map<std::string, look::FullLook> full_looks_in(const ansible::RunResult& result,
                                                    const job::StageStatus& stage,
                                                    const fleet::Snapshot& fleet, Time began) {
  std::map<std::string, look::FullLook> out;
  for (job::NodeChange& seen : job::evaluate({stage, fleet, result, {}, "", began}).observations) {
    const Json* unseen = result.fact(fleet.nodes.at(seen.id).name, "clusterctl_unseen");
    const auto codes = get_strings(Json{{"codes", unseen ? *unseen : Json()}}, "codes");
    if (!unseen || !codes || seen.services.empty()) continue;
    out[seen.id] = {began, std::move(seen.services), std::move(seen.warnings), *codes,
                    seen.hardware};
  }
  return out;
}

// A full look would only repeat, slowly, what a quick one has found.
bool can_be_examined(const fleet::Node& node) {
  return node.status.applied && node.status.lifecycle == fleet::Lifecycle::kAllocated &&
         node.status.presence != fleet::Presence::kDisappeared &&
         std::ranges::none_of(node.status.services,
                              [](const auto& entry) { return entry.second.looked; });
}

}  // namespace

void put_looked_node(Change& change, const fleet::Node& before, fleet::Node after) {
  if (after.resource_version == before.resource_version) {
    change.confirmed_nodes[before.id] = std::move(after);
    return;
  }
  if (std::string news = look::health_change(before, after); !news.empty())
    change.add_event("node.health", after.name, "", std::move(news));
  add_node_events(change, before, after, "");
  change.nodes[before.id] = std::move(after);
}

void FullLooks::start() {
  const look::Settings& settings = core_.settings().looks;
  if (!settings.off.empty() || settings.pace.full_interval.count() == 0) return;
  thread_ = std::jthread([this](const std::stop_token& stop) { loop(stop); });
}

FullLooks::Turn& FullLooks::turn_of(const std::string& id) {
  const auto [it, is_new] = turns_.try_emplace(id);
  if (is_new) it->second.known = std::chrono::steady_clock::now();
  return it->second;
}

void FullLooks::set_visible(const std::string& id, bool visible) {
  const MutexLock lock(mutex_);
  turn_of(id).visible = visible;
}

void FullLooks::request(const std::string& id) {
  const MutexLock lock(mutex_);
  turn_of(id).requested = true;
}

// Nobody knows what happened to a node before the daemon started, so its first turn comes early.
std::optional<look::Steady> FullLooks::due_time(const Turn& turn, const fleet::Node& node) const {
  const look::Pace& pace = core_.settings().looks.pace;
  if (!turn.visible || !can_be_examined(node)) return std::nullopt;
  if (turn.requested || (!turn.last && look::has_full_finding(node))) return look::Steady{};
  if (!turn.last) return turn.known + pace.node_interval;
  return *turn.last + (look::has_full_finding(node)
                           ? std::min(pace.node_interval, pace.full_interval)
                           : pace.full_interval);
}

std::vector<std::string> FullLooks::take_due(const fleet::Snapshot& fleet) {
  const look::Steady now = std::chrono::steady_clock::now();
  // Nodes that are nearly due come along, since the start of Ansible costs more than they do.
  const look::Steady soon = now + core_.settings().looks.pace.node_interval / 4;
  std::vector<std::pair<look::Steady, std::string>> due;
  const MutexLock lock(mutex_);
  std::erase_if(turns_, [&](const auto& entry) { return fleet.nodes.count(entry.first) == 0; });
  for (const auto& [id, turn] : turns_) {
    const auto time = due_time(turn, fleet.nodes.at(id));
    if (time && *time <= soon) due.emplace_back(*time, id);
  }
  std::ranges::sort(due);
  if (due.empty() || due.front().first > now) return {};
  due.resize(std::min(due.size(), kFullLookBatch));
  std::vector<std::string> out;
  for (auto& [time, id] : due) {
    turns_[id].requested = false;
    turns_[id].last = now;
    out.push_back(std::move(id));
  }
  return out;
}

// The rest after each run keeps full looks to a few percent of a processor.
void FullLooks::loop(const std::stop_token& stop) {
  const std::chrono::seconds interval = core_.settings().looks.pace.manager_interval;
  std::chrono::seconds rest = kFullLookTick;
  while (pause_for(rest, stop)) {
    rest = kFullLookTick;
    const auto state = core_.state();
    if (suspended_ || jobs_ran_since(*state, core_.clock().now())) continue;
    const std::vector<std::string> ids = take_due(*state->fleet);
    if (ids.empty()) continue;
    run(*state, ids, stop);
    rest = interval * static_cast<int>(2 * ids.size() + 1);
  }
}

void FullLooks::run(const State& state, const std::vector<std::string>& ids,
                    const std::stop_token& stop) {
  const Time began = core_.clock().now();
  std::atomic<bool> was_suspended = false;
  const auto disturbed = [&] {
    if (suspended_) was_suspended = true;
    return was_suspended || stop.stop_requested() || jobs_ran_since(*core_.state(), began);
  };
  const job::StageStatus stage = look_stage(*state.fleet, core_.catalog(), ids);
  const auto input = side_run_input(core_, state.fleet, state.secrets, {}, stage);
  const auto result =
      input ? side_run(core_, *input, stage.def, kFullLookLimit, disturbed) : fail(input.error());
  if (disturbed()) {
    for (const std::string& id : ids) request(id);
  } else if (result && result->complete()) {
    record(full_looks_in(*result, stage, *state.fleet, began), began);
  } else {
    log::warn("a full look at {} nodes has failed: {}", ids.size(),
              result ? "look.yml broke off; `clusterctl node verify` may show why"
                     : result.error().line());
  }
}

void FullLooks::record(const std::map<std::string, look::FullLook>& found, Time began) {
  Edit edit(core_, Caller::daemon("looks"));
  const auto state = edit.state();
  if (jobs_ran_since(*state, began)) return;
  for (const auto& [id, seen] : found) {
    const auto node = state->fleet->nodes.find(id);
    if (node == state->fleet->nodes.end() || !can_be_examined(node->second)) continue;
    fleet::Node after = look::after_full_look(node->second, seen);
    const MutexLock lock(mutex_);
    Turn& turn = turn_of(id);
    turn.doubted = !turn.doubted && look::is_worse(node->second, after);
    turn.requested = turn.requested || turn.doubted;
    if (!turn.doubted) put_looked_node(edit.change, node->second, std::move(after));
  }
  if (auto done = edit.commit(); !done) log::debug("a look is not stored: {}", done.error().line());
}

}  // namespace clusterctl::controller
