#include "controller/health/looks.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/log.h"
#include "base/pause.h"
#include "controller/health/look_requests.h"
#include "controller/health/under_work.h"
#include "controller/jobs/guard_rules.h"
#include "controller/nodes/node_records.h"
#include "fleet/pins.h"
#include "look/merge.h"
#include "look/shortages.h"
#include "plan/context.h"

namespace clusterctl::controller {
namespace {

constexpr std::chrono::milliseconds kLookTick{100}, kReadTargets{1000};
// A look that fails later than this has waited for the node, and not lost its connection.
constexpr std::chrono::seconds kEndedConnection{10};
constexpr std::chrono::seconds kPatienceAfterWork{5};

// Replaces the published value by a changed copy.
template <typename Change>
void republish(std::shared_ptr<const fleet::Looked>& published, Change change) {
  auto copy = std::make_shared<fleet::Looked>(*published);
  change(*copy);
  published = std::move(copy);
}

}  // namespace

Looks::Looks(Core& core, FullLooks& full_looks)
    : core_(core),
      full_looks_(full_looks),
      schedule_(core.settings().looks.pace),
      storage_(core.settings().looks.pace) {
  const look::Settings& settings = core.settings().looks;
  auto first = std::make_shared<fleet::Looked>();
  first->off = settings.off;
  first->catching_up = settings.off.empty();
  first->interval = settings.pace.manager_interval;
  first->round = settings.pace.node_interval;
  looked_ = std::move(first);
}

void Looks::start() {
  if (!core_.settings().looks.off.empty()) return;
  thread_ = std::jthread([this](const std::stop_token& stop) { loop(stop); });
}

void Looks::stop() {
  thread_ = {};
  const MutexLock lock(mutex_);
  visits_.clear();
}

std::shared_ptr<const fleet::Looked> Looks::looked() const {
  const MutexLock lock(mutex_);
  return looked_;
}

std::shared_ptr<const fleet::Looked> Looks::looked_after_work() const {
  const std::optional<Time> ended = under_work(*core_.state()).last_end;
  const auto deadline = std::chrono::steady_clock::now() + kPatienceAfterWork;
  auto out = looked();
  while (ended && out->workloads && out->workloads->observed < *ended &&
         std::chrono::abs(core_.clock().now() - *ended) < kPatienceAfterWork &&
         std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(kLookTick);
    out = looked();
  }
  return out;
}

look::Loads Looks::loads() const {
  const MutexLock lock(mutex_);
  return loads_;
}

void Looks::outdate_storage() {
  const MutexLock lock(mutex_);
  storage_.outdate_all(std::chrono::steady_clock::now());
}

void Looks::note_guards_failure(const std::optional<fleet::GuardsFailure>& failure) {
  const MutexLock lock(mutex_);
  if (failure != looked_->guards_failure)
    republish(looked_, [&](fleet::Looked& l) { l.guards_failure = failure; });
}

template <typename Work>
void Looks::launch(Work work) {
  Flight& flight = flights_.emplace_back();
  flight.thread =
      std::jthread([&flight, work = std::move(work)](const std::stop_token& stop) mutable {
        work(stop);
        flight.landed = true;
      });
}

void Looks::loop(const std::stop_token& stop) {
  look::Steady next_read{};
  do {
    const look::Steady now = std::chrono::steady_clock::now();
    if (now >= next_read) {
      read_targets(now);
      next_read = now + kReadTargets;
    }
    flights_.remove_if([](const Flight& flight) { return flight.landed.load(); });
    const MutexLock lock(mutex_);
    if (const auto manager = visits_.find(workloads_from_);
        manager != visits_.end() && manager->second.session && manager->second.session->has_rung())
      schedule_.refresh(manager->first, now);
    for (const std::string& id : schedule_.take_due(now)) {
      launch([this, id, kept = std::move(visits_[id])](const std::stop_token& ended) mutable {
        visit(id, std::move(kept), ended);
      });
    }
  } while (pause_for(kLookTick, stop));
  for (Flight& flight : flights_) flight.thread.request_stop();
  flights_.clear();
}

void Looks::read_targets(look::Steady now) {
  const auto state = core_.state();
  auto targets = look_targets(*state, core_.catalog(), *looked());
  const look::Members members = scheduler_members(*state->fleet, core_.catalog());
  const UnderWork work = under_work(*state);
  const MutexLock lock(mutex_);
  storage_.set_members(members);
  if (std::exchange(last_work_, work.last_end) != work.last_end) {
    storage_.outdate_all(now);
    schedule_.refresh_watched(now);  // The user's next command should show what the job has done.
  }
  if (work.busy.contains(workloads_from_)) workloads_from_.clear();
  for (const std::string& id : schedule_.set_targets(std::move(targets), now)) {
    visits_[id].doubted = false;
    if (auto session = std::move(visits_[id].session))
      launch([session = std::move(session)](const std::stop_token&) { session->log_out(); });
  }
  const auto is_gone = [&](const auto& entry) {
    const auto node = state->fleet->nodes.find(entry.first);
    return node == state->fleet->nodes.end() || !plan::serves(node->second);
  };
  std::erase_if(visits_, is_gone);
  std::erase_if(loads_, is_gone);
  republish(looked_,
            [&, round = schedule_.round(), behind = schedule_.catching_up()](fleet::Looked& l) {
              std::erase_if(l.sights, is_gone);
              if (std::ranges::any_of(*l.overlay, is_gone)) {
                auto rest = std::make_shared<fleet::Overlay>(*l.overlay);
                std::erase_if(*rest, is_gone);
                l.overlay = std::move(rest);
              }
              l.round = round;
              l.catching_up = l.catching_up && behind;
            });
}

void Looks::visit(const std::string& id, Visit visit, const std::stop_token& stop) {
  const auto fleet = core_.fleet();
  const auto node = fleet->nodes.find(id);
  look::Outcome outcome = look::Outcome::kSeen;
  if (node != fleet->nodes.end() && plan::serves(node->second))
    outcome = look_at(*fleet, node->second, visit, stop);
  if (stop.stop_requested()) return;
  std::unique_ptr<look::Session> ending;
  {
    const MutexLock lock(mutex_);
    if (!schedule_.finish(id, outcome, std::chrono::steady_clock::now()))
      ending = std::move(visit.session);
    visits_[id] = std::move(visit);
  }
  if (ending) ending->log_out();
}

look::Outcome Looks::look_at(const fleet::Snapshot& fleet, const fleet::Node& node, Visit& visit,
                             const std::stop_token& stop) {
  const std::string& id = node.id;
  const look::Steady began = std::chrono::steady_clock::now();
  const auto state = core_.state();
  const bool busy = under_work(*state).busy.contains(id);  // Then only its workloads count.
  Json request = look_request(fleet, core_.catalog(), node);
  add_due_questions(node, visit, request);
  if (request.contains("workloads")) {
    request["guards"] = guards_mode(*state);
    request["leave_data"] = data_left_by_jobs(*state);
    request["backed_up"] = fleet::services_with_backups(fleet);
  }
  const auto peers = busy ? std::vector<look::OverlayPeer>()
                          : ask_for_overlay(*state, core_.catalog(), *looked(), id, request);
  fs::path sockets;
  if (!visit.session) {
    if (!std::exchange(visit.cut_off, false)) sockets = sockets_for_look(core_, node);
    visit.borrowed = !sockets.empty();
  }
  auto answer = ask_node(core_, node, request, visit.session, stop, sockets);
  if (stop.stop_requested()) return look::Outcome::kNoConnection;
  if (!answer) {
    visit.cut_off = visit.borrowed;
    if (visit.cut_off && std::chrono::steady_clock::now() - began < kEndedConnection)
      return look::Outcome::kCutOff;
    const bool silent = answer.error().reason == look::kNoConnection;
    if (!busy) note_failure(node, {answer.error().message, silent}, visit);
    return silent ? look::Outcome::kNoConnection : look::Outcome::kRefused;
  }
  const auto scheduler = answer->services.find(scheduler_on(node, core_.catalog()));
  const bool able = scheduler != answer->services.end() && scheduler->second.status.healthy;
  if (able && request.contains("storage")) {
    const MutexLock lock(mutex_);
    storage_.take(member_id_of(node, core_.catalog()), std::move(answer->storage), began);
  }
  if (answer->workloads) note_data_homes(*answer->workloads);
  if (answer->workloads || (able && !busy && request.contains("workloads")))
    note_workloads(id, answer->workloads);
  if (busy) return look::Outcome::kSeen;
  if (answer->overlay || !able) note_overlay(id, peers, *answer);
  if (answer->load) note_load(node, *answer->load);
  return take(id, std::move(*answer), visit);
}

void Looks::note_failure(const fleet::Node& node, const fleet::Sight& sight, Visit& visit) {
  if (!std::exchange(visit.failed, true))
    log::info("the look at {} has failed: {}", node.name, sight.failure);
  visit.doubted = false;
  note_sight(node.id, sight);
  full_looks_.set_visible(node.id, false);
}

// Bad news is recorded only when the next answer is bad too, so an election raises no alarm.
look::Outcome Looks::take(const std::string& id, look::Answer answer, Visit& visit) {
  Edit edit(core_, Caller::daemon("looks"));
  const auto state = edit.state();
  const auto found = state->fleet->nodes.find(id);
  const bool second = std::exchange(visit.doubted, false);
  if (found == state->fleet->nodes.end() || !plan::serves(found->second) ||
      under_work(*state).busy.contains(id))
    return look::Outcome::kSeen;
  const fleet::Node& before = found->second;
  if (plan::role_of(core_.catalog(), before) == fleet::Role::kWorker)
    look::add_managers_view(*state->fleet, before, scheduler_on(before, core_.catalog()),
                            edit.now(), answer);
  fleet::Node after = look::after_quick_look(before, answer, edit.now());
  const std::vector<std::string> moved = look::changed_members(before, after);
  visit.doubted = !second && look::is_worse(before, after);
  if (!visit.doubted) {
    const bool recovered = look::has_quick_finding(before) && !look::has_quick_finding(after);
    const bool edited = !visit.files.empty() && visit.files != answer.files;
    // A job may have caught the node in a bad moment.
    const bool was_disputed = std::exchange(visit.disputed, look::is_unhealthy_by_verify(after));
    if (recovered || edited || visit.failed || (visit.disputed && !was_disputed))
      full_looks_.request(id);
    visit.files = answer.files;
    visit.failed = false;
    put_looked_node(edit.change, before, std::move(after));
    // The report keeps its old time then, so the node does not count as seen.
    if (auto done = edit.commit(); !done)
      log::debug("a look is not stored: {}", done.error().line());
    note_sight(id, {.clock_skew = answer.clock_skew});
    full_looks_.set_visible(id, true);
  }
  hurry_members(*state->fleet, moved);
  return visit.doubted ? look::Outcome::kDoubted : look::Outcome::kSeen;
}

void Looks::hurry_members(const fleet::Snapshot& fleet,
                          const std::vector<std::string>& member_ids) {
  if (member_ids.empty()) return;
  const std::set<std::string_view> wanted(member_ids.begin(), member_ids.end());
  const MutexLock lock(mutex_);
  for (const auto& [id, node] : fleet.nodes) {
    for (const auto& [service, status] : node.status.services) {
      if (wanted.contains(status.member_id)) schedule_.hurry(id, std::chrono::steady_clock::now());
    }
  }
}

void Looks::add_due_questions(const fleet::Node& node, Visit& visit, Json& request) const {
  if (!visit.session) visit.sent.clear();
  const MutexLock lock(mutex_);
  if (storage_.is_due(member_id_of(node, core_.catalog()), std::chrono::steady_clock::now()))
    request["storage"] = true;
  // One manager reports the workloads for as long as it can.
  const bool vacant =
      workloads_from_.empty() || !looked_->workloads ||
      std::chrono::abs(core_.clock().now() - looked_->workloads->observed) > looked_->interval * 2;
  if (request["role"] != "manager" || (!vacant && node.id != workloads_from_)) return;
  request["workloads"] = true;
  request["members"] = storage_.for_request(visit.sent);
}

void Looks::note_workloads(const std::string& id,
                           std::shared_ptr<const fleet::Workloads> workloads) {
  const MutexLock lock(mutex_);
  if (!workloads) {
    const Time since = looked_->workloads_missed.value_or(core_.clock().now());
    republish(looked_, [&](fleet::Looked& l) { l.workloads_missed = since; });
    return;
  }
  const bool new_manager = std::exchange(workloads_from_, id) != id;
  const look::Steady now = std::chrono::steady_clock::now();
  for (const std::string& node : storage_.follow_tasks(*workloads, now)) schedule_.hurry(node, now);
  auto missed = looked_->storage_missed;
  storage_.note_missed(missed, new_manager, workloads->observed);
  republish(looked_, [&](fleet::Looked& l) {
    l.storage_missed = std::move(missed);
    look::take_workloads(l, std::move(workloads));
  });
}

// A report that may lack the data of a service can only add to what is known.
void Looks::note_data_homes(const fleet::Workloads& workloads) {
  const auto before = core_.fleet();
  const bool is_whole = workloads.judged && workloads.data_failure.empty() &&
                        workloads.unseen.empty() && !workloads.truncated;
  fleet::DataHomes homes = is_whole ? fleet::DataHomes() : before->data_homes;
  bool moves = !is_whole && before->cluster.moves_by_label;
  for (const fleet::Workload& one : workloads.services) {
    if (!one.data) continue;
    homes.all.insert_range(one.data->homes);
    if (one.data->moves) homes.labelled.insert_range(one.data->homes);
    moves = moves || one.data->moves;
  }
  if (homes == before->data_homes && moves == before->cluster.moves_by_label) return;
  Edit edit(core_, Caller::daemon("looks"));
  edit.change.data_homes = std::move(homes);
  if (moves != edit.fleet()->cluster.moves_by_label) {
    edit.change.cluster = edit.fleet()->cluster;
    edit.change.cluster->moves_by_label = moves;
  }
  if (auto done = edit.commit(); !done) log::debug("a look is not stored: {}", done.error().line());
}

void Looks::note_overlay(const std::string& id, const std::vector<look::OverlayPeer>& peers,
                         const look::Answer& answer) {
  const Time now = core_.clock().now();
  const MutexLock lock(mutex_);
  auto overlay = std::make_shared<fleet::Overlay>(*looked_->overlay);
  if (answer.overlay) {
    for (const std::string& peer :
         look::take_overlay(*overlay, id, peers, *answer.overlay, answer.asked, now))
      schedule_.hurry(peer, std::chrono::steady_clock::now());
  } else {
    overlay->erase(id);
  }
  republish(looked_, [&](fleet::Looked& l) { l.overlay = std::move(overlay); });
}

void Looks::note_load(const fleet::Node& node, look::Load load) {
  const MutexLock lock(mutex_);
  if (const auto before = loads_.find(node.id); before != loads_.end()) {
    load.cpu = look::cpu_use(before->second.counters, load.counters,
                             allowed_age(node, core_.catalog(), *looked_));
  }
  loads_[node.id] = std::move(load);
}

void Looks::note_sight(const std::string& id, const fleet::Sight& sight) {
  const MutexLock lock(mutex_);
  const auto known = looked_->sights.find(id);
  if (sight == (known == looked_->sights.end() ? fleet::Sight() : known->second)) return;
  republish(looked_, [&](fleet::Looked& l) {
    l.sights[id] = sight;
    if (sight == fleet::Sight()) l.sights.erase(id);
  });
}

}  // namespace clusterctl::controller
