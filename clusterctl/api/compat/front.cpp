#include <algorithm>
#include <array>

#include "api/compat/compat.h"
#include "base/base64.h"
#include "base/strings.h"
#include "http/target.h"

namespace clusterctl::api::compat {
namespace {

constexpr std::array<std::string_view, 8> kFirstSegments{
    "commission", "decommission", "update", "discover", "globals", "config", "monitor", "info"};
constexpr std::string_view kProblem = "application/problem+json";
constexpr size_t kMaxProblems = 5;
constexpr std::array<std::string_view, 5> kBrowserHeaders{"Origin", "Referer", "Accept-Language",
                                                          "Sec-Fetch-Site", "Sec-Fetch-Mode"};
constexpr std::string_view kListenerHint =
    "contiv's client needs plain HTTP: set compat.listen to 127.0.0.1:9008 in the daemon's "
    "configuration, restart the daemon and give the client that address; other clients use "
    "https://";

bool is_local(const http::Peer& peer) {
  return peer.transport == http::Transport::kUnix || peer.address.starts_with("127.") ||
         peer.address.starts_with("[::1]:") || peer.address.starts_with("[::ffff:127.");
}

// Turns the password of Basic authentication into a bearer token. Other headers are unchanged.
void take_password(Request& request) {
  constexpr std::string_view kScheme = "basic ";
  http::Headers headers;
  for (const auto& [name, value] : request.headers.fields()) {
    std::string given = value;
    if (lower(name) == "authorization" && lower(given.substr(0, kScheme.size())) == kScheme) {
      const std::string pair = base64_decode(trim(given.substr(kScheme.size()))).value_or("");
      const size_t colon = pair.find(':');
      if (colon != std::string::npos) given = "Bearer " + pair.substr(colon + 1);
    }
    headers.add(name, std::move(given));
  }
  request.headers = std::move(headers);
}

// To 0.0.0.0 a browser sends no Sec-Fetch headers, and often no Origin, so other signs count too.
bool is_from_browser(const http::Headers& headers) {
  const auto is_sent = [&headers](std::string_view name) { return headers.count(name) > 0; };
  return std::ranges::any_of(kBrowserHeaders, is_sent) ||
         headers.get("User-Agent").value_or("").starts_with("Mozilla/");
}

// contiv's client calls 0.0.0.0, which leads to loopback. Any web page can do the same, so for a
// browser it stays a name that the daemon does not know.
void take_default_host(Request& request) {
  const std::string_view host = request.headers.get("Host").value_or("");
  if (host.substr(0, host.find(':')) != "0.0.0.0" || is_from_browser(request.headers)) return;
  http::Headers headers;
  for (const auto& [name, value] : request.headers.fields())
    headers.add(name, lower(name) == "host" ? "localhost" : value);
  request.headers = std::move(headers);
}

// The router decodes percent escapes, so a route must not get past this file by using them.
std::string decoded_segment(std::string_view segment) {
  if (!segment.contains('%')) return std::string(segment);
  Request request;
  request.target = "/" + std::string(segment);
  return http::parse_target(request) ? request.segments.front() : "";
}

std::string text_of(const Json& problem, int status) {
  // Only a caller who presents the token learns that it has expired.
  const bool expired = get_string(problem, "code").value_or("") == "token_expired";
  if (status == 401 && !expired)
    return "this needs the daemon's token: put it in the address, as in --url "
           "token:TOKEN@HOST:PORT";
  std::string out = get_string(problem, "detail").value_or("");
  const auto more = problem.find("problems");
  if (more != problem.end() && more->is_array() && more->size() > 1) {
    std::vector<std::string> all;
    for (const Json& p : *more) {
      if (all.size() < kMaxProblems) all.push_back(get_string(p, "message").value_or(""));
    }
    out = join(all, "; ");
    if (more->size() > kMaxProblems) out += "; and more";
  }
  const std::string hint = get_string(problem, "hint").value_or("");
  return hint.empty() ? out : out + " (" + hint + ")";
}

void make_plain(Response& response) {
  if (response.content_type != kProblem) return;
  const auto problem = parse_json(response.body, "a problem document");
  const std::string line = problem ? text_of(*problem, response.status) : response.body;
  response.content_type = "text/plain; charset=utf-8";
  response.body = one_line(line) + "\n";
}

Response handle_own_route(Request& request, const std::function<Response(Request&)>& next) {
  if (!is_local(request.peer))
    return Response::text("this route is for this machine only: use /v1 from elsewhere\n", 403);
  take_password(request);
  take_default_host(request);
  Response response = next(request);
  make_plain(response);
  return response;
}

}  // namespace

bool owns(std::string_view target) {
  if (target.empty() || target.front() != '/') return false;
  target.remove_prefix(1);
  const std::string first = decoded_segment(target.substr(0, target.find_first_of("/?")));
  return std::ranges::contains(kFirstSegments, first);
}

http::Application in_front_of(http::Application next) {
  http::Application front;
  front.handle = [handle = std::move(next.handle)](Request& request) {
    return owns(request.target) ? handle_own_route(request, handle) : handle(request);
  };
  front.format_error = [format = std::move(next.format_error)](std::string_view target,
                                                               Response& response) {
    format(target, response);
    if (owns(target)) make_plain(response);
  };
  return front;
}

http::Application with_only_own_routes(http::Application next,
                                       std::function<bool(const http::Peer&)> is_restricted) {
  next.handle = [handle = std::move(next.handle),
                 is_restricted = std::move(is_restricted)](Request& request) {
    if (!is_restricted(request.peer) || owns(request.target)) return handle(request);
    return Response::text(
        "this port serves only contiv's routes: use the Unix socket or listen.tcp for the others\n",
        404);
  };
  return next;
}

http::Application with_listener_hint(http::Application next) {
  next.format_error = [format = std::move(next.format_error)](std::string_view target,
                                                              Response& response) {
    auto problem = parse_json_object(response.body, "a problem document");
    const bool plain_on_tls =
        problem && get_string(*problem, "code").value_or("") == "tls_required";
    if (!plain_on_tls || !owns(target)) return format(target, response);
    (*problem)["hint"] = kListenerHint;
    response.body = dump_json(*problem) + "\n";
  };
  return next;
}

}  // namespace clusterctl::api::compat
