// Serves the routes below /v1/controllers for a single controller, a leader or a standby.
// Any thread. It lives no longer than the listeners that call it.
#pragma once

#include "api/routes/controllers.h"
#include "controller/controller.h"
#include "daemon/setup.h"
#include "lead/group.h"
#include "lead/orders.h"
#include "store/sealing_keys.h"

namespace clusterctl::daemon {

// The daemon's place among the controllers. Both outlive the leader or standby that is given them.
struct GroupContext {
  lead::Orders& orders;
  lead::Group* group = nullptr;  // null for a single controller
};

class ControllersHandler final : public api::Controllers {
 public:
  // `controller` and `keys` are null on a standby.
  ControllersHandler(const DaemonSetup& setup, GroupContext group_context,
                     controller::Controller* controller, const store::SealingKeys* keys)
      : setup_(setup),
        orders_(group_context.orders),
        group_(group_context.group),
        controller_(controller),
        keys_(keys) {}

  Json view() const override;
  Status enable(const Json& contact, const Caller& caller) override;
  Status step_down(const Caller& caller) override;
  Status disable(bool force, const Caller& caller) override;
  Result<Json> make_token(std::chrono::seconds ttl, const Caller& caller) override;
  Status check_token(const std::string& token) override;
  Result<Json> admit(const std::string& token, const Json& contact,
                     const controller::Trace& trace) override;
  Status remove(const std::string& name, const Caller& caller) override;
  Json offer(bool all) const override;
  Result<std::string> piece(const std::string& name, int64_t offset) const override;
  // These are the keys in use. A wrong file on the leader must not replace those of the standbys.
  std::string sealing_keys() const override { return keys_->text(); }

  // Adds an event about the group. A standby cannot, and does nothing.
  void note(const Caller& caller, const std::string& message) const;

 private:
  Status check_group() const;

  const DaemonSetup& setup_;
  lead::Orders& orders_;
  lead::Group* const group_;
  controller::Controller* const controller_;
  const store::SealingKeys* const keys_;
};

// Waits until all controllers hold this sealing key, so that any of them can open the store.
Status await_key_on_standbys(lead::Group& group, const std::string& key_id);

}  // namespace clusterctl::daemon
