#include "plan/apply/changed_fields.h"

#include <algorithm>

#include "fleet/node_json.h"

namespace clusterctl::plan {
namespace {

void compare_maps(const Json& from, const Json& to, const std::string& prefix,
                  std::vector<FieldChange>& out) {
  for (const auto& [key, value] : from.items()) {
    const auto it = to.find(key);
    if (it == to.end()) {
      out.push_back({prefix + key, value, Json()});
    } else if (*it != value) {
      out.push_back({prefix + key, value, *it});
    }
  }
  for (const auto& [key, value] : to.items()) {
    if (!from.contains(key)) out.push_back({prefix + key, Json(), value});
  }
}

void sort_fields(std::vector<FieldChange>& fields) {
  std::sort(fields.begin(), fields.end(),
            [](const FieldChange& a, const FieldChange& b) { return a.field < b.field; });
}

}  // namespace

std::vector<FieldChange> changed_fields(const fleet::NodeSpec& from, const fleet::NodeSpec& to) {
  std::vector<FieldChange> out;
  if (from == to) return out;
  const Json a = fleet::to_json(from), b = fleet::to_json(to);
  for (const auto& [key, value] : a.items()) {
    if (value.is_object()) {
      compare_maps(value, b.at(key), key + ".", out);
    } else if (value != b.at(key)) {
      out.push_back({key, value, b.at(key)});
    }
  }
  sort_fields(out);
  return out;
}

std::vector<FieldChange> changed_vars(const Json& from, const Json& to) {
  std::vector<FieldChange> out;
  compare_maps(from, to, "", out);
  sort_fields(out);
  return out;
}

}  // namespace clusterctl::plan
