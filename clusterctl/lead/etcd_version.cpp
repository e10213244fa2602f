#include "lead/etcd_version.h"

#include <array>
#include <format>
#include <vector>

#include "base/process.h"
#include "base/strings.h"
#include "base/versions.h"
#include "lead/member.h"

namespace clusterctl::lead {
namespace {

constexpr const char* kOldestEtcdFile = "etcd.oldest";

// Each minor version needs at least this release on all members before its first start.
struct EtcdFloor {
  int minor;
  std::string_view release;
};
constexpr std::array kEtcdFloors{EtcdFloor{6, "3.5.26"}, EtcdFloor{7, "3.6.11"}};

}  // namespace

std::string installed_etcd_version() {
  const auto program = find_etcd();
  if (!program) return "";
  ProcessSpec spec;
  spec.argv = {program->string(), "--version"};
  const auto out = run_process(std::move(spec), std::chrono::seconds(10));
  constexpr std::string_view kPrefix = "etcd Version: ";
  for (const std::string& line : split(out ? out->text : "", '\n')) {
    if (line.starts_with(kPrefix)) return trim(line.substr(kPrefix.size()));
  }
  return "";
}

Status check_etcd_version(std::string_view version, std::string_view oldest) {
  const std::vector<int> own = version_numbers(version), group = version_numbers(oldest);
  if (own.size() < 2 || group.size() < 2) return {};
  const auto refusal = [&](std::string hint) {
    return fail(Code::kConflict, "controllers_differ",
                std::format("etcd {} cannot run in a group that has etcd {}",
                            truncate_utf8(one_line(version), 40), oldest),
                std::move(hint));
  };
  if (own[0] != group[0] || own[1] < group[1] || own[1] > group[1] + 1) {
    return refusal(std::format("install etcd {0}.{1} or {0}.{2} on this controller", group[0],
                               group[1], group[1] + 1));
  }
  for (const EtcdFloor& floor : kEtcdFloors) {
    if (own[1] == floor.minor && is_older(oldest, floor.release))
      return refusal(std::format("first run etcd {} on all controllers", floor.release));
  }
  return {};
}

std::string any_source_variable(std::string_view version) {
  // etcd 3.6 has renamed the setting, and 3.7 no longer knows the old name.
  const bool renamed = version_numbers(version) >= std::vector{3, 6};
  return std::format("ETCD_{}PEER_SKIP_CLIENT_SAN_VERIFICATION=true",
                     renamed ? "" : "EXPERIMENTAL_");
}

void remember_oldest_etcd(const fs::path& group_folder, const std::string& oldest) {
  const fs::path file = group_folder / kOldestEtcdFile;
  if (!oldest.empty() && read_file(file, 64).value_or("") != oldest)
    (void)write_file_atomic(file, oldest, 0600);  // The next round tries again.
}

Status check_installed_etcd(const fs::path& group_folder) {
  const std::string oldest = read_file(group_folder / kOldestEtcdFile, 64).value_or("");
  return oldest.empty() ? Status() : check_etcd_version(installed_etcd_version(), oldest);
}

}  // namespace clusterctl::lead
