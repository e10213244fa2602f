// Finds the mistakes in an inventory that must not reach ansible-inventory.
// Ansible keeps only the last of two equal keys and reads a backward range as no hosts, so a plan
// would prune nodes that the file lists. It reads files and keeps no state; any thread.
#pragma once

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::inventory {

// Says who decides whether a YAML file is well-formed. The two parsers differ in rare cases.
enum class SyntaxJudge { kOwnReader, kAnsible };

// Checks the file or folder `path` and its variable files, and returns the first mistake.
Status check_for_ansible(const fs::path& path, SyntaxJudge judge);

}  // namespace clusterctl::inventory
