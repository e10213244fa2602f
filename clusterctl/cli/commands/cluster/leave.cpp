// The command `cluster leave`, which runs on a node or after an interrupted join.
#include <format>

#include "base/data_loss.h"
#include "base/strings.h"
#include "cli/commands/cluster/commands.h"
#include "cli/machine/joining.h"
#include "cli/machine/management.h"
#include "cli/machine/membership.h"
#include "cli/pinned_controller.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

class ClusterLeave final : public Command {
 public:
  ClusterLeave() : Command("leave", "Remove this machine from the cluster it joined") {
    needs_server = false;
    details =
        "Run this as root on the node. It removes the controller's SSH key, the sudoers file,\n"
        "the user that the join created, and anything left by an interrupted join.\n\n"
        "A machine that no operator has accepted yet, or that was removed, leaves at once. An\n"
        "accepted machine only gets the condition LeaveRequested. An operator must then run\n"
        "clusterctl node decommission NAME and clusterctl node rm NAME. After that, run this\n"
        "command again.\n\n"
        "It asks the controllers that it knew when it joined; --server names another.\n"
        "Use --local if the controller is gone for good. The services that it installed on this\n"
        "machine keep running.";
  }
  void options(Options& o) override {
    o.flag("--local", local_, "remove the controller's access without contacting it");
    o.value("--root", "DIR", root_,
            "treat this directory as the root file system, e.g. for an image");
  }
  Result<int> run(Session& session) override {
    if (auto ok = require_root(root_); !ok) return fail(ok.error());
    auto lock = MachineLock::acquire(root_);
    if (!lock) return fail(lock.error());
    const auto undone = undo_leftover(root_);
    if (!undone) return fail(undone.error());
    if (!undone->empty()) session.line(*undone);
    const auto found = read_membership(root_);
    if (!found) return fail(found.error());
    if (!*found) {
      session.line(undone->empty() ? "this machine has not joined a controller: nothing to do"
                                   : "the controller may have registered this machine: check with "
                                     "clusterctl node ls there");
      return kExitOk;
    }
    const Membership& m = **found;
    if (!local_) {
      auto left = ask(session, m);
      if (!left) return fail(left.error());
      if (!*left) {
        return fail(
            Code::kConflict, "member",
            std::format("{} was accepted by an operator, who must remove it; its request to leave "
                        "was recorded",
                        m.node),
            with_decommission_loss(
                std::format("on the controller: clusterctl node decommission {0} (if it is "
                            "commissioned), clusterctl node rm {0}; then run this command again",
                            m.node)));
      }
    }
    const auto removed = remove_management(
        {root_, m.user, m.public_key, m.cluster.empty() ? "" : "clusterctl-" + m.cluster},
        m.made_user && m.user != "root");
    if (!removed) return fail(removed.error());
    if (auto forgotten = forget_membership(root_); !forgotten) return fail(forgotten.error());
    for (const std::string& what : *removed) session.line("removed: " + what);
    session.line(std::format("{} has left {}{}", m.node, m.cluster_name,
                             local_ ? ", which was not told" : ""));
    if (local_) {
      session.note(with_decommission_loss(
          std::format("warning: services that {0} installed on this machine still run; if its "
                      "controller still exists, remove the node there: clusterctl node "
                      "decommission {1} (if it is commissioned), clusterctl node rm {1}",
                      m.cluster_name, m.node)));
    }
    return kExitOk;
  }

 private:
  Result<bool> ask(Session& session, const Membership& m) const {
    std::vector<std::string> urls = m.controllers;
    if (!contains(urls, m.server)) urls.insert(urls.begin(), m.server);
    if (!session.given.servers.empty()) urls = session.given.servers;
    const auto endpoints = client::parse_endpoints(join(urls, ","));
    if (!endpoints) return fail(endpoints.error());
    auto rest = connect_pinned(session, *endpoints, m.ca);
    if (!rest) return fail(rest.error());
    const auto answer = post(**rest, "/v1/join/leave", {{"node", m.id}, {"secret", m.secret}});
    if (answer) return field(*answer, "left") == true;
    Error error = answer.error();
    if (error.code == Code::kUnavailable)
      error.hint =
          "try again later; if the controller is gone for good: clusterctl cluster leave "
          "--local";
    return fail(std::move(error));
  }

  bool local_ = false;
  std::string root_ = "/";
};

}  // namespace

CommandPtr make_cluster_leave() {
  return std::make_unique<ClusterLeave>();
}

}  // namespace clusterctl::cli
