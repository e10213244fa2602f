#include "look/program.h"

#include <algorithm>
#include <set>
#include <system_error>

#include "base/json.h"
#include "base/strings.h"

namespace clusterctl::look {
namespace {

constexpr size_t kMaxSourceBytes = 1 << 20;
constexpr std::string_view kLookSuffix = "_look";

std::vector<std::string> imports_in(const std::string& source) {
  constexpr std::string_view kLetters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.";
  std::vector<std::string> out;
  for (const std::string& raw : split(source, '\n', true)) {
    const std::string line = trim(raw);
    for (const std::string_view start :
         {"from ansible.module_utils.", "from ansible.module_utils import "}) {
      if (!line.starts_with(start)) continue;
      const std::string rest = line.substr(start.size());
      out.push_back(rest.substr(0, rest.find_first_not_of(kLetters)));
    }
  }
  return out;
}

std::vector<fs::path> entries_of(const fs::path& folder) {
  std::error_code ignored;
  std::vector<fs::path> out(fs::directory_iterator(folder, ignored), fs::directory_iterator());
  std::ranges::sort(out);
  return out;
}

// Each file gets the name by which it is imported.
void add_python_files(const fs::path& folder, const std::string& package,
                      std::map<std::string, fs::path>& out) {
  for (const fs::path& file : entries_of(folder)) {
    const std::string name = package + file.stem().string();
    if (file.extension() == ".py") out.emplace(name, file);
    if (!file.has_extension()) add_python_files(file, name + ".", out);
  }
}

std::map<std::string, fs::path> python_files(const fs::path& playbooks) {
  std::vector<fs::path> folders{playbooks / "look", playbooks / "plugins/module_utils"};
  for (const fs::path& role : entries_of(playbooks.parent_path() / "roles"))
    folders.push_back(role / "module_utils");
  std::map<std::string, fs::path> out;
  for (const fs::path& folder : folders) add_python_files(folder, "", out);
  return out;
}

}  // namespace

Result<Program> Program::read(const fs::path& playbooks) {
  const auto main = read_file(playbooks / "look/main.py", kMaxSourceBytes);
  if (!main) return fail(main.error());
  Program out;
  out.main_ = dump_json(*main);
  out.always_ = imports_in(*main);
  const auto paths = python_files(playbooks);
  std::vector<std::string> pending = out.always_;
  for (const auto& [name, path] : paths) {
    const bool own = path.parent_path() == playbooks / "look" && name != "main";
    if (own) out.always_.push_back(name);
    if (own || name.ends_with(kLookSuffix)) pending.push_back(name);
  }
  while (!pending.empty()) {
    const auto path = paths.find(pending.back());
    pending.pop_back();
    if (path == paths.end() || out.files_.contains(path->first)) continue;
    const auto source = read_file(path->second, kMaxSourceBytes);
    if (!source) return fail(source.error());
    const File& file = out.files_[path->first] = {dump_json(*source), imports_in(*source)};
    pending.insert(pending.end(), file.imports.begin(), file.imports.end());
  }
  return out;
}

std::string Program::opening(const std::vector<std::string>& services) const {
  std::vector<std::string> pending = always_, entries;
  for (const std::string& service : services) pending.push_back(service + std::string(kLookSuffix));
  std::set<std::string> sent;
  while (!pending.empty()) {
    const auto file = files_.find(pending.back());
    pending.pop_back();
    if (file == files_.end() || !sent.insert(file->first).second) continue;
    entries.push_back(dump_json(file->first) + ":" + file->second.text);
    pending.insert(pending.end(), file->second.imports.begin(), file->second.imports.end());
  }
  return main_ + "\n{" + join(entries, ",") + "}\n";
}

}  // namespace clusterctl::look
