// The input is an inventory in INI, YAML or JSON, followed by files of variables. Ansible parses
// INI, so only the checks that come before it are tried here.
#include <array>

#include "drafts.h"
#include "inventory/ansible_inventory.h"
#include "inventory/reading.h"

namespace clusterctl::fuzz {
namespace {

constexpr std::array kVariableFiles{"group_vars/all.yml", "group_vars/service-worker.yml",
                                    "host_vars/n1.yml"};

Result<inventory::RoleVariables::Table> role_variables() {
  return inventory::RoleVariables::Table{{"docker_version", {"str", false, true}},
                                         {"ucp_password", {"str", true}},
                                         {"use_proxy", {"bool"}},
                                         {"mtu", {"int"}}};
}

void survey(const fs::path& hosts, std::string_view ansible_output) {
  const inventory::Layout layout = inventory::layout_of(hosts);
  inventory::Findings findings;
  const auto found = inventory::survey_files(layout, inventory::SyntaxJudge::kOwnReader, findings);
  for (const inventory::SurveyedFile& file : found.files) {
    found.is_likely_read(file);
    require_line(file.note);
    if (file.mistake) require_line(file.mistake->message + file.mistake->hint);
  }
  if (ansible_output.empty()) return;
  require_clear(
      inventory::explain_ansible_failure(std::string(ansible_output), layout, layout.root, found));
}

}  // namespace

void fuzz_one(std::string_view input) {
  const fs::path& folder = empty_folder();
  std::string_view ansible_output;
  for (const auto& [name, content] : files_of(input)) {
    if (name.empty()) write_file(folder / "hosts", content);
    if (std::ranges::count(kVariableFiles, name) > 0) write_file(folder / name, content);
    if (name == "output") ansible_output = content;
  }
  survey(folder / "hosts", ansible_output);
  check_drafts(inventory::read_inventory(
      folder / "hosts",
      {kHostGroups, {{"web", "service-worker"}}, inventory::ReaderChoice::kOwn, role_variables}));
}

}  // namespace clusterctl::fuzz
