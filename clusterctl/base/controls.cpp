#include "base/controls.h"

namespace clusterctl {

size_t control_length(std::string_view text) {
  if (text.empty()) return 0;
  const auto first = static_cast<unsigned char>(text[0]);
  if (first < 0x80) return first < 0x20 || first == 0x7f ? 1 : 0;
  // Some terminals obey U+0080 to U+009F.
  if (first == 0xc2 && text.size() > 1 && (text[1] & 0xe0) == 0x80) return 2;
  return text.starts_with("\u2028") || text.starts_with("\u2029") ? 3 : 0;
}

bool has_control_character(std::string_view text) {
  for (; !text.empty(); text.remove_prefix(1)) {
    if (control_length(text) > 0) return true;
  }
  return false;
}

}  // namespace clusterctl
