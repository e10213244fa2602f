// Builds a job's timeline: the durations of stages and services, and the current task.
// It is read from the run directories on demand and is never stored. Any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "ansible/timeline.h"
#include "base/annotations.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/json.h"
#include "job/job.h"

namespace clusterctl::job {

// Caches the timelines of recently requested runs, so that each call reads only new events. A call
// stops reading after kReadTime, and the next one continues there.
class Timelines {
 public:
  using RunDirs = std::function<fs::path(const std::string& run)>;
  static constexpr std::chrono::milliseconds kReadTime{600};

  Timelines(RunDirs dirs, const Clock& clock) : dirs_(std::move(dirs)), clock_(clock) {}

  // Returns the `Timeline` of api/openapi.json.
  Json of(const Job& job);

 private:
  struct Entry {
    ansible::RunTimeline timeline;
    uint64_t offset = 0;  // position of the first unread byte
    uint64_t used = 0;
    bool complete = false;  // The file was read to its end.
  };

  Entry& read(const std::string& run, std::chrono::steady_clock::time_point until) REQUIRES(mutex_);
  Json stage(const StageStatus& stage, const Job& job, const Entry& entry) const;
  std::optional<Time> last_sign(const StageStatus& stage) const;

  RunDirs dirs_;
  const Clock& clock_;
  Mutex mutex_;
  std::map<std::string, Entry> entries_ GUARDED_BY(mutex_);
  uint64_t uses_ GUARDED_BY(mutex_) = 0;
};

}  // namespace clusterctl::job
