#include "controller/jobs/controllers_turn.h"

#include <algorithm>

#include "fleet/placement/host.h"
#include "job/hooks/own_reboot.h"

namespace clusterctl::controller {

std::string awaited_of_controllers(const Settings& settings, const fleet::Snapshot& fleet,
                                   const plan::Stage& stage) {
  if (!fleet.own_host.standbys || !job::orders_reboot(stage)) return "";
  const fleet::Standbys standbys = fleet.own_host.standbys();
  const bool own = job::reboots_own_machine(stage, fleet);
  const auto has_machine_of = [&](const fleet::Standbys& controllers) {
    return std::ranges::any_of(stage.nodes, [&](const std::string& id) {
      const auto node = fleet.nodes.find(id);
      return node != fleet.nodes.end() && runs_a_standby(controllers, node->second);
    });
  };
  const bool of_standby = has_machine_of(standbys);
  if ((own || of_standby) && standbys.spare < 1 && standbys.missing > 0)
    return "the other controllers to be back";
  // The label, or a machine id that clones share, would make every new leader step down in turn.
  fleet::Standbys leader;
  leader.hosts.push_back(fleet.own_host);
  const bool leads_there = !of_standby && has_machine_of(leader);
  return leads_there && settings.step_down && settings.step_down()
             ? "another controller to take the lead"
             : "";
}

}  // namespace clusterctl::controller
