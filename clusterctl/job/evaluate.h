// Reads the events and exit code of one playbook run to find out which targets succeeded.
// Exit code 0 is not enough: lost events, a missing target or missing facts are failures. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ansible/events.h"
#include "base/clock.h"
#include "job/environment.h"
#include "job/job.h"
#include "run/runs.h"

namespace clusterctl::job {

struct Failure {
  std::string node;  // id
  std::string service, task, message;
  std::string hint = "";  // advice for a known cause
  std::string code = "";  // its word in hints.yml, or the code of the check's finding
};

struct StageOutcome {
  StageState state = StageState::kSucceeded;
  std::vector<Failure> failures;         // per target
  std::vector<Problem> problems;         // findings of `check`, with node names
  std::vector<Problem> warnings;         // what `cleanup` has left on purpose, with node names
  std::vector<NodeChange> observations;  // facts and presence, valid even if the stage failed
  std::map<std::string, Json> reports;   // clusterctl_report, by node id
  std::vector<Scan> scans;
  std::string error;       // a failure of the whole run that no target explains
  std::string code, hint;  // These belong to `error`.
};

struct EndedRun {
  const StageStatus& stage;
  const fleet::Snapshot& fleet;
  const ansible::RunResult& result;
  const run::RunState& state;
  std::string output;  // The end of the run's output explains a run that crashed.
  Time now;
  const ansible::Hints* hints = nullptr;
};

StageOutcome evaluate(const EndedRun& run);

// This is the part of `evaluate` for a run whose hosts are nodes (job/run_hosts.h).
void read_node_answers(const EndedRun& run, StageOutcome& outcome);

}  // namespace clusterctl::job
