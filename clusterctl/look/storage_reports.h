// Keeps what the nodes have reported of their volumes and mounts, and passes it on to a manager.
// It never reads a report. It is passive; one thread at a time may use it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "fleet/looked.h"
#include "look/schedule.h"

namespace clusterctl::look {

// A node of the fleet that is a member of the scheduler.
struct Member {
  std::string id, name, address;
};
using Members = std::map<std::string, Member>;  // by member id

class StorageReports {
 public:
  // The version of each member's report that one session has got.
  using Sent = std::map<std::string, uint64_t>;

  static constexpr size_t kMaxReportBytes = 1 << 20, kMaxBytes = 32 << 20;
  static constexpr size_t kMaxRequestBytes = 4 << 20;

  explicit StorageReports(Pace pace) : pace_(pace) {}

  // Forgets the reports of all others.
  void set_members(const Members& members);
  // Returns true if a look that begins now should ask the member for a report.
  bool is_due(const std::string& member_id, Steady now) const;
  // `report` is empty if the node has given none. It then counts as not seen, as it does if the
  // report is too large.
  void take(const std::string& member_id, std::string report, Steady asked);
  // Makes the report of each member due whose running tasks have changed. Returns the ids of a few
  // nodes that should not wait for their turn.
  std::vector<std::string> follow_tasks(const fleet::Workloads& workloads, Steady now);
  // Makes each report due at its node's next look.
  void outdate_all(Steady now);
  // Puts the members without a report into `missed`, or all if the manager is new and gets the
  // reports piece by piece. A member stays there until the manager has had time to judge its
  // report.
  void note_missed(std::map<std::string, Time>& missed, bool new_manager, Time now) const;
  // Returns `members` of a request, with the reports that the session lacks, and updates `sent`.
  Json for_request(Sent& sent) const;

 private:
  struct Entry {
    Member member;
    std::string report;
    uint64_t version = 0;
    std::optional<size_t> tasks;  // a digest
    std::optional<Steady> asked, changed, hurried;
  };

  Pace pace_;
  std::map<std::string, Entry> entries_;
  std::optional<Steady> outdated_;
  uint64_t last_version_ = 0;
  size_t bytes_ = 0;
};

}  // namespace clusterctl::look
