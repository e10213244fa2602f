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
Result<Plan> plan_prune(const Context& context);
Result<Plan> plan_adopt(const Context& context);
Result<Plan> plan_restore(const Context& context);
Result<Plan> plan_rotate_ssh_key(const Context& context);
Result<Plan> plan_rotate_join_tokens(const Context& context);
Result<Plan> plan_rotate_swarm_ca(const Context& context);
Result<Plan> plan_rotate_unlock_key(const Context& context);

namespace {

using fleet::Availability;
using fleet::Event;

// Kinds that select nodes take these.
constexpr Fields kChoice{Field::kHostGroup, Field::kAll};
// Fields that most kinds take.
constexpr Fields kUsual{Field::kHostGroup, Field::kVars, Field::kKeepOnFailure};
constexpr Fields kDraining{Field::kDeadline, Field::kAcceptDowntime, Field::kAbrupt,
                           Field::kChangeServices};
constexpr Fields kLeaving =
    kDraining | Fields{Field::kVars,       Field::kKeepOnFailure, Field::kLevel,
                       Field::kPoweredOff, Field::kCutPower,      Field::kDrain};
constexpr Fields kOutOfService =
    kChoice | kDraining | Fields{Field::kMaxUnavailable, Field::kOwner};
constexpr Fields kInUse{Field::kKeepExisting, Field::kWipe};
constexpr Fields kScheduling = kChoice | Fields{Field::kKeepOnFailure};
constexpr Fields kRolling =
    kDraining | Fields{Field::kMaxUnavailable, Field::kMaxFailures, Field::kDrain};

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
                  Fields{Field::kCapabilities, Field::kAvailability, Field::kControllerHost},
         .from_apply = {Field::kControllerHost, Field::kKeepExisting, Field::kAllowOutage,
                        Field::kForce, Field::kKeepOnFailure},
         .events = NodeEvents{Event::kCommission, Event::kCommissioned, Event::kCommissionFailed,
                              Event::kCommissionFailed, fleet::condition::kDirty},
         .recheck = recheck_joining,
         .joins = true,
         .weight = Weight::kMembership},
    Kind{.name = kind_name::kDecommission,
         .make = plan_decommission,
         .takes = kChoice | kLeaving | Fields{Field::kWipe},
         .from_apply = kDraining | Fields{Field::kAllowOutage, Field::kLevel, Field::kDrain},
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
         .takes = kChoice | kUsual | kInUse | Fields{Field::kCapabilities},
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
         .takes = kScheduling | kDraining | Fields{Field::kMaxUnavailable},
         .from_apply = kDraining | Fields{Field::kMaxUnavailable, Field::kKeepOnFailure},
         .sets = Availability::kDrain,
         .group_selects = true,
         .done = "drained",
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kActivate,
         .make = plan_availability,
         .takes = kScheduling,
         .from_apply = {Field::kKeepOnFailure},
         .sets = Availability::kActive,
         .group_selects = true,
         .done = "activated",
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kUpdate,
         .make = plan_update,
         .takes = kChoice | kUsual | kRolling |
                  Fields{Field::kCapabilities, Field::kServices, Field::kAlways, Field::kUnasked,
                         Field::kSkipDead},
         .from_apply = kRolling | Fields{Field::kAllowOutage, Field::kKeepOnFailure},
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
         .takes = kUsual | Fields{Field::kCapabilities},
         .from_apply = {Field::kAllowOutage},
         .events = kMaintained,
         .recheck = recheck_moves,
         .makes = fleet::Role::kManager,
         .done = "promoted",
         .weight = Weight::kMembership},
    Kind{.name = kind_name::kDemote,
         .make = plan_reassign,
         .takes = kUsual | Fields{Field::kCapabilities},
         .from_apply = {Field::kAllowOutage},
         .events = kMaintained,
         .recheck = recheck_moves,
         .makes = fleet::Role::kWorker,
         .done = "demoted",
         .weight = Weight::kMembership},
    Kind{.name = "replace",  // one commission and one decommission: NodeWork::parts
         .make = plan_replace,
         .takes = kLeaving | kInUse | Fields{Field::kWith, Field::kTakeVars},
         .recheck = recheck_pair,
         .targets = Targets::kPair,
         .weight = Weight::kMembership},
    Kind{.name = "restore",  // commissions, decommissions and updates: NodeWork::parts
         .make = plan_restore,
         .takes = kInUse | Fields{Field::kFromBackup, Field::kPoweredOff, Field::kHostGroup,
                                  Field::kVars, Field::kControllerHost},
         .targets = Targets::kReplacements,
         .in_maintenance = true,
         .gives_up_managers = true,
         .needs_no_force = true},
    Kind{.name = "maintenance-enter",
         .make = plan_maintenance_enter,
         .takes = kOutOfService | Fields{Field::kUntil, Field::kFor},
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
         .takes = kChoice,
         .events = NodeEvents{Event::kMaintain, Event::kMaintained, Event::kMaintenanceFailed,
                              Event::kMaintenanceFailed, "", true},
         .in_maintenance = true,
         .group_selects = true,
         .maintenance = MaintenanceAction::kExit,
         .weight = Weight::kUpkeep},
    Kind{.name = "reboot",
         .make = plan_reboot,
         .takes = kOutOfService | Fields{Field::kVars, Field::kSkipDead},
         .events = kMaintained,
         .recheck = recheck_stopping,
         .in_maintenance = true,
         .group_selects = true,
         .maintenance = MaintenanceAction::kReboot,
         .asks_budget = BudgetCheck::kUnlessForced,
         .asks_for_updates = true,
         .holds_batches = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "patch",
         .make = plan_patch,
         .takes = kOutOfService | Fields{Field::kVars, Field::kMaxFailures, Field::kNoReboot,
                                         Field::kCanary, Field::kSkipDead, Field::kWithServices},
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
         .takes = kChoice | kUsual | kRolling |
                  Fields{Field::kServices, Field::kVersion, Field::kSkipBackup, Field::kCanary,
                         Field::kSkipDead},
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
         .takes = kChoice | Fields{Field::kVars},
         .verifies_health = true,
         .in_maintenance = true,
         .group_selects = true,
         .done = "unlocked",
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kReleaseAddress,
         .make = plan_release_address,
         .takes = kChoice | Fields{Field::kVars},
         .group_selects = true,
         .releases_address = true,
         .weight = Weight::kUpkeep},
    Kind{.name = kind_name::kBackup,
         .make = plan_backup,
         .takes = kDraining | Fields{Field::kServices, Field::kVars},
         .recheck = recheck_backup,
         .in_maintenance = true,
         .backup_cause = fleet::BackupCause::kManual,
         .only_saves = true},
    Kind{.name = "rotate-etcd-ca",
         .make = plan_etcd_authority,
         .takes = {Field::kVars},
         .recheck = recheck_etcd_authority,
         .targets = Targets::kManagers},
    Kind{.name = "adopt",
         .make = plan_adopt,
         .takes = {Field::kAdoption, Field::kTrustNotes, Field::kSwarmId},
         .events = NodeEvents{Event::kCommission, Event::kCommissioned, Event::kCommissionFailed,
                              Event::kCommissionFailed, ""},
         .only_records = true,
         .tolerates_unhealthy = true},
    Kind{.name = "recover",
         .make = plan_recover,
         .takes = {Field::kFrom, Field::kPoweredOff, Field::kCutPower, Field::kSkipBackup,
                   Field::kVars},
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
         .takes = {Field::kVars, Field::kAlways},
         .in_maintenance = true},
    Kind{.name = "rotate-join-tokens",
         .make = plan_rotate_join_tokens,
         .takes = {Field::kVars},
         .in_maintenance = true},
    Kind{.name = kind_name::kRotateSwarmCa,
         .make = plan_rotate_swarm_ca,
         .takes = {Field::kVars},
         .in_maintenance = true},
    Kind{.name = kind_name::kRotateUnlockKey,
         .make = plan_rotate_unlock_key,
         .takes = {Field::kVars, Field::kAlways},
         .in_maintenance = true},
    Kind{.name = "scan",
         .make = plan_scan,
         .takes = {Field::kBmcs},
         .targets = Targets::kBmcs,
         .read_only = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "power-off",
         .make = plan_power_off,
         .takes = kChoice | Fields{Field::kCutPower},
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
         .takes = kOutOfService | Fields{Field::kVars, Field::kCutPower},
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
         .takes = kChoice | Fields{Field::kLampOff},
         .read_only = true,
         .in_maintenance = true,
         .group_selects = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "rebalance",
         .make = plan_rebalance,
         .takes = {Field::kWorkloads, Field::kChangeServices, Field::kDeadline},
         .targets = Targets::kManagers,
         .in_maintenance = true,
         .only_moves_tasks = true,
         .weight = Weight::kUpkeep},
    Kind{.name = "prune",
         .make = plan_prune,
         .takes = kChoice | Fields{Field::kVars, Field::kServices, Field::kSkipDead},
         .in_maintenance = true,
         .group_selects = true,
         .keeps_named_nodes = true,
         .repeats_all_stages = true,
         .defaults_to_all = true},
    Kind{.name = "shutdown",
         .make = plan_shutdown,
         .takes = {Field::kDeadline, Field::kChangeServices},
         .in_maintenance = true,
         .keeps_named_nodes = true,
         .repeats_all_stages = true,
         .switches = true},
    Kind{.name = "start",
         .make = plan_start,
         .takes = {Field::kDeadline},
         .in_maintenance = true,
         .keeps_named_nodes = true,
         .repeats_all_stages = true,
         .switches = true,
         .ends_shutdown = true,
         .weight = Weight::kUpkeep},
};

}  // namespace

std::span<const Kind> kinds() {
  return kTable;
}

}  // namespace clusterctl::plan
