// Finds where the last lines of a file begin, by reading it from its end.
// A missing file counts as empty. Any thread.
#pragma once

#include <cstdint>

#include "base/files.h"

namespace clusterctl::api {

struct LastLines {
  uint64_t offset = 0;
  uint64_t count = 0;  // fewer than wanted if the file has no more
};

// A last line without a line break counts only if the file is `finished`.
LastLines find_last_lines(const fs::path& file, uint64_t wanted, bool finished);
// Returns the number of lines before `offset` that are not empty.
uint64_t count_lines_before(const fs::path& file, uint64_t offset);

}  // namespace clusterctl::api
