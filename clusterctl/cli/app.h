// The entry point of the command line: parses the arguments, runs a command, returns its exit code.
// Single-threaded.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "backup/record_check.h"
#include "base/build.h"
#include "base/clock.h"
#include "base/files.h"
#include "cli/terminal.h"
#include "client/curl_client.h"
#include "client/rest_client.h"
#include "client/sse_reader.h"

namespace clusterctl::cli {

struct Dependencies {
  Terminal& terminal;
  std::map<std::string, std::string> env;
  std::string version;
  std::function<std::unique_ptr<client::RestClient>(client::Settings)> connect =
      client::make_curl_client;
  client::Timer& timer;
  fs::path root = "/";  // root of the local file system
  std::function<Time()> today = [] { return SystemClock().now(); };
  Build build = {};
  backup::RecordCheck check_records = nullptr;
};

// Runs one command. `args` does not include the program's name.
int run(const std::vector<std::string>& args, const Dependencies& dependencies);
// Runs one command with the process's terminal and libcurl; main() calls this.
int run(int argc, char** argv, char** env, const std::string& version, const Build& build,
        backup::RecordCheck check_records);

}  // namespace clusterctl::cli
