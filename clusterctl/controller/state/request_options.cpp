#include "controller/state/request_options.h"

#include <algorithm>
#include <format>

namespace clusterctl::controller {

Status check_version(std::string_view what, uint64_t version, const IfMatch& if_match) {
  const auto now = static_cast<int64_t>(version);
  if (!if_match || std::find(if_match->begin(), if_match->end(), now) != if_match->end()) return {};
  return fail(Code::kStale, "stale", std::format("{} is now at version {}", what, now),
              "read it again and repeat the change");
}

}  // namespace clusterctl::controller
