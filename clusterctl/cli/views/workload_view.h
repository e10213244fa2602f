// Words the swarm's services and tasks for `workload ls`, `workload ps` and `node inspect`.
// The functions are pure and thread-safe.
#pragma once

#include <string>

#include "base/json.h"
#include "cli/text.h"

namespace clusterctl::cli {

bool lacks_replicas(const Json& workload);
// Returns "web.2", or "web" in a global service.
std::string task_name(const Json& task);

// The scheduler's reasons are long, so only wide tables have a column for them.
// Only a terminal gets the columns for nodes, ports and pins, because scripts count the others.
Table workload_table(const Json& workloads, bool wide, bool in_terminal);
Table task_table(const Json& tasks, bool wide, Time now);
// These return the reasons as sentences, wrapped at `width` unless it is 0.
std::string workload_reasons(const Json& workloads, int width);
std::string task_reasons(const Json& tasks, int width);

// Lists the stack, ports, mounts, constraints, pin and copies that a service has.
std::string workload_settings(const Json& workload, int width);

// Names the containers of no service in an answer of /v1/workloads/tasks, or returns "".
std::string plain_containers(const Json& answer);

// Sums up an answer of /v1/workloads/tasks for one node in a few lines that begin with `lead`.
// A `width` of 0 stands for 80 columns.
std::string tasks_of_node(const std::string& lead, const Json& answer, const std::string& node,
                          int width);

}  // namespace clusterctl::cli
