#include "api/auth.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <format>

#include "access/pass.h"
#include "access/socket_access.h"
#include "api/page.h"
#include "base/ids.h"
#include "base/strings.h"
#include "base/time.h"

namespace clusterctl::api {
namespace {

constexpr size_t kMinToken = 16;

// Compares digests in constant time, so timing reveals neither the secret nor its length.
bool same_secret(std::string_view a, std::string_view b) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> x, y;
  SHA256(reinterpret_cast<const unsigned char*>(a.data()), a.size(), x.data());
  SHA256(reinterpret_cast<const unsigned char*>(b.data()), b.size(), y.data());
  return CRYPTO_memcmp(x.data(), y.data(), x.size()) == 0;
}

// Returns the host part of "host:port" or "[v6]:port".
std::string_view host_of(std::string_view authority) {
  if (!authority.empty() && authority.front() == '[') {
    const size_t end = authority.find(']');
    return end == std::string_view::npos ? std::string_view() : authority.substr(0, end + 1);
  }
  return authority.substr(0, authority.find(':'));
}

// Scripts may send any Host to the socket, so it is checked only for what a page cannot avoid when
// DNS rebinding leads it to a forwarded port. The browser adds Accept-Language and the port. It
// omits Sec-Fetch-Mode for a foreign name on plain HTTP, and the page cannot set that header.
bool may_be_rebound_page(const Request& request) {
  const std::string_view authority = request.headers.get("Host").value_or("");
  const bool has_port = authority.substr(host_of(authority).size()).starts_with(':');
  return has_port && request.headers.count("Accept-Language") > 0 &&
         request.headers.count("Sec-Fetch-Mode") == 0;
}

// A load balancer may send its probe without Host, which a browser never does.
bool is_plain_probe(const Request& request) {
  return request.headers.count("Host") == 0 &&
         (request.target == "/healthz" || request.target == "/readyz");
}

// The browser says that the page and the request have one origin, so Host was changed on the way.
std::unexpected<Error> host_changed_by_proxy(std::string_view origin, std::string_view host) {
  return fail(Code::kForbidden, "cross_site",
              std::format("the page is at {}, but a proxy has changed Host to \"{}\"",
                          truncate_utf8(one_line(origin), 80), truncate_utf8(one_line(host), 80)),
              "pass Host on with its port; in nginx: proxy_set_header Host $http_host");
}

std::unexpected<Error> wrong_token() {
  return fail(Code::kUnauthenticated, "wrong_token", "the token is wrong or was revoked",
              "use the daemon's token file, or a token that clusterctl cluster token ls lists");
}

}  // namespace

Auth::Auth(AuthOptions options) : options_(std::move(options)) {
  for (std::string& host : options_.hosts) {
    if (host.contains(':') && host.front() != '[') host = "[" + host + "]";
    host = lower(host);
  }
  for (const char* name : {"localhost", "127.0.0.1", "[::1]"}) options_.hosts.emplace_back(name);
}

bool Auth::needs_token(Right right) const {
  return std::ranges::count(options_.open_rights, right) == 0;
}

Result<http::Identity> Auth::check(const Request& request, bool open) const {
  if (auto browser = check_browser(request); !browser) return fail(browser.error());
  const bool on_socket = request.peer.transport == http::Transport::kUnix;
  if (on_socket ? may_be_rebound_page(request) : !is_plain_probe(request)) {
    if (auto host = check_host(request); !host) return fail(host.error());
  }
  if (on_socket) return check_unix(request.peer);
  if (open) return http::Identity{"anonymous"};
  return check_token(request);
}

