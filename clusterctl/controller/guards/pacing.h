// Decides when the guards need a run that no job waits for, and counts the failures of all runs.
// It is passive; one thread at a time may use it.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "fleet/looked.h"
#include "look/schedule.h"

namespace clusterctl::controller {

class GuardPacing {
 public:
  enum class Due { kNothing, kLeading, kAll };

  // `interval` is the time between two looks at a manager.
  explicit GuardPacing(std::chrono::seconds interval) : interval_(interval) {}

  // Takes the newest workloads, which may be null. It ignores those from before the last run.
  void take_look(const fleet::Workloads* workloads, Time now);
  // Returns what the manager says, or null if no fresh look has asked it since `since`.
  const fleet::GuardWork* seen(Time since = {}) const;
  // Asks for a run, because a job has ended, a node is back or the setting has changed.
  void request(look::Steady now);
  // Ends the pauses between the repetitions of the same work, because it may succeed now.
  void forget_tries() { tries_.clear(); }
  Due due(look::Steady now) const;
  // Returns true if a fresh look, or a run that has just succeeded, leaves nothing to do.
  bool is_settled(look::Steady now) const;

  void begin_run(bool surveys, look::Steady now);
  // `why_failed` is empty after a success.
  void end_run(const std::string& why_failed, look::Steady now, Time time);
  // Forgets all work and failures, because there is no swarm.
  void clear();
  std::optional<fleet::GuardsFailure> lasting_failure() const;

 private:
  struct Tries {
    int count = 0;
    look::Steady next{};
  };
  std::chrono::seconds pause_after(int tries) const;

  std::chrono::seconds interval_;
  std::optional<fleet::GuardWork> seen_;
  Time seen_at_{}, last_end_{};
  look::Steady rested_{};
  std::optional<look::Steady> requested_;  // the earliest start of the run that was asked for
  bool serves_request_ = false;            // The present run does.
  std::map<std::string, Tries> tries_;     // by the digest of the work
  int failures_ = 0;                       // in a row
  fleet::GuardsFailure failure_;
};

}  // namespace clusterctl::controller
