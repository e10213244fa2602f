// Startup checks that Ansible can use the configured SSH key without a prompt. Any thread.
#pragma once

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::ansible {

// Fails if the file is missing, unreadable, not a private key, readable by others or protected by a
// passphrase. The Error says which.
Status check_private_key(const fs::path& path);
// Runs ssh-keygen and returns the public key, "ssh-ed25519 AAAA…", without a comment.
Result<std::string> public_key_of(const fs::path& path);

}  // namespace clusterctl::ansible
