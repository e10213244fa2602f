#include "controller/vars/own_files.h"

#include <algorithm>
#include <array>
#include <format>
#include <system_error>

#include "base/strings.h"

namespace clusterctl::controller {
namespace {

// These variables name files or folders of the control host. They are guarded even if the catalog
// does not mark them, because an operator's copy of it may be older than the mark.
constexpr std::array kHostFiles{
    "docker_packages_dir",     "docker_repository_key_file",
    "dtr_certificate_file",    "dtr_key_file",
    "image_archives",          "registry_ca_file",
    "ucp_admin_password_file", "ucp_license_file",
    "volplugin_archive",       "etcd_archive",
};

// A path through these directories can reach any file on the machine.
constexpr std::array<std::string_view, 2> kIndirectPaths{"/dev", "/proc"};

// This placeholder in etcd_archive and volplugin_archive can expand to any text.
constexpr std::string_view kVersion = "{version}";

bool is_within(std::string_view path, std::string_view place) {
  return path.starts_with(place) && (path.size() == place.size() || path[place.size()] == '/');
}

std::string without_links(const fs::path& path) {
  std::error_code ec;
  const fs::path real = fs::weakly_canonical(path, ec);
  return (ec ? path.lexically_normal() : real).string();
}

bool leads_to(const std::string& text, const std::vector<std::string>& places) {
  const size_t open = text.find(kVersion);
  // Runs work in "/", and Ansible shortens "a/../b" before it looks for a file.
  const fs::path path = fs::path("/") / text.substr(0, open);
  const std::string plain = path.lexically_normal().string();
  const auto is_indirect = [&](std::string_view place) { return is_within(plain, place); };
  if (std::any_of(kIndirectPaths.begin(), kIndirectPaths.end(), is_indirect)) return true;
  for (const std::string& real : {without_links(path), without_links(plain)}) {
    if ((real + "/").contains("/.ssh/")) return true;
    const bool own = std::any_of(places.begin(), places.end(), [&](const std::string& place) {
      return is_within(real, place) || (open != std::string::npos && place.starts_with(real));
    });
    if (own) return true;
  }
  return false;
}

}  // namespace

void guard_own_files(const std::vector<fs::path>& places, VariableTypes& types,
                     std::vector<std::string> marked) {
  std::vector<std::string> real;
  for (const fs::path& place : places) {
    if (!place.empty()) real.push_back(without_links(place));
  }
  marked.insert(marked.end(), kHostFiles.begin(), kHostFiles.end());
  for (const std::string& name : marked) {
    const auto known = types.find(name);
    if (known == types.end()) continue;
    for (VariableType& type : known->second) type.not_in = real;
  }
}

Status check_not_own(std::string_view what, std::string_view name, const Json& value,
                     const std::vector<std::string>& places) {
  if (places.empty()) return {};
  if (value.is_array()) {
    for (const Json& item : value) {
      if (auto ok = check_not_own(what, name, item, places); !ok) return ok;
    }
  }
  if (!value.is_string()) return {};
  const auto& text = value.get_ref<const std::string&>();
  // Nodes download a URL themselves.
  const bool url = text.starts_with("http://") || text.starts_with("https://");
  if (text.empty() || (url && name == "volplugin_archive")) return {};
  const std::string shown = truncate_utf8(one_line(text), 200);
  if (text.starts_with('~') || text.contains('$')) {
    return fail(Code::kInvalid, "bad_value",
                std::format("{}: {} is \"{}\", which is not an absolute path", what, name, shown),
                "give a path that begins with /, without ~ and $");
  }
  // Ansible also looks for a relative path from the playbooks, which may lie beside the state.
  const bool climbs = !text.starts_with('/') && contains(split(text, '/'), "..");
  if (!climbs && !leads_to(text, places)) return {};
  return fail(Code::kInvalid, "bad_value",
              std::format("{}: {} leads to files of the controller itself: {}", what, name, shown),
              "name another file, for example one of your own in /etc/clusterctl");
}

}  // namespace clusterctl::controller
