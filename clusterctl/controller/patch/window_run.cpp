#include "controller/patch/window_run.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/name_lists.h"
#include "controller/jobs/job_queue.h"
#include "controller/patch/reports.h"
#include "controller/patch/window_work.h"
#include "fleet/name_index.h"
#include "fleet/words.h"
#include "job/hooks/backup.h"
#include "job/hooks/patch.h"
#include "job/locks.h"
#include "job/rolling/time_gate.h"
#include "plan/kinds.h"

namespace clusterctl::controller {
namespace {

const job::Job* latest_job_of(const State& state, const fleet::PatchRun& run) {
  const auto jobs = with_continuations(state, run.jobs.empty() ? run.backup_job : run.jobs.back());
  return jobs.empty() ? nullptr : jobs.back();
}

fleet::PatchObstacle unfinished_job_obstacle(const job::Job& job) {
  return {"busy", std::format("job {} ({}) is {}", job.id, job.title, to_word(job.state)),
          "let that job end, or cancel it, before the next window"};
}

// A drain touches no node, and leaves an entry to undo.
bool may_have_changed_nodes(const job::Job& job) {
  return !job.undo_steps.empty() || std::ranges::any_of(job.nodes, &job::NodeOutcome::touched);
}

fleet::PatchObstacle failed_fetch_obstacle(const std::vector<std::string>& names) {
  return {
      job::kFetchFailed, std::format("the updates of {} could not be fetched", brief_names(names)),
      std::format("after the repair, wait for the next window or run `clusterctl node patch {}`",
                  names_for_shell(names))};
}

class WindowRun {
 public:
  WindowRun(Edit& edit, fleet::PatchPolicy& policy)
      : edit_(edit),
        policy_(policy),
        run_(*policy.run),
        state_(edit.state()),
        index_(*state_->fleet),
        latest_(latest_job_of(*state_, run_)) {}

  void advance(const Assessment* health) {
    read_jobs();
    looked_ = health ? health->looked : nullptr;
    // A volume that always fails must not keep the nodes from their updates.
    if (latest_ && latest_->state != job::State::kSucceeded &&
        !job::has_failed_only_in_volumes(*latest_) && !job::has_failed_only_in_fetch(*latest_) &&
        !job::has_stopped_for_data(*latest_))
      return end_after_bad_job();
    if (run_.stopped) return end({"policy_changed", "the policy was changed meanwhile", ""});
    if (latest_ && job::ran_out_of_time(*latest_)) return end(lack_of_time());
    auto work = work_of_window(*state_->fleet, edit_.core().catalog(), policy_, run_.window.start);
    if (!work) return end(obstacles_in(work.error()).front());
    choose_nodes(*work, health);
    if (!run_.jobs.empty() && work->patch.nodes.empty()) return end_complete(*work);
    if (work->patch.nodes.empty() && !work->spared.empty()) return end(sparing_of_nodes(*work));
    // The clock may also have been set back.
    if (now_ >= run_.window.end || now_ < run_.window.start - std::chrono::hours(1))
      return end_unfinished(*work);
    const bool rests = latest_ && job::earliest_batch_start(*latest_, now_) > now_;
    if (health && !rests) start_next_job(std::move(*work), *health);
  }

 private:
  // Adds the continuations to the window's jobs, and notes what all of them have done.
  void read_jobs() {
    for (const job::Job* job :
         with_continuations(*state_, run_.jobs.empty() ? "" : run_.jobs.back())) {
      if (job->id != run_.jobs.back()) run_.jobs.push_back(job->id);
    }
    std::chrono::seconds slowest{0};
    for (const std::string& id : run_.jobs) {
      const auto job = edit_.core().job(id);
      if (!job) continue;
      const bool leaves_rest_to_next_job = job::has_stopped_for_data(*job);
      for (const job::NodeOutcome& n : job->nodes) {
        if (leaves_rest_to_next_job && n.state == job::OutcomeState::kUntouched && !is_left_out(n))
          continue;
        outcomes_[n.node] = &n;
        has_begun_ = has_begun_ || n.begun;
      }
      has_changed_ = has_changed_ || may_have_changed_nodes(*job);
      if (job->state == job::State::kSucceeded || job::has_failed_only_in_fetch(*job))
        slowest = std::max(slowest, job::measured_batch_time(*job).value_or(slowest));
    }
    // A batch of a day is the work of a clock that has jumped.
    if (slowest.count() > 0 && slowest < std::chrono::days(1) && !run_.stopped)
      policy_.work["batch_time"] = slowest.count();
  }

