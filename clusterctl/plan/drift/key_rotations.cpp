#include "plan/drift/key_rotations.h"

#include <algorithm>
#include <array>

#include "fleet/conditions.h"

namespace clusterctl::plan {
namespace {

// A machine that waits to be accepted holds the controller's key already.
bool holds_controller_key(const catalog::Catalog&, const fleet::Node& node) {
  return node.spec.acceptance != fleet::Acceptance::kRejected;
}

bool holds_member_certificate(const catalog::Catalog& catalog, const fleet::Node& node) {
  return node.status.applied &&
         std::ranges::any_of(node.status.applied->services, [&](const std::string& name) {
           const catalog::Service* service = catalog.service(name);
           return service && service->schedules;
         });
}

bool holds_locked_data(const catalog::Catalog& catalog, const fleet::Node& node) {
  return holds_member_certificate(catalog, node) && role_of(catalog, node) == fleet::Role::kManager;
}

constexpr std::array kKeyRotations{
    KeyRotation{kind_name::kRotateSshKey, "ssh-key", fleet::condition::kOldSshKey,
                "it may still accept the controller's old SSH key", holds_controller_key},
    KeyRotation{kind_name::kRotateSwarmCa, "swarm-ca", fleet::condition::kOldSwarmCa,
                "it may still have a certificate of the swarm's old CA", holds_member_certificate},
    KeyRotation{kind_name::kRotateUnlockKey, "unlock-key", fleet::condition::kOldUnlockKey,
                "it may still be locked with the old unlock key", holds_locked_data},
};

}  // namespace

std::span<const KeyRotation> key_rotations() {
  return kKeyRotations;
}

const KeyRotation* key_rotation_of(std::string_view kind) {
  const auto it = std::ranges::find(kKeyRotations, kind, &KeyRotation::kind);
  return it == kKeyRotations.end() ? nullptr : &*it;
}

std::string unlock_key_variable(const catalog::Catalog& catalog) {
  for (const catalog::Service& service : catalog.services()) {
    if (service.schedules) return service.name + "_unlock_key";
  }
  return "";
}

}  // namespace clusterctl::plan
