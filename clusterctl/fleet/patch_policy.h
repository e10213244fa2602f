// The record of the patch policy: its settings, the window under way, and the last results.
// controller/patch/ acts on it. Plain values; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fleet/snapshot.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::fleet {

// The backup and the patch jobs of a window have this initiator.
inline constexpr const char* kPatchPolicyInitiator = "patch-policy";
inline constexpr const char* kResumePatching = "clusterctl cluster patch-policy --resume";

// controller/patch/calendar.h reads these texts. The policy is off while `days` is empty.
struct PatchTimes {
  std::string days, window, time_zone;
  bool operator==(const PatchTimes&) const = default;
};

struct PatchWindow {
  Time start{}, end{};
  std::string text;  // "Sun 2027-01-03 02:00-05:00 CET"
  bool operator==(const PatchWindow&) const = default;
};

// Says why nodes are not patched. It has a hint if a person has to act.
struct PatchObstacle {
  std::string code, message, hint;
  bool operator==(const PatchObstacle&) const = default;
};

// Holds what has happened in one window so far.
struct PatchRun {
  PatchWindow window;
  std::string backup_job;
  std::vector<std::string> jobs;  // the patch jobs, oldest first
  PatchObstacle obstacle;
  bool stopped = false;  // The policy has changed, so no further job starts.
  bool operator==(const PatchRun&) const = default;
};

enum class PatchResult { kDone, kPartlyDone, kFailed, kRefused, kMissed };

struct PatchReport : PatchObstacle {
  PatchWindow window;
  PatchResult result = PatchResult::kDone;
  Time ended{};
  std::string backup_job;
  std::vector<std::string> jobs;
  bool operator==(const PatchReport&) const = default;
};

struct PatchPolicy {
  PatchTimes times;
  Json work = Json::object();  // These fields go into the request of each patch job.
  std::string by;              // This caller has changed it last.
  Time since{};                // Only windows that start later count.
  Time noticed{};              // No window that has started by then is still to be called missed.
  std::optional<PatchRun> run;
  std::vector<std::string> left;      // The nodes with these ids go first in the next window.
  std::optional<PatchObstacle> hold;  // No job starts until a person has acted.
  std::string failed_job;             // A continuation of this job that succeeds ends the hold.
  std::vector<PatchReport> reports;   // the last ones, oldest first
  bool acknowledged = false;          // A person has set or resumed it since the last report.

  bool is_on() const { return !times.days.empty(); }
  bool operator==(const PatchPolicy&) const = default;
};

const PatchPolicy& patch_policy_of(const Snapshot& snapshot);

// Returns a type such as "patch.done".
std::string event_type_of(PatchResult result);
// Returns a clause such as "the patch window Sun 2027-01-03 02:00-05:00 CET was missed".
std::string headline_of(const PatchReport& report);
// Returns the report that an event of this type and time has announced, or null.
const PatchReport* report_of_event(const Snapshot& snapshot, std::string_view type, Time time);
// Returns all that a person can set.
Json patch_settings(const PatchPolicy& policy);

void convert(JsonFields& f, PatchWindow& window);
void convert(JsonFields& f, PatchObstacle& obstacle);
void convert(JsonFields& f, PatchRun& run);
void convert(JsonFields& f, PatchReport& report);
void convert(JsonFields& f, PatchPolicy& policy);

}  // namespace clusterctl::fleet
