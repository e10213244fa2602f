// Errors for an id prefix that matches more than one job or plan.
#pragma once

#include <format>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/strings.h"

namespace clusterctl::controller {

// Lists the first few matches, which probably include the intended one.
inline std::unexpected<Error> several_matches(std::string_view ref, std::vector<std::string> ids,
                                              std::string_view what) {
  constexpr size_t kShown = 8;
  const size_t all = ids.size();
  if (all > kShown) ids.resize(kShown);
  return fail(
      Code::kInvalid, "ambiguous",
      std::format("\"{}\" is ambiguous: it fits {} {}", one_line(ref), all, what),
      std::format("give the id, or more of it: {}{}", join(ids, ", "), all > kShown ? ", …" : ""));
}

template <typename Map>
std::unexpected<Error> ambiguous(const Map& map, std::string_view ref, std::string_view what) {
  std::vector<std::string> ids;
  for (auto it = map.lower_bound(std::string(ref)); it != map.end() && it->first.starts_with(ref);
       ++it)
    ids.push_back(it->first);
  return several_matches(ref, std::move(ids), what);
}

}  // namespace clusterctl::controller
