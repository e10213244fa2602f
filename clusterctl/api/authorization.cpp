#include "api/authorization.h"

#include <format>

#include "access/rights.h"
#include "http/body.h"

namespace clusterctl::api {
namespace {

using access::NamedTokens;
using access::ReadOnly;

// Fails for a body that is too large to be read, since it may well ask for a dry run.
Result<bool> is_dry_run_in_body(const Request& request, bool may_have_values) {
  const auto body = http::json_body(request);
  if (!body && body.error().code == Code::kTooLarge) return fail(body.error());
  if (!body || !get_bool(*body, "dry_run").value_or(false)) return false;
  return may_have_values || (!body->contains("document") && !body->contains("changes"));
}

Status check_read_only(const Request& request, ReadOnly rule) {
  std::string hint = "it may ask for a dry run";
  switch (rule) {
    case ReadOnly::kAllowed:
      return {};
    case ReadOnly::kRefused:
      hint.clear();
      break;
    case ReadOnly::kDryRunInQuery:
      if (request.query_bool("dry_run").value_or(false)) return {};
      break;
    case ReadOnly::kDryRunInBody:
    case ReadOnly::kDryRunWithoutValues: {
      const bool may_have_values = rule == ReadOnly::kDryRunInBody;
      const auto dry_run = is_dry_run_in_body(request, may_have_values);
      if (!dry_run) return fail(dry_run.error());
      if (*dry_run) return {};
      if (!may_have_values) hint += " of a job or a revision, but not of a document or changes";
      break;
    }
  }
  const std::string& name = request.identity.name;
  return fail(Code::kForbidden, "read_only",
              std::format("the token {} is for reading only", name.substr(name.find(':') + 1)),
              std::move(hint));
}

}  // namespace

Status authorize(const Request& request, const http::Route* route) {
  const http::Identity& caller = request.identity;
  if (!route) {
    const bool reads = request.method == "GET" || request.method == "HEAD";
    return caller.read_only && !reads ? check_read_only(request, ReadOnly::kRefused) : Status();
  }
  const access::RightRule& rule = access::rule_of(route->right);
  if (caller.standby && !rule.standbys) {
    return fail(Code::kForbidden, "not_by_standby",
                std::format("a standby cannot {}", rule.allows));
  }
  if (rule.standbys && !caller.standby) {
    return fail(Code::kForbidden, "only_by_standby",
                std::format("only a standby may {}", rule.allows));
  }
  if (caller.read_only) {
    if (auto ok = check_read_only(request, rule.read_only); !ok) return ok;
  }
  if (auto ok = access::check_right(caller.name, caller.grant, route->right); !ok) return ok;
  if (!caller.session.empty() && !rule.session_hint.empty()) {
    return fail(Code::kForbidden, "not_by_session", std::format("a session cannot {}", rule.allows),
                std::string(rule.session_hint));
  }
  const bool by_role = rule.named_tokens == NamedTokens::kWithRole && !caller.grant.roles.empty();
  if (caller.named_token && rule.named_tokens != NamedTokens::kAll && !by_role) {
    return fail(Code::kForbidden, "not_by_token",
                std::format("a named token cannot {}", rule.allows),
                "use the Unix socket, or the token of the daemon's token file");
  }
  return {};
}

bool has_right(const Request& request, Right right) {
  http::Route route;
  route.right = right;
  return authorize(request, &route).has_value();
}

void drop_look_of_reader(const Request& request, Json& body) {
  if (!request.identity.read_only || !body.is_object()) return;
  body.erase("look");
  if (const auto job = body.find("job"); job != body.end() && job->is_object()) job->erase("look");
}

}  // namespace clusterctl::api
