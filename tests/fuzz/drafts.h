// These checks hold for the result of reading an inventory or a list of machines.
#pragma once

#include <set>

#include "base/names.h"
#include "harness.h"
#include "inventory/inventory.h"

namespace clusterctl::fuzz {

inline const std::vector<std::string> kHostGroups{"service-master", "service-worker"};

inline void check_drafts(const Result<inventory::Inventory>& read) {
  if (!accepted(read)) return;
  for (const std::string& note : read->notes) require_line(note);
  for (const std::string& warning : read->warnings) require_line(warning);
  for (const inventory::LeftOut& part : read->left_out) require_line(part.file + part.why);
  std::set<std::string> names;
  for (const inventory::NodeDraft& node : read->nodes) {
    require(node.name.empty() || names.insert(node.name).second, "no name repeats", node.name);
    require(node.name.empty() || is_name(node.name), "a node has a valid name", node.name);
    const std::string addr = get_string(node.spec, "addr").value_or("?");
    require(addr.empty() || is_addr(addr), "a node has a valid address", addr);
  }
}

}  // namespace clusterctl::fuzz
