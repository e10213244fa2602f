// Conversion between the operator's Ansible inventory and node drafts, in both directions.
// It runs in the client, checks everything before anything is sent, and reports all problems
// together. It reads files and keeps no state; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/files.h"
#include "base/json.h"

namespace clusterctl::inventory {

struct NodeDraft {
  std::string name;
  Json spec = Json::object();  // only what the inventory says, in the shape of a node's `spec`
};

// A file of an inventory folder that was skipped, although it may list hosts.
struct LeftOut {
  std::string file, why;
  bool for_ansible = false;  // Ansible may be able to read it
};

struct Inventory {
  std::vector<NodeDraft> nodes;  // sorted by name
  Json globals = Json::object();
  std::vector<std::string> notes;  // one-line remarks on skipped or surprising input
  // If any file was skipped, a node that is missing from `nodes` may still be desired.
  std::vector<LeftOut> left_out;
};

// `path` is a YAML file or a folder of them; `group_vars` and `host_vars` beside the file, or in
// the folder, are read as Ansible would. `host_groups` tells which groups are host groups;
// variables of other groups go to their hosts. Variables of `all` become globals, connection
// settings (ansible_host, ansible_port, ansible_user, clusterctl_ssh_host_key, clusterctl_ssh_jump)
// go to `spec`. Plain scalars are those of Ansible (base/yaml_scalars.h).
Result<Inventory> read_inventory(const fs::path& path, const std::vector<std::string>& host_groups);

// Works like read_inventory() for an inventory of any format, from the output of `ansible-inventory
// --list --export` and `ansible-inventory --list`. `shown` names it in messages.
Result<Inventory> inventory_of_ansible(const std::string& exported, const std::string& listed,
                                       const std::string& shown,
                                       const std::vector<std::string>& host_groups);

// Returns the files of an inventory folder that are left out here and by Ansible as well.
std::vector<LeftOut> ignored_files(const fs::path& path);

// Recognises this program's own inventory script (inventory/clusterctl in the repository). It lists
// the current fleet, so it cannot be a source of the desired one.
bool is_own_inventory_script(const fs::path& file);

// Converts nodes (as the REST API shows them) and globals to an inventory that read_inventory()
// understands. Strings that look like templates are marked unsafe, as in Ansible's JSON.
Json to_ansible_inventory(const Json& nodes, const Json& globals);

// Returns YAML that 1.1 and 1.2 parsers read alike. Keys are sorted, ambiguous strings are quoted,
// and strings marked unsafe get the tag !unsafe.
std::string to_yaml(const Json& value);

}  // namespace clusterctl::inventory
