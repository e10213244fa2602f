// Resolution of plain YAML 1.1 scalars, matching Ansible's reader (PyYAML). Pure; any thread.
#pragma once

#include <string_view>

#include "base/error.h"
#include "base/json.h"

namespace clusterctl {

// Understands yes/no/on/off, 0b, octal, 0x, underscores, base-60 numbers and fractions with a
// signed exponent. A date stays text, and so does an integer beyond 64 bits
// (docs/dev/decisions/runs.md). Values that JSON cannot hold exactly (.inf, .nan, a date with a
// time) are Errors.
Result<Json> resolve_yaml_1_1(std::string_view text);

// Recognises the integers that resolve_yaml_1_1() leaves as text.
bool is_huge_yaml_integer(std::string_view text);

}  // namespace clusterctl
