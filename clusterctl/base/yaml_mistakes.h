// Finds mistakes in YAML that parse_yaml() may not understand, before another program reads it.
// Unlike parse_yaml(), it goes on past merge keys and unknown tags. Pure; any thread.
#pragma once

#include <optional>
#include <string_view>

#include "base/error.h"

namespace clusterctl {

struct YamlMistakes {
  // The text is not one well-formed document.
  std::optional<Problem> syntax;
  // The first key that a mapping has twice, or aliases that expand to millions of values.
  std::optional<Problem> content;
};

// Messages begin with "file:line:column".
YamlMistakes find_yaml_mistakes(std::string_view text, std::string_view file_name);

// Describes a key that a mapping has twice. Lines count from 1.
Problem repeated_yaml_key(std::string_view key, int first_line, int second_line);

}  // namespace clusterctl
