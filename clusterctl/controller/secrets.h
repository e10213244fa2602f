// Keeps secret values out of everything that is stored, shown or logged: they are moved under
// `secrets/` and referred to by name. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "ansible/render.h"
#include "base/error.h"
#include "base/files.h"
#include "base/json.h"
#include "controller/variable_types.h"
#include "job/surroundings.h"

namespace clusterctl::controller {

struct State;

// The variables that the roles declare: all names, and those marked `no_log: true` or `false`.
struct RoleVariables {
  std::set<std::string> known;
  std::set<std::string> no_log, open;
  VariableTypes types;
  ansible::WorkingNames working;  // names that are no variables: the roles work with them
};

// Which variables are secret: those that a role marks `no_log: true`, and those whose name looks
// like it, unless a role marks them `no_log: false`, as the path of a file with a password.
class SecretNames {
 public:
  SecretNames() = default;
  explicit SecretNames(const RoleVariables& variables)
      : no_log_(variables.no_log), open_(variables.open) {}
  bool is_secret(std::string_view name) const;

 private:
  std::set<std::string> no_log_, open_;
};

// Reads the roles; types come from their argument_specs.yml. An unreadable one is an Error: a
// missed no_log would show a secret.
Result<RoleVariables> read_role_variables(const fs::path& roles);

// `vars` with secret values replaced by {"secret": "<scope>.<name>@<revision>"}; the values go to
// `values`. What a reference stands for never changes: another value has another one. So whoever
// compares references (versions, revisions, stored plans) sees the change without the value.
// `current`: what stands there now. Its own value, or a reference that was shown for it at any
// time, means unchanged. Any other reference is kInvalid "no_such_secret", also one to the secret
// of another node.
Result<Json> hide_secrets(const Json& vars, const Json& current, const SecretNames& names,
                          const std::string& scope, const State& now,
                          std::map<std::string, Json>& values);

// The inverse, for a run. kInternal when a reference has no value.
Result<job::Resolved> resolve_secrets(const Json& vars, const std::map<std::string, Json>& secrets);

// The name in {"secret": "<name>"} and nothing else.
std::optional<std::string> secret_reference(const Json& value);

// Names of all secrets that `vars` refers to.
std::set<std::string> secret_references(const Json& vars);

}  // namespace clusterctl::controller
