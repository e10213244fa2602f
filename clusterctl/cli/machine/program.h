// Runs local programs such as useradd and systemctl to completion, with a minimal environment.
// Single-threaded.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/error.h"

namespace clusterctl::cli {

// Returns the program's output. If it cannot start or fails, returns kConflict with its message.
Result<std::string> run_program(std::vector<std::string> argv, std::string_view hint = "",
                                std::chrono::seconds limit = std::chrono::seconds(60));
// Returns true if the program is executable in PATH or a standard system directory.
bool has_program(const std::string& name);

}  // namespace clusterctl::cli
