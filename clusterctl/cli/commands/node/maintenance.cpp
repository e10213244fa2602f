// The commands `node maintenance enter|exit`, `node reboot` and `node patch`.
#include <format>

#include "base/name_lists.h"
#include "base/name_ranges.h"
#include "cli/commands/job/command.h"
#include "cli/commands/job/factories.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

class OutOfService : public JobCommand {
 public:
  using JobCommand::JobCommand;

 protected:
  void leaving(Options& o) {
    value(o, "reason", "--reason", "TEXT", "reason for the maintenance, visible to all users");
    value(o, "owner", "--owner", "NAME", "person responsible for the maintenance; default: you");
    value(o, "max_unavailable", "--max-unavailable", "N|N%",
          "how many workers may be down at once, counting those already down; default: the "
          "cluster's setting");
    deadline(o);
    flag(o, "force", "--force",
         "proceed even if --max-unavailable is exceeded, workloads have nowhere to go, or a node "
         "does not respond");
    flag(o, "allow_outage", "--allow-outage",
         "proceed even if a cluster service stops, as it does with only one or two managers");
  }
  void general(Options& o) {
    limits(o);
    run_modes(o);
  }
  bool has_no_targets() const { return selects_no_nodes({"selector", "host_group"}); }
  Status check_choice() const {
    if (!has_no_targets()) return {};
    return usage(
        "name the nodes to " + name,
        std::format("clusterctl node {} NAME…, or --selector, --host-group or --all", name));
  }
};

class Maintenance final : public OutOfService {
 public:
  explicit Maintenance(const JobKind& kind)
      : OutOfService(kind, "Take nodes out of service temporarily, or bring them back") {
    details =
        "enter: Drains the nodes and moves the virtual IP address to another manager. The nodes\n"
        "remain cluster members and stay in maintenance until exit, even across reboots and\n"
        "daemon restarts. The request is refused, with a list of what would break, if a service\n"
        "would lose quorum (see --allow-outage) or workloads would suffer (see --force). When\n"
        "--for or --until expires, the node is only reported as overdue.\n\n"
        "exit: Verifies the nodes and restores their previous availability. An unhealthy node\n"
        "stays in Maintenance, and the reason is shown.\n\n"
        "Examples:\n"
        "  clusterctl node maintenance enter node3 --reason \"new memory\" --for 2h\n"
        "  clusterctl node maintenance exit node3";
  }

  void options(Options& o) override {
    o.argument("ACTION", action_, "enter or exit").choices = {"enter", "exit"};
    selection(o, "select every commissioned node; with exit, all that are in maintenance");
    leaving(o);
    value(o, "for", "--for", "DUR", "expected duration, e.g. 90m, 2h, 1d");
    value(o, "until", "--until", "TIME", "expected end, e.g. 2026-11-30T22:00:00Z");
    general(o);
  }

 private:
  std::string kind_name() const override { return name + "-" + action_; }
  Status check() const override {
    if (!has_no_targets()) return {};
    return usage(
        std::format("name the nodes to {} maintenance", action_),
        std::format("clusterctl node maintenance {} NAME…, or --selector, --host-group or --all",
                    action_));
  }
  bool asks_for_all() const override { return action_ == "enter"; }

  std::string action_;
};

class Reboot final : public OutOfService {
 public:
  explicit Reboot(const JobKind& kind) : OutOfService(kind, "Drain, reboot and verify nodes") {
    details =
        "Reboots managers one at a time, checking quorum before each, then workers, at most\n"
        "--max-unavailable at once. The variable base_reboot_wait sets how long a node may take\n"
        "to come back (15 minutes by default). The controller's own machine goes last.\n\n"
        "A node that was already in maintenance stays there after the reboot. So does a node\n"
        "that does not come back; repair it, then run clusterctl node maintenance exit NAME.\n\n"
        "Examples:\n"
        "  clusterctl node reboot w1 --plan\n"
        "  clusterctl node reboot --all --until 05:00";
  }

  void options(Options& o) override {
    selection(o, "reboot every commissioned node that answers");
    flag(o, "skip_boot_check", "--skip-boot-check", "reboot a machine although it may not boot");
    timing(o);
    leaving(o);
    general(o);
  }

 private:
  Status check() const override { return check_choice(); }
  bool asks() const override { return nodes().empty(); }
  std::string question(const std::vector<std::string>& nodes) const override {
    return std::format("Reboot {} ({})?", count(nodes.size(), "node"), brief_names(nodes, 40));
  }
};

class Patch final : public OutOfService {
 public:
  explicit Patch(const JobKind& kind)
      : OutOfService(kind, "Install the operating system's updates, node by node") {
    details = job_help(
        "Downloads the updates on all nodes, then installs them on one manager at a time, and on\n"
        "at most --max-unavailable workers at once. Only a node that needs a reboot afterwards\n"
        "is drained and rebooted. New versions of Docker and etcd need clusterctl service "
        "upgrade.\n\n"
        "The job stops if the cluster gets worse. --plan lists the packages.\n"
        "clusterctl cluster patch-policy patches on a schedule.\n\n"
        "Examples:\n"
        "  clusterctl node patch --all --plan\n"
        "  clusterctl node patch --host-group=worker --canary 1");
  }

  void options(Options& o) override {
    selection(o, "patch every commissioned node that answers");
    flag(o, "with_services", "--with-services",
         "also install the fixes of Docker, containerd, runc and etcd, with a drain and a reboot");
    flag(o, "remove_old_kernels", "--remove-old-kernels",
         "remove the kernels that the package manager calls unused, to make room in /boot");
    flag(o, "no_reboot", "--no-reboot",
         "never drain or reboot; a reboot that is due becomes a health check");
    flag(o, "skip_boot_check", "--skip-boot-check", "reboot a machine although it may not boot");
    canary(o);
    timing(o);
    value(o, "max_failures", "--max-failures", "N",
          "start no more batches once this many nodes have failed; default: 1");
    leaving(o);
    vars(o);
    general(o);
  }

 private:
  Status check() const override { return check_choice(); }
  bool asks() const override { return true; }
  std::string question(const std::vector<std::string>& nodes) const override {
    return std::format("Patch {} ({})?", count(nodes.size(), "node"), brief_names(nodes, 40));
  }
};

}  // namespace

CommandPtr make_node_patch(const JobKind& kind) {
  return std::make_unique<Patch>(kind);
}
CommandPtr make_node_maintenance(const JobKind& kind) {
  return std::make_unique<Maintenance>(kind);
}
CommandPtr make_node_reboot(const JobKind& kind) {
  return std::make_unique<Reboot>(kind);
}

}  // namespace clusterctl::cli
