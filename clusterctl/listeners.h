// The ways into the daemon: listeners, their certificate, and who may use them. Built and stopped
// by the daemon's main thread.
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
#include "daemon_config.h"
#include "http/engine.h"
#include "http/router.h"

namespace clusterctl {

class Listeners {
 public:
  Listeners(const DaemonConfig& config, const Clock& clock) : config_(config), clock_(clock) {}

  // Of the operator's certificate and key what can be known without changing anything.
  static Status check(const DaemonConfig& config, Time now);
  // Makes or reads authority, certificate and token. Before anything else starts.
  Status prepare();
  // Gives the trouble with the certificate of the API, for GET /v1/status. Any thread.
  std::vector<Problem> problems() const;
  // Of the authority above the listener's certificate: the operator's, or our own.
  const std::string& fingerprint() const { return fingerprint_; }
  // Returns the key of the TLS listener as curl pins it, or "" without such a listener. Any thread.
  std::string key_pin() const { return keeper_ ? keeper_->key_pin() : ""; }
  // Opens the sockets and says on standard output which. Router, controller and meters must outlive
  // stop(); the meters learn of the connections.
  Status open(const http::Router& router, const controller::Controller& controller,
              api::Meters& meters);
  void stop();

 private:
  Result<access::ServerIdentity> certificate(Time now) const;
  std::set<std::string> names() const;
  api::AuthOptions auth_options(const controller::Controller& controller) const;
  Status listen_tcp();

  const DaemonConfig& config_;
  const Clock& clock_;
  std::unique_ptr<access::Authority> authority_;
  std::string fingerprint_;
  std::string token_;
  std::string unix_group_;
  std::string announcement_;  // of the TCP listener
  std::unique_ptr<api::CertificateKeeper> keeper_;
  std::shared_ptr<const http::TlsServer> tls_;
  std::unique_ptr<api::Auth> auth_;
  std::unique_ptr<api::Service> service_;
  std::unique_ptr<http::Engine> engine_;
};

}  // namespace clusterctl
