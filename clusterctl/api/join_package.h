// Serves the Debian packages and the install script for machines that join.
// Any thread.
#pragma once

#include <functional>
#include <string>

#include "api/http_types.h"
#include "base/files.h"

namespace clusterctl::api {

struct PackageOffer {
  fs::path folder;  // holds clusterctl_<version>+<system>_<architecture>.deb
  // Returns the TLS listener's key for curl's --pinnedpubkey, or "" without such a listener.
  std::function<std::string()> key_pin;
};

// Returns the key pin for the install command, or "" if no package can be offered.
std::string install_pin(const PackageOffer& offer);
// Answers GET /v1/join/install.
Result<Response> install_script(const PackageOffer& offer, const Request& request);
// Answers GET /v1/join/package?system=deb12_amd64.
Result<Response> package_file(const PackageOffer& offer, const Request& request);

}  // namespace clusterctl::api
