// Work that looks at nodes, installs them or takes them out: one class for each verb.
#include <fmt/format.h>

#include "base/strings.h"
#include "cli/job_command.h"
#include "cli/job_factories.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

std::string listed(const std::vector<std::string>& nodes) {
  return nodes.empty() ? "these nodes" : join(nodes, ", ");
}

std::string counted(std::string_view verb, const std::vector<std::string>& nodes) {
  return fmt::format("{} {} ({})?", verb, count(nodes.size(), "node"), listed(nodes));
}

class Check final : public JobCommand {
 public:
  explicit Check(const JobKind& kind)
      : JobCommand(kind, "See whether nodes can be commissioned; changes nothing on them") {
    details = attached("Without names: every accepted node, without spare and retired ones.");
  }
  void options(Options& o) override {
    names(o);
    selector(o);
    value(o, "host_group", "-g,--host-group", "GROUP",
          "without names: all nodes of this group; with names: the group they are checked for");
    common(o);
  }
};

class Commission final : public JobCommand {
 public:
  explicit Commission(const JobKind& kind)
      : JobCommand(kind, "Install the services of their group and capabilities, and verify them") {
    details = attached(
        "Without names: every accepted node that is not commissioned and whose own host group "
        "is the given one;\n"
        "the list is shown and must be confirmed (or --yes).\n"
        "With names and without --host-group: the host group of each node's own record.\n"
        "Examples: clusterctl node commission --host-group=service-master\n"
        "          clusterctl node commission n4 -g service-worker -e '{\"docker_version\": "
        "\"20.10\"}'");
  }
  void options(Options& o) override {
    names(o);
    selector(o);
    value(o, "host_group", "-g,--host-group", "GROUP",
          "host group the nodes get: service-master, service-worker, …");
    capabilities(o, "what the nodes may carry; default: those of the group");
    value(o, "availability", "--availability", "WORD",
          "availability in the cluster from the first moment: active, pause, drain")
        .choices = {"active", "pause", "drain"};
    keep_on_failure(o, "leave a node that failed as it is, to look at it");
    flag(o, "controller_host", "--controller-host",
         "the machine that the controller runs on is meant as well");
    force(o);
    allow_outage(o);
    common(o);
  }

 private:
  Status check() const override {
    if (!means_nobody({"selector", "host_group"})) return {};
    return usage("name the nodes, or give a host group to commission all that wait for it",
                 "clusterctl node commission NAME…, or --host-group=GROUP");
  }
  bool asks() const override { return nodes().empty(); }
  std::string question(const std::vector<std::string>& nodes) const override {
    return counted("Commission", nodes);
  }
};

class Decommission final : public JobCommand {
 public:
  explicit Decommission(const JobKind& kind)
      : JobCommand(kind, "Take nodes out of the cluster and remove what was installed") {
    details = attached(
        "Always asks, unless --yes is given. A machine that will never answer: --force "
        "--i-have-powered-it-off.");
  }
  void options(Options& o) override {
    names(o);
    selector(o);
    removal(o);
    force(o);
    allow_outage(o);
    common(o);
  }

 private:
  Status check() const override {
    if (!means_nobody({"selector"})) return {};
    return usage("name the nodes to decommission", "clusterctl node decommission NAME…");
  }
  bool asks() const override { return true; }
  std::string question(const std::vector<std::string>& nodes) const override {
    return fmt::format("Decommission {}?", listed(nodes));
  }
};

class Replace final : public JobCommand {
 public:
  explicit Replace(const JobKind& kind)
      : JobCommand(kind, "Put a new node in the place of another one, which leaves") {
    details = attached(
        "The new node gets the other one's host group, capabilities, availability and labels "
        "(its own labels win).\n"
        "One that lives leaves when the new one is verified. One that will never answer goes "
        "first: power it off and give\n"
        "--force --i-have-powered-it-off. When it fails on the way, clusterctl job resume, or "
        "the same command again, goes on.\n"
        "Example: clusterctl node replace n2 --with n7");
  }
  void options(Options& o) override {
    names(o, "OLD", "name or id of the node that leaves");
    value(o, "with", "--with", "NEW", "name or id of the node that takes its place");
    flag(o, "take_vars", "--take-vars", "the new node gets the other one's variables as well");
    keep_on_failure(o, "leave the new node as it is when it failed");
    removal(o);
    force(o);
    allow_outage(o);
    common(o);
  }

 private:
  Status check() const override {
    if (nodes().size() == 1 && given("with")) return {};
    return usage("name one node, and the one that takes its place",
                 "clusterctl node replace OLD --with NEW");
  }
  bool asks() const override { return true; }
  std::string question(const std::vector<std::string>&) const override {
    return fmt::format("Replace {} with {}?", nodes()[0], given_value("with"));
  }
};

class Update final : public RollingCommand {
 public:
  explicit Update(const JobKind& kind)
      : RollingCommand(kind,
                       "Bring commissioned nodes to what is wanted now, batch by batch, without "
                       "tearing down") {
    details = attached(
        "Managers one by one, each after a look at the majorities; then workers, at most "
        "--max-unavailable at once,\n"
        "counting those that are away already. A batch is drained (if a service that stops the "
        "node may change),\n"
        "converged and verified before the next one begins. Stops before the next batch when a "
        "node has failed\n"
        "(--max-failures); the others are untouched. Without names: every commissioned node, "
        "after asking.\n"
        "With names, --host-group and --capabilities are what the nodes get: one after another, "
        "what a node loses is removed,\n"
        "what it gains is installed, and the group is recorded when that is verified.\n"
        "With --service the nodes that carry it, and only its part of them: what is recorded of "
        "the others stays,\n"
        "so that a node whose other settings differ as well is still shown as Drifted.\n"
        "Examples: clusterctl node update --plan\n"
        "          clusterctl node update --service=etcd --var etcd_log_level=debug\n"
        "          clusterctl node update -g service-worker --max-unavailable 10%\n"
        "          clusterctl node update n4 --host-group=service-master");
  }
  void options(Options& o) override {
    names(o);
    selector(o);
    capabilities(o, "what the named nodes may carry afterwards; default: those of the group");
    batches(o);
    list(o, "services", "--service,--services", "NAMES",
         "only these services of the nodes; the others are neither restarted nor changed");
    draining(o);
    value(o, "host_group", "-g,--host-group", "GROUP",
          "instead of names: all nodes of this group; with names: the group they get");
    keep_on_failure(o, "leave a node that failed as it is, also its availability");
    deadline(o);
    allow_outage(o);
    common(o);
  }

 private:
  bool asks() const override { return nodes().empty(); }
  std::string question(const std::vector<std::string>& nodes) const override {
    return counted("Update", nodes);
  }
};

}  // namespace

CommandPtr make_node_check(const JobKind& kind) {
  return std::make_unique<Check>(kind);
}
CommandPtr make_node_commission(const JobKind& kind) {
  return std::make_unique<Commission>(kind);
}
CommandPtr make_node_decommission(const JobKind& kind) {
  return std::make_unique<Decommission>(kind);
}
CommandPtr make_node_replace(const JobKind& kind) {
  return std::make_unique<Replace>(kind);
}
CommandPtr make_node_update(const JobKind& kind) {
  return std::make_unique<Update>(kind);
}

}  // namespace clusterctl::cli
