// Gives the verdict on the cluster, mutes checks, and watches for incidents (docs/checks.md).
// The verdict is made anew for each caller. Any thread may call it, but not with an Edit.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/annotations.h"
#include "controller/health/looks.h"
#include "controller/state/core.h"
#include "health/report.h"
#include "job/environment.h"

namespace clusterctl::controller {

// After a start, findings that are not stored need this many looks to come back.
inline constexpr int kLooksAtStart = 5;

// A report, with everything that it refers to.
struct Assessment {
  Assessment(std::shared_ptr<const State> of, std::shared_ptr<const fleet::Looked> seen,
             const catalog::Catalog& catalog, Time now);
  Assessment(const Assessment&) = delete;
  Assessment& operator=(const Assessment&) = delete;

  std::shared_ptr<const State> state;
  std::shared_ptr<const fleet::Looked> looked;
  std::vector<fleet::View> views;
  health::Facts facts;
  health::Report report;
};

class Health {
 public:
  Health(Core& core, const Looks& looks) : core_(core), looks_(looks) {}

  // Any thread may call `problems`, which returns those of the daemon itself.
  void set_own_problems(std::function<std::vector<Problem>()> problems) EXCLUDES(mutex_);
  std::shared_ptr<const Assessment> assess() const EXCLUDES(mutex_);
  // Returns the outages that stop a rolling job if they are new.
  std::vector<job::Trouble> outages() const EXCLUDES(mutex_);

  // `body` has "for" and "reason". Fails with kConflict "not_failing" unless the check has a row.
  Result<health::Mute> mute(const std::string& code, const Json& body, const Caller& caller);
  Status unmute(const std::string& code, const Caller& caller);

  // Starts the thread that adds the events of incidents.
  void start_watching();
  void stop_watching() { thread_ = {}; }
  // Returns that thread's latest assessment, or null.
  std::shared_ptr<const Assessment> last_watched() const EXCLUDES(mutex_);

 private:
  void watch(bool starting, std::string& told) EXCLUDES(mutex_);

  Core& core_;
  const Looks& looks_;
  mutable Mutex mutex_;
  std::function<std::vector<Problem>()> own_problems_ GUARDED_BY(mutex_);
  std::shared_ptr<const Assessment> last_ GUARDED_BY(mutex_);
  std::jthread thread_;
};

}  // namespace clusterctl::controller
