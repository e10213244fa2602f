// Collects the host keys of SSH servers without logging in.
// ssh stops at the key that it does not know, so a server learns not even a user name. Any thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "discover/ssh_client.h"

namespace clusterctl::discover {

// The reason of the Error for an address without an SSH server. Its message says why, in words
// that are the same for all addresses with that cause.
inline constexpr std::string_view kSilent = "silent";

// Returns one key, such as "ssh-ed25519 AAAA…", for each destination. It asks `parallel` of them at
// a time, and only a few through one jump host.
std::vector<Result<std::string>> collect_host_keys(const SshClient& client,
                                                   const std::vector<Destination>& all,
                                                   size_t parallel);

// Returns the server's key that has one of the fingerprints, or "". That is `shown`, the key that
// was collected, or one of another type.
std::string host_key_among(const SshClient& client, const Destination& to, const std::string& shown,
                           const std::set<std::string>& fingerprints);

}  // namespace clusterctl::discover
