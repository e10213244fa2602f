// Counts the values of a text before it is parsed, without allocating memory.
// A parsed value takes many times the bytes of its text. Pure; any thread.
#pragma once

#include <string_view>

#include "base/error.h"

namespace clusterctl {

// The most values in one request, or in one answer of a node.
inline constexpr size_t kMaxJsonValues = 1'000'000;
// The most lines and list items in one file. It leaves room for comments and closing brackets.
inline constexpr size_t kMaxFileItems = 2 * kMaxJsonValues;

// Both fail with kTooLarge "too_many_values", and leave the syntax to the parser. `what` names the
// text.
Status check_json_value_count(std::string_view text, std::string_view what);
// Serves JSON, YAML, INI and plain lists alike, so it also counts the commas in quoted text.
Status check_file_item_count(std::string_view text, std::string_view what);

}  // namespace clusterctl
