#include "inventory/layout.h"

#include <algorithm>
#include <format>
#include <fstream>
#include <set>

#include "base/strings.h"

namespace clusterctl::inventory {
namespace {

constexpr size_t kMaxFolderEntries = 20000;
constexpr int kMaxVariableFolderDepth = 8;  // ends a loop of symbolic links

// Recognises entries that Ansible does not read as inventories: variables, documents, backups.
bool is_beside_inventory(const fs::path& file) {
  static const std::set<std::string> names{"group_vars", "host_vars", "vars_plugins"};
  static const std::set<std::string> endings{".pyc", ".pyo", ".swp", ".bak",  ".rpm",  ".md",
                                             ".txt", ".rst", ".cfg", ".orig", ".retry"};
  return names.contains(file.filename().string()) || endings.contains(file.extension().string());
}

// Ansible passes over these files too, but people do call a list of machines hosts.txt.
bool may_list_hosts(const fs::path& file) {
  static const std::set<std::string> others{"ansible.cfg", "readme.txt", "requirements.txt"};
  return (file.extension() == ".txt" || file.extension() == ".cfg") &&
         !others.contains(lower(file.filename().string()));
}

void add_variable_files(const fs::path& folder, int depth, std::vector<fs::path>& out,
                        Findings& findings) {
  std::error_code ec;
  for (const fs::path& entry : folder_entries(folder, findings)) {
    if (!fs::is_directory(entry, ec)) {
      if (!entry.has_extension() || has_yaml_extension(entry)) out.push_back(entry);
    } else if (!entry.has_extension() && depth < kMaxVariableFolderDepth) {
      add_variable_files(entry, depth + 1, out, findings);
    }
  }
}

}  // namespace

Layout layout_of(const fs::path& path) {
  std::error_code ec;
  if (!fs::is_directory(path, ec)) return {path, path.parent_path(), path, {path.parent_path()}};
  const fs::path inner = path / "inventory";
  if (!fs::is_directory(inner, ec)) return {path, path, path, {path}};
  return {path, path, inner, {inner, path}};
}

std::vector<fs::path> folder_entries(const fs::path& folder, Findings& findings) {
  std::vector<fs::path> out;
  std::error_code ec;
  for (fs::directory_iterator it(folder, ec), end; !ec && it != end; it.increment(ec)) {
    const std::string name = it->path().filename().string();
    if (!name.starts_with('.') && !name.ends_with('~')) out.push_back(it->path());
    if (out.size() <= kMaxFolderEntries) continue;
    findings.refuse(Fault{"too_many_files", std::format("{} has more than {} files",
                                                        shown_path(folder), kMaxFolderEntries)});
    return {};
  }
  if (ec) {
    findings.refuse(Fault{"unreadable",
                          std::format("{} cannot be read: {}", shown_path(folder), ec.message())});
  }
  std::ranges::sort(out, {}, &fs::path::native);
  return out;
}

std::vector<fs::path> inventory_entries(const fs::path& folder, std::vector<LeftOut>& left_out,
                                        Findings& findings) {
  std::vector<fs::path> out;
  for (const fs::path& entry : folder_entries(folder, findings)) {
    if (may_list_hosts(entry))
      left_out.push_back(
          {shown_path(entry), "Ansible ignores inventory files with this extension"});
    if (is_beside_inventory(entry) || is_own_inventory_script(entry)) continue;
    if (is_blank_file(entry)) {
      left_out.push_back({shown_path(entry), "it is empty"});
    } else {
      out.push_back(entry);
    }
  }
  return out;
}

std::map<std::string, std::vector<fs::path>> variable_entries(const fs::path& folder,
                                                              Findings& findings) {
  std::map<std::string, std::vector<fs::path>> out;
  std::error_code ec;
  if (!fs::is_directory(folder, ec)) return out;
  const std::vector<fs::path> entries = folder_entries(folder, findings);
  for (const fs::path& entry : entries) {
    if (!has_yaml_extension(entry)) out[entry.filename().string()].push_back(entry);
  }
  for (const char* extension : {".yml", ".yaml", ".json"}) {
    for (const fs::path& entry : entries) {
      if (entry.extension() == extension) out[entry.stem().string()].push_back(entry);
    }
  }
  return out;
}

std::vector<fs::path> variable_files(const fs::path& entry, Findings& findings) {
  std::error_code ec;
  if (!fs::is_directory(entry, ec)) return {entry};
  std::vector<fs::path> out;
  add_variable_files(entry, 0, out, findings);
  return out;
}

bool has_yaml_extension(const fs::path& file) {
  const std::string e = file.extension().string();
  return e == ".yml" || e == ".yaml" || e == ".json";
}

bool is_blank_file(const fs::path& file) {
  std::error_code ec;
  if (!fs::is_regular_file(file, ec)) return false;
  std::ifstream stream(file);
  for (std::string line; std::getline(stream, line);) {
    for (const std::string& part : split(line, '\r')) {
      const std::string words = trim(part);
      if (words.starts_with("#!") || (!words.empty() && words[0] != '#' && words[0] != ';'))
        return false;
    }
  }
  return stream.eof();
}

bool is_own_inventory_script(const fs::path& file) {
  std::error_code ec;
  const fs::file_status status = fs::status(file, ec);
  return file.filename() == "clusterctl" && fs::is_regular_file(status) &&
         (status.permissions() & fs::perms::owner_exec) != fs::perms::none;
}

}  // namespace clusterctl::inventory
