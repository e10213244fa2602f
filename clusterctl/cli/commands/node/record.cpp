// Commands that change the record of nodes and do nothing on the machines: label, reject,
// forget-hostkey, allocate.
#include <algorithm>
#include <format>
#include <set>

#include "base/strings.h"
#include "cli/commands/bulk.h"
#include "cli/commands/node/all_nodes.h"
#include "cli/commands/node/commands.h"
#include "cli/commands/node/each_node.h"
#include "cli/commands/removals.h"
#include "cli/commands/vars.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

std::unexpected<Error> usage(std::string message, std::string hint) {
  return fail(Code::kInvalid, "usage", std::move(message), std::move(hint));
}

// The nodes of a command: named, or selected by label and host group.
class NodeChoice {
 public:
  explicit NodeChoice(AllNodes all) : all_(std::move(all)) {}

  void options(Options& o) {
    all_.options(o);
    o.value("-l,--selector", "SELECTOR", selector_,
            "select nodes by label instead of by name: k=v,k2!=v2");
    o.value("-g,--host-group", "GROUP", group_,
            "select all nodes in this host group instead of naming them");
  }

  Result<std::vector<Json>> nodes(Session& session, const std::vector<std::string>& names,
                                  const std::string& command, bool plan) const {
    if (all_.given()) return all_.nodes(session, !names.empty() || selects(), plan);
    if (names.empty() != selects()) {
      return usage(names.empty() ? "name the nodes, or select them"
                                 : "names exclude --selector and --host-group",
                   std::format("clusterctl node {} --help", command));
    }
    session.requested_nodes = names.size();
    if (!selects()) return look_up_nodes(session, names);
    Query query;
    if (!selector_.empty()) query.emplace_back("selector", selector_);
    if (!group_.empty()) query.emplace_back("host_group", group_);
    const auto found = session.get_all("/v1/nodes", query, "nodes");
    if (!found) return fail(found.error());
    if (!found->empty()) return std::vector<Json>(found->begin(), found->end());
    return fail(Code::kNotFound, "no_nodes",
                group_.empty() ? "no node matches the selector"
                               : "no node matches in the host group " + one_line(group_),
                "clusterctl node ls -o wide shows the groups and labels");
  }

  // Selected nodes carry their versions, so that a concurrent change is refused.
  std::vector<NodeTarget> targets(const std::vector<Json>& nodes,
                                  const std::string& version = "") const {
    std::vector<NodeTarget> out = targets_of(nodes, version);
    for (size_t i = 0; (selects() || all_.given()) && i < out.size(); ++i)
      out[i].version = text(nodes[i], "resource_version");
    return out;
  }

 private:
  bool selects() const { return !selector_.empty() || !group_.empty(); }

  AllNodes all_;
  std::string selector_, group_;
};

const Json& labels_in_spec(const Json& node) {
  return field(field(node, "spec"), "labels");
}

bool changes_labels(const Json& patch, const Json& node) {
  for (const auto& [key, value] : patch.items()) {
    if (field(labels_in_spec(node), key) != value) return true;
  }
  return false;
}

std::vector<std::string> label_keys_of(const std::vector<Json>& nodes) {
  std::set<std::string> keys;
  for (const Json& node : nodes) {
    for (const auto& label : labels_in_spec(node).items()) keys.insert(label.key());
  }
  return {keys.begin(), keys.end()};
}

Json spec_of(const Json& body) {
  return body.at("spec");
}

class NodeLabel final : public Command {
 public:
  NodeLabel() : Command("label", "Set or remove node labels") {
    details =
        "A machine cannot label itself. The scheduler gets the labels with the node's\n"
        "commission or its next clusterctl node update.\n\n"
        "Examples:\n"
        "  clusterctl node label n4 rack=r3 old-       # sets rack, removes old\n"
        "  clusterctl node label -l rack=r3 zone=east  # labels every node in that rack";
  }
  void options(Options& o) override {
    o.arguments("NAMES", words_, "node names followed by labels: k=v sets a label, k- removes it",
                true);
    choice_.options(o);
    o.value("--if-match", "VERSION", version_,
            "refuse the change unless the node is at this resource_version");
    o.flag("--plan", plan_, "show what would change without changing it");
  }

