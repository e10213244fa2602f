#include "lead/group.h"

#include <algorithm>
#include <map>

#include "base/json_fields.h"
#include "base/log.h"
#include "base/pause.h"
#include "lead/etcd_version.h"
#include "lead/own_disk.h"

namespace clusterctl::lead {
namespace {

constexpr std::chrono::milliseconds kRound{1000}, kPatience{5000};

store::EtcdAccess own_access(const Member& member) {
  store::EtcdAccess out = member.access();
  out.endpoints.resize(1);
  return out;
}

std::string damage_line(std::string_view key, const Error& why, std::string_view hint) {
  return std::format("{} ({})", damaged_record(key, why).error().message, hint);
}

Entry entry_of(MemberAddress contact, const std::map<std::string, std::string>& records,
               const std::vector<store::EtcdMember>& members, std::vector<std::string>& damage) {
  Entry out;
  out.contact = std::move(contact);
  for (const store::EtcdMember& member : members) {
    if (std::ranges::count(member.peer_urls, out.contact.peer_url()) == 0) continue;
    out.etcd_id = member.id;
    out.voter = !member.learner;
    out.started = !member.name.empty();
  }
  if (const auto it = records.find(std::string(kReportPrefix) + out.contact.id);
      it != records.end()) {
    if (auto report = stored_report(it->second)) {
      out.report = std::move(*report);
    } else {
      damage.push_back(
          damage_line(it->first, report.error(), "restart clusterctl on " + out.contact.name));
    }
  }
  if (const auto it = records.find(std::string(kUrlPrefix) + out.contact.id); it != records.end())
    out.last_url = it->second;
  return out;
}

}  // namespace

Group::Group(Member member, std::string secret, Options options)
    : secret_(std::move(secret)),
      options_(std::move(options)),
      etcd_(std::make_shared<store::EtcdClient>(member.access())),
      own_etcd_(own_access(member)),
      process_(member.dir.parent_path(), options_.self),
      lease_(etcd_, member.contact.name, member.dir.parent_path(), options_.lease,
             options_.on_change),
      member_(std::move(member)),
      report_(options_.report) {
  roster_.self = member_.contact.name;
  roster_.removed = member_.phase == Phase::kRemoved;
  roster_.entries.emplace_back().contact = member_.contact;
}

Group::~Group() {
  if (!thread_.joinable()) return;
  thread_.request_stop();
  thread_.join();
  // The others see at once that this controller is gone.
  if (report_lease_ != 0 && roster().majority) (void)etcd_->revoke(report_lease_);
}

void Group::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) { keep_up(stop); });
}

void Group::keep_up(const std::stop_token& stop) {
  const Instant started = std::chrono::steady_clock::now();
  std::string last_trouble;
  while (!roster().removed) {
    Status done = process_.keep_running();
    examine_own_etcd();
    if (auto read = refresh(); done) done = std::move(read);
    if (done) tend_etcd();
    // etcd is silent for a moment when it starts or holds an election.
    const bool lasts = std::chrono::steady_clock::now() - std::max(started, read_at()) > kPatience;
    const std::string trouble = done || !lasts ? "" : done.error().reason;
    if (!trouble.empty() && trouble != last_trouble) log::warn("{}", done.error().line());
    last_trouble = trouble;
    if (!pause_for(done ? kRound : kRound / 4, stop)) return;
  }
  log::warn("this controller was removed from its group, so it stops its etcd and never leads");
  if (auto ok = process_.stop(); !ok) log::warn("{}", ok.error().line());
  options_.on_change();
}

bool Group::await_majority(std::chrono::seconds limit, const std::stop_token& stop) const {
  const auto end = std::chrono::steady_clock::now() + limit;
  while (!roster().majority) {
    if (roster().removed || std::chrono::steady_clock::now() > end) return false;
    if (!pause_for(std::chrono::milliseconds(50), stop)) return false;
  }
  return true;
}

void Group::examine_own_etcd() {
  const auto status =
      own_etcd_.call("/v3/maintenance/status", Json::object(), store::EtcdClient::kShortLimit);
  const fs::path folder = member().dir;
  const Instant now = std::chrono::steady_clock::now();
  if (!status && now - version_checked_ > kPatience) {
    version_checked_ = now;
    version_fits_ = check_installed_etcd(folder);
  }
  // A member that has failed to write may still tell its status, but has no leader.
  const bool answers = status && status->contains("leader");  // etcd leaves out the id 0.
  Status cause = answers ? Status() : check_room_for_etcd(folder.parent_path());
  if (cause && !status) cause = version_fits_;
  const std::string low = low_disk(folder.parent_path());
  edit_report([&](Report& report) {
    report.etcd_answers = answers;
    report.etcd_version = status ? get_string(*status, "version").value_or("") : "";
    report.etcd_trouble = cause ? "" : cause.error().message;
    report.etcd_hint = cause ? "" : cause.error().hint;
    report.low_disk = low;
  });
}

