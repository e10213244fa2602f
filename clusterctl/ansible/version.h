// The releases of ansible-core that clusterctl works with. Any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace clusterctl::ansible {

struct Release {
  int major = 0, minor = 0;
  auto operator<=>(const Release&) const = default;
};
inline constexpr Release kOldestRelease{2, 14}, kNewestRelease{2, 22};

// Returns a warning if the version ("core 2.14.18") is outside this range. A text without a version
// gives none.
std::optional<std::string> release_warning(std::string_view version);

}  // namespace clusterctl::ansible
