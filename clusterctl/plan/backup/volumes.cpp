#include "plan/backup/volumes.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/byte_size.h"
#include "base/name_lists.h"
#include "base/strings.h"
#include "base/time.h"
#include "fleet/backup/volumes.h"
#include "plan/kinds.h"
#include "plan/maintenance/maintenance.h"
#include "plan/maintenance/workload_pin.h"
#include "plan/request_rules.h"
#include "plan/rules/absences.h"
#include "plan/rules/data_stages.h"

namespace clusterctl::plan {
namespace {

using fleet::VolumeBackup;

constexpr long kMostOfferedRestores = 20;

std::string pause_note(const fleet::BackupPolicy& policy) {
  return fmt::format(
      "Each service with volumes is paused for at most {}. They go to {}, encrypted.",
      format_duration(policy.max_pause), policy.to.url);
}

std::string age_of_volumes(const VolumeBackup& backup, Time now) {
  return format_duration(
      std::chrono::floor<std::chrono::seconds>(std::max(now, backup.time()) - backup.time()));
}

Result<const VolumeBackup*> backup_to_restore(const fleet::Snapshot& snapshot,
                                              const Request& request) {
  return fleet::find_volume_backup(snapshot, request.workloads.at(0), request.volume_backup,
                                   request.from);
}

// A volume that the service has got later says nothing, and neither does another replica's.
bool has_begun_anew(const VolumeBackup& chosen, const VolumeBackup& older) {
  return std::ranges::any_of(chosen.volumes, [&](const fleet::SavedVolume& volume) {
    const auto same = std::ranges::find(older.volumes, volume.source, &fleet::SavedVolume::source);
    return same != older.volumes.end() && same->data != volume.data;
  });
}

void warn_of_better_backup(const fleet::Snapshot& snapshot, const std::string& service,
                           const VolumeBackup& chosen, Plan& plan) {
  std::set<std::string> replicas;
  for (const VolumeBackup& other : fleet::volumes_of(snapshot).backups) {
    if (other.id == chosen.id && other.node != chosen.node && contains(other.services, service))
      replicas.insert(other.node);
  }
  for (const VolumeBackup& older : fleet::volumes_of(snapshot).backups) {
    if (older.seconds > chosen.seconds || older.id == chosen.id || !older.is_good() ||
        !contains(older.services, service) || replicas.contains(older.node))
      continue;
    const bool anew = has_begun_anew(chosen, older);
    if (!anew && older.bytes / 2 <= chosen.bytes) continue;
    plan.warnings.push_back(
        {"older_backup",
         fmt::format("the data of {} has {} since the backup of {}, which has {} from {}", service,
                     anew ? "begun anew" : "shrunk", minute_of(older), format_bytes(older.bytes),
                     older.node),
         fmt::format("to restore that one, add --backup {} --from {}", older.id, older.node), ""});
    return;
  }
}

std::vector<std::string> restore_notes(const Request& request, const VolumeBackup& backup,
                                       const Node& to) {
  const std::string& service = request.workloads[0];
  if (request.drill) {
    return {
        fmt::format("The data goes into new volumes NAME.restored-… on {}, and no service is "
                    "touched. Remove them when you have looked at them.",
                    to.name)};
  }
  std::vector<std::string> out, others = backup.services;
  std::erase(others, service);
  if (!others.empty())
    out.push_back("Its volumes are shared, so all this holds for " + join(others, ", ") + " too.");
  out.emplace_back("Nothing is overwritten: a present copy is kept as NAME.old-DATE.");
  out.push_back(
      fmt::format("{} restarts on {} without what it has written since, and is pinned there.",
                  service, to.name));
  return out;
}

// Returns true if the service runs on its data without that node, as after a restore or a move.
bool has_left(const fleet::Workloads& seen, const std::string& service, const Node& dead) {
  const auto found = std::ranges::find(seen.services, service, &fleet::Workload::name);
  if (found == seen.services.end() || found->running == 0 || found->is_short() || seen.truncated ||
      !seen.judged || !seen.data_failure.empty())
    return false;
  const auto is_its_member = [&](const std::string& member) {
    return std::ranges::any_of(dead.status.services,
                               [&](const auto& entry) { return entry.second.member_id == member; });
  };
  const auto is_placed_there = [&](const fleet::WorkloadTask& task) {
    return task.service == service && task.desired == "running" && is_its_member(task.member_id);
  };
  const auto has_data_there = [&](const fleet::DataRisk& risk) {
    return risk.service == service && std::ranges::any_of(risk.members, is_its_member);
  };
  return std::ranges::none_of(seen.tasks, is_placed_there) &&
         std::ranges::none_of(seen.risks, has_data_there);
}

void offer_restores(const fleet::Snapshot& snapshot, const Request& request, const Node& dead,
                    const fleet::Workloads* seen, Time now, Plan& plan) {
  std::set<std::string> services, offered;
  for (const VolumeBackup& backup : fleet::volumes_of(snapshot).backups) {
    if (backup.node == dead.name) services.insert(backup.services.begin(), backup.services.end());
  }
  const Node* successor =
      request.with.empty() ? nullptr : snapshot.find(request.with).value_or(nullptr);
  for (const std::string& service : services) {
    const VolumeBackup* backup = fleet::last_backup_from(snapshot, service, dead.name);
    if (!backup || offered.contains(service) || (seen && has_left(*seen, service, dead))) continue;
    if (std::ranges::count(plan.warnings, "can_restore", &Problem::code) >= kMostOfferedRestores)
      return;
    offered.insert(backup->services.begin(), backup->services.end());
    plan.warnings.push_back(
        {"can_restore",
         fmt::format("the data of {} from {} has a backup of {}, which is {} old",
                     join(backup->services, ", "), dead.name, minute_of(*backup),
                     age_of_volumes(*backup, now)),
         fmt::format(
             "after this job, `{}` brings it back",
             restore_command(snapshot, service, *backup, successor ? successor->name : "NODE")),
         ""});
  }
}

}  // namespace

Status check_volumes_alone(const Request& request) {
  if (!saves_only_volumes(request) ||
      (request.nodes.empty() && request.selector.empty() && request.services.empty()))
    return {};
  return not_together("workloads", "a choice of nodes or services",
                      "back up the volumes in a job of their own");
}

Result<Stage> volume_backup_stage(const Context& context) {
  auto stage = stage_on_members(context, stage_name::kBackupVolumes);
  if (stage && !context.request().workloads.empty())
    stage->vars.own["clusterctl_workloads"] = context.request().workloads;
  return stage;
}

bool add_volume_backup(const Context& context, Plan& plan) {
  const fleet::BackupPolicy& policy = fleet::backups_of(context.snapshot()).policy;
  if (!policy.volumes || !context.request().services.empty()) return false;
  auto stage = check_may_write(policy).and_then([&] { return volume_backup_stage(context); });
  if (!stage) {
    plan.warnings.push_back({"no_backup", "the volumes are not backed up: " + stage.error().message,
                             stage.error().hint, ""});
    return false;
  }
  plan.stages.push_back(std::move(*stage));
  plan.notes.push_back(pause_note(policy));
  return true;
}

Result<Plan> plan_volume_backup(const Context& context) {
  const fleet::BackupPolicy& policy = fleet::backups_of(context.snapshot()).policy;
  if (!policy.volumes) {
    return fail(Code::kConflict, "volumes_off", "the policy for backups does not include volumes",
                "run `clusterctl cluster backup-policy --volumes`");
  }
  if (auto ok = check_may_write(policy); !ok) return fail(ok.error());
  auto stage = volume_backup_stage(context);
  if (!stage) return fail(stage.error());
  Plan plan = maintenance_plan(context, {&context.snapshot().nodes.at(stage->nodes[0])}, "");
  plan.title = "back up the volumes of " + brief_names(context.request().workloads);
  plan.stages.push_back(std::move(*stage));
  plan.notes.push_back(pause_note(policy));
  return plan;
}

Result<Plan> plan_workload_restore(const Context& context) {
  const Request& request = context.request();
  if (auto ok = check_pin_form(request); !ok) return fail(ok.error());
  if (request.to.empty()) {
    return fail(Code::kInvalid, "pin_form", "a restore needs the node that gets the data",
                "name it with --to");
  }
  const auto backup = backup_to_restore(context.snapshot(), request);
  if (!backup) return fail(backup.error());
  const auto to = chosen_node(context);
  if (!to) return fail(to.error());
  auto plan = plan_placing(context, stage_name::kFetchVolumes, *to);
  if (!plan) return plan;
  if (!contains(plan->stages[0].nodes, (*to)->id) ||
      !(request.drill || can_receive_data(context, **to))) {
    return fail(Code::kConflict, "no_place", (*to)->name + " takes no new tasks",
                "choose a node that is active and healthy in `clusterctl node ls`");
  }
  plan->stages[0].vars.own["clusterctl_restore_step"] = "fetch";
  if (!request.drill) {
    Stage last = plan->stages[0];
    last.name = stage_name::kRestoreVolumes;
    last.vars.own["clusterctl_restore_step"] = "switch";
    plan->stages.push_back(std::move(last));
  }
  const std::string& service = request.workloads[0];
  plan->title = fmt::format("restore {} on {} from its backup of {}{}", service, (*to)->name,
                            minute_of(**backup), request.drill ? ", as a drill" : "");
  plan->notes = restore_notes(request, **backup, **to);
  if (!(*backup)->is_good()) {
    plan->warnings.push_back({"backup_in_doubt",
                              fmt::format("backup {} {}", (*backup)->id,
                                          (*backup)->damaged ? "is damaged" : "was not read back"),
                              "without --backup, the newest good one is restored", ""});
  }
  warn_of_better_backup(context.snapshot(), service, **backup, *plan);
  return plan;
}

void note_volume_backups(const fleet::Snapshot& snapshot, const Request& request,
                         const fleet::Workloads* seen, Time now, Plan& plan) {
  if (fleet::volumes_of(snapshot).backups.empty()) return;
  if (kind_of(plan.kind).takes.has(&Request::drill)) {
    const auto backup = backup_to_restore(snapshot, request);
    if (!backup) return;
    std::vector<std::string> sources;
    for (const fleet::SavedVolume& volume : (*backup)->volumes) sources.push_back(volume.source);
    plan.notes.insert(
        plan.notes.begin(),
        fmt::format("The data is {} old. Backup {} has {} from {}: {}.",
                    age_of_volumes(**backup, now), (*backup)->id, format_bytes((*backup)->bytes),
                    (*backup)->node, join(sources, ", ")));
    return;
  }
  for (const std::string& id : plan.targets) {
    const Node& node = snapshot.nodes.at(id);
    if (is_removed_by(plan, id) &&
        (request.leaves_off() || node.status.presence == fleet::Presence::kDisappeared))
      offer_restores(snapshot, request, node, seen, now, plan);
  }
}

}  // namespace clusterctl::plan
