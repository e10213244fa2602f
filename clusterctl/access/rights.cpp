#include "access/rights.h"

#include <fmt/format.h>

#include "base/strings.h"

namespace clusterctl::access {
namespace {

bool roles_allow(Roles roles, const RightRule& rule) {
  return roles.empty() || roles.has(Role::kAdmin) || roles.shares(rule.roles);
}

}  // namespace

bool may(const Grant& grant, Right right) {
  const RightRule& rule = rule_of(right);
  return roles_allow(grant.roles, rule) && (grant.scope.empty() || rule.scoped == Scoped::kYes);
}

Status check_right(std::string_view who, const Grant& grant, Right right,
                   std::string_view because) {
  if (may(grant, right)) return {};
  const RightRule& rule = rule_of(right);
  const bool by_role = !roles_allow(grant.roles, rule);
  Roles holders = rule.roles;
  holders.add(Role::kAdmin);
  const bool needs_whole = !grant.scope.empty() && rule.scoped == Scoped::kNo;
  return fail(
      Code::kForbidden, "missing_right",
      fmt::format("{} ({}{}) lacks the right {}, to {}{}{}", who, join(grant.roles.words(), ", "),
                  by_role ? "" : " of " + grant.scope.text(), rule.name, rule.allows,
                  because.empty() ? "" : ": ", because),
      fmt::format("it takes the role {}{}", join(holders.words(), " or "),
                  needs_whole ? " without a scope" : ""));
}

}  // namespace clusterctl::access
