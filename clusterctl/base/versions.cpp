#include "base/versions.h"

#include <algorithm>
#include <charconv>

#include "base/strings.h"

namespace clusterctl {

std::vector<int> version_numbers(std::string_view text) {
  const size_t epoch = text.find(':');
  if (epoch != std::string_view::npos) text.remove_prefix(epoch + 1);
  if (text.starts_with('v')) text.remove_prefix(1);  // volplugin's releases are called v0.3.0.
  std::vector<int> out;
  const char* at = text.data();
  const char* const end = text.data() + text.size();
  while (at != end) {
    int number = 0;
    const auto [next, ec] = std::from_chars(at, end, number);
    if (ec != std::errc() || number < 0) break;
    out.push_back(number);
    if (next == end || *next != '.') break;
    at = next + 1;
  }
  return out;
}

std::string plain_version(std::string_view text) {
  std::vector<std::string> parts;
  for (const int number : version_numbers(text)) parts.push_back(std::to_string(number));
  return join(parts, ".");
}

bool is_older(std::string_view version, std::string_view other) {
  const auto a = version_numbers(version), b = version_numbers(other);
  const auto common = static_cast<std::ptrdiff_t>(std::min(a.size(), b.size()));
  return std::lexicographical_compare(a.begin(), a.begin() + common, b.begin(), b.begin() + common);
}

}  // namespace clusterctl
