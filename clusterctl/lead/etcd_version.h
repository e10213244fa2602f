// Says which versions of etcd can be members of one group. Any thread.
// The rules are those for the nodes' etcd, in roles/etcd/filter_plugins/etcd.py.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::lead {

// Returns the version of this machine's etcd, such as "3.5.16", or "" if that is not known.
std::string installed_etcd_version();

// Fails with kConflict "controllers_differ" if `version` cannot run in a group whose oldest member
// runs `oldest`. An unknown version passes.
Status check_etcd_version(std::string_view version, std::string_view oldest);

// Returns the variable with which this version accepts a peer that calls from an address that its
// certificate does not name. A machine with several addresses may do that.
std::string any_source_variable(std::string_view version);

// These keep the oldest version in the group's folder, and check the installed one against it. So
// an upgrade of the operating system cannot start an etcd that would damage the data.
void remember_oldest_etcd(const fs::path& group_folder, const std::string& oldest);
Status check_installed_etcd(const fs::path& group_folder);

}  // namespace clusterctl::lead
