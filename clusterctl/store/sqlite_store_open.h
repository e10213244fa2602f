// Opens a store file, creating, checking, backing up and migrating it as needed.
// It runs once at startup, on the thread that opens the store and already holds the file's lock.
#pragma once

#include "store/sqlite_store_db.h"

namespace clusterctl::store {

// Configures the connection and checks the file's identity, integrity and schema. On success the
// file has the current schema.
Result<Database> open_checked(const fs::path& file);

}  // namespace clusterctl::store
