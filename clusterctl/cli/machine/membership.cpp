#include "cli/machine/membership.h"

#include <unistd.h>

#include <cerrno>
#include <format>

#include "base/json_fields.h"

namespace clusterctl::cli {
namespace {

fs::path membership_file(const fs::path& root) {
  return root / "etc/clusterctl/joined.json";
}

}  // namespace

static void convert(JsonFields& f, Membership& m) {
  f.required("server", m.server).not_empty();
  f.required("id", m.id).not_empty();
  f.required("user", m.user).not_empty();
  f.required("ca", m.ca);
  f.required("cluster", m.cluster);
  f.required("cluster_name", m.cluster_name);
  f.required("node", m.node);
  f.required("secret", m.secret);
  f.required("public_key", m.public_key);
  f.required("made_user", m.made_user);
  f.required("attempt", m.attempt);
  f.unless_empty("controllers", m.controllers);
}

Result<std::optional<Membership>> read_membership(const fs::path& root) {
  const fs::path file = membership_file(root);
  const auto text = read_file(file, 64 << 10);
  if (!text && text.error().code == Code::kNotFound) return std::nullopt;
  if (!text) return fail(text.error());
  const auto membership = parse_record(*text).and_then(decode_record<Membership>);
  if (membership) return *membership;
  return fail(Code::kInternal, "damaged",
              std::format("{} is damaged: {}", file.string(), membership.error().message),
              "remove it, then join again");
}

Status write_membership(const fs::path& root, const Membership& m) {
  const fs::path file = membership_file(root);
  if (auto made = make_dirs(file.parent_path(), 0755); !made) return made;
  return write_file_atomic(file, dump_json(encode_record(m), 2) + "\n", 0600);
}

Status forget_membership(const fs::path& root) {
  const fs::path file = membership_file(root);
  if (::unlink(file.c_str()) != 0 && errno != ENOENT) return fail(errno_error("remove", file));
  std::error_code ec;
  fs::remove(file.parent_path(), ec);  // only when nothing else is in it
  return {};
}

Error still_member(const Membership& m) {
  return {
      Code::kConflict,
      "member",
      std::format("this machine is node {} of cluster {} at {}", m.node, m.cluster_name, m.server),
      "run clusterctl cluster leave first",
      {}};
}

}  // namespace clusterctl::cli
