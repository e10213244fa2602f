// Names that the roles give to their own intermediate results: a variable of a job with such a name
// would take the result's place. Reads the roles' files; any thread.
#pragma once

#include "ansible/render.h"
#include "base/files.h"

namespace clusterctl::controller {

// Adds what tasks/*.yml and vars/main.yml of one role name. A file that cannot be read has none.
void add_working_names(const fs::path& role, ansible::WorkingNames& out);

}  // namespace clusterctl::controller
