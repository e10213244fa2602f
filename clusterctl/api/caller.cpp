#include "api/caller.h"

#include "api/auth.h"
#include "base/strings.h"
#include "http/rate_limit.h"

namespace clusterctl::api {
namespace {

// Returns "::1" for "[::1]:51034".
std::string place_of_peer(const http::Peer& peer) {
  if (peer.transport == http::Transport::kUnix) return controller::Trace::kSocket;
  const std::string host = http::address_without_port(peer.address);
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

std::string role_in_words(const http::Identity& identity) {
  const access::Grant& grant = identity.grant;
  if (identity.read_only) return "read-only";
  return join(grant.roles.words(), ", ") + (grant.scope.empty() ? "" : " of " + grant.scope.text());
}

}  // namespace

controller::Trace trace_of(const Request& request) {
  return {.login = login_of(request),
          .token = request.identity.token,
          .role = role_in_words(request.identity),
          .from = place_of_peer(request.peer),
          .request = request.id,
          .route = request.route.empty() ? "" : request.method + " " + request.route};
}

controller::Caller caller_of(const Request& request, std::string reason) {
  return controller::Caller::person(request.identity.name, std::move(reason), trace_of(request),
                                    request.identity.grant);
}

}  // namespace clusterctl::api
