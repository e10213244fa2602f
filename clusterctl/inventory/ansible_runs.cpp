#include "inventory/ansible_runs.h"

#include <unistd.h>

#include <algorithm>
#include <format>
#include <map>

#include "base/strings.h"
#include "inventory/layout.h"

namespace clusterctl::inventory {

extern const std::string_view kValuesPlugin;  // the text of clusterctl_values.py

namespace {

constexpr const char* kValuesPluginName = "clusterctl_values";
constexpr size_t kMaxAnsibleMessage = 400;

// Ansible's default ignore list without .ini, which versions before 2.19 silently skip in a
// directory.
constexpr std::string_view kNoInventories =
    ".pyc,.pyo,.swp,.bak,~,.rpm,.md,.txt,.rst,.orig,.cfg,.retry";

std::map<std::string, std::string> ansible_environment() {
  std::map<std::string, std::string> out{
      {"LC_ALL", "C.UTF-8"},  // Ansible does not start in another or a missing locale.
      // An unreadable source must fail rather than count as an empty inventory.
      {"ANSIBLE_INVENTORY_UNPARSED_FAILED", "true"},
      {"ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED", "true"},
      {"ANSIBLE_INVENTORY_EXPORT", "false"},
      {"ANSIBLE_FORCE_COLOR", "false"},
      {"ANSIBLE_NOCOLOR", "true"}};
  for (char** e = environ; e && *e; ++e) {
    const std::string_view entry(*e);
    const size_t equals = entry.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string name(entry.substr(0, equals));
    if (name == "PATH" || name == "HOME" || name == "TMPDIR" || name.starts_with("ANSIBLE_"))
      out.try_emplace(name, entry.substr(equals + 1));
  }
  out.try_emplace("ANSIBLE_INVENTORY_IGNORE", kNoInventories);
  out.try_emplace("ANSIBLE_TRANSFORM_INVALID_GROUP_CHARS", "ignore");
  return out;
}

}  // namespace

Result<fs::path> AnsibleRuns::temporary_folder() {
  if (!scratch_) {
    auto made = Scratch::create();
    if (!made) return fail(made.error());
    scratch_ = std::move(*made);
  }
  return scratch_->folder();
}

// Without a playbook folder, Ansible would read variables in the working directory.
ProcessSpec AnsibleRuns::spec_for(const std::string& inventory,
                                  const fs::path& playbook_folder) const {
  const fs::path& folder = playbook_folder.empty() ? scratch_->folder() : playbook_folder;
  ProcessSpec spec;
  spec.argv = {"ansible-inventory", "-i", inventory, "--list", "--playbook-dir", folder.string()};
  spec.env = ansible_environment();
  spec.env["ANSIBLE_LOCAL_TEMP"] = (scratch_->folder() / "ansible").string();
  return spec;
}

Result<std::vector<ChildResult>> AnsibleRuns::run(std::vector<ProcessSpec> specs,
                                                  const std::string& request) {
  const ChildLimits limits;
  auto results = scratch_->run(std::move(specs), request, limits);
  if (!results && results.error().reason == "no_such_program") {
    return fail(Code::kRefused, kAnsibleFailed,
                std::format("{} needs ansible-inventory, which is not installed", shown_),
                "install the package ansible-core");
  }
  if (!results) return results;
  for (const ChildResult& result : *results) {
    if (result.end == ChildResult::End::kSucceeded || result.end == ChildResult::End::kFailed)
      continue;
    const std::string limit = result.end == ChildResult::End::kOutOfTime
                                  ? std::format("{} minutes", limits.time / std::chrono::minutes{1})
                                  : std::format("{} MiB of memory", limits.memory_mib);
    return fail(Code::kRefused, kAnsibleFailed,
                std::format("ansible-inventory needs more than {} for {}", limit, shown_),
                "look for a huge range, or for a plugin or script that does not end");
  }
  return results;
}

Result<std::vector<ChildResult>> AnsibleRuns::list(const fs::path& inventory,
                                                   const fs::path& playbook_folder) {
  if (auto folder = temporary_folder(); !folder) return fail(folder.error());
  ProcessSpec listed = spec_for(inventory.string(), playbook_folder);
  listed.argv.insert(listed.argv.end(), {"--output", Scratch::kAnswerFile});
  if (is_own_inventory_script(inventory / "clusterctl")) {
    std::string& ignored = listed.env["ANSIBLE_INVENTORY_IGNORE_REGEX"];
    ignored += ignored.empty() ? "^clusterctl$" : ",^clusterctl$";
  }
  ProcessSpec exported = listed;
  exported.argv.emplace_back("--export");
  return run({std::move(exported), std::move(listed)}, "");
}

Result<Json> AnsibleRuns::ask(const Json& request) {
  const auto folder = temporary_folder();
  if (!folder) return fail(folder.error());
  const fs::path plugin = *folder / "plugins" / std::format("{}.py", kValuesPluginName);
  if (auto made = make_dirs(plugin.parent_path()); !made) return fail(made.error());
  if (auto made = write_file_atomic(plugin, kValuesPlugin); !made) return fail(made.error());
  ProcessSpec spec = spec_for("clusterctl,", "");  // The comma tells Ansible that it is no file.
  spec.env["ANSIBLE_INVENTORY_PLUGINS"] = plugin.parent_path().string();
  spec.env["ANSIBLE_INVENTORY_ENABLED"] = kValuesPluginName;
  spec.env["CLUSTERCTL_REQUEST"] = Scratch::kRequestFile;
  spec.env["CLUSTERCTL_ANSWER"] = Scratch::kAnswerFile;
  const auto results = run({std::move(spec)}, dump_json(request));
  if (!results) return fail(results.error());
  auto answers = parse_json(results->front().answer, "the answer");
  if (answers && answers->is_array() && answers->size() == request["questions"].size())
    return answers;
  return fail(Code::kRefused, kAnsibleFailed,
              std::format("ansible-inventory has failed on the values of {}: {}", shown_,
                          ansible_error(results->front().output)));
}

std::string ansible_message(const std::string& output, std::string_view marker) {
  const size_t at = output.find(marker);
  if (at == std::string::npos) return "";
  const size_t begin = at + marker.size();
  size_t end = output.size();
  for (const char* next : {"\n\n", "\n[WARNING]", "\n[ERROR]", "\n[DEPRECATION", "\nERROR!"})
    end = std::min(end, output.find(next, begin));
  // Ansible wraps its warnings, also after a hyphen.
  std::string out;
  for (const std::string& line : split(output.substr(begin, end - begin), '\n', true))
    out += trim(line) + (line.ends_with('-') ? "" : " ");
  return truncate_utf8(trim(one_line(out)), kMaxAnsibleMessage);
}

std::string ansible_error(const std::string& output) {
  for (const char* marker : {"ERROR! ", "[ERROR]: ", "ERROR: "}) {
    if (std::string message = ansible_message(output, marker); !message.empty()) return message;
  }
  const std::vector<std::string> lines = split(output, '\n', true);
  return lines.empty() ? "it gave no reason"
                       : truncate_utf8(one_line(lines.back()), kMaxAnsibleMessage);
}

}  // namespace clusterctl::inventory
