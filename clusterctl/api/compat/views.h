// Renders nodes and jobs in the JSON format that contiv's clients read.
// Pure; any thread.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "fleet/node.h"
#include "job/job.h"

namespace clusterctl::api::compat {

// The status, by node id, of nodes that are pending or running in an unfinished job. contiv sets
// this status before it answers the request, so clients expect it at once. It is "Unallocated" for
// a node whose last update has failed.
using Busy = std::map<std::string, std::string_view>;
Busy busy_nodes(const std::map<std::string, std::shared_ptr<const job::Job>>& jobs);

// Returns true if the last job on a commissioned node failed. Such a node is shown as "Unallocated"
// even if it is still in service, so that a client waiting for an update sees the failure.
// Commissioning it then runs an update.
bool is_broken(const fleet::Node& node, const Busy& busy);

std::string_view status_word(const fleet::Node& node, const Busy& busy);

// Returns {"monitoring_state", "inventory_state", "configuration_state"}.
Json node_view(const fleet::Node& node, const Busy& busy);

// Returns "Queued", "Running", "Complete" or "Errored".
std::string_view job_status(job::State state);

// Returns the job's error, which begins with contiv's phrase if the job was cancelled.
std::string job_error(const job::Job& job);

// Returns {"desc", "task", "status", "error", "logs"}. `task` describes the current task.
Json job_view(const job::Job& job, std::string task, const std::vector<std::string>& logs);

// Returns the node name for a machine that a monitor reports: "label-serial", limited to the
// characters that names allow.
std::string node_name(std::string_view label, std::string_view serial);

}  // namespace clusterctl::api::compat
