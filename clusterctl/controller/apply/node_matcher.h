// Finds the node that an entry of a document or an import stands for, or names a new one.
// All lookups use indexes. A matcher serves one request in one thread; the fleet must outlive it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/json.h"
#include "fleet/snapshot.h"

namespace clusterctl::controller {

// One element of "nodes" in a request; openapi.json describes it as NodeEntry.
struct NodeEntry {
  std::string name;
  Json spec;
  fleet::Identity identity;
  std::string new_name, new_prefix;  // for a new node without `name`
  Json new_spec;                     // defaults for a new node
  bool keep_vars = false, keep_labels = false;
  std::vector<std::string> guessed;  // fields of `spec`, such as "ssh.user"

  // Returns the name, or else what a message can call the entry.
  std::string label() const;
};
Result<NodeEntry> read_node_entry(const Json& item);

class NodeMatcher {
 public:
  explicit NodeMatcher(const fleet::Snapshot& fleet);

  // Announces all entries before the first is matched. They must stay in place until the last is.
  void expect(const std::vector<NodeEntry>& entries);
  // Sets the entry's name to that of its node, and completes the spec of a new one.
  Status match(NodeEntry& entry);
  // An inventory names its administrator's login, which lacks the controller's key. So a matched
  // node keeps the account that `discover` or a join has made, and gets a warning.
  void keep_management_user(NodeEntry& entry);
  // Takes the guessed fields out of the entry of a node in service, and warns where they differ.
  void drop_guesses(NodeEntry& entry);
  // Returns the node that a name, a short name or the beginning of an id stands for, or null.
  const fleet::Node* by_reference(const std::string& text) const;
  const fleet::Node* by_name(const std::string& name) const;

  std::vector<Problem> take_warnings() { return std::move(warnings_); }

 private:
  Result<const fleet::Node*> by_spelling(const std::string& given) const;
  Result<const fleet::Node*> by_identity(const NodeEntry& entry, const fleet::Node* named);
  Result<const fleet::Node*> by_address(NodeEntry& entry) const;
  Status check_listed_once(const NodeEntry& entry);
  Status name_new_node(NodeEntry& entry);

  const fleet::Snapshot& fleet_;
  std::map<std::string, const fleet::Node*> by_name_, by_addr_;
  std::multimap<std::string, const fleet::Node*> by_label_;  // by the first label of the name
  std::map<std::string, std::vector<const fleet::Node*>> by_evidence_;
  std::map<std::string, size_t> listed_serials_;             // how many entries have each
  std::map<std::string, const NodeEntry*> listed_evidence_;  // the first entry with a MAC or UUID
  std::set<std::string> listed_labels_;
  std::map<std::string, size_t> last_number_;  // by the prefix of new names
  std::vector<Problem> warnings_;
};

}  // namespace clusterctl::controller
