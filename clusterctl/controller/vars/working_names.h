// Collects the roles' internal variable names, which the variables of a job may not use.
// A job variable with such a name would override the result. Any thread may call it.
#pragma once

#include "ansible/render.h"
#include "base/files.h"

namespace clusterctl::controller {

// Adds the names in the role's task files and vars/main.yml. It skips unreadable files.
void add_working_names(const fs::path& role, ansible::WorkingNames& out);

}  // namespace clusterctl::controller
