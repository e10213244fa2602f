// Runs a playbook outside any job: it waits for no lock and leaves no files.
// Any thread may call, but not with an Edit, since a run takes seconds.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "ansible/events.h"
#include "ansible/render.h"
#include "base/error.h"
#include "job/job.h"

namespace clusterctl::controller {

class Core;

// Returns the input of such a run. `job` only lends its variables and spec changes to it. Only a
// run that `changes` nodes has to pass their gate.
Result<ansible::RunInput> side_run_input(Core& core, std::shared_ptr<const fleet::Snapshot> fleet,
                                         std::map<std::string, Json> secrets, job::Job job,
                                         const job::StageStatus& stage, bool changes = false);

// Runs the playbook. It is stopped at the time limit, or when `give_up` returns true, which another
// thread calls a few times a second. `known_hosts` gets the host keys, including those that ssh has
// learnt. Without it, the run shares the logins of the job `logins_of`, or else those that wait.
Result<ansible::RunResult> side_run(Core& core, const ansible::RunInput& input,
                                    const plan::Stage& stage, std::chrono::seconds limit,
                                    const std::function<bool()>& give_up = {},
                                    std::string* known_hosts = nullptr,
                                    const std::string& logins_of = "");

// Stops and removes the runs of a daemon that was killed. Their inventories hold secrets.
void remove_old_side_runs(Core& core);

}  // namespace clusterctl::controller
