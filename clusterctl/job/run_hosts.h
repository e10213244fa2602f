// This table holds what the stepper does differently for runs on nodes and runs on BMCs.
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ansible/render.h"
#include "job/evaluate.h"

namespace clusterctl::job {

struct RunHosts {
  // False if the run starts nothing on its nodes, and needs no answer from them.
  bool contacts_nodes;
  // These two may fail nodes, before and after the stage chooses its targets. A problem stops the
  // job. They may be null.
  std::optional<Problem> (*check_candidates)(Job&, const StageStatus&, const fleet::Snapshot&);
  std::optional<Problem> (*check_targets)(Job&, const StageStatus&, const fleet::Snapshot&);
  Result<ansible::RunInput> (*input)(const Context&, const Job&, const StageStatus&,
                                     const std::string& run_id);
  // Adds the hosts' answers to an outcome that says so far how the run as a whole has ended.
  void (*read_answers)(const EndedRun&, StageOutcome&);
  // Returns the nodes that the run may have changed.
  std::vector<std::string> (*touched)(const Job&, const EndedRun&);
};

const RunHosts& hosts_of(const plan::Stage& stage);

}  // namespace clusterctl::job
