// The option --all of the commands that show or change the records of nodes and start no job.
// Single-threaded.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/command.h"
#include "cli/session.h"

namespace clusterctl::cli {

// The nodes that --all means for a command.
struct NodeSet {
  std::string_view words;  // as in "select every …"
  bool (*has)(const Json& node);
};
extern const NodeSet kEveryNode, kPendingNodes, kNodesNotCommissioned;

class AllNodes {
 public:
  // `verb` begins the question before a change. A command that only reads has none.
  AllNodes(const NodeSet& set, std::string verb) : set_(set), verb_(std::move(verb)) {}

  void options(Options& o);
  bool given() const { return given_; }
  // Returns the nodes once the user has confirmed them. A plan needs no confirmation.
  Result<std::vector<Json>> nodes(Session& session, bool has_other_choice, bool plan) const;
  // With --all, this puts their names into `names`. Otherwise it requires names.
  Status fill_names(Session& session, std::vector<std::string>& names, bool plan) const;

 private:
  NodeSet set_;
  std::string verb_;
  bool given_ = false, yes_ = false;
};

}  // namespace clusterctl::cli
