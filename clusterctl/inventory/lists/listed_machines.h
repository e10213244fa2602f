// Collects the machines of a list, checks what all formats have in common, and makes the drafts.
// Internal to this room.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "inventory/inventory.h"

namespace clusterctl::inventory {

struct ListedMachine {
  std::string place;        // "line 3" or "host 2"
  std::string name;         // identifies the node; without it, the address does
  std::string name_if_new;  // is used only if no node has the address
  std::string group;        // or role, as the list spells it
  Json spec = Json::object();
  Json identity = Json::object();  // "serial", "uuid" and "macs"
  // The fields of `spec` that rest on a guess, such as "ssh.user". A node in service keeps its own.
  std::set<std::string> guessed;
  bool has_several_addresses = false;
};

class ListedMachines {
 public:
  // The arguments must outlive it.
  ListedMachines(const std::string& file, const std::vector<std::string>& host_groups,
                 const std::map<std::string, std::string>& group_map)
      : file_(file), host_groups_(host_groups), group_map_(group_map) {}

  const std::string& file() const { return file_; }
  void add(ListedMachine machine);
  // `place` is empty for a problem of the whole file.
  void problem(const std::string& place, const std::string& message, std::string hint = "");
  // Returns true if so many problems are known that reading on is pointless.
  bool has_given_up() const;
  void note(std::string text) { out_.notes.push_back(std::move(text)); }
  void warn(std::string text) { out_.warnings.push_back(std::move(text)); }
  bool has_problems() const { return !problems_.empty(); }
  bool has_machines() const { return !out_.nodes.empty(); }
  // Records a row that does not count, so that its node is not pruned.
  void skip(const ListedMachine& machine);
  // Returns true if -g names this group or role, or an item of this list.
  bool is_mapped(const std::string& group) const { return !mapped_group(group).empty(); }
  // Returns true if it leads to a host group without the help of -g all=….
  bool names_host_group(const std::string& group) const { return !own_group(group).empty(); }
  // Names a part that may describe machines but is not read. Nothing is pruned then.
  void leave_out(std::string part, std::string why) {
    out_.left_out.push_back({std::move(part), std::move(why)});
  }

  Result<Inventory> finish();

 private:
  std::string mapped_group(const std::string& group) const;
  std::string own_group(const std::string& group) const;
  std::string host_group_of(const std::string& group);
  void note_unknown_groups();
  void check_once(const ListedMachine& machine, const std::string& what, const std::string& value);

  const std::string& file_;
  const std::vector<std::string>& host_groups_;
  const std::map<std::string, std::string>& group_map_;
  Inventory out_;
  std::vector<Problem> problems_;
  std::map<std::string, std::string> places_;  // where each name, address and MAC was first seen
  std::vector<std::string> unknown_groups_, without_address_;
  size_t registry_nodes_ = 0;
};

// Returns the text in quotes, on one line and of limited length.
std::string quoted_value(std::string_view text);
// Returns "a, b, c and 4 more".
std::string first_few(const std::vector<std::string>& items, size_t most = 5);

}  // namespace clusterctl::inventory
