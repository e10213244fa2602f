// Factories for the `node` subcommands that start no job, which node.cpp assembles.
// Commands that start a job are listed in cli/commands/job/kinds.cpp.
#pragma once

#include <vector>

#include "cli/command.h"

namespace clusterctl::cli {

CommandPtr make_discover();  // a top-level command
CommandPtr make_node_add();
CommandPtr make_node_ls();
CommandPtr make_node_inspect();
CommandPtr make_node_get();  // contiv's name for ls and inspect
CommandPtr make_node_rm();
CommandPtr make_node_label();
std::vector<CommandPtr> make_node_identity();  // confirm-hardware, move, rename
CommandPtr make_node_accept();
CommandPtr make_node_reject();
CommandPtr make_node_forget_hostkey();
CommandPtr make_node_allocate();
CommandPtr make_node_history();
CommandPtr make_node_disk();

}  // namespace clusterctl::cli
