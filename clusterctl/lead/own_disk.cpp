#include "lead/own_disk.h"

#include <sys/statvfs.h>

#include <algorithm>
#include <format>
#include <optional>

namespace clusterctl::lead {
namespace {

// etcd allocates two files of its log in advance, with 64 MB each.
constexpr uint64_t kRoomForEtcd = uint64_t{128} << 20;
constexpr uint64_t kAmpleRoom = uint64_t{1} << 30;
constexpr uint64_t kAmpleInodes = 10000;

// A folder that does not exist yet will be on the disk of its parent.
std::optional<struct statvfs> disk_of(fs::path folder) {
  struct statvfs out{};
  for (; ::statvfs(folder.c_str(), &out) != 0; folder = folder.parent_path()) {
    if (!folder.has_relative_path()) return std::nullopt;
  }
  return out;
}

uint64_t free_bytes(const struct statvfs& disk) {
  return uint64_t{disk.f_bavail} * disk.f_frsize;
}

}  // namespace

std::string low_disk(const fs::path& folder) {
  const auto disk = disk_of(folder);
  if (!disk) return "";
  // The limit is named instead of the rest, so that the text does not change all the time.
  const uint64_t wanted = std::min(kAmpleRoom, uint64_t{disk->f_blocks} * disk->f_frsize / 10);
  if (free_bytes(*disk) < wanted) {
    return std::format("the disk of {} has less than {} MiB free", folder.string(),
                       (wanted + (1U << 20) - 1) >> 20);
  }
  if (disk->f_favail < std::min<uint64_t>(kAmpleInodes, disk->f_files / 10))
    return std::format("the disk of {} has few inodes left", folder.string());
  return "";
}

std::string disk_too_full_for_etcd(const fs::path& folder) {
  const auto disk = disk_of(folder);
  if (!disk) return "";
  if (disk->f_files > 0 && disk->f_favail == 0)
    return std::format("the disk of {} is full: it has no inodes left", folder.string());
  if (free_bytes(*disk) >= kRoomForEtcd) return "";
  return std::format("the disk of {} is full: etcd needs {} MiB free", folder.string(),
                     kRoomForEtcd >> 20);
}

Status check_room_for_etcd(const fs::path& folder) {
  std::string full = disk_too_full_for_etcd(folder);
  if (full.empty()) return {};
  return fail(Code::kUnavailable, "no_space", std::move(full), kFreeSpaceHint);
}

}  // namespace clusterctl::lead
