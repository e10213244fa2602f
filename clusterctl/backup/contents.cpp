#include "backup/contents.h"

#include <algorithm>
#include <format>

#include "backup/backup.h"
#include "backup/destination.h"
#include "base/controls.h"
#include "base/json_fields.h"
#include "base/strings.h"
#include "base/yaml.h"

namespace clusterctl::backup {

std::vector<NamedFile> named_files(const Json& config) {
  std::vector<std::string> settings{"ssh.private_key", "auth.token_file", "tls.certificate",
                                    "tls.key", "tls.ca"};
  const size_t receivers = config.value("notifications", Json()).size();
  for (size_t i = 0; i < receivers; ++i) {
    for (const char* key : {"secret_file", "url_file", "password_file", "ca_file"})
      settings.push_back(std::format("notifications.{}.{}", i, key));
  }
  std::vector<NamedFile> out;
  for (const std::string& setting : settings) {
    const Json::json_pointer pointer("/" + join(split(setting, '.'), "/"));
    if (!config.contains(pointer) || !config.at(pointer).is_string()) continue;
    const fs::path path = config.at(pointer).get<std::string>();
    if (!path.empty()) out.push_back({setting, pointer, path});
  }
  return out;
}

Result<Json> parse_config(std::string_view text, const fs::path& file) {
  auto config = parse_yaml(text, file.string());
  if (!config || config->is_object()) return config;
  if (config->is_null()) return Json::object();
  return fail(Code::kInvalid, "bad_config", file.string() + " must hold keys and values");
}

bool is_member_name(const std::string& name) {
  const auto parts = split(name, '/');
  const auto is_plain = [](const std::string& part) { return !part.empty() && part[0] != '.'; };
  if (has_control_character(name) || !std::all_of(parts.begin(), parts.end(), is_plain))
    return false;
  if (parts.size() < 2) return name == kConfigMember;
  if (parts[0] == "keys") return parts.size() == 2;
  if (parts[0] == kSiteMember) return true;
  if (parts[0] != "state") return false;
  if (parts[1] == kStoreFile) return parts.size() == 2;
  if (parts[1] == "runs")
    return parts.size() == 4 && std::count(kRunFiles.begin(), kRunFiles.end(), parts[3]) > 0;
  return std::count(kStateEntries.begin(), kStateEntries.end(), parts[1]) > 0;
}

Json cluster_archives_json(const std::vector<ClusterArchive>& archives) {
  return encode_view(archives);
}

void convert(JsonFields& f, ClusterArchive& archive) {
  f.required("file", archive.file).must_be(is_plain_file_name(archive.file), "a plain file name");
  f.required("sha256", archive.sha256);
  f.required("modified", archive.modified);
  f.required("services", archive.services);
}

fs::path path_below(const fs::path& folder, const fs::path& path) {
  const fs::path rest = path.lexically_normal().lexically_relative(folder.lexically_normal());
  return rest.empty() || rest == "." || *rest.begin() == ".." ? fs::path() : rest;
}

}  // namespace clusterctl::backup
