#include "health/checks.h"

#include <algorithm>
#include <array>
#include <format>
#include <map>

#include "base/strings.h"
#include "health/finders.h"

namespace clusterctl::health {
namespace {

using namespace code;
using enum fleet::Remedy;
using enum Level;
using fleet::Fallback;
using fleet::kInspect;
using fleet::Mark;

constexpr std::array<std::string_view, 4> kLevelWords{"ok", "warning", "unknown", "critical"};
constexpr std::array<std::string_view, 5> kMarkWords{"fault", "away", "ask", "warning", "unknown"};
constexpr Fallback kShowDisk{"Show what takes the space", "clusterctl node disk {node}", "disk"};
constexpr Fallback kPruneEtcd{"Prune", "clusterctl node prune {nodes} --services etcd", "prune"};
constexpr Fallback kScanAgain{"Scan again", "clusterctl bmc scan", "scan"};
constexpr Fallback kShowReboot{"Show workloads", "clusterctl workload ls --reboot", "workloads"};
constexpr Fallback kListControllers{"", "clusterctl controller ls", ""};

// clang-format off
const std::vector<Check> kOutages{
  {.code = kDataLost, .level = kCritical, .title = "the data of {} is lost",
   .meaning = "The swarm's only manager or etcd's only member has lost its data, which node update cannot bring back.",
   .advice = "restore a backup",
   .fallback = {"", "clusterctl cluster backups", ""}, .outage = true},
  {.code = kMajorityLost, .level = kCritical, .mark = Mark::kWarning, .title = "the majority is lost",
   .meaning = "The swarm or etcd has lost its quorum, because too few members answer. It accepts no changes, and the swarm then replaces no failed task.",
   .advice = "start the missing members, or power their machines on; if they are gone for good, run clusterctl cluster recover",
   .remedies = {kUpdate, kPowerCycle, kVerify}, .fallback = {"Show managers", "clusterctl manager ls --refresh", "observe"},
   .find = find_majorities, .folds_under = {kDataLost}, .outage = true},
  {.code = kManagerLacksData, .level = kCritical, .title = "a manager lacks the swarm's data",
   .meaning = "A manager answers and votes, but its own files are damaged or differ from what the leader lists. If it is elected, the swarm may lose its services, secrets and configs.",
   .advice = "restart no manager; demote these, and promote them again for a new copy",
   .fallback = {"Demote", "clusterctl node demote {nodes}", "demote"}, .outage = true},
  {.code = kOldMajority, .level = kCritical, .title = "the old majority is back",
   .meaning = "Enough of the managers that cluster recover removed as dead are running again to form a second cluster with old data, to which workers and clients may connect.",
   .advice = "switch them off now; then install them anew, or start one at a time and commission it with --keep-existing, which keeps its volumes",
   .remedies = {kCommissionAgain}, .fallback = kInspect, .find = find_old_majority, .outage = true},
  {.code = kAddressLost, .level = kCritical, .title = "nobody holds the virtual address",
   .meaning = "No node holds service_vip or registry_vip, so clients that use it reach nothing.",
   .advice = "an update starts the address's service again",
   .remedies = {kUpdate}, .fallback = kInspect, .find = find_address, .folds_under = {kMajorityLost, kRegistryDown, kRegistryStorageDown},
   .explains_own_item_only = true, .outage = true},
  {.code = kAddressHeldTwice, .level = kCritical, .title = "several machines hold the virtual address",
   .meaning = "More than one machine answers for service_vip, so connections to it break.",
   .advice = "check that the managers hear each other and that no other machine uses the address",
   .remedies = {kVerify, kUpdate}, .fallback = kInspect, .explains_own_item_only = true, .outage = true},
  {.code = kIsolated, .level = kCritical, .mark = Mark::kWarning, .title = "the controller is cut off",
   .meaning = "Most nodes stopped answering at once, so the controller assumes that it may be cut off from the network and suspends its automatic jobs.",
   .advice = "look at this machine's own network first",
   .fallback = {"Ask the managers", "clusterctl manager ls --refresh", "observe"},
   .find = find_isolation, .folds_under = {kMajorityLost, kDisappeared}, .outage = true},
  {.code = kDiskFull, .title = "a disk is full",
   .meaning = "The disk with the data of the engine or etcd has no space or no inodes left.",
   .advice = "a prune deletes the engine's unused images; free the rest by hand",
   .fallback = kShowDisk, .find = find_services, .folds_under = {kMajorityLost}, .outage = true, .remedy_may_fall_short = true},
  {.code = kDisappeared, .mark = Mark::kAway, .title = "no answer",
   .meaning = "A commissioned node does not answer on its SSH port.",
   .advice = "check its power and network; if it is gone for good, remove it as dead, which gives up the data in its volumes",
   .remedies = {kPowerCycle, kVerify, kRemoveAsDead}, .fallback = kInspect, .folds_under = {kMajorityLost}, .outage = true},
  {.code = kEngineDown, .title = "the engine is down",
   .meaning = "The Docker engine of a node is stopped or does not answer, so nothing runs there.",
   .advice = "an update starts it again",
   .remedies = {kUpdate, kVerify}, .fallback = kInspect, .folds_under = {kMajorityLost, kDiskFull}, .outage = true},
  {.code = kOutOfSwarm, .title = "out of the swarm",
   .meaning = "A node has left the swarm or was removed from it by hand, so it gets no tasks.",
   .advice = "if it has lost Docker's disk, mount that first; an update lets it join again; decommission it if it should stay out",
   .remedies = {kUpdate, kVerify}, .fallback = kInspect, .folds_under = {kMajorityLost, kDiskFull}, .outage = true},
  {.code = kOverlayCut, .level = kCritical, .title = "the overlay network is cut",
   .meaning = "An overlay network has dropped the packets between running nodes in three tests in a row, or a node lacks the network ingress, so requests to the swarm's services fail.",
   .advice = "open that port in the nodes' firewalls and in those between them; if a verify then finds it open and this row stays, reboot the nodes; on VMware, first try ethtool -K INTERFACE tx-checksum-ip-generic off",
   .remedies = {kVerify}, .fallback = kInspect, .find = find_overlay,
   .folds_under = {kDisappeared, kEngineDown, kOutOfSwarm}, .outage = true},
  {.code = kIpvsMissing, .mark = Mark::kWarning, .title = "the kernel lacks ip_vs",
   .meaning = "A node cannot load the kernel module ip_vs, which a swarm service needs for its virtual IP or its port in the routing mesh. Docker tries again only after a restart.",
   .advice = "install the kernel's modules, or take ip_vs out of /etc/modprobe.d; then reboot the nodes",
   .fallback = {"Reboot", "clusterctl node reboot {nodes}", "reboot"}, .outage = true},
  {.code = kRegistryDown, .title = "{} is down",
   .meaning = "A replica of the cluster's image registry (not DTR) is stopped, does not answer or has lost its images; critical if no replica works.",
   .advice = "an update starts it again",
   .remedies = {kUpdate, kVerify}, .fallback = kInspect, .find = find_registry, .folds_under = {kDiskFull, kDisappeared}, .outage = true},
  {.code = kRegistryStorageDown, .title = "{} is down, because its storage fails",
   .meaning = "A replica of the cluster's image registry (not DTR) runs, but a read from its storage fails or takes more than 5 s; critical if no replica works.",
   .advice = "bring back the NFS or S3 server, the way to it, or the disk; if this row then stays, reboot the node",
   .remedies = {kVerify}, .fallback = kInspect, .folds_under = {kDisappeared}, .outage = true},
  {.code = kSlow, .mark = Mark::kWarning, .title = "{} is slow",
   .meaning = "Docker, etcd or another service that clusterctl installed is running but answers too slowly, probably because its node is overloaded.",
   .advice = "find what takes the node's processor, memory or disk, and stop or move that; the service then catches up by itself",
   .fallback = {"Show node", "clusterctl workload ps --node {first}", "inspect"}, .folds_under = {kMajorityLost, kDiskFull}, .outage = true},
  {.code = kUnhealthy, .title = "{} is unhealthy",
   .meaning = "A service that clusterctl installed on a node, such as etcd, is stopped, does not work, or cannot be reached from the other nodes that run it.",
   .advice = "an update starts and repairs it",
   .remedies = {kUpdate, kVerify}, .fallback = kInspect,
   .folds_under = {kMajorityLost, kAddressLost, kAddressHeldTwice, kDiskFull}, .outage = true},
  {.code = kQuotaFull, .title = "etcd is full",
   .meaning = "The database of etcd has reached its quota, so it has raised the alarm NOSPACE and takes no writes.",
   .advice = "a prune drops its history and ends the alarm",
   .fallback = kPruneEtcd, .folds_under = {kMajorityLost, kDiskFull}, .outage = true},
  {.code = kMajorityAtRisk, .mark = Mark::kWarning, .title = "the majority is at risk",
   .meaning = "A voting member, such as a swarm manager or an etcd member, is missing, and one more failure would lose the quorum.",
   .advice = "bring the member back before you work on another",
   .remedies = {kUpdate, kVerify}, .fallback = {"Show managers", "clusterctl manager ls --refresh", "observe"},
   .folds_under = {kMajorityLost, kDiskFull, kDisappeared, kEngineDown, kOutOfSwarm, kSlow, kUnhealthy}, .outage = true},
  {.code = kReplicasMissing, .mark = Mark::kWarning, .title = "services lack replicas",
   .meaning = "A swarm service has run fewer tasks than it should for 30 s (5 minutes while it or a node is being updated), or its tasks keep failing.",
   .advice = "its tasks say why they do not run",
   .fallback = {"Show workloads", "clusterctl workload ls --short", "workloads"}, .find = find_workloads,
   .folds_under = {kMajorityLost, kDiskFull, kDisappeared, kEngineDown, kOutOfSwarm, kSlow, kUnhealthy}, .outage = true,
   .about_workloads = true, .lists_items = true},
  {.code = kNotSeen, .level = kUnknown, .mark = Mark::kUnknown, .title = "no current facts",
   .meaning = "The daemon has not looked at a manager or registry node for a minute, or at a worker for about one and a half times the usual interval.",
   .advice = "a verify asks the nodes now, and says what hinders the login",
   .remedies = {kVerify}, .fallback = kInspect, .find = find_unseen,
   .folds_under = {kMajorityLost, kIsolated, kDisappeared, kUnhealthy}, .outage = true},
};

const std::vector<Check> kUpkeep{
  {.code = kDataLeftBehind, .level = kCritical, .title = "{} has started without its data",
   .meaning = "A swarm service has started on an empty volume or folder, or runs on another copy, and its data is on another node. This is notified at once, is also reported during jobs and maintenance, and blocks no job.",
   .advice = "choose the copy that counts with a pin, which deletes neither; remove no volume or folder",
   .fallback = kShowReboot, .find = find_data_risks, .about_workloads = true, .data_alarm = true},
  {.code = kRestoreUnfinished, .level = kCritical, .title = "the restore of {} has broken off",
   .meaning = "A restore has broken off while or after it put its copy in place. The row says which data the service runs on or will start on. It ends when a restore, a pin or an empty start of that service has succeeded.",
   .advice = "finish the restore, which keeps the former data under another name",
   .fallback = kShowReboot, .about_workloads = true, .data_alarm = true},
  {.code = kVolumeLost, .level = kCritical, .title = "the data of {} is gone",
   .meaning = "A volume or folder that had content is missing or new on its node, so its swarm service is kept from starting. This is notified at once, is also reported during jobs and maintenance, and blocks no job.",
   .advice = "mount the volume's disk again, or restore the volume on its node",
   .fallback = kShowReboot, .about_workloads = true, .data_alarm = true},
  {.code = kPinWithoutNode, .level = kCritical, .title = "{} gets no node without its data",
   .meaning = "A swarm service has the pin, and its data is on no node that can run it, or only in a backup. It stays down rather than start empty. This is notified at once, is also reported during jobs and maintenance, and blocks no job.",
   .advice = "bring back the node with its data, or restore its backup",
   .fallback = kShowReboot, .about_workloads = true, .data_alarm = true},
  {.code = kWorkloadInterrupted, .mark = Mark::kWarning, .title = "{}",
   .meaning = "A swarm service is down during a job, or waits for a node that is drained or in maintenance. This opens no incident and blocks no job.",
   .advice = "wait for the job",
   .fallback = {"Show workloads", "clusterctl workload ls --short", "workloads"}, .notifies = false, .about_workloads = true},
  {.code = kTwoWriters, .level = kCritical, .title = "two containers write to the data of {}",
   .meaning = "Two containers write to one copy of a swarm service's data, as when one whose task has ended runs again after a docker restart. That can corrupt a database. This blocks no job.",
   .advice = "stop one of them, check the data, and let nothing but swarm restart the containers of services",
   .fallback = kShowReboot, .about_workloads = true},
  {.code = kReleaseFailed, .mark = Mark::kWarning, .title = "a release has failed",
   .meaning = "The update of a swarm service is paused, or its new tasks keep failing. Old tasks may still serve, but swarm cannot replace them. A guard's rejection does not count.",
   .advice = "roll it back on a manager, or deploy a version that works",
   .fallback = {"Show workloads", "clusterctl workload ls", "workloads"}, .find = find_failed_releases, .about_workloads = true, .lists_items = true},
  {.code = kDeadInMaintenance, .mark = Mark::kAway, .title = "no answer, in a maintenance of over a day",
   .meaning = "A node does not answer, its maintenance began more than a day ago, and no later end was set.",
   .advice = "start it and end the maintenance, or enter that again with --for; if it is gone for good, remove it as dead",
   .fallback = kInspect, .find = find_forgotten_nodes},
  {.code = kDrainedByHand, .mark = Mark::kAsk, .title = "drained outside clusterctl",
   .meaning = "Somebody has drained a node with Docker's own command, so it runs no tasks although clusterctl counts on it.",
   .advice = "give it its tasks back; if it should stay drained, say so with clusterctl node drain",
   .fallback = kInspect, .find = find_drains_by_hand, .folds_under = {kDisappeared, kEngineDown, kOutOfSwarm, kUnhealthy}},
  {.code = kJobHalfDone, .mark = Mark::kAsk, .title = "job {} is half done",
   .meaning = "A rolling job has failed or was interrupted after some of its nodes, and no later job has done the rest. This ends after a week, except for an upgrade.",
   .advice = "finish the job",
   .fallback = {"", "clusterctl job ls", ""}, .find = find_half_done_jobs},
  {.code = kDataSplit, .mark = Mark::kWarning, .title = "the data of {} is split over nodes",
   .meaning = "A volume or folder of a running swarm service has content on a node where it has no task, so data may have been left behind. This blocks no job.",
   .advice = "compare the copies, and pin the service to the right one, which deletes neither",
   .fallback = kShowReboot, .about_workloads = true},
  {.code = kDataAnonymous, .mark = Mark::kWarning, .title = "{} has data in an anonymous volume",
   .meaning = "A swarm service has written to a volume without a name, so its next task starts empty. Jobs that would replace that task are refused, and a patch window leaves its node out.",
   .advice = "name the volume, or give the service the label clusterctl.leave-data=true",
   .fallback = kShowReboot, .about_workloads = true},
  {.code = kGuardsHit, .mark = Mark::kWarning, .title = "{} was disturbed on its way to its data",
   .meaning = "A deploy without the pin has met a guard or has started the service away from its data, which delays it and may undo it. Or a pin has overwritten the rollback version, or another program has removed the pin's label from the node. This blocks no job.",
   .advice = "add the pin to its stack file, and let no other program remove the labels of nodes",
   .fallback = kShowReboot, .about_workloads = true},
  {.code = kDeployAtRisk, .mark = Mark::kWarning, .title = "the next deploy of {} may not arrive",
   .meaning = "A swarm service with local data has no pin in its stack file. Its next deploy is rolled back if it meets a guard, or may start it empty where no guard can stand. This blocks no job.",
   .advice = "add the pin to its stack file",
   .fallback = kShowReboot, .about_workloads = true},
  {.code = kGuardsFailing, .mark = Mark::kWarning, .title = "the guards of volumes cannot be kept",
   .meaning = "The run that places and lifts the guards of volumes and folders has failed twice or more in a row, so a new service may start without its data if its node dies. No patch starts while that run fails.",
   .advice = "remove the cause; the daemon tries again by itself",
   .fallback = {"", "journalctl -u clusterctl", ""}, .find = find_failing_guards, .folds_under = {kMajorityLost}},
  {.code = kPoweredOff, .mark = Mark::kAway, .title = "the machine is switched off",
   .meaning = "A BMC has reported that the machine of a commissioned node is off, and the node has not answered since.",
   .advice = "switch it on, unless it is being removed",
   .remedies = {kPowerCycle}, .fallback = kInspect, .find = find_machines_off, .folds_under = {kMajorityLost, kDisappeared}},
  {.code = kControllerTrouble, .title = "the controller has a problem",
   .meaning = "The daemon cannot encrypt its secrets, deliver notifications or renew its certificate; critical if it cannot write its database or reach a majority of the controllers.",
   .advice = "the daemon's log says more", .fallback = {"", "journalctl -u clusterctl", ""}, .find = find_own_problems},
  {.code = kStandbyMissing, .title = "a standby controller is missing",
   .meaning = "A controller does not answer or cannot take over as leader, or its group has fewer than three.",
   .advice = "start or replace it", .fallback = kListControllers, .folds_under = {kDisappeared}, .holds_back_patches = true},
  {.code = kStandbyLacksFile, .title = "a standby controller lacks a file",
   .meaning = "A file that a variable names is missing on a standby, or has another size than on the leader.",
   .advice = "copy it to the same path", .fallback = kListControllers},
  {.code = kControllersDiffer, .title = "the controllers differ",
   .meaning = "A standby differs from the leader in its version of clusterctl, its playbooks or its settings.",
   .advice = "finish the upgrade, or make them agree", .fallback = kListControllers},
  {.code = kNodeFault, .mark = Mark::kAsk, .title = "verify found the fault {}",
   .meaning = "A verify has found a fault that an update cannot fix, such as a closed port.",
   .advice = "remove its cause, then verify the node",
   .remedies = {kVerify}, .fallback = kInspect, .find = find_warnings, .folds_under = {kDisappeared}},
  {.code = kHardwareFault, .mark = Mark::kWarning, .title = "the hardware has a fault",
   .meaning = "In its last scan, a BMC reported a critical or major hardware fault in a commissioned node's machine or chassis.",
   .advice = "repair it, then scan again; clusterctl node locate lights the machine's lamp",
   .fallback = kScanAgain, .find = find_hardware_faults},
  {.code = kMachineInDoubt, .mark = Mark::kWarning, .title = "the machine is in doubt",
   .meaning = "clusterctl cannot tell which of the machines that the BMCs report is a given node, so it cannot switch that node's power, and knows neither its chassis nor its hardware faults.",
   .advice = "remove a BMC that is entered twice, or check the node if its hardware has changed; then scan again",
   .fallback = {"", "clusterctl bmc machines", ""}, .find = find_doubtful_machines},
  {.code = kScanFailed, .title = "the state of some hardware is not known",
   .meaning = "A BMC was never scanned, failed its last scan, or has since changed its certificate or refused the login, so clusterctl may miss its machines' faults or be unable to switch their power.",
   .advice = "remove the cause, then scan again", .fallback = kScanAgain, .find = find_failed_scans},
  {.code = kCertificateEnds, .mark = Mark::kAsk, .title = "a certificate needs renewal",
   .meaning = "The TLS certificate of etcd, the registry, UCP or DTR expires within 60 days; critical once it has expired.",
   .advice = "an update renews it", .remedies = {kUpdate}, .fallback = kInspect, .find = find_certificates},
  {.code = kBackupTooOld, .mark = Mark::kWarning, .title = "the newest backup is too old",
   .meaning = "A scheduled backup of the swarm, etcd, UCP or DTR is late by six hours, or by the schedule's interval if that is shorter. Or the newest backup has a former key, or the last one is damaged.",
   .advice = "make one now; clusterctl cluster backup-policy says why the schedule has not",
   .fallback = {"Back up now", "clusterctl cluster backup", "backup"}, .find = find_old_backups},
  {.code = kBackupNotCopied, .mark = Mark::kWarning, .title = "the copy of the backups has failed or is overdue",
   .meaning = "The controller's scheduled backup, or the copying of backups to their destination, has failed or is overdue. Copies also stop after a restore, and if another controller writes there.",
   .advice = "remove the cause; the daemon tries again by itself within 30 minutes",
   .fallback = {"Copy now", "clusterctl cluster backups copy", "backup-copy"}, .find = find_failed_copy},
  {.code = kVolumesNotBackedUp, .mark = Mark::kWarning, .title = "volumes lack a good backup",
   .meaning = "The policy for backups leaves out the data of a service, a plain container or the open registry, and nobody has accepted that. Or it takes a service's volumes, and they have no backup that was verified, or only one that is late as for BackupTooOld, or a week old without a schedule, or the last try has failed. Or the destination cannot be seen or lacks their key, or no look has listed the services.",
   .advice = "make one now; with a schedule, the daemon also tries by itself",
   .fallback = {"Back up now", "clusterctl cluster backup", "backup"}, .find = find_unsaved_volumes, .about_workloads = true, .lists_items = true},
  {.code = kBackupsMissing, .mark = Mark::kWarning, .title = "backups of volumes are gone from the destination",
   .meaning = "Backups of volumes, or their whole repository, have vanished before they had expired. It ends when they are back, are removed from the list, or would have expired.",
   .advice = "find out what has deleted them, and put them back if you can",
   .fallback = {"Show workloads", "clusterctl cluster backups ls --volumes", "workloads"}, .find = find_lost_volumes, .about_workloads = true, .lists_items = true},
  {.code = kDataShrunk, .mark = Mark::kWarning, .title = "data has shrunk or been replaced",
   .meaning = "In the last three days, a backup has found a volume at less than half of its size, or replaced by new data. The last backup from before stays.",
   .advice = "make sure that the service still has its data",
   .fallback = {"Show workloads", "clusterctl cluster backups ls --services", "workloads"}, .about_workloads = true, .lists_items = true},
  {.code = kPatchingStopped, .mark = Mark::kWarning, .title = "the patch policy needs you",
   .meaning = "The patch policy waits for a person after a failure or a restore, or its last window has failed, or was refused or missed, or it selects no node, or it would reboot one of fewer than three managers without --allow-outage. This opens no incident, because each window sends its own message.",
   .advice = "remove the cause, then resume the policy",
   .fallback = {"Resume schedule", "clusterctl cluster patch-policy --resume", "patch-resume"}, .find = find_patch_trouble, .notifies = false},
  {.code = kPatchOverdue, .mark = Mark::kWarning, .title = "a patch outlasts its window",
   .meaning = "A job of the patch policy has not ended 30 minutes after the end of its window.",
   .advice = "see what its job waits for",
   .fallback = {"Patch policy", "clusterctl cluster patch-policy", "patch-policy"}},
  {.code = kDiskLow, .mark = Mark::kWarning, .title = "little disk space is left",
   .meaning = "A data disk has less free space than docker_min_free_mb, etcd_min_free_mb or distribution_min_free_mb demands, or fewer than 5% of its inodes are free.",
   .advice = "a prune deletes what the engine, etcd and the registry no longer need; free the rest by hand",
   .fallback = kShowDisk, .folds_under = {kDiskFull, kDisappeared}, .remedy_may_fall_short = true},
  {.code = kQuotaLow, .mark = Mark::kWarning, .title = "etcd is nearly full",
   .meaning = "The database of etcd has reached 80% of etcd_quota_bytes.",
   .advice = "a prune drops its history; if the keys themselves fill it, raise etcd_quota_bytes",
   .fallback = kPruneEtcd, .folds_under = {kQuotaFull, kDisappeared}},
  {.code = kNetworkFilling, .mark = Mark::kWarning, .title = "an overlay network has few addresses left",
   .meaning = "80% of an overlay network's addresses are in use. Once all are, no task can start in it.",
   .advice = "move services to a larger network, or use --endpoint-mode dnsrr or ports in host mode",
   .remedies = {kVerify}, .fallback = kInspect},
  {.code = kClockOff, .mark = Mark::kWarning, .title = "the clock is wrong",
   .meaning = "A node's clock differs from the controller's by more than 30 s, which can make certificates and leases fail.",
   .advice = "turn on time synchronisation on each; if all nodes differ, check the controller's clock",
   .fallback = {"Show node", "ssh {addr} sudo timedatectl set-ntp true", "inspect"}, .find = find_clocks, .holds_back_patches = true},
  {.code = kSecurityUpdates, .mark = Mark::kWarning, .title = "security updates are pending",
   .meaning = "The package lists of a node offer security updates. Those of Docker, etcd and the registry count as ServiceUpdates.",
   .advice = "a patch installs them node by node",
   .fallback = {"Patch", "clusterctl node patch {nodes}", "patch"}, .folds_under = {kDisappeared}},
  {.code = kServiceUpdates, .mark = Mark::kWarning, .title = "security updates of the cluster's services are pending",
   .meaning = "A node has pending security updates of Docker, containerd, runc, etcd or the registry, which node patch installs only with --with-services. Each patch release of Docker's own packages counts as one.",
   .advice = "a patch with the services drains each node, installs them and reboots",
   .fallback = {"Patch", "clusterctl node patch --with-services {nodes}", "patch-services"}, .folds_under = {kDisappeared}},
  {.code = kUpdatesKeptBack, .mark = Mark::kWarning, .title = "apt keeps security updates back",
   .meaning = "A security update cannot be installed by node patch, because it would remove a package, or upgrade one that a patch skips, such as Docker.",
   .advice = "take the node into maintenance, and run apt-get full-upgrade there",
   .fallback = {"Start maintenance", "clusterctl node maintenance enter {first}", "maintenance-enter"}, .folds_under = {kDisappeared}},
  {.code = kUpdatesUnknown, .mark = Mark::kWarning, .title = "pending updates are not known",
   .meaning = "A node's package lists are older than 7 days or cannot be read, so it may lack security updates that no check reports. This blocks no job.",
   .advice = "read the lists anew; a patch does that too",
   .fallback = {"", "clusterctl service ls --refresh", ""}, .folds_under = {kDisappeared}},
  {.code = kPackagesUnfinished, .mark = Mark::kWarning, .title = "packages are not completely installed",
   .meaning = "A package installation on the node was interrupted or has failed, and apt may refuse all other work until it is finished.",
   .advice = "a patch finishes them, or says why it cannot",
   .fallback = {"Patch", "clusterctl node patch {nodes}", "patch"}, .folds_under = {kDisappeared}},
  {.code = kSourceRefused, .mark = Mark::kWarning, .title = "a source of packages is refused",
   .meaning = "apt refuses one of a node's sources, for example because its key has expired. A patch uses the other sources, so the updates of this one are left out. This blocks no job.",
   .advice = "repair or remove the source on the node, then verify the node",
   .remedies = {kVerify}, .fallback = kInspect, .folds_under = {kDisappeared}},
  {.code = kKernelNotRunning, .mark = Mark::kWarning, .title = "the newest kernel does not run",
   .meaning = "A node has booted an older kernel than the newest one that is installed, so another reboot alone would not help. This blocks no job.",
   .advice = "make the boot loader choose the newest kernel, then reboot the node",
   .fallback = kInspect, .folds_under = {kDisappeared}},
  {.code = kBootNearlyFull, .mark = Mark::kWarning, .title = "/boot is nearly full",
   .meaning = "/boot has room for at most one more kernel. Once it has none, a patch leaves new kernels out. This blocks no job.",
   .advice = "a patch can remove the kernels that the package manager calls unused; the patch policy has the same option",
   .fallback = {"Patch", "clusterctl node patch --remove-old-kernels {nodes}", "patch-kernels"}, .folds_under = {kDisappeared}},
  {.code = kUnattendedReboots, .mark = Mark::kWarning, .title = "unattended-upgrades may reboot without a drain",
   .meaning = "unattended-upgrades has Automatic-Reboot set, so it reboots a node at its own time and without a drain once a package asks for that. This blocks no job.",
   .advice = "turn these reboots off; an update does so, unless base_block_unattended_upgrades is false",
   .fallback = kInspect, .folds_under = {kDisappeared}},
  {.code = kReplicasHeaped, .mark = Mark::kWarning, .title = "all replicas of a service are on one node",
   .meaning = "All replicas of a swarm service run on one node although another node could run some, so a single node failure would take the service down.",
   .advice = "a rebalance spreads them without an outage",
   .fallback = {"Rebalance", "clusterctl workload rebalance", "rebalance"}, .find = find_heaps},
  {.code = kRebootDue, .mark = Mark::kWarning, .title = "a reboot is due",
   .meaning = "A node has a newer kernel than the one that runs, an installed package has asked for a reboot, or a system service still runs with a library that an update has replaced.",
   .advice = "reboot the nodes; the job drains one at a time",
   .fallback = {"Reboot", "clusterctl node reboot {nodes}", "reboot"}, .folds_under = {kDisappeared}},
  {.code = kVersionsDiffer, .mark = Mark::kWarning, .title = "versions of {} differ",
   .meaning = "Some nodes run a version of Docker, etcd or another installed service that differs from the configured version or, if none is configured, from the version on the other nodes.",
   .advice = "upgrade the service, or set its version variable on the nodes that should differ",
   .fallback = kInspect, .find = find_versions},
  {.code = kSharedChassis, .mark = Mark::kWarning, .title = "{} share a failure domain",
   .meaning = "One chassis, or one value of the label failure_domain, holds so many managers that the majority fails with it, or holds all registry nodes. This blocks no job.",
   .advice = "promote a node of another domain and demote one of these; mute the check if the site has too few domains",
   .fallback = kInspect, .find = find_shared_chassis},
  {.code = kWaiting, .mark = Mark::kAsk, .title = "machines wait to be accepted",
   .meaning = "A new machine has asked to join the cluster, and waits for you to run node accept or node reject.",
   .advice = "accept or reject each one",
   .fallback = {"Accept", "clusterctl node accept {nodes}", "accept"}, .find = find_waiting},
  {.code = kEngineFault, .level = kOk, .mark = Mark::kWarning, .title = "the engine has a known fault",
   .meaning = "A node runs a version of Docker with a known fault that a later version mends; a warning if the fault can lose this swarm's data.",
   .advice = "upgrade Docker",
   .fallback = {"", "clusterctl service upgrade docker --plan", ""}, .find = find_faulty_engines},
  {.code = kGuardsOff, .level = kOk, .mark = Mark::kWarning, .title = "no guards protect the data of services",
   .meaning = "The cluster keeps no guards between jobs, so swarm starts a service with a local volume or folder empty on another node if its node dies. This does not count against the cluster's health and blocks no job.",
   .advice = "turn them on; such a service then stays down while its node is dead, and returns with its data",
   .fallback = kShowReboot, .lists_items = true},
  {.code = kDataNotPinned, .level = kOk, .mark = Mark::kWarning, .title = "a node's death would start {} empty",
   .meaning = "A swarm service has data on its node, and nothing keeps swarm from starting it elsewhere if that node dies. This does not count against the cluster's health and blocks no job.",
   .advice = "pin it, also in its stack file; if it needs no old data, give it the label clusterctl.leave-data=true",
   .fallback = kShowReboot, .about_workloads = true},
  {.code = kCopySetAside, .level = kOk, .mark = Mark::kWarning, .title = "{} has an old copy of its data",
   .meaning = "A copy of a swarm service's data was renamed after an empty start, a restore or a pin, and workload pin can still take it back. This does not count against the cluster's health and blocks no job.",
   .advice = "take it back if it is the right one; otherwise leave it",
   .fallback = kShowReboot, .about_workloads = true},
};

// A condition that is listed here is folded under these checks.
const std::map<std::string_view, std::vector<std::string_view>> kConditionsFoldUnder{
  {fleet::condition::kFailed, {kDataLost}},
  {fleet::condition::kNotCleaned, {kOldMajority}},
  {fleet::condition::kNeedsVerification,
   {kMajorityLost, kAddressLost, kAddressHeldTwice, kDiskFull, kDisappeared, kEngineDown, kOutOfSwarm, kRegistryDown,
    kRegistryStorageDown, kSlow, kUnhealthy, kNodeFault}},
};
// clang-format on

// Each condition of a node is a check too, unless it is only a note.
std::vector<Check> all_checks() {
  std::vector<Check> out = kOutages;
  for (const fleet::ConditionType& type : fleet::condition_types()) {
    if (type.severity == fleet::Severity::kNote) continue;
    Check check{.code = type.word,
                .mark = type.mark,
                .title = type.title,
                .meaning = type.meaning,
                .advice = type.advice,
                .remedies = type.remedies,
                .fallback = type.fallback};
    if (const auto row = kConditionsFoldUnder.find(type.word); row != kConditionsFoldUnder.end())
      check.folds_under = row->second;
    if (type.word == fleet::condition::kFailed) check.find = find_conditions;
    // Drift is the least urgent of the conditions, and comes after the upkeep.
    if (type.word == fleet::condition::kDrifted)
      out.insert(out.end(), kUpkeep.begin(), kUpkeep.end());
    out.push_back(std::move(check));
  }
  return out;
}

}  // namespace

std::string_view word(Level level) {
  return kLevelWords[static_cast<size_t>(level)];
}

std::string_view severity_word(Level level) {
  return level == kOk ? "note" : word(level);
}

std::optional<Level> level_named(std::string_view word) {
  const auto* const found = std::ranges::find(kLevelWords, word);
  if (found == kLevelWords.end()) return std::nullopt;
  return static_cast<Level>(found - kLevelWords.begin());
}

std::span<const Check> checks() {
  static const std::vector<Check> kAll = all_checks();
  return kAll;
}

const Check& check_with_code(std::string_view code) {
  return *std::ranges::find(checks(), code, &Check::code);
}

Result<const Check*> find_check(std::string_view code) {
  std::vector<std::string> codes;
  for (const Check& check : checks()) {
    if (lower(check.code) == lower(code)) return &check;
    codes.emplace_back(check.code);
  }
  const std::string near = nearest(code, codes);
  return fail(Code::kNotFound, "no_such_check",
              std::format("there is no check \"{}\"", truncate_utf8(one_line(code), 80)),
              near.empty() ? "clusterctl health explain lists the checks"
                           : std::format("did you mean \"{}\"?", near));
}

Json to_json(const Check& check) {
  return {{"code", check.code},
          {"severity", severity_word(check.level)},
          {"mark", kMarkWords[static_cast<size_t>(check.mark)]},
          {"meaning", check.meaning},
          {"advice", check.advice}};
}

}  // namespace clusterctl::health
