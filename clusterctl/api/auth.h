// Authenticates requests: finds out who the caller is, and refuses strangers.
// Write access equals root on every node, so anything not clearly allowed is refused. Immutable
// after construction; any thread.
//
// Unix socket: the kernel identifies the caller. Root, the daemon's user and the members of one
// group may do everything, and further groups have a role. The socket may be forwarded to a port,
// so a browser's Host is checked.
// TCP: the caller needs a bearer token, the daemon's own, a named one or that of a session, or
// a pass from a controller of the group.
// Host and Origin must be a name of this daemon or the address that the client connected
// to, which prevents DNS rebinding.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "access/api_token.h"
#include "api/http_types.h"
#include "api/sessions.h"
#include "base/files.h"

namespace clusterctl::api {

struct AuthOptions {
  std::string token;  // the daemon's own token, for TCP; empty: there is none
  // Allowed names and addresses, without port, besides localhost, 127.0.0.1 and [::1].
  std::vector<std::string> hosts;
  std::optional<gid_t> group;  // members of this group may use the Unix socket
  // Routes with these rights need no token. Host and Origin are checked there too.
  std::vector<Right> open_rights = {Right::kPublic};
  // Looks up a named token on each request. If it is null, no named token is accepted.
  std::function<std::optional<access::ApiToken>(const std::string& id)> find_token = nullptr;
  const Clock* clock = nullptr;        // checks expiry; required for named tokens and sessions
  const Sessions* sessions = nullptr;  // null: no session is accepted
  std::string group_secret = {};       // signs passes; empty: no pass is accepted
  std::map<gid_t, access::Role> group_roles = {};  // further groups that may use the Unix socket
};

class Auth {
 public:
  explicit Auth(AuthOptions options);

  bool needs_token(Right right) const;
  // Returns the caller's identity, or fails with kUnauthenticated or kForbidden. If `open`, a
  // caller on TCP is "anonymous", whatever token it sends.
  Result<http::Identity> check(const Request& request, bool open = false) const;
  // Returns a function with which a stream checks that the caller's token is still valid.
  http::StillAllowed still_allowed(const http::Identity& identity) const;
  // Returns the time of the clock in the options, or else the system's.
  Time now() const;

 private:
  Result<http::Identity> check_unix(const http::Peer& peer) const;
  Status check_host(const Request& request) const;
  Status check_browser(const Request& request) const;
  Result<http::Identity> check_token(const Request& request) const;
  Result<http::Identity> check_named_token(const std::string& id, std::string_view text) const;
  Result<http::Identity> check_session(std::string_view text) const;
  Result<http::Identity> check_pass(std::string_view text) const;
  bool is_valid(const http::Identity& identity) const;
  bool has_expired(const access::ApiToken& token) const;
  bool known_host(std::string_view authority, const http::Peer& peer) const;

  AuthOptions options_;
};

// Returns the user behind a caller of this or a standby's socket, or "". It may ask a name
// service, so only requests that the audit records should need it.
std::string login_of(const Request& request);

// Returns the request's bearer token, if it has exactly one. The handler of a route with
// Right::kPublic may check it by itself.
std::optional<std::string> bearer_of(const Request& request);

// Returns the token in the file, creating the file with mode 0600 if it is missing. Fails if others
// can access the file, or if neither root nor the daemon's user owns it.
Result<std::string> load_or_create_token(const fs::path& path);

}  // namespace clusterctl::api
