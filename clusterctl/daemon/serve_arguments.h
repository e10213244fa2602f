// Parses the arguments of `clusterctl serve`.
// Any thread.
#pragma once

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::daemon {

extern const char* const kServeUsage;  // the text of --help

struct ServeArguments {
  fs::path config = "/etc/clusterctl/clusterctl.yml";
  bool config_given = false;
  fs::path state_dir;
  bool check = false;
  bool help = false;
};

// Parses the arguments of main() that follow "serve". Fails on wrong usage.
Result<ServeArguments> read_serve_arguments(int argc, char** argv);

}  // namespace clusterctl::daemon
