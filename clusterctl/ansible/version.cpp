#include "ansible/version.h"

#include <charconv>
#include <format>

#include "base/strings.h"

namespace clusterctl::ansible {
namespace {

// The first "<number>.<number>" of a text.
std::optional<Release> read_release(std::string_view text) {
  const size_t start = text.find_first_of("0123456789");
  if (start == std::string_view::npos) return std::nullopt;
  const char* end = text.data() + text.size();
  Release out;
  const auto major = std::from_chars(text.data() + start, end, out.major);
  if (major.ec != std::errc() || major.ptr == end || *major.ptr != '.') return std::nullopt;
  const auto minor = std::from_chars(major.ptr + 1, end, out.minor);
  if (minor.ec != std::errc()) return std::nullopt;
  return out;
}

}  // namespace

std::optional<std::string> release_warning(std::string_view version) {
  const auto release = read_release(version);
  if (!release || (*release >= kOldestRelease && *release <= kNewestRelease)) return std::nullopt;
  return std::format(
      "Ansible is {}, clusterctl works with ansible-core {}.{} to {}.{}: install one of "
      "these, or name another one as ansible.playbook_program",
      truncate_utf8(one_line(version), 80), kOldestRelease.major, kOldestRelease.minor,
      kNewestRelease.major, kNewestRelease.minor);
}

}  // namespace clusterctl::ansible
