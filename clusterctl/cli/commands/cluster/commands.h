// Factories for the `cluster` subcommands, which cluster.cpp assembles.
#pragma once

#include "cli/command.h"

namespace clusterctl::cli {

CommandPtr make_cluster_update();
CommandPtr make_cluster_token();
CommandPtr make_cluster_init();
CommandPtr make_cluster_join();
CommandPtr make_cluster_leave();
CommandPtr make_cluster_patch_policy();

}  // namespace clusterctl::cli