  Result<int> run(Session& session) override {
    const auto is_label = [](const std::string& word) {
      return word.contains('=') || word.ends_with('-');
    };
    const auto first = std::find_if(words_.begin(), words_.end(), is_label);
    const std::vector<std::string> names(words_.begin(), first);
    auto labels = parse_labels({first, words_.end()}, true);
    if (!labels) return fail(labels.error());
    if (labels->empty())
      return usage("no labels given: nothing was changed", "k=v sets, k- removes");
    if (!version_.empty() && names.size() != 1)
      return usage("--if-match works with only one node", "name one node");
    const auto nodes = choice_.nodes(session, names, name, plan_);
    if (!nodes) return fail(nodes.error());
    warn_of_dashed_values(session, words_);
    warn_of_idle_removals(session, *labels, label_keys_of(*nodes), "label");
    auto targets = choice_.targets(*nodes, version_);
    for (size_t i = 0; i < targets.size(); ++i) {
      if (!changes_labels(*labels, (*nodes)[i])) targets[i].done = "is as before: nothing changed";
    }
    EachNode each(session, "PATCH", "", {{"spec", {{"labels", *labels}}}}, spec_of);
    return plan_ ? each.plan(targets) : each.run(targets, "labelled");
  }

 private:
  std::vector<std::string> words_;
  NodeChoice choice_{AllNodes(kEveryNode, "Label")};
  std::string version_;
  bool plan_ = false;
};

// An action that takes only nodes and a reason: `reject` or `forget-hostkey`. `spec` is its effect.
class NodeAction final : public Command {
 public:
  NodeAction(const std::string& name, std::string done, Json spec, const std::string& summary,
             AllNodes all)
      : Command(name, summary),
        done_(std::move(done)),
        spec_(std::move(spec)),
        choice_(std::move(all)) {}
  void options(Options& o) override {
    o.arguments("NAMES", names_, "names or ids of the nodes");
    choice_.options(o);
    o.value("--reason", "TEXT", reason_, "reason to record in the node's history");
    o.flag("--plan", plan_, "show what would change without changing it");
  }
  Result<int> run(Session& session) override {
    const auto nodes = choice_.nodes(session, names_, name, plan_);
    if (!nodes) return fail(nodes.error());
    const auto targets = choice_.targets(*nodes);
    Json body = Json::object();
    if (!reason_.empty()) body["reason"] = reason_;
    EachNode each(session, "POST", "/" + name, std::move(body),
                  [this](const Json&) { return spec_; });
    return plan_ ? each.plan(targets) : each.run(targets, done_);
  }

 private:
  std::string done_;
  Json spec_;
  std::vector<std::string> names_;
  NodeChoice choice_;
  std::string reason_;
  bool plan_ = false;
};

class NodeAllocate final : public Command {
 public:
  NodeAllocate() : Command("allocate", "Mark nodes as in service, spare or retired") {
    details =
        "Spare and retired nodes cannot be commissioned, and node check skips them unless\n"
        "you name them. Decommission a node before you mark it as spare or retired.";
  }
  void options(Options& o) override {
    o.arguments("NAMES", names_, "names or ids of the nodes");
    choice_.options(o);
    OptionSpec& as = o.value("--as", "WORD", word_, "in-service, spare or retired");
    as.choices = {"in-service", "spare", "retired"};
    as.required = true;
    o.flag("--plan", plan_, "show what would change without changing it");
  }
  Result<int> run(Session& session) override {
    const auto nodes = choice_.nodes(session, names_, name, plan_);
    if (!nodes) return fail(nodes.error());
    const auto targets = choice_.targets(*nodes);
    EachNode each(session, "PATCH", "", {{"spec", {{"allocation", word_}}}}, spec_of);
    return plan_ ? each.plan(targets) : each.run(targets, "is " + word_);
  }

 private:
  std::vector<std::string> names_;
  NodeChoice choice_{AllNodes(kNodesNotCommissioned, "Mark")};
  std::string word_;
  bool plan_ = false;
};

}  // namespace

CommandPtr make_node_label() {
  return std::make_unique<NodeLabel>();
}
CommandPtr make_node_reject() {
  return std::make_unique<NodeAction>("reject", "rejected", Json{{"acceptance", "rejected"}},
                                      "Reject nodes so that they cannot be commissioned",
                                      AllNodes(kPendingNodes, "Reject"));
}
CommandPtr make_node_forget_hostkey() {
  auto command = std::make_unique<NodeAction>("forget-hostkey", "has no pinned host key now",
                                              Json{{"ssh", {{"host_key", ""}}}},
                                              "Forget the pinned SSH host key of reinstalled nodes",
                                              AllNodes(kEveryNode, "Forget the host keys of"));
  command->details = "The next check or other job pins the key that the machine presents.";
  return command;
}
CommandPtr make_node_allocate() {
  return std::make_unique<NodeAllocate>();
}

}  // namespace clusterctl::cli
