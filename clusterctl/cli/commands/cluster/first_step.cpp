#include "cli/commands/cluster/first_step.h"

#include <format>

#include "base/plain_names.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

constexpr const char* kDiscoverCommand = "clusterctl discover USER@ADDRESS... --host-group manager";
constexpr const char* kAdoptCommand = "clusterctl cluster adopt USER@MANAGER";

std::string step_for_own_node(const std::string& node, const Json& record) {
  if (text(field(record, "status"), "lifecycle") == "Allocated") return "clusterctl status";
  const std::string group = text(field(record, "spec"), "host_group");
  return std::format("clusterctl node commission {} --host-group={} --controller-host", node,
                     group.empty() ? "manager" : plain_name(NameOf::kHostGroup, group));
}

}  // namespace

// A script reads the same next step, whether or not the machine manages a swarm.
void print_step_after_init(Session& session, const fs::path& root, const std::string& node,
                           const Json& record) {
  if (!node.empty()) {
    session.line(std::format("to add machines by SSH: {}", kDiscoverCommand));
    return session.next(step_for_own_node(node, record));
  }
  std::error_code ec;
  const bool manages_swarm = fs::exists(root / "run/docker/swarm/control.sock", ec);
  const bool in_terminal = session.terminal.text_width() > 0;
  if (manages_swarm && in_terminal) {
    session.line("this machine manages a swarm, which clusterctl can take over as it runs");
    return session.next(kAdoptCommand);
  }
  session.next(kDiscoverCommand);
  if (manages_swarm || in_terminal)
    session.note(std::format("or, to take over a running swarm: {}", kAdoptCommand));
}

}  // namespace clusterctl::cli
