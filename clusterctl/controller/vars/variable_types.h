// Checks variables against the types that the roles declare in their argument_specs.
// A bad value is thus refused when it is set, not in the middle of a run. Any thread may call it.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/json.h"

namespace clusterctl::controller {

struct VariableType {
  std::string type = "str";  // Ansible's word: str, int, float, bool, list, dict, path, raw, …
  std::string elements;      // type of a list's elements; empty: any
  std::vector<std::string> choices;
  std::vector<std::string> not_in;  // files and folders that it must not lead to (own_files.h)
  bool is_provider = false;         // The choices are the catalog's.
  bool is_address = false;          // It is a virtual IP address, unless it is empty.
};
// Types by variable name. A variable has several if several roles declare it.
using VariableTypes = std::map<std::string, std::vector<VariableType>>;

// Reads the type from one option of an argument_spec.
VariableType type_of(const Json& option);
// Limits a variable to these words or the empty text, unless a role has choices for it.
void add_choices(VariableTypes& types, const std::string& variable,
                 const std::vector<std::string>& words);

// Fails with kInvalid "wrong_type" or "bad_value" and names the variable. It is stricter than
// Ansible: true is not a string and "no" is not a bool. Unknown variables, nulls and references to
// secrets pass. `what` begins the message, for example "globals".
Status check_types(const Json& vars, const VariableTypes& types, std::string_view what);

}  // namespace clusterctl::controller
