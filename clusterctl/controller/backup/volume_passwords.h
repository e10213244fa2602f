// The passwords of restic's repositories, of which each key of the backups has its own.
// Whoever has had a key may know the password that it opened. Any thread.
#pragma once

#include "controller/state/core.h"

namespace clusterctl::controller {

// The present one is the last. There is none until backups of volumes are first turned on.
std::vector<std::string> volume_passwords(const State& state);

// Adds a password if the key of the backups has changed since the last one was made.
Status renew_volume_password(Core& core);

}  // namespace clusterctl::controller
