// The certificate authority that signs the certificate of the daemon's TLS listener.
// It is created at the first start and signs nothing else. Clients pin its fingerprint, so it is
// never replaced automatically. One thread at a time.
//
//   <dir>/ca.pem      its key and certificate, 0600, 10 years
//   <dir>/ca.crt      the certificate alone, for clients
//   <dir>/server.pem  key and certificate of the listener, 0600, 2 years, renewed by server()
#pragma once

#include <optional>
#include <set>
#include <string>

#include "access/certificate.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/files.h"

namespace clusterctl::access {

// The certificate chain and key of a TLS listener.
struct ServerIdentity {
  std::string chain;        // PEM: its certificate first, the authority last
  std::string key;          // PEM
  std::string fingerprint;  // the authority's fingerprint, which clients pin
  Time not_after{};
  std::set<std::string> names;
  // A problem with the validity period: "not_yet_valid", "expired", or "ends_soon" if the operator
  // must act. A wrong clock after a power cut looks like the first two, so they are not fatal: the
  // daemon serves the certificate anyway and checks again later.
  std::optional<Error> trouble = {};

  bool valid_now() const { return !trouble || trouble->reason == "ends_soon"; }
};

class Authority {
 public:
  // Creates the folder and the authority if they are missing. Fails, naming the file and the
  // remedy, if the key is damaged or readable by others. trouble() checks the validity period.
  static Result<Authority> open(const fs::path& dir, Time now);

  // Returns the SHA-256 of the certificate's DER as lower-case hexadecimal.
  const std::string& fingerprint() const { return certificate_.fingerprint; }
  const Certificate& certificate() const { return certificate_; }
  fs::path certificate_file() const { return dir_ / "ca.crt"; }
  // Returns a problem with the validity period; see ServerIdentity::trouble.
  std::optional<Error> trouble(Time now) const;

  // Returns the server certificate for these names, which need not be canonical. Reuses the stored
  // one if it has exactly these names and more than a third of its lifetime left; otherwise issues
  // and stores a new one. Renews nothing if the authority is not valid at `now`.
  Result<ServerIdentity> server(const std::set<std::string>& names, Time now) const;

 private:
  Authority(fs::path dir, std::string key, Certificate certificate)
      : dir_(std::move(dir)), key_(std::move(key)), certificate_(std::move(certificate)) {}
  static Status create(const fs::path& dir, Time now);
  Result<ServerIdentity> renew(const std::set<std::string>& names, Time now,
                               Result<std::string> key) const;
  ServerIdentity identity(const Certificate& server, std::string key, Time now) const;

  fs::path dir_;
  std::string key_;
  Certificate certificate_;
};

// Reads the operator's own certificate (with intermediates), key and optional authority. Checks
// that the key and the issuers match. The fingerprint is that of the last certificate.
Result<ServerIdentity> read_supplied_identity(const fs::path& certificate, const fs::path& key,
                                              const fs::path& ca, Time now);

}  // namespace clusterctl::access
