#include "controller/vars/working_names.h"

#include <array>
#include <system_error>

#include "base/yaml.h"

namespace clusterctl::controller {
namespace {

constexpr std::array kNested = {"block", "rescue", "always"};
constexpr std::array kMappings = {"vars", "ansible.builtin.set_fact"};  // their keys are names
constexpr std::array kLoopNames = {"loop_var", "index_var"};

class Collector {
 public:
  Collector(std::string role, ansible::WorkingNames& out) : role_(std::move(role)), out_(out) {}

  void keys_of(const Json& mapping) {
    if (!mapping.is_object()) return;
    for (const auto& [name, value] : mapping.items()) add(name);
  }
  void tasks(const Json& list) {
    if (!list.is_array()) return;
    for (const Json& task : list) {
      if (!task.is_object()) continue;
      for (const char* key : kNested) tasks(task.value(key, Json()));
      for (const char* key : kMappings) keys_of(task.value(key, Json()));
      add(get_string(task, "register").value_or(""));
      const Json loop = get_object(task, "loop_control").value_or(Json::object());
      for (const char* key : kLoopNames) add(get_string(loop, key).value_or(""));
    }
  }

 private:
  void add(const std::string& name) {
    if (!name.empty()) out_.emplace(name, role_);
  }

  const std::string role_;
  ansible::WorkingNames& out_;
};

}  // namespace

void add_working_names(const fs::path& role, ansible::WorkingNames& out) {
  Collector names(role.filename().string(), out);
  if (const auto vars = read_yaml(role / "vars" / "main.yml")) names.keys_of(*vars);
  std::error_code ec;
  for (const auto& file : fs::recursive_directory_iterator(role / "tasks", ec)) {
    if (file.path().extension() != ".yml") continue;
    if (const auto list = read_yaml(file.path())) names.tasks(*list);
  }
}

}  // namespace clusterctl::controller
