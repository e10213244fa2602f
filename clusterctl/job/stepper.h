// Drives one job through its stages: it prepares, starts, follows and evaluates each run.
// Every step is stored before the next one starts, so a restarted daemon continues at that point.
// Each job has one stepper, whose run() blocks in a thread of its own.
#pragma once

#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>

#include "ansible/events.h"
#include "job/environment.h"
#include "job/job.h"
#include "job/rolling/rolling.h"

namespace clusterctl::job {

class Stepper {
 public:
  // `job` must already be stored as running.
  Stepper(Context context, Job job) : c_(context), job_(std::move(job)) {}

  // Returns when the job ends or pauses, or when `stop` is requested. A stop does not end the run.
  void run(std::stop_token stop);

 private:
  enum class Next { kContinue, kDetached };
  void run_stages(std::stop_token stop);
  bool break_off(std::stop_token stop);
  Next step(StageStatus& stage, std::stop_token stop);
  Next pause(std::string_view before, bool by_itself = false);
  std::optional<Next> pause_for_shutdown(std::string_view before);
  Next plan_more(std::stop_token stop);
  std::optional<Next> take_out(const StageStatus& stage);
  bool choose_work(StageStatus& stage);
  Next prepare(StageStatus& stage);
  void start_next_ahead(const StageStatus& running);
  Next follow(StageStatus& stage, std::stop_token stop);
  Next follow_orphan(StageStatus& stage, std::stop_token stop);
  Next end_stage(StageStatus& stage, const run::RunState& state, const ansible::RunResult& result);
  bool conclude(StageStatus& stage, const run::RunState& state, const ansible::RunResult& result);
  bool conclude_early_verify(const StageStatus& site, const run::RunState& state,
                             const ansible::RunResult& result);
  bool act_on_comparison();
  std::optional<Next> advance_batches(std::stop_token stop);
  std::optional<Next> pass_batch_gate(const StageStatus& first, std::stop_token stop);
  std::optional<Next> wait_between_batches(int batch, std::stop_token stop);
  bool is_too_late_for(int batch);
  std::optional<Next> take_locks(int batch, std::stop_token stop);
  Next wait_for(const std::string& what, std::stop_token stop);
  std::optional<Next> await_guards(const StageStatus& stage, bool may_pause,
                                   const std::stop_token& stop);
  bool add_last_stages();
  bool await_verdict(std::stop_token stop);
  void insert_rollback();
  fleet::Snapshot fleet_for(const StageStatus& stage) const;
  std::set<std::string> own_nodes(const StageStatus& stage, const fleet::Snapshot& fleet) const;
  void choose_targets(StageStatus& stage) const;
  void check_quorum(const StageStatus& stage);
  bool observes_first(const StageStatus& stage);
  std::optional<Next> observe_without_run(StageStatus& stage);
  void check_returned(const StageStatus& stage);
  void skip_planned();
  void give_up(std::string reason, std::string error);
  void give_up(Stop why);
  void fail_stage(StageStatus& stage, const Error& why);
  void give_up_cancelled();
  void name_overrun();
  bool cancel_reaches(const StageStatus& stage);
  bool cancel_wanted();
  bool pause_wanted() const;
  void finish();
  bool propose(std::vector<NodeChange> nodes = {}, std::string event = "",
               std::string message = "");
  Status store(const Proposal& proposal);

  Context c_;
  Job job_;
  std::optional<Time> looked_;    // start of this stepper's last observation
  bool has_news_ = false;         // A run has just succeeded, and the job has not waited since.
  bool is_unbroken_ = false;      // This stepper has begun the job, and no other job came between.
  std::string awaited_;           // what the job has last said that it waits for
  std::optional<Error> refused_;  // the store's permanent refusal of the last step
};

}  // namespace clusterctl::job
