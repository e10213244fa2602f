// Keeps the certificate of the TLS listener valid while the daemon runs: asks its source from time
// to time and gives what is new to new connections. start() and stop() by one thread.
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
  // The certificate to use at this time; called by one thread at a time.
  using Source = std::function<Result<access::ServerIdentity>(Time now)>;

  CertificateKeeper(Source source, const Clock& clock)
      : source_(std::move(source)), clock_(clock) {}
  ~CertificateKeeper() { stop(); }

  // Before everything else: the first certificate, or why there is none. One that is not valid now
  // is shown all the same: this machine's clock may be wrong.
  Result<std::shared_ptr<const http::TlsServer>> open();
  // A thread that looks every minute, and every few seconds while something is wrong.
  void start();
  void stop();
  // One look, in the caller's thread. Not while started. What is wrong is logged, and the old
  // certificate stays; said again only when it is something else.
  void look();

  const access::ServerIdentity& current() const { return current_; }
  // Returns the trouble with the present certificate, if there is any. Any thread.
  std::optional<Error> trouble() const;
  // Returns the key of the present certificate as curl pins it. Any thread.
  std::string key_pin() const;

 private:
  void loop(const std::stop_token& stop);
  void take(access::ServerIdentity identity);
  void note(std::optional<Error> trouble);

  const Source source_;
  const Clock& clock_;
  std::shared_ptr<http::TlsServer> tls_;
  access::ServerIdentity current_;
  mutable Mutex report_mutex_;
  std::optional<Error> trouble_ GUARDED_BY(report_mutex_);
  std::string key_pin_ GUARDED_BY(report_mutex_);
  std::mutex mutex_;  // only to wait with
  std::condition_variable_any changed_;
  std::jthread thread_;
};

}  // namespace clusterctl::api
