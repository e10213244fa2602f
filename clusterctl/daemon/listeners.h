// Sets up the daemon's sockets, their TLS certificate and authentication.
// The daemon's main thread creates and stops it.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "access/authority.h"
#include "api/auth.h"
#include "api/certificate_keeper.h"
#include "api/meters.h"
#include "api/service.h"
#include "base/clock.h"
#include "controller/controller.h"
#include "daemon/config.h"
#include "http/engine.h"
#include "http/router.h"
#include "lead/group.h"

namespace clusterctl::daemon {

bool is_any_address(const std::string& host);
// Returns a name under which the TCP listener is reached and which its certificate covers.
std::string public_host(const DaemonConfig& config);
// Returns the group that may use the Unix socket, or "".
std::string socket_group(const DaemonConfig& config);
// Returns the roles of the groups of listen.unix_roles that exist.
std::map<gid_t, access::Role> socket_roles(const DaemonConfig& config);
// Makes the engine listen on the Unix socket, for all groups that may use it.
Status open_socket(http::Engine& engine, const DaemonConfig& config, bool in_group);

class Listeners {
 public:
  // `group` is null for a single controller.
  Listeners(const DaemonConfig& config, const Clock& clock, lead::Group* group)
      : config_(config),
        clock_(clock),
        group_(group),
        fence_(group ? group->lease().fence() : store::Fence()) {}

  // Checks the operator's certificate and key without changing anything.
  static Status check(const DaemonConfig& config, Time now);
  // Creates or loads the CA, the certificate and the token. Call it before the other members.
  Status prepare();
  // Returns the problems with the API's certificate, for GET /v1/status. Any thread.
  std::vector<Problem> problems() const;
  // Returns the fingerprint of the listener's CA, which is the operator's or the daemon's own.
  const std::string& fingerprint() const { return fingerprint_; }
  // Returns the TLS listener's key for curl's --pinnedpubkey, or "" without TLS. Any thread.
  std::string key_pin() const { return keeper_ ? keeper_->key_pin() : ""; }
  // Returns the address of the TCP listener for a browser, or "". Any thread, once it is open.
  const std::string& url() const { return url_; }
  int port() const { return port_; }
  const std::shared_ptr<api::Sessions>& sessions() const { return sessions_; }
  // Opens the sockets, prints their addresses to standard output and sets `meters.engine`. All
  // three arguments must stay alive until stop() returns.
  Status open(const http::Router& router, controller::Controller& controller, api::Meters& meters);
  void stop();

 private:
  Result<access::ServerIdentity> certificate(Time now) const;
  std::set<std::string> names() const;
  api::AuthOptions auth_options(const controller::Controller& controller) const;
  bool has_tcp() const { return !config_.tcp_host.empty() || !config_.compat_host.empty(); }
  http::Response answer(http::Request& request) const;
  http::Application application();
  http::EngineOptions engine_options() const;
  Status listen_tcp();
  Status listen_compat();

  const DaemonConfig& config_;
  const Clock& clock_;
  const lead::Group* const group_;
  const store::Fence fence_;
  std::unique_ptr<access::Authority> authority_;
  std::string fingerprint_;
  std::string token_;
  std::string url_;
  int port_ = 0;  // the bound port of listen.tcp
  const std::shared_ptr<api::Sessions> sessions_ = std::make_shared<api::Sessions>();
  std::string announcement_;  // the lines about the TCP listeners
  int compat_port_ = 0;       // the bound port of compat.listen; it is set before the engine starts
  std::unique_ptr<api::CertificateKeeper> keeper_;
  std::shared_ptr<const http::TlsServer> tls_;
  std::unique_ptr<api::Auth> auth_;
  std::unique_ptr<api::Service> service_;
  std::unique_ptr<http::Engine> engine_;
};

}  // namespace clusterctl::daemon
