#include "base/value_count.h"

#include <array>
#include <format>

namespace clusterctl {
namespace {

// The largest valid object is 1 MiB of variables, which has fewer keys than this.
constexpr size_t kMaxKeysOfObject = 150'000;

bool precedes_item(char c) {
  return c == ',' || c == '[' || c == '{';
}

std::unexpected<Error> too_many_values(std::string_view what, size_t limit, std::string_view unit) {
  return fail(Code::kTooLarge, "too_many_values",
              std::format("{} has more than {} {}", what, limit, unit),
              "split it into smaller parts");
}

}  // namespace

Status check_json_value_count(std::string_view text, std::string_view what) {
  size_t values = 1, depth = 0;
  std::array<size_t, 64> keys{};  // Each open object has a count of its keys.
  bool in_string = false, expects_item = false;
  for (size_t i = 0; i < text.size() && values <= kMaxJsonValues; ++i) {
    const char c = text[i];
    if (in_string) {
      if (c == '\\') ++i;
      in_string = c != '"';
    } else if (c != ' ' && c != '\t' && c != '\r' && c != '\n') {
      if (expects_item && c != ']' && c != '}') ++values;
      if (c == '{' || c == '[') {
        // The parser stops before this depth, and names the nesting as the fault.
        if (++depth == keys.size()) return {};
        keys[depth] = 0;
      }
      if ((c == '}' || c == ']') && depth > 0) --depth;
      if (c == ':' && ++keys[depth] > kMaxKeysOfObject)
        return too_many_values(what, kMaxKeysOfObject, "keys in one object");
      expects_item = precedes_item(c);
      in_string = c == '"';
    }
  }
  if (values <= kMaxJsonValues) return {};
  return too_many_values(what, kMaxJsonValues, "values");
}

Status check_file_item_count(std::string_view text, std::string_view what) {
  size_t items = 0;
  char before = 0;
  for (const char c : text) {
    if (precedes_item(c) || (c == '\n' && !precedes_item(before))) ++items;
    before = c;
  }
  if (items <= kMaxFileItems) return {};
  return too_many_values(what, kMaxFileItems, "lines and list items");
}

}  // namespace clusterctl
