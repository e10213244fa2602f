// The commands that change a node's identity: confirm-hardware, move and rename.
#include <format>

#include "cli/commands/bulk.h"
#include "cli/commands/change_preview.h"
#include "cli/commands/node/commands.h"
#include "cli/commands/node/each_node.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

Result<int> show(Session& session, const Result<Json>& node, const std::string& done,
                 const std::string& next, bool plan = false) {
  if (!node) return fail(node.error());
  if (session.structured()) {
    session.data(*node);
  } else if (session.names_only()) {
    session.line(text(*node, "name"));
  } else {
    session.line(std::format("{}node {} {}", plan ? "plan: " : "", text(*node, "name"), done));
    if (plan)
      session.next("nothing was done; run it again without --plan to proceed");
    else if (!next.empty())
      session.next(std::format("{} {}", next, text(*node, "name")));
  }
  return kExitOk;
}

class ConfirmHardware final : public Command {
 public:
  ConfirmHardware()
      : Command("confirm-hardware", "Confirm that a node's hardware was replaced on purpose") {
    details =
        "A node is marked HardwareReplaced when its serial number changes but its system UUID\n"
        "and network addresses do not, as when a service profile moves to another blade. No job\n"
        "changes the node until you confirm the new hardware. If the change is not what you\n"
        "intended, run clusterctl node decommission.";
  }
  void options(Options& o) override {
    o.arguments("NAMES", names_, "names or ids of the nodes", true);
    o.flag("--plan", plan_, "show what would change without changing it");
  }
  Result<int> run(Session& session) override {
    if (names_.size() == 1)
      return show(session, confirm(session, names_[0], plan_), kDone, "clusterctl node verify",
                  plan_);
    // Nothing is changed unless every node can be confirmed.
    session.requested_nodes = names_.size();
    const auto nodes = look_up_nodes(session, names_);
    if (!nodes) return fail(nodes.error());
    std::vector<std::string> ids;
    for (const Json& node : *nodes) ids.push_back(text(node, "id"));
    const auto planned =
        look_up_all(ids, [&](const std::string& id) { return confirm(session, id, true); });
    if (!planned) return fail(planned.error());
    if (plan_) return show_planned(session, *planned);
    EachNode each(session, "POST", "/confirm-hardware", nullptr,
                  [](const Json&) { return Json::object(); });
    each.next = [](const Json&) { return "clusterctl node verify NAME…"; };
    return each.run(targets_of(*planned), kDone);
  }

 private:
  static constexpr const char* kDone = "has its hardware confirmed";

  static Result<Json> confirm(Session& session, const std::string& name, bool dry_run) {
    const std::string path = "/v1/nodes/" + client::escape(name) + "/confirm-hardware";
    return session.call("POST", path + (dry_run ? "?dry_run=true" : ""), nullptr);
  }

  static int show_planned(Session& session, const std::vector<Json>& nodes) {
    if (session.structured()) {
      session.data(Json(nodes));
      return kExitOk;
    }
    for (const Json& node : nodes) {
      const std::string name = text(node, "name");
      session.line(session.names_only() ? name : std::format("plan: node {} {}", name, kDone));
    }
    session.next("nothing was done; run it again without --plan to proceed");
    return kExitOk;
  }

  std::vector<std::string> names_;
  bool plan_ = false;
};

class Rename final : public Command {
 public:
  Rename() : Command("rename", "Rename a node that is not commissioned") {}
  void options(Options& o) override {
    o.argument("NAME", name_, "name or id of the node");
    o.argument("NEW", wanted_, "its new name: lower-case letters, digits, dots, dashes");
    o.flag("--plan", plan_, "show what would change without changing it");
  }
  Result<int> run(Session& session) override {
    return show(session,
                session.call("POST",
                             "/v1/nodes/" + client::escape(name_) + "/rename" +
                                 (plan_ ? "?dry_run=true" : ""),
                             {{"name", wanted_}}),
                "renamed", "", plan_);
  }

 private:
  std::string name_, wanted_;
  bool plan_ = false;
};

class Move final : public Command {
 public:
  Move() : Command("move", "Change a node's address") {
    details =
        "Use this when the same machine, with the same host key, has a new address. All later\n"
        "jobs connect to that address. Other cluster members may still have the old one;\n"
        "clusterctl node verify reports that and clusterctl node update fixes it.";
  }
  void options(Options& o) override {
    o.argument("NAME", name_, "name or id of the node");
    o.argument("ADDRESS", addr_, "new IP address or host name");
    o.flag("--plan", plan_, "show what would change without changing it");
  }
  Result<int> run(Session& session) override {
    if (plan_) {
      const auto found = find_nodes(session, {name_});
      if (!found) return fail(found.error());
      Json node{{"name", text(found->front(), "name")}, {"spec", {{"addr", addr_}}}};
      return show_changes(session, {{"nodes", Json::array({std::move(node)})}});
    }
    return show(
        session,
        session.call("PATCH", "/v1/nodes/" + client::escape(name_), {{"spec", {{"addr", addr_}}}}),
        "is reached at " + clean(addr_), "clusterctl node check");
  }

 private:
  std::string name_, addr_;
  bool plan_ = false;
};

}  // namespace

std::vector<CommandPtr> make_node_identity() {
  std::vector<CommandPtr> out;
  out.push_back(std::make_unique<ConfirmHardware>());
  out.push_back(std::make_unique<Move>());
  out.push_back(std::make_unique<Rename>());
  return out;
}

}  // namespace clusterctl::cli
