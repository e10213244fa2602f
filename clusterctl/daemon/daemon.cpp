#include "daemon/daemon.h"

#include <algorithm>

#include "base/ids.h"
#include "base/log.h"
#include "base/pause.h"
#include "controller/state/core.h"
#include "daemon/installation.h"
#include "daemon/own_report.h"

namespace clusterctl::daemon {
namespace {

using lead::Order;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr milliseconds kWatch{250};
constexpr milliseconds kForTheAnswer{200};  // The request that gave an order gets its answer first.
constexpr seconds kAfterFailure{30};        // so that another controller gets its turn
constexpr seconds kForLastCopies{60};
constexpr std::chrono::minutes kBetweenDigests{1};

auto instant() {
  return std::chrono::steady_clock::now();
}

}  // namespace

Status Daemon::start(const std::stop_token& stop) {
  if (auto ok = make_dirs(state_dir(), 0700); !ok) return ok;
  if (auto ok = check_state_dir(state_dir()); !ok) return ok;
  if (auto ok = open_sqlite(); !ok) return ok;
  if (auto ok = setup_.open(); !ok) return ok;
  auto member = lead::read_member(state_dir());
  if (!member) return fail(member.error());
  if (!*member) return lead_alone();
  const lead::Phase phase = (*member)->phase;
  if (phase == lead::Phase::kMember || phase == lead::Phase::kRemoved)
    return enter_group(std::move(**member), stop);
  log::info("the last daemon ended while it founded or left a group; the state is in SQLite");
  if (auto ok = leave_group(); !ok) return ok;
  return lead_alone();
}

Status Daemon::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const auto order = orders_.pending();
    Status alive;
    if (order && order->kind != Order::Kind::kStepDown) {
      pause_for(kForTheAnswer, stop);
      if (order->kind == Order::Kind::kEnable) alive = enable(order->contact, stop);
      if (order->kind == Order::Kind::kDisable) alive = disable();
      if (order->kind == Order::Kind::kRescue) alive = rescue(order->by, stop);
    } else if (!group_) {
      orders_.wait(std::chrono::hours(1), stop);
    } else {
      alive = standby_ ? watch_as_standby(stop) : watch_as_leader(stop);
    }
    if (!alive) return alive;
    if (group_ && instant() >= next_digest_) {
      const std::string digest = playbooks_digest(setup_.config), site = site_digest(setup_.config);
      group_->edit_report([&](lead::Report& report) {
        report.playbooks = digest;
        report.site = site;
      });
      next_digest_ = instant() + kBetweenDigests;
    }
  }
  return {};
}

// A leader with runs keeps its lease, so that a restarted daemon finds them going.
void Daemon::stop() {
  standby_.reset();
  bool hands_over = false;
  if (group_ && leader_ && group_->lease().holds()) {
    leader_->controller().hold_stages(true);
    hands_over = leader_->controller().active_runs() == 0;
  }
  leader_.reset();
  if (hands_over) group_->lease().release();
  group_.reset();
}

Status Daemon::open_sqlite() {
  if (sqlite_) return {};
  auto store = store::open_sqlite_store(state_dir() / "clusterctl.db");
  if (!store) return fail(store.error());
  sqlite_ = std::move(*store);
  return {};
}

Status Daemon::lead_alone() {
  if (auto ok = open_sqlite(); !ok) return ok;
  leader_ = std::make_unique<Leader>(setup_, GroupContext{orders_}, std::move(sqlite_));
  return leader_->start(false);
}

Result<std::unique_ptr<lead::Group>> Daemon::open_group(lead::Member member) {
  auto secret = lead::read_secret(member);
  if (!secret) return fail(secret.error());
  lead::Group::Options options{self_path(), seconds(setup_.config.lease_seconds),
                               first_report(setup_.config, member.contact),
                               [this] { orders_.wake(); },
                               [this] { return sealing_key_ids(setup_.config); }};
  next_digest_ = instant() + kBetweenDigests;
  auto group =
      std::make_unique<lead::Group>(std::move(member), std::move(*secret), std::move(options));
  group->start();
  return group;
}

Status Daemon::enter_group(lead::Member member, const std::stop_token& stop) {
  if (!setup_.config.tcp_tls) {
    return fail(Code::kInvalid, "no_tls", "a controller of a group needs listen.tcp with TLS",
                "set listen.tcp to 0.0.0.0:9007");
  }
  auto group = open_group(std::move(member));
  if (!group) return fail(group.error());
  group_ = std::move(*group);
  if (!group_->roster().removed && group_->lease().resume()) return lead_group();
  (void)setup_.version_of_ansible();  // A takeover must not wait for it.
  // Otherwise the first callers would hear that the majority is lost.
  group_->await_majority(seconds(5), stop);
  return stand_by();
}