Status Group::send_report() {
  Report report;
  std::string id;
  {
    const MutexLock lock(mutex_);
    report = report_;
    id = member_.contact.id;
  }
  if (options_.keys) report.keys = options_.keys();
  const auto alive = report_lease_ != 0 ? etcd_->keep_alive(report_lease_) : Result<bool>(false);
  if (!alive) return fail(alive.error());
  if (!*alive) {
    const auto granted = etcd_->grant(options_.lease);
    if (!granted) return fail(granted.error());
    report_lease_ = *granted;
    sent_report_.clear();
  }
  std::string text = dump_json(to_json(report));
  if (text == sent_report_) return {};
  if (auto ok = etcd_->put(std::string(kReportPrefix) + id, text, report_lease_); !ok) return ok;
  if (auto ok = etcd_->put(std::string(kUrlPrefix) + id, report.url); !ok) return ok;
  sent_report_ = std::move(text);
  return {};
}

Result<Roster> Group::read_roster() const {
  const auto values = etcd_->range("group/");
  if (!values) return fail(values.error());
  const auto members = etcd_->members();
  if (!members) return fail(members.error());
  const auto leader = current_leader(*etcd_);
  if (!leader) return fail(leader.error());
  std::map<std::string, std::string> records;
  for (const store::EtcdValue& value : *values) records[value.key] = value.value;
  const Member own = member();
  Roster out{own.contact.name, *leader, true};
  for (const auto& [key, text] : records) {
    if (!key.starts_with(kAddressPrefix)) continue;
    auto contact = stored_member_address(text);
    if (!contact) {
      out.damage.push_back(
          damage_line(key, contact.error(),
                      "end the group with `clusterctl controller disable`, and form it again"));
      // Otherwise this controller would take itself for removed, which it never takes back.
      if (key.substr(kAddressPrefix.size()) != own.contact.name) continue;
      contact = own.contact;
    }
    out.entries.push_back(entry_of(std::move(*contact), records, *members, out.damage));
  }
  const Entry* listed = out.find(own.contact.name);
  out.removed = !out.entries.empty() && (!listed || listed->contact.id != own.contact.id);
  return out;
}

// After a restart, this controller must find the others even if its own etcd does not answer.
void Group::remember_others(const Roster& roster) {
  std::vector<std::string> others;
  for (const Entry& entry : roster.entries) {
    if (entry.contact.name != roster.self && entry.started)
      others.push_back(entry.contact.client_url());
  }
  const MutexLock lock(mutex_);
  if (others == member_.others && !roster.removed) return;
  member_.others = std::move(others);
  if (roster.removed) member_.phase = Phase::kRemoved;
  etcd_->set_endpoints(member_.access().endpoints);
  if (auto ok = write_member(member_); !ok) log::warn("{}", ok.error().line());
}

Status Group::refresh() {
  const std::lock_guard serial(refreshing_);
  const Instant begin = std::chrono::steady_clock::now();
  // A full etcd takes no report and can still be read.
  Status sent = send_report();
  if (!sent && sent.error().reason == "no_majority") return sent;
  auto read = read_roster();
  if (!read) return fail(read.error());
  remember_others(*read);
  const MutexLock lock(mutex_);
  for (const std::string& line : read->damage) {
    if (std::ranges::count(roster_.damage, line) == 0) log::warn("{}", line);
  }
  roster_ = std::move(*read);
  read_at_ = begin;
  return {};
}

// A full etcd grants no lease, so any controller makes room while nobody leads.
void Group::tend_etcd() {
  const Roster now = roster();
  const bool leads = lease_.holds();
  // A member that is down may be the oldest.
  const auto tells = [](const Entry& one) {
    return one.report && !one.report->etcd_version.empty();
  };
  if (std::ranges::all_of(now.entries, tells))
    remember_oldest_etcd(member().dir, now.oldest_etcd());
  if (leads || now.leader.empty()) {
    if (auto ok = etcd_->make_room(); !ok) log::debug("{}", ok.error().line());
  }
  for (const Entry& entry : now.entries) {
    // etcd refuses this until the learner has caught up.
    if (leads && entry.started && !entry.voter && etcd_->promote(entry.etcd_id))
      log::info("the controller {} is a standby now", entry.contact.name);
  }
}

void Group::edit_report(const std::function<void(Report&)>& edit) {
  const MutexLock lock(mutex_);
  edit(report_);
}

Report Group::report() const {
  const MutexLock lock(mutex_);
  return report_;
}

Status Group::set_phase(Phase phase) {
  const MutexLock lock(mutex_);
  Member next = member_;
  next.phase = phase;
  if (auto ok = write_member(next); !ok) return ok;
  member_ = std::move(next);
  return {};
}

// An election in etcd makes a round fail, so the majority is lost only when a leader would stop.
Roster Group::roster() const {
  const MutexLock lock(mutex_);
  Roster out = roster_;
  out.etcd_trouble = report_.etcd_trouble;
  out.etcd_hint = report_.etcd_hint;
  const auto age = std::chrono::steady_clock::now() - read_at_;
  out.majority = out.majority && !out.removed && 3 * age < 2 * options_.lease;
  if (!out.majority) out.leader.clear();
  return out;
}

Group::Instant Group::read_at() const {
  const MutexLock lock(mutex_);
  return read_at_;
}

Member Group::member() const {
  const MutexLock lock(mutex_);
  return member_;
}

}  // namespace clusterctl::lead