Result<http::Identity> Auth::check_unix(const http::Peer& peer) const {
  const auto is_in = [&peer](gid_t group) {
    return peer.gid == group || std::ranges::count(peer.groups, group) > 0;
  };
  http::Identity out{std::format("uid:{}", peer.uid)};
  const bool has_all =
      peer.uid == 0 || peer.uid == geteuid() || (options_.group && is_in(*options_.group));
  for (const auto& [group, role] : options_.group_roles) {
    if (!has_all && is_in(group)) out.grant.roles.add(role);
  }
  if (peer.uid == static_cast<uid_t>(-1) || (!has_all && out.grant.roles.empty())) {
    return fail(Code::kForbidden, "not_allowed",
                std::format("user {} may not use this daemon", static_cast<int64_t>(peer.uid)),
                "run as root or as a member of the socket's group");
  }
  return out;
}

Status Auth::check_host(const Request& request) const {
  const auto host = request.headers.get("Host");
  if (host && known_host(*host, request.peer)) return {};
  return fail(Code::kForbidden, "unknown_host",
              std::format("\"{}\" is not a name of this daemon",
                          truncate_utf8(one_line(host.value_or("")), 80)),
              "list the name under auth.hosts in the daemon's configuration");
}

// A browser says where a request comes from; only pages of this daemon may call it. Links
// from anywhere may lead to the page, and the page of a former leader may look for the new one.
Status Auth::check_browser(const Request& request) const {
  if (request.headers.get("Sec-Fetch-Mode") == "navigate" && asks_for_page(request)) return {};
  if (!options_.group_secret.empty() && probes_for_leader(request)) return {};
  const auto origin = request.headers.get("Origin");
  const auto site = request.headers.get("Sec-Fetch-Site");
  // The page's scripts load even if a proxy changes Host, so that they can show the refusal.
  if (site == "same-origin" && asks_for_page(request)) return {};
  bool ours = !site || *site == "same-origin" || *site == "none";
  if (origin) {
    const size_t scheme = origin->find("://");
    const std::string_view host = request.headers.get("Host").value_or("");
    const bool has_host =
        scheme != std::string_view::npos && lower(origin->substr(scheme + 3)) == lower(host);
    if (!has_host && site == "same-origin") return host_changed_by_proxy(*origin, host);
    ours =
        ours && request.headers.count("Origin") == 1 && has_host && known_host(host, request.peer);
  }
  if (ours) return {};
  return fail(Code::kForbidden, "cross_site", "requests from pages of other sites are refused");
}

std::string login_of(const Request& request) {
  const http::Peer& peer = request.peer;
  if (peer.transport != http::Transport::kUnix) return request.identity.login;
  return access::login_of(peer.pid, peer.uid);
}

std::optional<std::string> bearer_of(const Request& request) {
  const auto header = request.headers.get("Authorization");
  constexpr std::string_view kScheme = "bearer ";
  const bool bearer = header && request.headers.count("Authorization") == 1 &&
                      lower(header->substr(0, kScheme.size())) == kScheme;
  if (!bearer) return std::nullopt;
  return trim(header->substr(kScheme.size()));
}

Result<http::Identity> Auth::check_token(const Request& request) const {
  const auto bearer = bearer_of(request);
  if (!bearer) {
    return fail(Code::kUnauthenticated, "no_token", "this needs a bearer token",
                "send Authorization: Bearer with the content of the daemon's token file");
  }
  const std::string& given = *bearer;
  if (const auto id = access::api_token_id(given)) return check_named_token(*id, given);
  if (given.starts_with(Sessions::kTokenPrefix)) return check_session(given);
  if (given.starts_with(access::kPassPrefix)) return check_pass(given);
  if (options_.token.empty() || !same_secret(given, options_.token)) return wrong_token();
  return http::Identity{"token"};
}

Result<http::Identity> Auth::check_session(std::string_view text) const {
  if (options_.sessions) {
    auto identity = options_.sessions->find(Sessions::id_of(text), options_.clock->now());
    if (identity && identity->named_token) {
      // A session that came from another leader does not know the scope of its token.
      const auto token = options_.find_token(identity->token);
      if (token) identity->grant = token->grant;
    }
    if (identity && is_valid(*identity)) return *identity;
  }
  return fail(Code::kUnauthenticated, "session_ended", "the session has ended",
              "run clusterctl ui again");
}

