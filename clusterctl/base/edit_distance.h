// The edit distance between two words, used to suggest corrections. Pure; any thread.
#pragma once

#include <cstddef>
#include <string_view>

namespace clusterctl {

// Returns the number of insertions, deletions and substitutions that turn `a` into `b`.
size_t edit_distance(std::string_view a, std::string_view b);

}  // namespace clusterctl
