// Keeps the certificate of the TLS listener up to date while the daemon runs.
// It polls its source; a new certificate applies to new connections. Call start() and stop() from
// one thread.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "access/authority.h"
#include "base/annotations.h"
#include "base/clock.h"
#include "http/tls.h"

namespace clusterctl::api {

class CertificateKeeper {
 public:
  // Returns the certificate to use at `now`. Called by one thread at a time.
  using Source = std::function<Result<access::ServerIdentity>(Time now)>;

  CertificateKeeper(Source source, const Clock& clock)
      : source_(std::move(source)), clock_(clock) {}
  ~CertificateKeeper() { stop(); }

  // Loads the first certificate; call it before anything else. A certificate that is not valid now
  // is served anyway, because this machine's clock may be wrong.
  Result<std::shared_ptr<const http::TlsServer>> open();
  // Starts a thread that refreshes every minute, or every few seconds while there is a problem.
  void start();
  void stop();
  // Polls the source once; do not call it while the thread runs. On a problem the old certificate
  // stays in use. The problem is logged once, and again only if it changes.
  void refresh();

  const access::ServerIdentity& current() const { return current_; }
  // Returns the current problem with the certificate, if any. Any thread.
  std::optional<Error> trouble() const;
  // Returns the current public key in the form of curl's --pinnedpubkey. Any thread.
  std::string key_pin() const;

 private:
  void loop(const std::stop_token& stop);
  void set_current(access::ServerIdentity identity);
  void set_trouble(std::optional<Error> trouble);

  const Source source_;
  const Clock& clock_;
  std::shared_ptr<http::TlsServer> tls_;
  access::ServerIdentity current_;
  mutable Mutex report_mutex_;
  std::optional<Error> trouble_ GUARDED_BY(report_mutex_);
  std::string key_pin_ GUARDED_BY(report_mutex_);
  std::mutex mutex_;  // only used to wait on changed_
  std::condition_variable_any changed_;
  std::jthread thread_;
};

}  // namespace clusterctl::api
