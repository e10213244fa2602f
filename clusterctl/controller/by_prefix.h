// References to jobs and plans by the beginning of their id. Pure; any thread.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/strings.h"

namespace clusterctl::controller {

// Names everything that `ref` fits, or the first few: what was meant is probably among them.
inline tl::unexpected<Error> fits_several(std::string_view ref, std::vector<std::string> ids,
                                          std::string_view what) {
  constexpr size_t kShown = 8;
  const size_t all = ids.size();
  if (all > kShown) ids.resize(kShown);
  return fail(
      Code::kInvalid, "ambiguous",
      fmt::format("\"{}\" is ambiguous: it fits {} {}", one_line(ref), all, what),
      fmt::format("give the id, or more of it: {}{}", join(ids, ", "), all > kShown ? ", …" : ""));
}

template <typename Map>
tl::unexpected<Error> ambiguous(const Map& map, std::string_view ref, std::string_view what) {
  std::vector<std::string> ids;
  for (auto it = map.lower_bound(std::string(ref)); it != map.end() && it->first.starts_with(ref);
       ++it)
    ids.push_back(it->first);
  return fits_several(ref, std::move(ids), what);
}

}  // namespace clusterctl::controller
