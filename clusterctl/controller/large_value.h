// Values that are larger than the store takes: a job or a plan for thousands of nodes. Such a value
// is kept as parts, and its own record lists them in order.
//
// The content decides where a text is cut, and a part is named by its digest. So a text that was
// changed in one place shares all other parts with the text before, and a step of a large job
// writes only what is new in it. Pure; any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/json.h"

namespace clusterctl::controller {

inline constexpr size_t kMaxWholeBytes = 128 << 10;  // longer texts are cut
inline constexpr std::string_view kPartPrefix = "parts/";

// "parts/KEY/": what follows is the name of a part, and has no slash. Parts of a key below KEY lie
// deeper.
std::string parts_prefix(std::string_view key);

struct Parts {
  std::string head;                          // for the key itself
  std::map<std::string, std::string> parts;  // what follows parts_prefix(key) -> value
};
Parts cut_value(std::string_view text);

// The text again. `parts` as in Parts; kInternal "damaged" when one is missing.
Result<std::string> join_value(std::string_view key, std::string_view head,
                               const std::map<std::string, std::string>& parts);

}  // namespace clusterctl::controller
