// These functions plan the recovery from a surviving manager, and judge whether it may go ahead.
// Pure; any thread. Request::from names the survivor and Request::nodes the dead managers. The
// judgement uses only fresh reports of assess.yml, and never the records of the nodes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

inline constexpr const char* kAssessStage = "assess";

// The report of one manager about one service (clusterctl_standings in docs/dev/run-contract.md).
struct Assessment {
  bool has_data = false, leader = false;
  int64_t term = 0, index = 0;
  std::string state, address, problem, hint;
  std::map<std::string, std::string> voters;  // member id -> address; empty if it cannot tell
  std::vector<std::string> running;           // addresses at which the members' port answers
};
// Maps the id of each manager that has answered to its reports by service.
using Assessments = std::map<std::string, std::map<std::string, Assessment>>;
Assessments read_assessments(const std::map<std::string, Json>& reports);

// Returns the commissioned managers by name, also those whose last job has not finished.
NodeList managers_in_cluster(const Context& context);
Stage assess_stage(const Context& context, const NodeList& managers);

Result<Plan> plan_recover(const Context& context);

// Refuses a recovery that is not needed, cannot work or would split the cluster. A job that
// `continues` another may find the majority that this one has restored.
Status judge_recovery(const Context& context, const Assessments& assessments, bool continues);

// Fills in the dead managers and, for a preview, the survivor, and then judges the request.
// `assessments` is absent only in a preview for which nobody has looked.
Result<Request> settle_recovery(const Context& context,
                                const std::optional<Assessments>& assessments);

// Adds the data of each survivor and the services to rebuild to the plan of a settled request.
void describe_recovery(const Context& context, const std::optional<Assessments>& assessments,
                       Plan& plan);

}  // namespace clusterctl::plan