Time Auth::now() const {
  return options_.clock ? options_.clock->now() : SystemClock().now();
}

// Like the socket, a pass is checked only when a request begins, so a stream outlasts it.
Result<http::Identity> Auth::check_pass(std::string_view text) const {
  const auto pass = access::read_pass(text, options_.group_secret, now());
  if (!pass) return fail(pass.error());
  switch (pass->kind) {
    case access::Pass::Kind::kSocket:
      return http::Identity{.name = pass->who, .grant = {pass->roles}, .login = pass->login};
    case access::Pass::Kind::kController:
      return http::Identity{.name = "controller:" + pass->who, .standby = true};
    case access::Pass::Kind::kSession:
      break;
  }
  return wrong_token();
}

bool Auth::is_valid(const http::Identity& identity) const {
  if (!identity.session.empty() &&
      !options_.sessions->find(identity.session, options_.clock->now()))
    return false;
  if (!identity.named_token) return true;
  const auto token = options_.find_token(identity.token);
  return token && !token->held && !has_expired(*token);
}

http::StillAllowed Auth::still_allowed(const http::Identity& identity) const {
  if (!identity.named_token && identity.session.empty()) return {};  // nothing else ever ends
  return [this, identity] { return is_valid(identity); };
}

bool Auth::has_expired(const access::ApiToken& token) const {
  return token.expires && options_.clock->now() >= *token.expires;
}

Result<http::Identity> Auth::check_named_token(const std::string& id, std::string_view text) const {
  const auto token = options_.find_token ? options_.find_token(id) : std::nullopt;
  if (!token || !access::token_matches(*token, text)) return wrong_token();
  if (has_expired(*token)) {
    return fail(
        Code::kUnauthenticated, "token_expired",
        std::format("the token {} has expired on {}", token->name, format_time(*token->expires)),
        "make a new one: clusterctl cluster token create");
  }
  if (token->held) {
    return fail(
        Code::kUnauthenticated, "token_held",
        std::format("the token {} is held, because the controller was restored", token->name),
        "root confirms it there: clusterctl cluster token confirm " + token->name);
  }
  http::Identity out{"token:" + token->name, true, id, token->read_only, token->expires};
  out.grant = token->grant;
  return out;
}

bool Auth::known_host(std::string_view authority, const http::Peer& peer) const {
  const std::string host = lower(host_of(authority));
  if (!peer.local.empty() && host == peer.local) return true;
  return std::ranges::contains(options_.hosts, host);
}

Result<std::string> load_or_create_token(const fs::path& path) {
  struct stat info{};
  if (lstat(path.c_str(), &info) != 0) {
    if (errno != ENOENT) return fail(errno_error("cannot access the token file", path));
    std::string token = random_hex(32);
    if (auto made = create_file(path, token + "\n", 0600); !made) return fail(made.error());
    return token;
  }
  const bool owned = info.st_uid == geteuid() || info.st_uid == 0;
  if (!S_ISREG(info.st_mode) || (info.st_mode & 077) != 0 || !owned) {
    return fail(Code::kInternal, "unsafe_token_file",
                std::format("the token file {} can be read or changed by others", path.string()),
                "chmod 600 and chown it to the daemon's user, or remove it to get a new token");
  }
  auto content = read_file(path, 4096);
  if (!content) return fail(content.error());
  std::string token = trim(*content);
  const bool usable =
      token.size() >= kMinToken &&
      std::all_of(token.begin(), token.end(), [](unsigned char c) { return c > 0x20 && c < 0x7f; });
  if (!usable) {
    return fail(Code::kInternal, "bad_token_file",
                std::format("the token file {} has no token of at least {} printable characters",
                            path.string(), kMinToken),
                "remove it to get a new token");
  }
  return token;
}

}  // namespace clusterctl::api
