// The words that a terminal shows for states, stages and capabilities.
// Scripts, JSON, -o wide and --verbose get the stored ones. The functions are pure and thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/table.h"

namespace clusterctl::cli {

// These return any other word as it is.
std::string plain_lifecycle(std::string_view lifecycle);
std::string plain_stage(std::string_view stage);
TableCell lifecycle_cell(const std::string& lifecycle);

// Returns a title or a message with the plain names of states and host groups, if it is for a
// terminal. Quoted text stays as it is.
std::string plain_sentence(std::string sentence, bool for_terminal = true);

// Returns the plain names, without the capability that means nothing in a plain swarm.
std::vector<std::string> capabilities_to_show(std::vector<std::string> stored);
// Also leaves out those that every worker has.
std::vector<std::string> extra_capabilities(std::vector<std::string> stored);

}  // namespace clusterctl::cli
