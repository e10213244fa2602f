#include "store/sealing_place.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <cstdlib>
#include <format>

namespace clusterctl::store {
namespace {

bool lies_in(const fs::path& folder, const fs::path& top) {
  std::error_code ec;
  const std::string real = (fs::weakly_canonical(folder, ec) / "").string();
  return !ec && real.starts_with((fs::weakly_canonical(top, ec) / "").string()) && !ec;
}

bool is_in_memory(const fs::path& folder) {
  struct statfs info{};
  if (::statfs(folder.c_str(), &info) != 0) return false;
  return info.f_type == TMPFS_MAGIC || info.f_type == RAMFS_MAGIC ||
         info.f_type == PROC_SUPER_MAGIC;
}

bool is_mounted_alone(const fs::path& file) {
  struct statx info{};
  return ::statx(AT_FDCWD, file.c_str(), 0, 0, &info) == 0 &&
         (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

}  // namespace

fs::path sealing_file_beside(const fs::path& config_file) {
  const std::string name = config_file.stem().string();
  return config_file.parent_path() / (name == "clusterctl" ? "sealing.key" : name + ".sealing.key");
}

SealingPlace find_sealing_place(const fs::path& config_file, const fs::path& state_dir) {
  std::error_code ec;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment.
  if (const char* folder = std::getenv("CREDENTIALS_DIRECTORY"); folder && *folder != '\0') {
    const fs::path file = fs::path(folder) / kSealingCredential;
    if (fs::exists(file, ec)) return {file, "the key is a systemd credential", true};
  }
  if (config_file.empty() || !fs::is_regular_file(config_file, ec))
    return {{}, "the daemon has no configuration file, beside which the key would be"};
  const fs::path file = sealing_file_beside(fs::absolute(config_file, ec));
  const fs::path folder = file.parent_path();
  if (lies_in(folder, state_dir))
    return {file, "the configuration is inside the state directory", false, true};
  // A key that does not last as long as the store would take all secrets with it.
  if (is_in_memory(folder) && !is_in_memory(state_dir))
    return {file, std::format("{} does not survive a reboot", folder.string())};
  if (is_mounted_alone(config_file))
    return {file, std::format("only the configuration is mounted, not {}", folder.string())};
  return {file};
}

}  // namespace clusterctl::store
