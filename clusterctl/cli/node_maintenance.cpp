// Out of service and back: `node maintenance enter|exit`, `node reboot`.
#include <fmt/format.h>

#include "base/strings.h"
#include "cli/job_command.h"
#include "cli/job_factories.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

class OutOfService : public JobCommand {
 public:
  using JobCommand::JobCommand;

 protected:
  void targets(Options& o) {
    names(o);
    selector(o);
    value(o, "host_group", "-g,--host-group", "GROUP", "instead of names: all nodes of this group");
  }
  void leaving(Options& o) {
    value(o, "reason", "--reason", "TEXT", "why; everybody sees it");
    value(o, "owner", "--owner", "NAME", "for whom; default: who gives the command");
    value(o, "max_unavailable", "--max-unavailable", "N|N%",
          "workers that may be away at once, with those that are away already; default: the "
          "cluster's");
    deadline(o);
    flag(o, "force", "--force",
         "go on where only work suffers: budget spent, no place for it, a node that is silent");
    flag(o, "allow_outage", "--allow-outage",
         "accept that a service of the cluster stops: one manager of one or two");
  }
  void general(Options& o) {
    limits(o);
    ways(o);
  }
  bool names_nothing() const { return means_nobody({"selector", "host_group"}); }
};

class Maintenance final : public OutOfService {
 public:
  explicit Maintenance(const JobKind& kind)
      : OutOfService(kind, "Take nodes out of service for a while, and back") {
    details =
        "enter: nothing new comes to the nodes, what runs there moves away, the virtual address "
        "goes to another\n"
        "manager. They stay members and stay out, over reboots of theirs and restarts of the "
        "daemon, until exit.\n"
        "exit: the nodes are verified, and get exactly the availability they had. A node that is "
        "not well stays\n"
        "in Maintenance and says why.\n"
        "Refused, with the list of what would break, when a majority would stop (--allow-outage) "
        "or work would\n"
        "suffer (--force). After --for or --until the node is shown as overdue; nothing else "
        "happens.\n"
        "Examples: clusterctl node maintenance enter node3 --reason \"new memory\" --for 2h\n"
        "          clusterctl node maintenance exit node3";
  }

  void options(Options& o) override {
    o.argument("ACTION", action_, "enter or exit").choices = {"enter", "exit"};
    targets(o);
    leaving(o);
    value(o, "for", "--for", "DUR", "how long it should last: 90m, 2h, 1d");
    value(o, "until", "--until", "TIME", "when it should be over: 2026-11-30T22:00:00Z");
    general(o);
  }

 private:
  std::string kind_name() const override { return name + "-" + action_; }
  Status check() const override {
    if (!names_nothing()) return {};
    return usage(fmt::format("name the nodes to {} maintenance", action_),
                 fmt::format("clusterctl node maintenance {} NAME…, or --selector, or --host-group",
                             action_));
  }

  std::string action_;
};

class Reboot final : public OutOfService {
 public:
  explicit Reboot(const JobKind& kind)
      : OutOfService(kind, "Reboot nodes through maintenance: drained before, verified after") {
    details =
        "Managers one by one, each after a look at the majorities; then workers, at most "
        "--max-unavailable at once.\n"
        "A node that is in maintenance already is rebooted and stays there. One that does not come "
        "back stays in\n"
        "Maintenance; when it is repaired: clusterctl node maintenance exit NAME.\n"
        "How long a node may take: variable base_reboot_wait, 15 minutes.";
  }

  void options(Options& o) override {
    targets(o);
    leaving(o);
    general(o);
  }

 private:
  Status check() const override {
    if (!names_nothing()) return {};
    return usage("name the nodes to reboot",
                 "clusterctl node reboot NAME…, or --selector, or --host-group");
  }
  bool asks() const override { return nodes().empty(); }
  std::string question(const std::vector<std::string>& nodes) const override {
    return fmt::format("Reboot {} ({})?", count(nodes.size(), "node"), join(nodes, ", "));
  }
};

}  // namespace

CommandPtr make_node_maintenance(const JobKind& kind) {
  return std::make_unique<Maintenance>(kind);
}
CommandPtr make_node_reboot(const JobKind& kind) {
  return std::make_unique<Reboot>(kind);
}

}  // namespace clusterctl::cli
