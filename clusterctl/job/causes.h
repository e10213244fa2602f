// Groups the failures of a job's nodes, so that each cause is reported once.
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "fleet/snapshot.h"
#include "job/job.h"

namespace clusterctl::job {

struct CauseGroup {
  std::string line;  // the first node's line: "n1: docker: <message>"
  std::string service, task, message, hint, code;
  std::vector<std::string> nodes;  // names, in the order of the job
};

// Returns true if `code` (playbooks/hints.yml) means that a machine is up but the login failed.
// Such a node has not disappeared.
bool answers_and_refuses(std::string_view code);

// Returns true if the job has failed on the node before it changed anything there, and has found
// it neither unhealthy nor out of reach.
bool is_as_before(const Job& job, const NodeOutcome& outcome, const fleet::Node& node);

// Returns "node: service: message", without a part that the message begins with anyway.
std::string cause_line(const NodeOutcome& node);

// Groups the failed and cancelled nodes. Two failures are equal when stage, service, code and
// message match, apart from node names, addresses and process ids. Groups keep the order of the
// job, except that "not attempted" comes last. `fleet` may be null.
std::vector<CauseGroup> group_causes(const Job& job, const fleet::Snapshot* fleet);

// Returns the first cause and counts the others, in one line:
// "n1: docker: no space left (same on n[2-8]; 2 nodes failed for other reasons)".
std::string cause_summary(const std::vector<CauseGroup>& groups);

}  // namespace clusterctl::job
