#include "controller/state/counters.h"

#include <set>

namespace clusterctl::controller {
namespace {

bool has_ended_run(const job::StageStatus& stage) {
  return !stage.run.empty() && job::is_final(stage.state);
}

// Returns the stages whose runs have ended since `old`.
std::vector<const job::StageStatus*> newly_ended_runs(const job::Job& job, const job::Job& old) {
  std::set<std::string> counted;
  for (const size_t index : old.stages.unshared_with(job.stages)) {
    if (has_ended_run(old.stages[index])) counted.insert(old.stages[index].run);
  }
  std::vector<const job::StageStatus*> out;
  for (const size_t index : job.stages.unshared_with(old.stages)) {
    const job::StageStatus& stage = job.stages[index];
    if (has_ended_run(stage) && !counted.contains(stage.run)) out.push_back(&stage);
  }
  return out;
}

}  // namespace

Counters::Numbers Counters::of(const State& before, const Change& change) {
  Numbers out;
  for (const auto& [id, job] : change.jobs) {
    const auto known = before.jobs.find(id);
    const job::Job* old = known == before.jobs.end() ? nullptr : known->second.get();
    if (job::is_final(job.state) && !(old && job::is_final(old->state))) {
      ++out.ended_jobs[{job.kind, std::string(to_word(job.state))}];
      if (job.started && job.ended) {
        Seconds& time = out.job_time[job.kind];
        ++time.count;
        time.sum += std::chrono::duration<double>(*job.ended - *job.started).count();
      }
    }
    const job::Job none;
    for (const job::StageStatus* stage : newly_ended_runs(job, old ? *old : none))
      ++out.ended_runs[{stage->def.playbook, std::string(to_word(stage->state))}];
  }
  return out;
}

void Counters::add(const Numbers& numbers) {
  const MutexLock lock(mutex_);
  for (const auto& [key, n] : numbers.ended_jobs) numbers_.ended_jobs[key] += n;
  for (const auto& [key, n] : numbers.ended_runs) numbers_.ended_runs[key] += n;
  for (const auto& [kind, time] : numbers.job_time) {
    Seconds& sum = numbers_.job_time[kind];
    sum.count += time.count;
    sum.sum += time.sum;
  }
}

Counters::Numbers Counters::numbers() const {
  const MutexLock lock(mutex_);
  return numbers_;
}

}  // namespace clusterctl::controller
