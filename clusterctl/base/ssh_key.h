// Validation and fingerprints of public SSH keys ("ssh-ed25519 AAAA… comment"). Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace clusterctl {

// Returns "ssh-ed25519 AAAA…" without the comment. Returns nullopt if the type is unknown, or if
// the body is not base64 or does not begin with that type.
std::optional<std::string> plain_ssh_key(std::string_view line);
// Returns "SHA256:…" as ssh-keygen -l prints it, or "" if `key` is not a public key.
std::string ssh_fingerprint(std::string_view key);

}  // namespace clusterctl
