#include "access/socket_access.h"

#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pwd.h>
#include <sys/xattr.h>

#include <array>
#include <cstdint>
#include <format>

#include "base/numbers.h"
#include "base/strings.h"

namespace clusterctl::access {
namespace {

constexpr uint32_t kNoId = UINT32_MAX;

void append_little_endian(std::string& out, uint32_t value, int bytes) {
  for (int i = 0; i < bytes; ++i) out += static_cast<char>(value >> (8 * i) & 0xff);
}

}  // namespace

Status admit_groups(const fs::path& socket, const std::set<gid_t>& groups) {
  if (groups.empty()) return {};
  std::string list;
  append_little_endian(list, POSIX_ACL_XATTR_VERSION, 4);
  const auto add = [&list](uint32_t tag, uint32_t permissions, uint32_t id) {
    append_little_endian(list, tag, 2);
    append_little_endian(list, permissions, 2);
    append_little_endian(list, id, 4);
  };
  // The kernel wants the entries in this order.
  add(ACL_USER_OBJ, ACL_READ | ACL_WRITE, kNoId);
  add(ACL_GROUP_OBJ, ACL_READ | ACL_WRITE, kNoId);
  for (const gid_t group : groups) add(ACL_GROUP, ACL_READ | ACL_WRITE, group);
  add(ACL_MASK, ACL_READ | ACL_WRITE, kNoId);
  add(ACL_OTHER, 0, kNoId);
  if (::setxattr(socket.c_str(), "system.posix_acl_access", list.data(), list.size(), 0) == 0)
    return {};
  Error error = errno_error("let the groups of listen.unix_roles use", socket);
  error.hint = "put listen.unix on a file system with access control lists, such as /run";
  return fail(std::move(error));
}

std::string login_of(pid_t pid, uid_t uid) {
  const auto text = read_file(std::format("/proc/{}/loginuid", pid), 64);
  const int64_t login = parse_whole_number(trim(text.value_or(""))).value_or(kNoId);
  if (login >= 0 && login < kNoId) uid = static_cast<uid_t>(login);
  std::array<char, 16384> buffer;
  passwd entry{};
  passwd* found = nullptr;
  if (::getpwuid_r(uid, &entry, buffer.data(), buffer.size(), &found) == 0 && found)
    return one_line(found->pw_name);
  return std::format("uid:{}", uid);
}

}  // namespace clusterctl::access
