#include "api/certificate_keeper.h"

#include "base/log.h"
#include "base/time.h"

namespace clusterctl::api {
namespace {

constexpr std::chrono::seconds kRefreshInterval{60};
constexpr std::chrono::seconds kRetryInterval{5};  // after a problem, such as a wrong clock

}  // namespace

Result<std::shared_ptr<const http::TlsServer>> CertificateKeeper::open() {
  auto identity = source_(clock_.now());
  if (!identity) return fail(identity.error());
  auto tls = http::TlsServer::make(identity->chain, identity->key);
  if (!tls) return fail(tls.error());
  tls_ = std::move(*tls);
  set_trouble(identity->trouble);
  set_current(std::move(*identity));
  return std::shared_ptr<const http::TlsServer>(tls_);
}

void CertificateKeeper::refresh() {
  auto identity = source_(clock_.now());
  if (!identity) return set_trouble(identity.error());
  std::optional<Error> trouble = identity->trouble;
  // A certificate that is not valid now does not replace the one that clients know.
  if (identity->chain != current_.chain && identity->valid_now()) {
    if (auto done = tls_->replace(identity->chain, identity->key)) {
      log::info("new connections get the certificate that is valid until {}",
                format_time(identity->not_after));
      set_current(std::move(*identity));
    } else {
      trouble = done.error();
    }
  }
  set_trouble(std::move(trouble));
}

void CertificateKeeper::set_current(access::ServerIdentity identity) {
  const auto chain = access::read_certificates(identity.chain);
  current_ = std::move(identity);
  const MutexLock lock(report_mutex_);
  key_pin_ = chain ? chain->front().key_pin : "";
}

std::string CertificateKeeper::key_pin() const {
  const MutexLock lock(report_mutex_);
  return key_pin_;
}

void CertificateKeeper::set_trouble(std::optional<Error> trouble) {
  const MutexLock lock(report_mutex_);
  const std::string before = trouble_ ? trouble_->line() : "", now = trouble ? trouble->line() : "";
  if (before != now && trouble) log::warn("the certificate of the API: {}", now);
  if (before != now && !trouble) log::info("the certificate of the API is valid again");
  trouble_ = std::move(trouble);
}

std::optional<Error> CertificateKeeper::trouble() const {
  const MutexLock lock(report_mutex_);
  return trouble_;
}

void CertificateKeeper::start() {
  if (!tls_) return;
  thread_ = std::jthread([this](const std::stop_token& stop) { loop(stop); });
}

void CertificateKeeper::stop() {
  if (!thread_.joinable()) return;
  thread_.request_stop();
  thread_.join();
}

void CertificateKeeper::loop(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    const auto known = trouble();
    const bool ends_soon = known && known->reason == "ends_soon";
    changed_.wait_for(lock, stop, known && !ends_soon ? kRetryInterval : kRefreshInterval,
                      [] { return false; });
    if (!stop.stop_requested()) refresh();
  }
}

}  // namespace clusterctl::api
