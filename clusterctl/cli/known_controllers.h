// Remembers the controllers that a group has announced.
// A connection that names one of them then still works when that one is down. Any thread.
//
// They are kept in controllers.json beside the contexts file, which stays as its user wrote it.
// This file is only a cache: if it cannot be read or written, the command goes on without it.
#pragma once

#include "base/files.h"
#include "client/curl_client.h"

namespace clusterctl::cli {

// Sets `controllers` from the file, and `on_controllers` to a function that updates it. An entry
// holds only for the same servers with the same trusted authority.
void use_known_controllers(const fs::path& contexts_path, client::Settings& settings);

}  // namespace clusterctl::cli
