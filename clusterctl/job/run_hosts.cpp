#include "job/run_hosts.h"

#include "job/hooks/identity.h"
#include "job/hooks/power.h"
#include "job/rolling/quorum_guard.h"
#include "job/run_input.h"

namespace clusterctl::job {
namespace {

// Returns true if tasks ran but their events are missing, so that any node may have changed.
bool lacks_events(const ansible::RunResult& result, const run::RunState& state) {
  if (result.complete() || !state.exit) return false;
  if (state.exit->events_lost) return true;
  constexpr int kFailedHosts = 2, kFailedPlay = 8, kBits = 16;  // bits of the exit code
  const int code = state.exit->code;
  const bool ran = state.exit->signal == 0 && code < kBits &&
                   (code == 0 || (code & (kFailedHosts | kFailedPlay)) != 0);
  return ran && result.hosts().empty();
}

std::vector<std::string> touched_nodes(const Job&, const EndedRun& run) {
  std::vector<std::string> touched;
  const StageStatus& stage = run.stage;
  if (leaves_nodes_alone(stage.def) || type_of(stage.def).copies_data) return touched;
  const bool unknown = stage.state == StageState::kInterrupted || run.result.bad_lines() > 0 ||
                       lacks_events(run.result, run.state);
  for (const std::string& id : stage.nodes) {
    const auto node = run.fleet.nodes.find(id);
    if (unknown || (node != run.fleet.nodes.end() && run.result.touched(node->second.name)))
      touched.push_back(id);
  }
  return touched;
}

constexpr RunHosts kNodeHosts{.contacts_nodes = true,
                              .check_candidates = leave_out_doubtful,
                              .check_targets = nullptr,
                              .input = make_node_input,
                              .read_answers = read_node_answers,
                              .touched = touched_nodes};
constexpr RunHosts kBmcHosts{.contacts_nodes = false,
                             .check_candidates = nullptr,
                             .check_targets = refuse_orders,
                             .input = make_bmc_input,
                             .read_answers = read_bmc_answers,
                             .touched = nodes_in_cycle};

}  // namespace

const RunHosts& hosts_of(const plan::Stage& stage) {
  return asks_bmcs(stage) ? kBmcHosts : kNodeHosts;
}

}  // namespace clusterctl::job
