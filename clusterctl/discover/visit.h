// Logs in to a machine whose host key is pinned, and runs packaging/first-contact there as root.
// It becomes root with sudo, or with su where there is no sudo. Any thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "discover/ssh_client.h"

namespace clusterctl::discover {

// The lines that the script has reported, by their first word.
struct Report {
  std::multimap<std::string, std::string> lines;

  std::string one(const std::string& word) const;
  std::vector<std::string> all(const std::string& word) const;
};

// A call of one of the script's functions.
struct Errand {
  std::vector<std::string> words;  // None may have a single quote in it.
  std::chrono::seconds limit;
};
// Reports the machine's hardware and changes nothing.
Errand describe_machine();
// Lets the holder of `public_key` log in as `user` and become root.
Errand let_controller_in(const std::string& user, const std::string& public_key,
                         const std::string& cluster_id);

// The reasons of errors include "no_connection", "host_key_changed", "login_refused", "no_root",
// "password_refused" and "password_missing". `user` names the account in questions for a password.
Result<Report> visit(const SshClient& client, const Destination& to, const std::string& user,
                     const std::string& host_key, const Errand& errand);
// Runs the errand on this machine, without SSH.
Result<Report> run_here(const Errand& errand);

}  // namespace clusterctl::discover
