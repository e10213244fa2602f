#include "api/standby.h"

#include <format>

#include "access/pass.h"
#include "base/group_mark.h"
#include "http/problem.h"

namespace clusterctl::api {
namespace {

// The key of a leader that has just ended may still name this controller.
bool another_leads(const StandbyFacts& facts) {
  return facts.majority && !facts.leader.empty() && facts.leader != facts.self &&
         !facts.leader_url.empty();
}

std::unexpected<Error> standby_refusal(const StandbyFacts& facts) {
  if (!facts.majority && !facts.etcd_trouble.empty()) {
    return fail(Code::kUnavailable, "no_majority",
                std::format("{} cannot run its etcd: {}", facts.self, facts.etcd_trouble),
                facts.etcd_hint);
  }
  if (!facts.majority) {
    return fail(Code::kUnavailable, "no_majority",
                std::format("{} cannot reach a majority of the controllers", facts.self),
                "bring the others back; if they are lost for good, run "
                "clusterctl controller disable --force");
  }
  if (!another_leads(facts)) {
    return fail(Code::kUnavailable, "not_leader",
                std::format("{} stands by, and no controller leads yet", facts.self),
                "a takeover takes up to 25 s; clusterctl controller ls shows the controllers");
  }
  return fail(Code::kUnavailable, "not_leader",
              std::format("{} stands by, and {} leads", facts.self, facts.leader),
              "send the request to " + facts.leader_url);
}

Response standby_response(const Request& request, const Auth& auth, const StandbyFacts& facts) {
  const auto caller = auth.check(request);
  if (!caller) return http::problem_response(caller.error());
  const Error error = standby_refusal(facts).error();
  Response out = http::problem_response(error);
  // A token has fewer rights than the socket, so its holder must not get a pass.
  if (!another_leads(facts) || request.peer.transport != http::Transport::kUnix) return out;
  access::Pass pass{access::Pass::Kind::kSocket, caller->name, facts.self,
                    auth.now() + access::kPassLifetime};
  pass.roles = caller->grant.roles;
  pass.login = login_of(request);
  Json problem = http::problem_json(error, out.status);
  problem["leader"] = {{"name", facts.leader},
                       {"url", facts.leader_url},
                       {"fingerprint", facts.fingerprint},
                       {"pass", access::sign_pass(pass, facts.secret)}};
  out.body = escape_controls(dump_json(problem)) + "\n";
  return out;
}

}  // namespace

Response answer_as_standby(const Request& request, const Auth& auth, const StandbyFacts& facts) {
  return standby_response(request, auth, facts)
      .with("Cache-Control", "no-store")
      .with("X-Content-Type-Options", "nosniff");
}

Status mark_socket(const fs::path& socket, bool in_group) {
  const fs::path mark = group_mark_of(socket);
  if (in_group) return write_file_atomic(mark, "", 0644);
  std::error_code ignored;
  fs::remove(mark, ignored);
  return {};
}

}  // namespace clusterctl::api
