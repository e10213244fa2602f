// The empty file beside the Unix socket of a controller that belongs to a group.
// It stays while the controller changes its role, and so tells a client that the missing socket
// will be back. Pure; any thread.
#pragma once

#include <filesystem>

namespace clusterctl {

inline std::filesystem::path group_mark_of(std::filesystem::path socket) {
  return socket += ".group";
}

}  // namespace clusterctl