// A controller that cannot lead gives the lease back and stays in the group, which reports why.
Status Daemon::lead_group() {
  standby_.reset();
  leader_.reset();
  const Status led = start_leader();
  const bool lost = !group_->lease().holds();
  group_->edit_report(
      [&](lead::Report& report) { report.lead_trouble = led || lost ? "" : led.error().message; });
  if (led) return {};
  log::error("this controller cannot lead: {}", led.error().line());
  leader_.reset();
  group_->lease().release();
  if (!lost) next_try_ = instant() + kAfterFailure;
  return stand_by();
}

Status Daemon::start_leader() {
  const store::Fence fence = group_->lease().fence();
  auto store = store::open_etcd_store(group_->etcd(), fence);
  if (!store) return fail(store.error());
  const std::string epoch = std::to_string(fence.epoch);
  const bool takeover = read_file(led_file(state_dir())).value_or("") != epoch;
  log::info("this controller {} its group", takeover ? "takes the lead of" : "leads");
  leader_ =
      std::make_unique<Leader>(setup_, GroupContext{orders_, group_.get()}, std::move(*store));
  if (auto ok = leader_->start(takeover); !ok) return ok;
  if (takeover) {
    (void)write_file_atomic(led_file(state_dir()), epoch, 0600);
    leader_->controllers_handler().note(
        controller::Caller::daemon("group"),
        "the controller " + group_->member().contact.name + " has taken the lead");
  }
  leader_->report_to_group();
  (void)group_->refresh();  // The standbys learn at once where to send their callers.
  return {};
}

Status Daemon::stand_by() {
  group_->edit_report([](lead::Report& report) { report.fingerprint.clear(); });
  standby_.reset();
  standby_ = std::make_unique<Standby>(setup_, GroupContext{orders_, group_.get()},
                                       leader_ ? &leader_->router() : nullptr);
  return standby_->start();
}

Status Daemon::watch_as_leader(const std::stop_token& stop) {
  if (!group_->lease().holds()) {
    log::warn("this controller has lost its lease, and stands by");
    leader_->stop();
    lost_at_ = instant();
    if (orders_.pending()) orders_.finish({});
    return stand_by();
  }
  leader_->report_to_group();  // An adoption raises the term.
  if (const auto order = orders_.pending(); order && order->kind == Order::Kind::kStepDown) {
    leader_->controller().hold_stages(true);
    if (leader_->controller().active_runs() == 0) return step_down(stop);
  }
  orders_.wait(kWatch, stop);
  return {};
}

// No run is going. The standbys get the last lines of the logs before one of them takes over.
Status Daemon::step_down(const std::stop_token& stop) {
  const std::string call = random_base32(12);
  group_->edit_report([&](lead::Report& report) { report.last_call = call; });
  const auto has_copied = [&](const lead::Entry* entry) {
    return entry->report->last_call == call;
  };
  lead::Roster roster;
  for (const Instant end = instant() + kForLastCopies; instant() < end;) {
    if (!pause_for(kWatch, stop) || !group_->lease().holds()) return {};
    (void)group_->refresh();
    roster = group_->roster();
    if (std::ranges::all_of(roster.ready_standbys(), has_copied)) break;
  }
  if (roster.ready_standbys().empty()) {
    leader_->controller().hold_stages(false);
    orders_.finish(fail(Code::kConflict, "no_standby",
                        "no standby is ready any more, so this controller goes on leading"));
    return {};
  }
  log::info("this controller steps down");
  leader_.reset();
  group_->lease().release();
  gives_way_ = true;
  next_try_ = instant() + seconds(setup_.config.lease_seconds);
  orders_.finish({});
  return stand_by();
}

bool Daemon::may_lead() const {
  const lead::Roster roster = group_->roster();
  const lead::Entry* own = roster.find(roster.self);
  return roster.majority && own && own->voter && instant() >= next_try_;
}

Status Daemon::watch_as_standby(const std::stop_token& stop) {
  if (leader_ && group_->read_at() > lost_at_) {  // The majority answers, so the memory is old.
    standby_.reset();
    leader_.reset();
    return stand_by();
  }
  if (const lead::Roster roster = group_->roster();
      gives_way_ && !roster.leader.empty() && roster.leader != roster.self) {
    gives_way_ = false;
    next_try_ = {};
  }
  if (!may_lead()) {
    orders_.wait(kWatch, stop);
    return {};
  }
  const auto acquired = group_->lease().acquire();
  if (acquired.value_or(false)) return lead_group();
  if (acquired) group_->lease().wait_for_vacancy(seconds(1), stop);
  if (!acquired) orders_.wait(kWatch, stop);
  return {};
}

}  // namespace clusterctl::daemon
