#include "cli/commands/removals.h"

#include <format>

#include "base/strings.h"
#include "cli/text.h"

namespace clusterctl::cli {

void warn_of_dashed_values(Session& session, const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    const size_t equals = word.find('=');
    // A key or certificate in PEM ends with five dashes.
    if (equals == std::string::npos || !word.ends_with('-') || word.ends_with("--")) continue;
    session.note(std::format("warning: {0} gets a value that ends with \"-\"; {0}- would remove it",
                             clean(word.substr(0, equals))));
  }
}

size_t warn_of_idle_removals(Session& session, const Json& patch,
                             const std::vector<std::string>& existing, std::string_view what) {
  size_t idle = 0;
  for (const auto& [name, value] : patch.items()) {
    if (!value.is_null() || contains(existing, name)) continue;
    ++idle;
    const std::string near = nearest(name, existing);
    session.note(std::format("warning: there is no {} {} to remove{}", what, clean(name),
                             near.empty() ? "" : std::format("; did you mean {}?", clean(near))));
  }
  return idle;
}

}  // namespace clusterctl::cli
