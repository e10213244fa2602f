#include "fleet/failure_domain.h"

#include <algorithm>
#include <span>

#include "base/strings.h"
#include "fleet/identity/identity.h"

namespace clusterctl::fleet {
namespace {

// Hypervisors put these words into the vendor or the model. The chassis of a guest says nothing
// about its host, and clones may share its serial.
constexpr std::string_view kGuestWords[] = {"amazon ec2",     "bhyve",     "bochs", "digitalocean",
                                            "google compute", "hvm domu",  "kvm",   "nutanix ahv",
                                            "openstack",      "parallels", "qemu",  "virtual",
                                            "vmware",         "vserver"};

// Firmware has more placeholders for a chassis than identity.h knows for a system.
constexpr std::string_view kTemplateWords[] = {"asset", "chassis s", "default",  "filled",
                                               "o.e.m", "serial",    "specified"};
constexpr std::string_view kCountingSerials[] = {"0123456789abcdef", "01234567890123456789"};

bool has_any_word(const std::string& text, std::span<const std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view word) { return text.contains(word); });
}

bool names_a_chassis(const std::string& serial) {
  const std::string usable = usable_serial(serial);
  if (usable.empty() || has_any_word(usable, kTemplateWords)) return false;
  return std::ranges::none_of(kCountingSerials, [&](std::string_view counting) {
    return counting.starts_with(usable) || counting.substr(1).starts_with(usable);
  });
}

bool is_guest(const Hardware& hardware) {
  return has_any_word(lower(hardware.vendor + " " + hardware.model), kGuestWords);
}

std::optional<FailureDomain> chassis_domain(const NodeStatus& status) {
  const auto domain = [](std::string_view source, const auto& seen) {
    const std::string serial(trim(seen.chassis));
    return FailureDomain{serial, source, serial, is_placeholder(seen.slot) ? "" : seen.slot};
  };
  if (status.machine && names_a_chassis(status.machine->chassis))
    return domain("scan", *status.machine);
  if (status.hardware && names_a_chassis(status.hardware->chassis) && !is_guest(*status.hardware))
    return domain("dmi", *status.hardware);
  return std::nullopt;
}

}  // namespace

std::string FailureDomain::key() const {
  return lower(name);
}

std::optional<FailureDomain> failure_domain(const Node& node) {
  auto chassis = chassis_domain(node.status);
  const auto label = node.spec.labels.find(kFailureDomainLabel);
  if (label == node.spec.labels.end()) return chassis;
  const std::string name(trim(label->second));
  // A template of an inventory writes "None" for a missing value.
  if (name.empty() || is_placeholder(name)) return chassis;
  FailureDomain out = chassis.value_or(FailureDomain{});
  out.name = name;
  out.source = "label";
  return out;
}

std::string domain_key(const Node& node) {
  const auto domain = failure_domain(node);
  return domain ? domain->key() : "";
}

Json to_json(const FailureDomain& domain) {
  return {{"name", domain.name},
          {"source", domain.source},
          {"chassis", domain.chassis},
          {"slot", domain.slot}};
}

}  // namespace clusterctl::fleet
