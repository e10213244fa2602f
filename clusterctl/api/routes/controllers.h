// The routes below /v1/controllers, and what the daemon does for them. Any thread.
#pragma once

#include <chrono>
#include <string>

#include "api/http_types.h"
#include "api/join_package.h"
#include "controller/state/caller.h"

namespace clusterctl::api {

inline constexpr std::string_view kControllersRoute = "/v1/controllers";
inline constexpr std::string_view kDisableRoute = "/v1/controllers/disable";

class Controllers {
 public:
  using Caller = controller::Caller;
  virtual ~Controllers() = default;

  virtual Json view() const = 0;
  // These three only check and order the change, which reopens the daemon's ports.
  virtual Status enable(const Json& contact, const Caller& caller) = 0;
  virtual Status step_down(const Caller& caller) = 0;
  virtual Status disable(bool force, const Caller& caller) = 0;

  virtual Result<Json> make_token(std::chrono::seconds ttl, const Caller& caller) = 0;
  virtual Status check_token(const std::string& token) = 0;
  // `from` is the caller's address, which is the default of the new controller's.
  virtual Result<Json> admit(const std::string& token, const Json& contact,
                             const controller::Trace& trace) = 0;
  virtual Status remove(const std::string& name, const Caller& caller) = 0;

  // Standbys copy these.
  virtual Json offer(bool all) const = 0;
  virtual Result<std::string> piece(const std::string& name, int64_t offset) const = 0;
  virtual std::string sealing_keys() const = 0;
};

// `controllers` must outlive the router. If it is null, the routes answer 404.
void add_controller_routes(Router& router, Controllers* controllers,
                           const PackageOffer& packages = {});

}  // namespace clusterctl::api
