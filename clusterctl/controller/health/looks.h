// Takes quick looks at the nodes over SSH and records what has changed (docs/looks.md).
// One thread follows the schedule and starts another for each look. Any thread may call it.
#pragma once

#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/annotations.h"
#include "controller/health/full_looks.h"
#include "controller/state/core.h"
#include "fleet/looked.h"
#include "look/answer.h"
#include "look/overlay.h"
#include "look/schedule.h"
#include "look/session.h"
#include "look/storage_reports.h"

namespace clusterctl::controller {

class Looks {
 public:
  Looks(Core& core, FullLooks& full_looks);

  // Does nothing if the settings turn looks off.
  void start();
  void stop() EXCLUDES(mutex_);
  std::shared_ptr<const fleet::Looked> looked() const EXCLUDES(mutex_);
  // Just after a job, it waits a few seconds for workloads that show what the job has done.
  std::shared_ptr<const fleet::Looked> looked_after_work() const EXCLUDES(mutex_);
  look::Loads loads() const EXCLUDES(mutex_);
  // Makes each node report its volumes at its next look.
  void outdate_storage() EXCLUDES(mutex_);
  void note_guards_failure(const std::optional<fleet::GuardsFailure>& failure) EXCLUDES(mutex_);

 private:
  // The session and the notes that are kept of a node between two looks.
  struct Visit {
    std::unique_ptr<look::Session> session;
    bool doubted = false;   // The last answer was bad news, and waits for a second one.
    bool failed = false;    // The last look failed.
    bool disputed = false;  // A verify has found a fault that the last answer does not show.
    bool borrowed = false;  // The last session was opened through a job's connection.
    bool cut_off = false;   // That has failed, so the next one logs in by itself.
    std::string files;      // the digest of the last answer
    look::StorageReports::Sent sent;
  };
  struct Flight {
    std::atomic<bool> landed = false;
    std::jthread thread;
  };

  void loop(const std::stop_token& stop) EXCLUDES(mutex_);
  void read_targets(look::Steady now) EXCLUDES(mutex_);
  template <typename Work>
  void launch(Work work);
  void visit(const std::string& id, Visit visit, const std::stop_token& stop) EXCLUDES(mutex_);
  look::Outcome look_at(const fleet::Snapshot& fleet, const fleet::Node& node, Visit& visit,
                        const std::stop_token& stop) EXCLUDES(mutex_);
  void note_failure(const fleet::Node& node, const fleet::Sight& sight, Visit& visit)
      EXCLUDES(mutex_);
  look::Outcome take(const std::string& id, look::Answer answer, Visit& visit) EXCLUDES(mutex_);
  void hurry_members(const fleet::Snapshot& fleet, const std::vector<std::string>& member_ids)
      EXCLUDES(mutex_);
  // Adds the questions for the node's storage and for the workloads, if they are due.
  void add_due_questions(const fleet::Node& node, Visit& visit, Json& request) const
      EXCLUDES(mutex_);
  // `workloads` is null if a healthy manager has failed to report them.
  void note_workloads(const std::string& id, std::shared_ptr<const fleet::Workloads> workloads)
      EXCLUDES(mutex_);
  void note_data_homes(const fleet::Workloads& workloads) EXCLUDES(mutex_);
  // `answer` has no overlay if the node's scheduler is unhealthy.
  void note_overlay(const std::string& id, const std::vector<look::OverlayPeer>& peers,
                    const look::Answer& answer) EXCLUDES(mutex_);
  void note_load(const fleet::Node& node, look::Load load) EXCLUDES(mutex_);
  void note_sight(const std::string& id, const fleet::Sight& sight) EXCLUDES(mutex_);

  Core& core_;
  FullLooks& full_looks_;
  mutable Mutex mutex_;
  look::Schedule schedule_ GUARDED_BY(mutex_);
  look::StorageReports storage_ GUARDED_BY(mutex_);
  std::optional<Time> last_work_ GUARDED_BY(mutex_);  // the end of the last job that changes nodes
  std::map<std::string, Visit> visits_ GUARDED_BY(mutex_);
  std::shared_ptr<const fleet::Looked> looked_ GUARDED_BY(mutex_);
  look::Loads loads_ GUARDED_BY(mutex_);  // Each look changes one, so they are not in `looked_`.
  std::string workloads_from_ GUARDED_BY(mutex_);  // the id of the manager that reported them last
  std::list<Flight> flights_;                      // only the loop's thread uses it
  std::jthread thread_;
};

}  // namespace clusterctl::controller
