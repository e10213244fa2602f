// The fields of a node's spec that an inventory holds in variables named `clusterctl_<field>`.
// Import and export both read this table. Address and SSH settings have Ansible's own names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/names.h"

namespace clusterctl::inventory {

struct SpecVariable {
  enum class Shape { kText, kChoice, kWordList, kTextMap };

  std::string field;
  Shape shape = Shape::kText;
  std::vector<std::string> choices = {};
  std::string default_text = {};  // An export leaves this value out, like an empty list or map.
  bool (*is_valid_key)(std::string_view) = nullptr;

  std::string variable() const { return "clusterctl_" + field; }
};

inline const std::vector<SpecVariable>& spec_variables() {
  using enum SpecVariable::Shape;
  static const std::vector<SpecVariable> kVariables{
      {"capabilities", kWordList},
      {"availability", kChoice, {"active", "pause", "drain"}, "active"},
      {"allocation", kChoice, {"in-service", "spare", "retired"}, "in-service"},
      {"acceptance", kChoice, {"pending", "accepted", "rejected"}, "accepted"},
      {.field = "labels", .shape = kTextMap, .is_valid_key = is_label_key},
      {.field = "versions", .shape = kTextMap, .is_valid_key = is_word},
  };
  return kVariables;
}

}  // namespace clusterctl::inventory
