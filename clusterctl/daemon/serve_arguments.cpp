#include "daemon/serve_arguments.h"

#include <format>
#include <string>

#include "base/strings.h"

namespace clusterctl::daemon {

const char* const kServeUsage =
    "usage: clusterctl serve [--config FILE] [--state-dir DIR] [--check-config]\n"
    "  --config FILE     configuration (default /etc/clusterctl/clusterctl.yml)\n"
    "  --state-dir DIR   state, runs and keys (default /var/lib/clusterctl)\n"
    "  --check-config    check the configuration and exit\n";

Result<ServeArguments> read_serve_arguments(int argc, char** argv) {
  ServeArguments out;
  for (int i = 2; i < argc; ++i) {
    std::string arg = argv[i], value;
    const size_t equals = arg.find('=');
    const bool inline_value = arg.starts_with("--") && equals != std::string::npos;
    if (inline_value) {
      value = arg.substr(equals + 1);
      arg.resize(equals);
    }
    if (arg == "--help" || arg == "-h") {
      out.help = true;
    } else if (arg == "--check-config") {
      out.check = true;
    } else if (arg == "--config" || arg == "--state-dir") {
      if (!inline_value) {
        if (++i >= argc)
          return fail(Code::kInvalid, "usage", arg + " needs a value", "clusterctl serve --help");
        value = argv[i];
      }
      (arg == "--config" ? out.config : out.state_dir) = value;
      out.config_given = out.config_given || arg == "--config";
    } else {
      return fail(Code::kInvalid, "usage",
                  std::format("serve has no argument \"{}\"", one_line(arg)),
                  "clusterctl serve --help");
    }
  }
  return out;
}

}  // namespace clusterctl::daemon
