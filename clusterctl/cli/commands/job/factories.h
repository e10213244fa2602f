// Factories for the job commands that have their own class; the table in kinds.cpp calls them.
#pragma once

#include "cli/command.h"
#include "cli/commands/job/kinds.h"

namespace clusterctl::cli {

CommandPtr make_node_check(const JobKind& kind);
CommandPtr make_node_commission(const JobKind& kind);
CommandPtr make_node_drain(const JobKind& kind);
CommandPtr make_node_pause(const JobKind& kind);
CommandPtr make_node_activate(const JobKind& kind);
CommandPtr make_node_update(const JobKind& kind);
CommandPtr make_node_promote(const JobKind& kind);
CommandPtr make_node_demote(const JobKind& kind);
CommandPtr make_node_replace(const JobKind& kind);
CommandPtr make_node_decommission(const JobKind& kind);
CommandPtr make_node_maintenance(const JobKind& kind);
CommandPtr make_node_reboot(const JobKind& kind);
CommandPtr make_workload_rebalance(const JobKind& kind);
CommandPtr make_workload_move(const JobKind& kind);
CommandPtr make_workload_pin(const JobKind& kind);
CommandPtr make_workload_start_empty(const JobKind& kind);
CommandPtr make_node_patch(const JobKind& kind);
CommandPtr make_node_power(const JobKind& kind);
CommandPtr make_node_locate(const JobKind& kind);
CommandPtr make_node_prune(const JobKind& kind);
CommandPtr make_node_release(const JobKind& kind);
CommandPtr make_cluster_shutdown(const JobKind& kind);
CommandPtr make_cluster_start(const JobKind& kind);
CommandPtr make_bmc_scan(const JobKind& kind);
CommandPtr make_service_upgrade(const JobKind& kind);

}  // namespace clusterctl::cli
