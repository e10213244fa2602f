// Installs the etcd program, which each controller of a group needs.
// An etcd that the machine already has is left as it is. Single-threaded.
#pragma once

#include <functional>
#include <string>

#include "base/error.h"

namespace clusterctl::cli {

// Installs Debian's etcd-server unless etcd is there. The package's own etcd.service neither starts
// nor stays enabled. `tell` receives each step before it begins.
Status install_etcd(const std::function<void(const std::string&)>& tell);

}  // namespace clusterctl::cli
