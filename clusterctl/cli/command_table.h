// Exports all commands and options as JSON, from which the manual pages are generated.
// `clusterctl __commands` prints it. Single-threaded.
#pragma once

#include <string_view>

#include "base/json.h"
#include "cli/command.h"

namespace clusterctl::cli {

inline constexpr std::string_view kTableCommand = "__commands";

// The program, each noun and each command have the same fields: name, summary, details, aliases,
// options, commands, groups and notes. A group has a title and the names of its commands. The notes
// stand after the options.
Json command_table(const Tree& tree, const Options& common_options);

}  // namespace clusterctl::cli
