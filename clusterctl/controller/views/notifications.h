// Supplies the notifier with fleet events and with the payloads that receivers get.
// Any thread may call it.
#pragma once

#include "controller/health/health.h"
#include "controller/state/core.h"
#include "notify/notifier.h"

namespace clusterctl::controller {

class Notifications final : public notify::Source {
 public:
  Notifications(const Core& core, const Health& health) : core_(core), health_(health) {}

  Page since(uint64_t seq, size_t limit) const override;
  std::optional<Json> describe(uint64_t seq) const override;
  std::string fleet_id() const override { return core_.fleet()->cluster.id; }

 private:
  const Core& core_;
  const Health& health_;
};

// Supplies the records of the audit, each under its own number.
class AuditSource final : public notify::Source {
 public:
  explicit AuditSource(const Core& core) : core_(core) {}

  Page since(uint64_t seq, size_t limit) const override;
  std::optional<Json> describe(uint64_t seq) const override;
  std::string fleet_id() const override { return core_.fleet()->cluster.id; }

 private:
  const Core& core_;
};

// Returns a test message in the form of an event's description.
Json describe_test(const Core& core, const std::string& caller);

}  // namespace clusterctl::controller
