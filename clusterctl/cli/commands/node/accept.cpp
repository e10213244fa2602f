// The command `node accept`, which admits pending nodes and assigns their settings.
#include <algorithm>
#include <format>
#include <map>
#include <set>

#include "base/plain_names.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "cli/commands/bulk.h"
#include "cli/commands/discover/fingerprints.h"
#include "cli/commands/node/all_nodes.h"
#include "cli/commands/node/commands.h"
#include "cli/commands/node/each_node.h"
#include "cli/commands/vars.h"
#include "cli/text.h"
#include "cli/views/node_row.h"

namespace clusterctl::cli {
namespace {

// A machine that a monitor has reported has a key in its identity, but none is pinned yet.
std::string host_key_of(const Json& node) {
  const std::string pinned = text(field(field(node, "spec"), "ssh"), "host_key");
  return pinned.empty() ? text(field(field(node, "status"), "identity"), "host_key") : pinned;
}

class NodeAccept final : public Command {
 public:
  NodeAccept() : Command("accept", "Accept pending nodes into the fleet") {
    details =
        "You can assign a host group, capabilities and labels at the same time. The settings\n"
        "that a machine requested when it joined, or that discover suggests (Requested in node\n"
        "inspect), apply only with --as-requested.\n\n"
        "With --fingerprints, only pending nodes whose SSH host key is in the file are\n"
        "accepted, and the others are listed. Write fingerprints as SHA256:…, the way\n"
        "ssh-keygen -l and cluster join print them.\n\n"
        "Examples:\n"
        "  clusterctl node accept n7 --host-group worker --label rack=r3\n"
        "  clusterctl node accept --fingerprints rack3.txt -g worker";
  }
  void options(Options& o) override {
    o.arguments("NAMES", names_, "names or ids of the nodes");
    all_.options(o);
    o.value(
        "--fingerprints", "FILE", fingerprints_,
        "accept only pending nodes whose host key is in this file; without NAMES, all such nodes");
    o.value("-g,--host-group", "GROUP", group_, "host group to assign");
    o.list("--capability,--capabilities", "NAME", capabilities_, "capabilities to assign", true);
    o.list("--label", "K=V", labels_, "label to assign; can be repeated");
    o.flag("--as-requested", as_requested_,
           "grant each node the settings it requested when it joined");
    o.value("--reason", "TEXT", reason_, "reason to record in the node's history");
    o.flag("--plan", plan_, "show what would change without changing it");
  }

  Result<int> run(Session& session) override {
    if (names_.empty() && fingerprints_.empty() && !all_.given())
      return fail(Code::kInvalid, "usage", "name the nodes to accept",
                  "clusterctl node accept NAME…, or --fingerprints FILE, or --all");
    auto labels = parse_labels(labels_, false);
    if (!labels) return fail(labels.error());
    if (all_.given()) {
      if (auto ok = all_.fill_names(session, names_, plan_); !ok) return fail(ok.error());
    }
    Json body = Json::object();
    if (!labels->empty()) body["labels"] = *labels;
    if (!group_.empty()) body["host_group"] = group_;
    if (!capabilities_.empty()) body["capabilities"] = capabilities_;
    if (!reason_.empty()) body["reason"] = reason_;
    auto targets = targets_of(session, body);
    if (!targets) return fail(targets.error());
    EachNode each(session, "POST", "/accept", body, accepted);
    each.next = commission;
    return plan_ ? each.plan(*targets) : each.run(*targets, "accepted");
  }

 private:
  // Returns the commission command to suggest, or "" if no node needs it.
  static std::string commission(const Json& nodes) {
    std::vector<std::string> names;
    bool grouped = true;
    for (const Json& node : nodes) {
      if (is_commissioned(node)) continue;
      names.push_back(text(node, "name"));
      grouped = grouped && !placed_host_group(node).empty();
    }
    if (names.empty()) return "";
    return std::format("clusterctl node commission {}{}", names.size() == 1 ? names[0] : "NAME…",
                       grouped ? "" : " --host-group GROUP");
  }

  static Json accepted(const Json& body) {
    Json spec = body;
    spec.erase("reason");
    if (spec.erase("host_key") != 0) spec["ssh"]["host_key"] = body["host_key"];
    spec["acceptance"] = "accepted";
    return spec;
  }

