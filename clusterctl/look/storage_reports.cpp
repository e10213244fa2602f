#include "look/storage_reports.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

namespace clusterctl::look {
namespace {

// Both count intervals between the looks at a manager. The second keeps a task that fails again and
// again from causing more logins than `ufw limit` allows.
constexpr int kLooksPerReport = 6, kLooksPerLogin = 3;
constexpr int kLooksPerJudgement = 3;

}  // namespace

void StorageReports::set_members(const Members& members) {
  std::erase_if(entries_, [&](const auto& entry) { return !members.contains(entry.first); });
  bytes_ = 0;
  for (const auto& [id, member] : members) {
    Entry& entry = entries_[id];
    entry.member = member;
    bytes_ += entry.report.size();
  }
}

bool StorageReports::is_due(const std::string& member_id, Steady now) const {
  const auto found = entries_.find(member_id);
  if (found == entries_.end()) return false;
  const std::optional<Steady>& asked = found->second.asked;
  return !asked || now - *asked >= pace_.manager_interval * kLooksPerReport ||
         asked < std::max(found->second.changed, outdated_);
}

void StorageReports::take(const std::string& member_id, std::string report, Steady asked) {
  const auto found = entries_.find(member_id);
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  entry.asked = asked;
  const size_t others = bytes_ - entry.report.size();
  if (report.size() > std::min(kMaxReportBytes, kMaxBytes - others)) report.clear();
  if (report == entry.report) return;
  report.shrink_to_fit();
  bytes_ = others + report.size();
  entry.report = std::move(report);
  entry.version = ++last_version_;
}

std::vector<std::string> StorageReports::follow_tasks(const fleet::Workloads& workloads,
                                                      Steady now) {
  std::map<std::string_view, size_t> digests;
  for (const fleet::WorkloadTask& task : workloads.tasks) {
    if (task.state == "running") digests[task.member_id] ^= std::hash<std::string>()(task.id);
  }
  const auto last_try = [](const Entry* one) { return std::max(one->asked, one->hurried); };
  std::vector<Entry*> behind;
  for (auto& [id, entry] : entries_) {
    const size_t digest = digests[id];
    if (std::exchange(entry.tasks, digest).value_or(digest) != digest) entry.changed = now;
    const auto last = last_try(&entry);
    if (last < entry.changed && last <= now - pace_.manager_interval * kLooksPerLogin)
      behind.push_back(&entry);
  }
  // These logins are at most as many as those of the round.
  const auto most = std::max<int64_t>(1, pace_.per_minute * pace_.manager_interval.count() / 60);
  std::ranges::stable_sort(behind, {}, last_try);
  behind.resize(std::min(behind.size(), static_cast<size_t>(most)));
  std::vector<std::string> out;
  for (Entry* entry : behind) {
    entry->hurried = now;
    out.push_back(entry->member.id);
  }
  return out;
}

void StorageReports::outdate_all(Steady now) {
  outdated_ = now;
}

void StorageReports::note_missed(std::map<std::string, Time>& missed, bool new_manager,
                                 Time now) const {
  std::erase_if(missed, [&](const auto& entry) {
    return std::chrono::abs(now - entry.second) > pace_.manager_interval * kLooksPerJudgement;
  });
  for (const auto& [id, entry] : entries_) {
    if (new_manager || entry.report.empty()) missed[id] = now;
  }
}

Json StorageReports::for_request(Sent& sent) const {
  std::erase_if(sent, [&](const auto& entry) { return !entries_.contains(entry.first); });
  Json out = Json::array();
  size_t room = kMaxRequestBytes;
  for (const auto& [id, entry] : entries_) {
    Json one{{"id", id}, {"name", entry.member.name}, {"addr", entry.member.address}};
    if (sent[id] != entry.version && entry.report.size() <= room) {
      room -= entry.report.size();
      one["storage"] = entry.report;
      sent[id] = entry.version;
    }
    out.push_back(std::move(one));
  }
  return out;
}

}  // namespace clusterctl::look
