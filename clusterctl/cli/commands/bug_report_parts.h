// Collects the files of a bug report, without secrets and within a fixed size.
// Single-threaded.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/files.h"
#include "cli/session.h"

namespace clusterctl::cli {

struct BugReport {
  std::map<std::string, std::string> files;                 // by name
  std::map<std::string, std::vector<std::string>> missing;  // the names of files, by the cause
  bool knows_variables = false;  // Their values could be read, and so be taken out of the texts.
};

// It never fails: what it cannot get is listed in `missing`. `config` is the daemon's file.
BugReport collect_bug_report(Session& session, const fs::path& config);

}  // namespace clusterctl::cli
