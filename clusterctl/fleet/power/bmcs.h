// These are the records of BMCs and of the machines that their scans have found.
// "BMC" includes UCS Manager. A record never holds the password. Pure; any thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fleet/snapshot.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::fleet {

// These settings decide where the password goes, and how well it is protected on its way.
struct BmcConnection {
  std::string url;          // ucsm://, redfish:// or ipmi://, then HOST[:PORT]
  std::string fingerprint;  // the certificate's SHA-256 in lower case, or empty
  std::string ca;           // PEM text, or empty
  bool old_tls = false;
  int cipher_suite = 0;  // Only IPMI has one.
  bool operator==(const BmcConnection&) const = default;
};

struct ScanFailure {
  std::string code, message, hint;
  Time time{};
};

struct Bmc {
  std::string name, user;
  BmcConnection connection;
  Time created{};
  // It changes with each setting, so that a scan with earlier settings can be recognised.
  int64_t edition = 0;
  std::optional<Time> scanned;         // the last scan that succeeded
  std::optional<ScanFailure> failure;  // It is set if the last scan has failed.
};

struct Machine {
  std::string serial, uuid;  // as the BMC spells them
  std::vector<std::string> macs;
  ScannedMachine found;
};
using Machines = std::vector<Machine>;

struct Bmcs {
  std::map<std::string, Bmc> all;                                   // by name
  std::map<std::string, std::shared_ptr<const Machines>> machines;  // by the name of their BMC
};
const Bmcs& bmcs_of(const Snapshot& snapshot);
// Returns no machines for a BMC that is unknown or was never scanned.
const Machines& machines_of(const Snapshot& snapshot, const std::string& bmc);

// Fails with kNotFound "no_such_bmc".
Result<const Bmc*> find_bmc(const Snapshot& snapshot, std::string_view name);

// Returns the name of the secret that holds the password. No variable can refer to it.
inline std::string password_secret(const std::string& bmc) {
  return "bmc." + bmc;
}

void convert(JsonFields& f, Bmc& bmc);
void convert(JsonFields& f, Machine& machine);
// Returns the BMC as the API shows it.
Json bmc_view(const Snapshot& snapshot, const Bmc& bmc);

Json to_json(const Machine& machine);
// Reads the list of machines that a scan has reported. It cuts each text to one short line and
// keeps only the gravest faults, since a BMC may say anything. `seen` is for entries without a
// time.
Machines read_machines(const Json& list, const std::string& bmc, Time seen);

}  // namespace clusterctl::fleet
