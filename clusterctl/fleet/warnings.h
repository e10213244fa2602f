// Keeps the warnings of a node, which last until the door that found them reports again.
// Pure; any thread.
#pragma once

#include <string_view>

#include "base/json.h"
#include "fleet/node.h"

namespace clusterctl::fleet {

// The service works, but an update would change its files or restart it.
inline constexpr std::string_view kDriftedWarning = "drifted";
// The service works, but runs another version than the wanted one.
inline constexpr std::string_view kOtherVersionWarning = "other_version";
// Less space is free than the service should have.
inline constexpr std::string_view kDiskSpaceWarning = "disk_space";
// The repositories have security updates that `node patch` would install.
inline constexpr std::string_view kSecurityUpdatesWarning = "security_updates";
// The repositories have security updates for the packages of services.
inline constexpr std::string_view kServiceUpdatesWarning = "service_updates";
// Installed updates take effect only after a reboot.
inline constexpr std::string_view kRebootDueWarning = "reboot_due";
// The package manager refuses one of its sources, and uses the others.
inline constexpr std::string_view kSourceRefusedWarning = "source_refused";
// The machine has booted an older kernel than the one that is installed.
inline constexpr std::string_view kKernelNotRunningWarning = "kernel_not_running";
// /boot has room for at most one more kernel.
inline constexpr std::string_view kBootNearlyFullWarning = "boot_nearly_full";
// unattended-upgrades would reboot the machine without a drain.
inline constexpr std::string_view kUnattendedRebootsWarning = "unattended_reboots";
// The controller has no key of the service's authority, so an update renews no certificate.
inline constexpr std::string_view kAuthorityLostWarning = "authority_lost";
// A rotation of the service's authority has begun and not ended.
inline constexpr std::string_view kAuthorityUnfinishedWarning = "authority_unfinished";

// Replaces the earlier warnings of this service and door. Returns true if the node has changed.
// A dismissed warning stays so for as long as it is reported with the same words.
bool record_warnings(Node& node, const WarningReport& report);
// Returns true if the node had a warning.
bool clear_warnings(Node& node);

}  // namespace clusterctl::fleet