  Result<std::vector<NodeTarget>> targets_of(Session& session, const Json& body) const {
    if (fingerprints_.empty() && !as_requested_) return named_nodes(session, names_);
    std::vector<NodeTarget> out;
    auto nodes = fingerprints_.empty() ? look_up_nodes(session, names_) : known(session);
    if (!nodes) return fail(nodes.error());
    for (const Json& node : *nodes) {
      NodeTarget target{text(node, "name"), text(node, "resource_version")};
      target.body = as_requested_ ? with_requested(node, body) : body;
      // The key that the file has vouched for is pinned.
      if (!fingerprints_.empty()) (*target.body)["host_key"] = host_key_of(node);
      out.push_back(std::move(target));
    }
    return out;
  }

  // Returns the pending nodes whose key is in the file, and reports the others.
  Result<std::vector<Json>> known(Session& session) const {
    auto wanted = read_fingerprints(fingerprints_);
    if (!wanted) return fail(wanted.error());
    std::vector<Json> all, out;
    if (names_.empty()) {
      auto list = session.get_all("/v1/nodes", {}, "nodes");
      if (!list) return fail(list.error());
      all.assign(list->begin(), list->end());
    } else {
      auto list = look_up_nodes(session, names_);
      if (!list) return fail(list.error());
      all = std::move(*list);
    }
    std::set<std::string> unused = *wanted;
    for (Json& node : all) {
      const Json& spec = field(node, "spec");
      const std::string shown = ssh_fingerprint(host_key_of(node));
      unused.erase(shown);
      if (text(spec, "acceptance") != "pending") {
        if (!names_.empty())
          session.note(std::format("{} is not pending: it is {}", text(node, "name"),
                                   text(spec, "acceptance")));
        continue;
      }
      if (wanted->count(shown)) {
        out.push_back(std::move(node));
      } else {
        session.note(std::format("{} stays pending: {} is not in {}", text(node, "name"),
                                 shown.empty() ? "its host key is not known and" : shown,
                                 fingerprints_));
      }
    }
    // Only the named nodes were checked, so the remaining fingerprints may belong to others.
    if (!names_.empty()) unused.clear();
    for (const std::string& fingerprint : unused)
      session.note(std::format("no node has {}", fingerprint));
    if (!out.empty()) return out;
    return fail(Code::kNotFound, "no_match",
                std::format("no pending node has a host key listed in {}", fingerprints_),
                "clusterctl node inspect NAME shows the fingerprint of a node");
  }

  // Adds the settings that the node requested. The operator's options take precedence.
  static Json with_requested(const Json& node, Json body) {
    const Json& requested = field(field(node, "status"), "requested");
    // The operator's capabilities place the node, unless a join token has named its group.
    const bool is_placed = text(requested, "token").empty() &&
                           std::ranges::any_of(texts(field(body, "capabilities")), places_a_node);
    if (!body.contains("host_group") && !is_placed && !text(requested, "host_group").empty())
      body["host_group"] = text(requested, "host_group");
    // Suggested capabilities fit only the group that a discovery suggested them for.
    const bool fits = !text(requested, "token").empty() ||
                      plain_name(NameOf::kHostGroup, text(body, "host_group")) ==
                          plain_name(NameOf::kHostGroup, text(requested, "host_group"));
    if (fits && !body.contains("capabilities") && !texts(field(requested, "capabilities")).empty())
      body["capabilities"] = field(requested, "capabilities");
    const Json& labels = field(requested, "labels");
    if (labels.is_object() && !labels.empty()) {
      Json all = labels;
      if (body.contains("labels")) all.update(body["labels"]);
      body["labels"] = std::move(all);
    }
    return body;
  }

  std::vector<std::string> names_, capabilities_, labels_;
  std::string group_, reason_, fingerprints_;
  AllNodes all_{kPendingNodes, "Accept"};
  bool plan_ = false, as_requested_ = false;
};

}  // namespace

CommandPtr make_node_accept() {
  return std::make_unique<NodeAccept>();
}

}  // namespace clusterctl::cli
