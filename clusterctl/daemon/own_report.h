// Reads the facts that this controller reports to its group. Any thread.
#pragma once

#include <string>
#include <vector>

#include "daemon/config.h"
#include "lead/offer.h"
#include "lead/roster.h"

namespace clusterctl::daemon {

// Returns the name and the address that `controller enable` uses unless it is given others.
lead::MemberAddress default_contact(const DaemonConfig& config);
// Returns the URL at which clients reach this controller when it leads.
std::string api_url(const DaemonConfig& config, const lead::MemberAddress& contact, int port);
// It reads all playbooks and roles.
std::string playbooks_digest(const DaemonConfig& config);
// It reads the site's own files, except hidden ones such as .git.
std::string site_digest(const DaemonConfig& config);
lead::Report first_report(const DaemonConfig& config, const lead::MemberAddress& contact);

lead::Folders copied_folders(const DaemonConfig& config);
// Reads the file, which a rotation or a leader may have changed.
std::vector<std::string> sealing_key_ids(const DaemonConfig& config);

}  // namespace clusterctl::daemon
