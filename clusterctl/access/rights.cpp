#include "access/rights.h"

#include <format>

#include "base/strings.h"

namespace clusterctl::access {
namespace {

bool roles_allow(Roles roles, const RightRule& rule) {
  return roles.empty() || roles.has(Role::kAdmin) || roles.shares(rule.roles);
}

std::string holders_of(const RightRule& rule, bool asks_with_scope) {
  if (rule.named_tokens == NamedTokens::kNone)
    return "only root and admins on the Unix socket have it, and the daemon's own token";
  const std::string others = join(rule.roles.words(), ", ");
  return std::format("{} it{}",
                     others.empty() ? "only the role admin has"
                                    : std::format("the roles {} and admin have", others),
                     asks_with_scope && rule.scoped == Scoped::kNo ? ", without a scope" : "");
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
  return fail(
      Code::kForbidden, "missing_right",
      std::format("{} ({}{}) lacks the right {}, to {}{}{}", who, join(grant.roles.words(), ", "),
                  by_role ? "" : " of " + grant.scope.text(), rule.name, rule.allows,
                  because.empty() ? "" : ": ", because),
      holders_of(rule, !grant.scope.empty()));
}

}  // namespace clusterctl::access
