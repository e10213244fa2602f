// The table of a node's spec fields: how each is read and stored, and when it may change.
// The rows are in spec_fields.cpp. Pure; any thread.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/json.h"
#include "fleet/node.h"
#include "fleet/problems.h"

namespace clusterctl::fleet {

template <typename... Types>
using SpecMember = std::variant<Types NodeSpec::*...>;

// Says how a field changes while its node is commissioned.
enum class WhileCommissioned {
  kFree,      // A PATCH changes it at once.
  kByPlan,    // A PATCH is refused. A fleet plan stores the value and adds the job that it needs.
  kOnlyByJob  // A PATCH is refused. The value is stored by the job that makes it true.
};

struct SpecField {
  std::string name;
  SpecMember<std::string, std::vector<std::string>, std::map<std::string, std::string>, Json, Ssh,
             Acceptance, Allocation, Availability>
      member;
  // Checks the field in a client's `spec` object and copies it to `out`.
  void (*read)(Problems& problems, const Json& spec, NodeSpec& out) = nullptr;
  WhileCommissioned while_commissioned = WhileCommissioned::kFree;
  // The field may not change while a job runs on the node: all stages must see the same value.
  bool fixed_during_job = false;

  bool differs(const NodeSpec& a, const NodeSpec& b) const;
  void copy(const NodeSpec& from, NodeSpec& to) const;
  // Returns true if the operator chooses the keys of this field, as with labels.
  bool is_map() const;
};

std::span<const SpecField> spec_fields();
const std::vector<std::string>& spec_field_names();

// Returns true if a field differs that may not change while a job runs on the node.
bool disturbs_job(const NodeSpec& before, const NodeSpec& after);

// Returns true if the specs are equal apart from their labels. Labels only select nodes: neither
// identity nor placement nor drift depends on them.
bool same_but_labels(const NodeSpec& a, const NodeSpec& b);

// Adds one problem for each key of `object` that is not in `known`.
void check_each_key(Problems& problems, const Json& object, const std::vector<std::string>& known,
                    std::string_view what);

}  // namespace clusterctl::fleet
