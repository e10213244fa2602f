// Work that changes the role of nodes which stay in the cluster: `node promote` and `demote`.
#include <fmt/format.h>

#include "base/strings.h"
#include "cli/job_command.h"
#include "cli/job_factories.h"

namespace clusterctl::cli {
namespace {

class ChangeRole : public JobCommand {
 public:
  ChangeRole(const JobKind& kind, std::string summary, const std::string& when_it_fails)
      : JobCommand(kind, std::move(summary)) {
    details = attached(
        "One after another, each after a look at the majorities. The node gets the first host "
        "group with that role, or the\n"
        "given one, and the capabilities of the group, or the given ones. It stays in the "
        "cluster and keeps what runs there.\n" +
        when_it_fails + "\nExample: clusterctl node " + name + " n4 --plan");
  }
  void options(Options& o) final {
    names(o);
    value(o, "host_group", "-g,--host-group", "GROUP",
          "host group the nodes get; default: the first of the catalog with that role");
    keep_on_failure(o, "leave a node that failed as it is, to look at it");
    capabilities(o, "what the named nodes may carry afterwards; default: those of the group");
    force(o);
    allow_outage(o);
    common(o);
  }

 private:
  Status check() const final {
    if (!nodes().empty()) return {};
    return usage(fmt::format("name the nodes to {}", name),
                 fmt::format("clusterctl node {} NAME…", name));
  }
};

class Promote final : public ChangeRole {
 public:
  explicit Promote(const JobKind& kind)
      : ChangeRole(kind, "Make workers managers of the cluster",
                   "A node that fails is made a worker again, and what it had got is removed.") {}
};

class Demote final : public ChangeRole {
 public:
  explicit Demote(const JobKind& kind)
      : ChangeRole(
            kind, "Make managers workers; they stay in the cluster",
            "What only managers carry is removed, after its part in the majorities was given "
            "up. A node that fails is made\n"
            "a manager again. The last manager is refused.") {}

 private:
  bool asks() const override { return true; }
  std::string question(const std::vector<std::string>& nodes) const override {
    return fmt::format("Demote {}?", nodes.empty() ? "these nodes" : join(nodes, ", "));
  }
};

}  // namespace

CommandPtr make_node_promote(const JobKind& kind) {
  return std::make_unique<Promote>(kind);
}
CommandPtr make_node_demote(const JobKind& kind) {
  return std::make_unique<Demote>(kind);
}

}  // namespace clusterctl::cli
