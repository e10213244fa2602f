// The command `cluster rotate` and its hints, for the table in cli/commands/job/kinds.cpp.
#pragma once

#include <string>
#include <vector>

#include "cli/commands/job/kinds.h"

namespace clusterctl::cli {

CommandPtr make_cluster_rotate(const JobKind& kind);

std::string after_controller_key_rotation(Session&, const Json&, const std::vector<std::string>&);
std::string after_token_rotation(Session&, const Json&, const std::vector<std::string>&);
std::string after_swarm_ca_rotation(Session&, const Json&, const std::vector<std::string>&);
std::string after_unlock_key_rotation(Session&, const Json&, const std::vector<std::string>&);

}  // namespace clusterctl::cli
