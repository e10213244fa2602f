#include "access/role.h"

#include <algorithm>
#include <format>

#include "base/strings.h"

namespace clusterctl::access {

const std::vector<std::string>& role_words() {
  static const std::vector<std::string> kWords{"viewer",   "auditor", "operator",
                                               "enroller", "backup",  "admin"};
  return kWords;
}

Result<Role> role_named(std::string_view word) {
  const auto& words = role_words();
  const auto found = std::ranges::find(words, word);
  if (found != words.end()) return static_cast<Role>(found - words.begin());
  return fail(Code::kInvalid, "unknown_role",
              std::format("there is no role \"{}\"", truncate_utf8(one_line(word), 80)),
              "use one of: " + join(words, ", "));
}

std::vector<std::string> Roles::words() const {
  std::vector<std::string> out;
  for (size_t i = 0; i < role_words().size(); ++i) {
    if (has(static_cast<Role>(i))) out.push_back(role_words()[i]);
  }
  return out;
}

Roles Roles::of_words(const std::vector<std::string>& words) {
  Roles out;
  for (const std::string& word : words) out.add(role_named(word).value_or(Role::kViewer));
  return out;
}

std::string Scope::text() const {
  return host_group + (host_group.empty() || selector.empty() ? "" : " with ") + selector;
}

Json to_json(const Scope& scope) {
  if (scope.empty()) return {};
  return {{"selector", scope.selector}, {"host_group", scope.host_group}};
}

}  // namespace clusterctl::access
