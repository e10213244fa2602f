#include "plan/kinds.h"

#include <array>

#include "fleet/conditions.h"
#include "plan/backup/backup.h"
#include "plan/backup/recovery.h"
#include "plan/context.h"
#include "plan/drift/key_rotations.h"
#include "plan/power/power.h"
#include "plan/power/shutdown.h"

namespace clusterctl::plan {

// Only the table calls these planners. Those that others build on are declared in context.h.
Result<Plan> plan_release_address(const Context& context);
Result<Plan> plan_commission(const Context& context);
Result<Plan> plan_decommission(const Context& context);
Result<Plan> plan_check(const Context& context);
Result<Plan> plan_unlock(const Context& context);
Result<Plan> plan_observe(const Context& context);
Result<Plan> plan_availability(const Context& context);  // drain, pause, activate
Result<Plan> plan_update(const Context& context);
Result<Plan> plan_service_upgrade(const Context& context);
Result<Plan> plan_replace(const Context& context);
Result<Plan> plan_maintenance_enter(const Context& context);
Result<Plan> plan_maintenance_exit(const Context& context);
Result<Plan> plan_reboot(const Context& context);
Result<Plan> plan_patch(const Context& context);
std::vector<Problem> recheck_patch(const Context& context, const Plan& plan);
Result<Plan> plan_etcd_authority(const Context& context);
std::vector<Problem> recheck_etcd_authority(const Context& context, const Plan& plan);
Result<Plan> plan_rebalance(const Context& context);
Result<Plan> plan_workload_move(const Context& context);
Result<Plan> plan_prune(const Context& context);
Result<Plan> plan_adopt(const Context& context);
Result<Plan> plan_release(const Context& context);
Result<Plan> plan_restore(const Context& context);
Result<Plan> plan_rotate_ssh_key(const Context& context);
Result<Plan> plan_rotate_join_tokens(const Context& context);
Result<Plan> plan_rotate_swarm_ca(const Context& context);
Result<Plan> plan_rotate_unlock_key(const Context& context);

namespace {

using fleet::Availability;
using fleet::Event;
using R = Request;

// Kinds that select nodes take these.
constexpr Fields kChoice{&R::host_group, &R::all};
// Fields that most kinds take.
constexpr Fields kUsual{&R::host_group, &R::vars, &R::keep_on_failure};
constexpr Fields kDraining{&R::deadline, &R::accept_downtime, &R::abrupt, &R::change_services,
                           &R::leave_data};
constexpr Fields kLeaving =
    kDraining | Fields{&R::vars,      &R::keep_on_failure, &R::level,     &R::powered_off,
                       &R::cut_power, &R::drain,           &R::copy_binds};
constexpr Fields kOutOfService = kChoice | kDraining | Fields{&R::max_unavailable, &R::owner};
constexpr Fields kInUse{&R::keep_existing, &R::wipe};
constexpr Fields kScheduling = kChoice | Fields{&R::keep_on_failure, &R::leave_data};
constexpr Fields kTimed{&R::until, &R::batch_wait, &R::batch_time};
constexpr Fields kRolling = kDraining | Fields{&R::max_unavailable, &R::max_failures, &R::drain};

// Nodes stay members, and are in Maintenance while their batch is worked on.
constexpr NodeEvents kMaintained{Event::kMaintain,
                                 Event::kMaintained,
                                 Event::kMaintenanceFailed,
                                 Event::kMaintenanceUntouched,
                                 "",
                                 true};

constexpr std::array kTable{
    Kind{.name = kind_name::kCommission,
         .make = plan_commission,
         .takes = kChoice | kUsual | kInUse |
                  Fields{&R::capabilities, &R::availability, &R::controller_host},
         .from_apply = {&R::controller_host, &R::keep_existing, &R::allow_outage, &R::force,
                        &R::keep_on_failure},
         .events = NodeEvents{Event::kCommission, Event::kCommissioned, Event::kCommissionFailed,
                              Event::kCommissionFailed, fleet::condition::kDirty},
         .recheck = recheck_joining,
         .joins = true,
         .weight = Weight::kMembership},
    Kind{.name = kind_name::kDecommission,
         .make = plan_decommission,
         .takes = kChoice | kLeaving | Fields{&R::wipe, &R::move_data},
         .from_apply = kDraining | Fields{&R::allow_outage, &R::level, &R::drain, &R::move_data,
                                          &R::copy_binds},
         .events =
             NodeEvents{Event::kDecommission, Event::kDecommissioned, Event::kDecommissionFailed,
                        Event::kDecommissionUntouched, fleet::condition::kNotCleaned},
         .recheck = recheck_leaving,
         .leaves = true,
         .in_maintenance = true,
         .group_selects = true,
         .weight = Weight::kMembership},
    Kind{.name = "check",
         .make = plan_check,
         .takes = kChoice | kUsual | kInUse | Fields{&R::capabilities},
         .read_only = true,
         .in_maintenance = true,
         .failure_reason = "check_failed",
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kVerify,
         .make = plan_one_playbook,
         .takes = kChoice | kUsual,
         .read_only = true,
         .verifies_health = true,
         .in_maintenance = true,
         .done = "verified",
         .asks_for_updates = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "observe",
         .make = plan_observe,
         .takes = kUsual,
         .targets = Targets::kManagers,
         .read_only = true,
         .in_maintenance = true,
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kDrain,
         .make = plan_availability,
         .takes = kScheduling | kDraining | Fields{&R::max_unavailable},
         .from_apply = kDraining | Fields{&R::max_unavailable, &R::keep_on_failure},
         .sets = Availability::kDrain,
         .group_selects = true,
         .done = "drained",
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kActivate,
         .make = plan_availability,
         .takes = kScheduling,
         .from_apply = {&R::keep_on_failure, &R::leave_data},
         .sets = Availability::kActive,
         .group_selects = true,
         .done = "activated",
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kUpdate,
         .make = plan_update,
         .takes = kChoice | kUsual | kRolling | kTimed |
                  Fields{&R::capabilities, &R::services, &R::always, &R::unasked, &R::skip_dead},
         .from_apply = kRolling | Fields{&R::allow_outage, &R::keep_on_failure},
         .events = kMaintained,
         .recheck = recheck_update,
         .in_maintenance = true,
         .group_selects = true,
         .regroups = true,
         .asks_budget = BudgetCheck::kAlways,
         .compares = true,
         .done = "updated",
         .holds_batches = true,
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kPause,
         .make = plan_availability,
         .takes = kScheduling,
         .sets = Availability::kPause,
         .group_selects = true,
         .done = "paused",
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kPromote,
         .make = plan_reassign,
         .takes = kUsual | Fields{&R::capabilities, &R::leave_data},
         .from_apply = {&R::allow_outage, &R::leave_data},
         .events = kMaintained,
         .recheck = recheck_moves,
         .makes = fleet::Role::kManager,
         .done = "promoted",
         .weight = Weight::kMembership},
    Kind{.name = kind_name::kDemote,
         .make = plan_reassign,
         .takes = kUsual | Fields{&R::capabilities, &R::leave_data},
         .from_apply = {&R::allow_outage, &R::leave_data},
         .events = kMaintained,
         .recheck = recheck_moves,
         .makes = fleet::Role::kWorker,
         .done = "demoted",
         .weight = Weight::kMembership},
    Kind{.name = "replace",  // one commission and one decommission: NodeWork::parts
         .make = plan_replace,
         .takes = kLeaving | kInUse | Fields{&R::with, &R::take_vars},
         .recheck = recheck_pair,
         .targets = Targets::kPair,
         .weight = Weight::kMembership},
    Kind{.name = "restore",  // commissions, decommissions and updates: NodeWork::parts
         .make = plan_restore,
         .takes = kInUse | Fields{&R::from_backup, &R::powered_off, &R::host_group, &R::vars,
                                  &R::controller_host, &R::leave_data, &R::skip_backup},
         .targets = Targets::kReplacements,
         .in_maintenance = true,
         .gives_up_managers = true,
         .needs_no_force = true,
         .done = "restored",
         .does = "restores",
         .backup_cause = fleet::BackupCause::kRecovery},
    Kind{.name = "maintenance-enter",
         .make = plan_maintenance_enter,
         .takes = kOutOfService | Fields{&R::until, &R::lasts},
         .events = NodeEvents{Event::kMaintain, Event::kMaintain, Event::kMaintenanceUntouched,
                              Event::kMaintenanceUntouched, "", true},
         .recheck = recheck_stopping_together,
         .in_maintenance = true,
         .group_selects = true,
         .maintenance = MaintenanceAction::kEnter,
         .asks_budget = BudgetCheck::kUnlessForced,
         .weight = Weight::kUpkeep},
    Kind{.name = "maintenance-exit",
         .make = plan_maintenance_exit,
         .takes = kChoice | Fields{&R::leave_data},
         .events = NodeEvents{Event::kMaintain, Event::kMaintained, Event::kMaintenanceFailed,
                              Event::kMaintenanceFailed, "", true},
         .in_maintenance = true,
         .group_selects = true,
         .maintenance = MaintenanceAction::kExit,
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kReboot,
         .make = plan_reboot,
         .takes = kOutOfService | kTimed | Fields{&R::vars, &R::skip_dead, &R::skip_boot_check},
         .events = kMaintained,
         .recheck = recheck_stopping,
         .in_maintenance = true,
         .group_selects = true,
         .maintenance = MaintenanceAction::kReboot,
         .asks_budget = BudgetCheck::kUnlessForced,
         .asks_for_updates = true,
         .holds_batches = true,
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kPatch,
         .make = plan_patch,
         .takes = kOutOfService | kTimed |
                  Fields{&R::vars, &R::unasked, &R::max_failures, &R::no_reboot, &R::canary,
                         &R::skip_dead, &R::with_services, &R::skip_boot_check},
         .events = kMaintained,
         .recheck = recheck_patch,
         .in_maintenance = true,
         .group_selects = true,
         .maintenance = MaintenanceAction::kReboot,
         .asks_budget = BudgetCheck::kUnlessForced,
         .asks_verdict = true,
         .asks_for_updates = true,
         .defaults_to_all = true,
         .holds_batches = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "service-upgrade",
         .make = plan_service_upgrade,
         .takes = kChoice | kUsual | kRolling | kTimed |
                  Fields{&R::services, &R::version, &R::skip_backup, &R::canary, &R::skip_dead},
         .events = kMaintained,
         .recheck = recheck_rolling,
         .in_maintenance = true,
         .group_selects = true,
         .asks_budget = BudgetCheck::kAlways,
         .done = "upgraded",
         .does = "upgrades",
         .asks_verdict = true,
         .asks_for_updates = true,
         .holds_batches = true},
    Kind{.name = "unlock",
         .make = plan_unlock,
         .takes = kChoice | Fields{&R::vars},
         .verifies_health = true,
         .in_maintenance = true,
         .group_selects = true,
         .done = "unlocked",
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kReleaseAddress,
         .make = plan_release_address,
         .takes = kChoice | Fields{&R::vars},
         .group_selects = true,
         .releases_address = true,
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kBackup,
         .make = plan_backup,
         .takes = kDraining | Fields{&R::services, &R::vars},
         .recheck = recheck_backup,
         .in_maintenance = true,
         .backup_cause = fleet::BackupCause::kManual,
         .only_saves = true},
    Kind{.name = "rotate-etcd-ca",
         .make = plan_etcd_authority,
         .takes = {&R::vars},
         .recheck = recheck_etcd_authority,
         .targets = Targets::kManagers},
    Kind{.name = "adopt",
         .make = plan_adopt,
         .takes = {&R::adoption, &R::trust_notes, &R::swarm_id},
         .events = NodeEvents{Event::kCommission, Event::kCommissioned, Event::kCommissionFailed,
                              Event::kCommissionFailed, ""},
         .only_records = true,
         .tolerates_unhealthy = true},
    Kind{.name = "recover",
         .make = plan_recover,
         .takes = {&R::from, &R::powered_off, &R::cut_power, &R::skip_backup, &R::vars,
                   &R::leave_data},
         .in_maintenance = true,
         .gives_up_managers = true,
         .needs_no_force = true,
         .asks_managers_first = true,
         .keeps_named_nodes = true,
         .skips_queue = true,
         .repeats_all_stages = true,
         .done = "rebuilt",
         .does = "recovers",
         .backup_cause = fleet::BackupCause::kRecovery},
    Kind{.name = kind_name::kRotateSshKey,
         .make = plan_rotate_ssh_key,
         .takes = {&R::vars, &R::always},
         .in_maintenance = true},
    Kind{.name = "rotate-join-tokens",
         .make = plan_rotate_join_tokens,
         .takes = {&R::vars},
         .in_maintenance = true},
    Kind{.name = kind_name::kRotateSwarmCa,
         .make = plan_rotate_swarm_ca,
         .takes = {&R::vars},
         .in_maintenance = true},
    Kind{.name = kind_name::kRotateUnlockKey,
         .make = plan_rotate_unlock_key,
         .takes = {&R::vars, &R::always},
         .in_maintenance = true},
    Kind{.name = "scan",
         .make = plan_scan,
         .takes = {&R::bmcs},
         .targets = Targets::kBmcs,
         .read_only = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "power-off",
         .make = plan_power_off,
         .takes = kChoice | kDraining | Fields{&R::cut_power},
         .recheck = recheck_power_off,
         .in_maintenance = true,
         .group_selects = true,
         .switches = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "power-on",
         .make = plan_power_on,
         .takes = kChoice,
         .in_maintenance = true,
         .group_selects = true,
         .switches = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "power-cycle",
         .make = plan_power_cycle,
         .takes = kOutOfService | Fields{&R::vars, &R::cut_power, &R::skip_boot_check},
         .events = kMaintained,
         .recheck = recheck_power_cycle,
         .in_maintenance = true,
         .group_selects = true,
         .maintenance = MaintenanceAction::kReboot,
         .asks_budget = BudgetCheck::kUnlessForced,
         .switches = true,
         .holds_batches = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "locate",
         .make = plan_locate,
         .takes = kChoice | Fields{&R::lamp_off},
         .read_only = true,
         .in_maintenance = true,
         .group_selects = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "rebalance",
         .make = plan_rebalance,
         .takes = {&R::workloads, &R::change_services, &R::deadline, &R::leave_data},
         .targets = Targets::kManagers,
         .in_maintenance = true,
         .only_moves_tasks = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "prune",
         .make = plan_prune,
         .takes = kChoice | Fields{&R::vars, &R::services, &R::skip_dead},
         .in_maintenance = true,
         .group_selects = true,
         .keeps_named_nodes = true,
         .repeats_all_stages = true,
         .defaults_to_all = true},
    Kind{.name = "shutdown",
         .make = plan_shutdown,
         .takes = {&R::deadline, &R::change_services, &R::leave_data},
         .in_maintenance = true,
         .keeps_named_nodes = true,
         .repeats_all_stages = true,
         .switches = true},
    Kind{.name = "start",
         .make = plan_start,
         .takes = {&R::deadline, &R::leave_data},
         .in_maintenance = true,
         .keeps_named_nodes = true,
         .repeats_all_stages = true,
         .switches = true,
         .ends_shutdown = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "workload-move",
         .make = plan_workload_move,
         .takes = {&R::workloads, &R::from, &R::to, &R::copy_binds},
         .in_maintenance = true,
         .keeps_named_nodes = true,
         .repeats_all_stages = true,
         .moves_one_service = true},
    Kind{.name = "release",
         .make = plan_release,
         .takes = kChoice,
         .in_maintenance = true,
         .group_selects = true,
         .gives_up_access = true},
};

}  // namespace

std::span<const Kind> kinds() {
  return kTable;
}

}  // namespace clusterctl::plan
