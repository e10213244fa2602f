// Applies the same record change to several nodes.
// The whole change is planned first, so nothing is changed if the plan refuses any node.
// Single-threaded.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/session.h"

namespace clusterctl::cli {

// A node and the record version that the change expects. An empty version matches any.
struct NodeTarget {
  std::string name;
  std::string version;
  std::optional<Json> body = std::nullopt;  // overrides the shared request body
  std::string id = {};    // lets the daemon find the node without a search; may be empty
  std::string done = {};  // overrides the words that EachNode::run() prints for this node
};

std::vector<NodeTarget> targets_of(const std::vector<Json>& nodes, const std::string& version = "");
// Looks up the nodes and returns them as targets. Fails if any name is unknown.
Result<std::vector<NodeTarget>> named_nodes(Session& session, const std::vector<std::string>& names,
                                            const std::string& version = "");

class EachNode {
 public:
  // Converts a request body to a spec patch. A null function means that the node is removed.
  using ToSpec = std::function<Json(const Json& body)>;

  EachNode(Session& session, std::string method, std::string action, Json body, ToSpec to_spec)
      : session_(session),
        method_(std::move(method)),
        action_(std::move(action)),
        body_(std::move(body)),
        to_spec_(std::move(to_spec)) {}

  // Shows what would change without changing it.
  Result<int> plan(const std::vector<NodeTarget>& targets);
  // Changes each node and prints "node NAME" followed by `done`, such as "labelled". Many nodes
  // are printed as ranges.
  Result<int> run(const std::vector<NodeTarget>& targets, const std::string& done);
  // Returns the command to suggest for the changed nodes, or "" for none.
  std::function<std::string(const Json& nodes)> next;

 private:
  Json changes(const std::vector<NodeTarget>& targets) const;
  Status check(const std::vector<NodeTarget>& targets);
  Result<Json> change(const NodeTarget& target, bool many);

  Session& session_;
  std::string method_, action_;
  Json body_;
  ToSpec to_spec_;
};

}  // namespace clusterctl::cli
