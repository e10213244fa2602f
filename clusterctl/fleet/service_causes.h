// The words for ServiceStatus::cause that the daemon acts on (docs/dev/look-contract.md).
#pragma once

#include <string_view>

namespace clusterctl::fleet::cause {

inline constexpr std::string_view kStopped = "stopped";
inline constexpr std::string_view kNotMember = "not_member";
inline constexpr std::string_view kNoMajority = "no_majority";
inline constexpr std::string_view kNotReached = "not_reached";
inline constexpr std::string_view kDiskFull = "disk_full";
inline constexpr std::string_view kQuotaFull = "quota_full";
inline constexpr std::string_view kAddressUnheld = "address_unheld";
inline constexpr std::string_view kAddressShared = "address_shared";
inline constexpr std::string_view kSlow = "slow";
inline constexpr std::string_view kStorage = "storage";
inline constexpr std::string_view kStorageEmpty = "storage_empty";
inline constexpr std::string_view kStartFailed = "start_failed";
inline constexpr std::string_view kStartBlocked = "start_blocked";
inline constexpr std::string_view kDataLost = "data_lost";
inline constexpr std::string_view kDataIncomplete = "data_incomplete";
inline constexpr std::string_view kBadIdentity = "bad_identity";
inline constexpr std::string_view kLocked = "locked";
inline constexpr std::string_view kDataDisk = "data_disk";
inline constexpr std::string_view kCorrupt = "corrupt";
inline constexpr std::string_view kCorruptPeer = "corrupt_peer";
inline constexpr std::string_view kCorruptDisputed = "corrupt_disputed";

// Returns true if the service refuses all requests, because the data of its members differs.
constexpr bool is_corruption(std::string_view cause) {
  return cause == kCorrupt || cause == kCorruptPeer || cause == kCorruptDisputed;
}

// Returns true if the service itself has said why it does not start.
constexpr bool prevents_start(std::string_view cause) {
  return cause == kStartFailed || cause == kStartBlocked || cause == kDataLost ||
         cause == kBadIdentity;
}

}  // namespace clusterctl::fleet::cause
