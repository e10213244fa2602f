// The raw content of an inventory: its groups, hosts and variables as written.
// Internal to this room.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"
#include "base/json.h"
#include "inventory/inventory.h"

namespace clusterctl::inventory {

struct Group {
  Json vars = Json::object();       // from the inventory file
  Json file_vars = Json::object();  // from group_vars/
  std::set<std::string> hosts, children;
};
struct Host {
  Json vars = Json::object();
  Json file_vars = Json::object();  // from host_vars/
};
struct Sources {
  std::map<std::string, Group> groups;  // "all" is always there
  std::map<std::string, Host> hosts;
  // Each host's variables and connection settings as Ansible computed them, if it was run. They
  // take precedence.
  std::map<std::string, Json> effective;
  std::vector<LeftOut> left_out;
  std::vector<std::string> notes;
  std::vector<Problem> problems;

  void problem(std::string code, std::string message, std::string hint = "", std::string node = "");
};

Sources read_sources(const fs::path& path);
// Converts the output of `ansible-inventory --list --export` and `ansible-inventory --list`.
Sources sources_of_ansible(const Json& exported, const Json& listed);

// The key with which Ansible's JSON marks a string as not being a template.
inline constexpr const char* kUnsafeMark = "__ansible_unsafe";
// Unwraps the strings marked unsafe. Leaves ansible-vault values as they are and sets `encrypted`.
Json unwrap_unsafe(const Json& value, bool& encrypted);

bool is_yaml(const fs::path& path);
// Recognises entries that Ansible does not read as inventories: variables, documents, backups.
bool is_beside_inventory(const fs::path& file);

// Refuses numeric ranges in a host pattern that run backwards or give too many hosts.
Status check_ranges(const std::string& pattern);
// Expands "node[01:12].rack" to node01.rack … node12.rack. A name without a range stays as it is.
Result<std::vector<std::string>> expand_range(const std::string& pattern);

// Merges `top` into `base` shallowly, as Ansible does by default. Values of `top` win.
void overlay(Json& base, const Json& top);

}  // namespace clusterctl::inventory