  const std::string& id_of(const std::string& name) const { return (*index_.find(name))->id; }

  // The nodes that the last window has left get a job of their own first. Otherwise new updates
  // for the first nodes could keep the last ones from ever having their turn.
  void choose_nodes(WindowWork& work, const Assessment* health) const {
    std::vector<std::string>& names = work.patch.nodes.edit();
    std::erase_if(names, [&](const std::string& name) { return outcomes_.contains(id_of(name)); });
    if (health) spare_anonymous_data(*health, work);
    const std::set<std::string> left(policy_.left.begin(), policy_.left.end());
    const auto can_wait = [&](const std::string& name) { return !left.contains(id_of(name)); };
    if (!std::ranges::all_of(names, can_wait)) std::erase_if(names, can_wait);
  }

  void start_next_job(WindowWork work, const Assessment& health) {
    for (const auto& [id, other] : state_->jobs) {
      if (job::is_final(other->state) || plan::kind_of(other->kind).read_only ||
          job::runs_beside(*other))
        continue;
      run_.obstacle = unfinished_job_obstacle(*other);
      return;
    }
    if (latest_) work.backup.reset();
    const auto obstacles = obstacles_to(work, run_.window, health);
    run_.obstacle = obstacles.empty() ? fleet::PatchObstacle() : obstacles.front();
    if (!obstacles.empty()) return;
    work.patch.until = run_.window.end;
    const auto job = queue(work.backup.value_or(work.patch));
    if (!job) {
      run_.obstacle = obstacles_in(job.error()).front();
    } else if (work.backup) {
      run_.backup_job = job->id;
    } else {
      run_.jobs.push_back(job->id);
    }
  }

  Result<job::Job> queue(plan::Request request) {
    request.reason = "patch window " + run_.window.text;
    const auto plan = plan::make_plan(*state_->fleet, edit_.core().catalog(), request);
    if (!plan) return fail(plan.error());
    edit_.change.by = fleet::kPatchPolicyInitiator;
    edit_.change.what = plan->title;
    return put_new_job(edit_, plan::pinned(request, *plan, *state_->fleet), *plan,
                       Origin{fleet::kPatchPolicyInitiator});
  }

  fleet::PatchObstacle lack_of_time() const {
    if (has_begun_)
      return {job::kOutOfTime, "the time ran out, and the other nodes go first next time", ""};
    return {job::kOutOfTime, "too little of it was left to finish a node",
            "give the policy a longer --window"};
  }

  void end_after_bad_job() {
    const job::Job& job = *latest_;
    if (!job::is_final(job.state)) return end(unfinished_job_obstacle(job));
    if (run_.jobs.empty()) {
      return end({"backup_failed", "its backup has failed: " + job.error,
                  std::format("see `clusterctl job inspect {}`", job.id)});
    }
    if (!has_changed_) {
      return close(fleet::PatchResult::kFailed,
                   {job.reason, job.error, "nothing was changed, so the next window tries again"});
    }
    const std::string hint =
        std::format("after the repair, {}run `{}`",
                    job::continuable(job) ? std::format("resume job {}, or ", job.id) : "",
                    fleet::kResumePatching);
    if (policy_.is_on()) {
      policy_.hold = {"job_failed", std::format("the patch of {} has failed", run_.window.text),
                      hint};
      policy_.failed_job = job.id;
    }
    close(fleet::PatchResult::kFailed, {job.reason, job.error, policy_.hold ? hint : job.hint});
  }

