// Keeps the guards of volumes by running guards.yml (docs/dev/run-contract.md says when).
// It keeps those runs apart from the stages that steer tasks. One thread starts them, one at a
// time. Any thread may call it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <thread>

#include "base/annotations.h"
#include "controller/guards/guard_run.h"
#include "controller/guards/pacing.h"
#include "controller/health/looks.h"
#include "controller/jobs/guard_rules.h"
#include "controller/jobs/steppers.h"

namespace clusterctl::controller {

class GuardKeeper final : public GuardGate {
 public:
  GuardKeeper(Core& core, Looks& looks, FullLooks& full_looks);

  // Does nothing if the playbooks have no guards.yml.
  void start() EXCLUDES(mutex_);
  // Ends the present run too.
  void stop() { thread_ = {}; }
  // While this is set, only a job that waits for it gets a run.
  void hold(bool on) EXCLUDES(mutex_);
  bool is_running() const EXCLUDES(mutex_);

  job::GuardAnswer await(const job::Job& job, const job::StageStatus& stage) override
      EXCLUDES(mutex_);
  void end_stage(const std::string& job_id) override EXCLUDES(mutex_);
  void forget(const std::string& job_id) override EXCLUDES(mutex_);

 private:
  // Tracks the requests of one job while its stepper lives.
  struct Turn {
    enum class Phase { kIdle, kAsks, kInRun, kAnswered };
    Phase phase = Phase::kIdle;
    std::optional<bool> guarded;           // the result of its last run; empty before the first
    job::GuardAnswer answer;               // with kAnswered
    GuardLimit limit = GuardLimit::kNone;  // of the stage that was let through last
    std::optional<look::Steady> waits_since;
    bool repairs = false;  // It must not wait long for a run.
  };

  bool lacks_run(Turn& turn, const job::Job& job, const plan::Stage& stage) REQUIRES(mutex_);
  GuardLimit present_limit(const State& state, const std::string& except) const REQUIRES(mutex_);
  void loop(const std::stop_token& stop) EXCLUDES(mutex_);
  void follow(const State& state) REQUIRES(mutex_);
  void follow_returns(const fleet::Snapshot& fleet) REQUIRES(mutex_);
  std::optional<GuardOrder> take_order(const State& state, GuardHosts& hosts) REQUIRES(mutex_);
  void answer_jobs(Turn::Phase phase, const Result<Json>& report) REQUIRES(mutex_);
  void run(const State& state, const GuardHosts& hosts, const GuardOrder& order,
           const std::stop_token& stop) EXCLUDES(mutex_);
  bool holds_up_repair() const EXCLUDES(mutex_);

  Core& core_;
  Looks& looks_;
  FullLooks& full_looks_;
  mutable Mutex mutex_;  // It may be locked with an Edit, but no Edit is made while it is locked.
  CondVar changed_;
  GuardPacing pacing_ GUARDED_BY(mutex_);
  std::map<std::string, Turn> turns_ GUARDED_BY(mutex_);  // by job id
  std::set<std::string> holders_ GUARDED_BY(mutex_);      // unfinished jobs that need the guards
  std::set<std::string> changers_ GUARDED_BY(mutex_);     // those that may outdate them
  std::set<std::string> away_ GUARDED_BY(mutex_);         // the nodes that do not answer
  std::optional<GuardOrder> running_ GUARDED_BY(mutex_);
  bool setting_ GUARDED_BY(mutex_) = false;
  bool held_ GUARDED_BY(mutex_) = false;
  std::jthread thread_;
};

}  // namespace clusterctl::controller
