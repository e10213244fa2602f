// Lets further groups connect to the Unix socket, and finds out who is behind a process.
// Any thread.
#pragma once

#include <sys/types.h>

#include <set>
#include <string>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::access {

// Gives the groups write access to the socket through an access control list, so that nobody else
// can even connect. It does nothing if there are no groups.
Status admit_groups(const fs::path& socket, const std::set<gid_t>& groups);

// Returns the name of the user who logged in and started the process, which sudo and su do not
// change. Without a login it is the name of `uid`. A user without a name is "uid:1000".
std::string login_of(pid_t pid, uid_t uid);

}  // namespace clusterctl::access
