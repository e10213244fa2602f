// The raw content of an inventory: its groups, hosts and variables as written.
// Internal to this room.
#pragma once

#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/json.h"
#include "inventory/findings.h"
#include "inventory/inventory.h"
#include "inventory/layout.h"

namespace clusterctl::inventory {

inline constexpr const char* kGroupPriority = "ansible_group_priority";

struct Group {
  Json vars;                      // from the inventory files
  std::array<Json, 2> file_vars;  // from group_vars/ in each of the layout's variable roots
  int64_t priority = 1;
  std::vector<std::string> hosts, children;  // in the order of the files; names may repeat
};
struct Host {
  Json vars;
  Json file_vars;  // from host_vars/
};
struct Sources {
  Sources();
  Group& group(const std::string& name);  // adds it if it is new

  std::map<std::string, Group> groups;  // "all" and "ungrouped" are always there
  std::vector<std::string> group_order;
  std::map<std::string, Host> hosts;
  std::vector<LeftOut> left_out;
  std::string for_ansible;      // why the own reader could not finish, or ""
  bool has_only_texts = false;  // a file is INI, where "false" is a text

  // Each host's variables as Ansible computed them, if it was run. They take precedence.
  std::map<std::string, Json> effective;
  std::set<std::string> encrypted_names;  // of the variables in encrypted files
};

// Reads the forms that need no Ansible: YAML and JSON with plain groups and numeric ranges.
Sources read_sources(const Layout& layout, Findings& findings);

// Adds what `ansible-inventory --list` has printed, with or without --export.
void add_listing(const Json& listing, Sources& sources);

// Reads group_vars/ and host_vars/ for the groups and hosts that `sources` has.
void read_variable_folders(const Layout& layout, Sources& sources, Findings& findings);
// Adds notes about the files in these folders that Ansible does not read.
void note_unread_variables(const Layout& layout, const Sources& sources, Findings& findings);

// Merges `top` into `base` shallowly, as Ansible does by default. Values of `top` win.
void overlay(Json& base, const Json& top);

}  // namespace clusterctl::inventory