  void end_complete(const WindowWork& work) {
    std::vector<std::string> absent = work.absent;
    std::erase_if(absent, [&](const std::string& name) { return outcomes_.contains(id_of(name)); });
    std::vector<std::string> unfetched;
    auto spared = work.spared.empty() ? fleet::PatchObstacle() : sparing_of_nodes(work);
    bool has_succeeded = false;
    for (const auto& [id, outcome] : outcomes_) {
      const auto node = state_->fleet->nodes.find(id);
      if (outcome->state == job::OutcomeState::kSucceeded) {
        has_succeeded = true;
      } else if (job::was_spared_for_data(*outcome)) {
        const std::string others = spared.code.empty() ? "" : ", and " + spared.message;
        spared = {outcome->code,
                  std::format("{} was not rebooted: {}{}", outcome->name, outcome->message, others),
                  outcome->hint};
      } else if (node != state_->fleet->nodes.end() && fleet::is_commissioned(node->second)) {
        (job::has_failed_in_fetch(*outcome) ? unfetched : absent).push_back(node->second.name);
      }
    }
    if (!unfetched.empty()) {
      fleet::PatchObstacle why = failed_fetch_obstacle(unfetched);
      if (!absent.empty()) why.message += ", and " + absence_of_nodes(absent).message;
      if (!spared.code.empty()) why.message += ", and " + spared.message;
      return close(has_succeeded ? fleet::PatchResult::kPartlyDone : fleet::PatchResult::kFailed,
                   std::move(why));
    }
    auto why = absent.empty() ? lack_of_updates() : absence_of_nodes(absent);
    if (!spared.code.empty()) {
      if (!why.code.empty()) spared.message += ", and " + why.message;
      why = std::move(spared);
    }
    close(why.code.empty() ? fleet::PatchResult::kDone : fleet::PatchResult::kPartlyDone, why);
  }

  // Has no code if all nodes are up to date. The jobs' warnings name the updates and the fixes.
  fleet::PatchObstacle lack_of_updates() const {
    std::vector<std::string> names;
    for (const auto& [id, outcome] : outcomes_) {
      if (outcome->patch &&
          std::ranges::any_of(outcome->patch->warnings, job::leaves_node_behind, &Problem::code))
        names.push_back(outcome->name);
    }
    if (names.empty()) return {};
    return {
        "not_up_to_date",
        std::format("{} {} not up to date", brief_names(names), names.size() == 1 ? "is" : "are"),
        "follow the hints of the job's warnings; the next window tries again"};
  }

  void end_unfinished(const WindowWork& work) {
    for (const std::string& name : work.patch.nodes) unreached_.push_back(id_of(name));
    end(run_.obstacle.code.empty() ? lack_of_time() : run_.obstacle);
  }

  void end(fleet::PatchObstacle why) {
    close(has_begun_ ? fleet::PatchResult::kPartlyDone : fleet::PatchResult::kRefused,
          std::move(why));
  }

  // Nothing may use `run_` afterwards.
  void close(fleet::PatchResult result, fleet::PatchObstacle why) {
    if (!run_.jobs.empty() && policy_.is_on()) {
      policy_.left = std::move(unreached_);
      for (const auto& [id, outcome] : outcomes_) {
        if (outcome->state != job::OutcomeState::kSucceeded) policy_.left.push_back(id);
      }
    }
    close_window(edit_, policy_, result, std::move(why), looked_.get());
  }

  Edit& edit_;
  fleet::PatchPolicy& policy_;
  fleet::PatchRun& run_;
  const Time now_ = edit_.now();
  const std::shared_ptr<const State> state_;
  const fleet::NameIndex index_;
  const job::Job* const latest_;
  std::map<std::string, const job::NodeOutcome*> outcomes_;  // the latest of each node, by id
  std::vector<std::string> unreached_;                       // ids of nodes that got no job
  std::shared_ptr<const fleet::Looked> looked_;
  bool has_begun_ = false, has_changed_ = false;
};

}  // namespace

// A job that a person has paused does not hold back the window's report.
bool awaits_job(const State& state, const fleet::PatchRun& run, Time now) {
  const job::Job* job = latest_job_of(state, run);
  return job && !job::is_final(job->state) &&
         (job->state != job::State::kPaused || now < run.window.end);
}

void advance_window(Edit& edit, fleet::PatchPolicy& policy, const Assessment* health) {
  if (!awaits_job(*edit.state(), *policy.run, edit.now())) WindowRun(edit, policy).advance(health);
}

}  // namespace clusterctl::controller
