// Leads from a word that is no command at its place to the command that does the job.
// The function is pure; any thread.
#pragma once

#include "base/error.h"
#include "cli/command.h"
#include "cli/spellings.h"

namespace clusterctl::cli {

// Returns the parser's error as it is, unless the unknown word belongs to another command, or to
// Docker.
Error with_other_command(const Tree& tree, const Respelled& typed, Error error);

}  // namespace clusterctl::cli
