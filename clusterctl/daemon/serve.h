// The `clusterctl serve` command, which assembles the daemon and runs it until SIGTERM or SIGINT.
// Playbook runs continue after it exits.
#pragma once

namespace clusterctl::daemon {

int serve(int argc, char** argv);

}  // namespace clusterctl::daemon
