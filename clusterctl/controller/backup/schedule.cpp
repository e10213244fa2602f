#include "controller/backup/schedule.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/strings.h"
#include "controller/backup/folder.h"
#include "controller/backup/hooks.h"
#include "controller/jobs/job_queue.h"
#include "fleet/backup/policy.h"
#include "fleet/backup/volumes.h"
#include "fleet/patch_policy.h"
#include "job/locks.h"
#include "plan/backup/backup.h"
#include "plan/backup/good_backups.h"
#include "plan/kinds.h"
#include "plan/rules/shut_down.h"

namespace clusterctl::controller {
namespace {

constexpr std::chrono::seconds kBackupScanInterval{30};

// Narrows the request to the services that can be backed up now, and returns why others cannot.
std::string leave_out_refused(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                              plan::Request& request) {
  std::vector<std::string> possible, reasons;
  plan::Request one = request;
  for (const std::string& name :
       plan::services_with_data(plan::Context(snapshot, catalog, request))) {
    one.services = {name};
    const auto plan = plan::make_plan(snapshot, catalog, one);
    if (plan) {
      possible.push_back(name);
      continue;
    }
    const std::vector<Problem>& problems = plan.error().problems;
    const bool outage = !problems.empty() && contains(problems[0].lifted_by, "allow_outage");
    reasons.push_back((problems.empty() ? plan.error().message : problems[0].message) +
                      (outage ? ", and the schedule allows no outage" : ""));
  }
  if (!reasons.empty()) request.services = std::move(possible);
  return join(reasons, "; ");
}

bool is_backup_due(const fleet::BackupPolicy& policy, Time now) {
  return now >= fleet::next_backup_time(policy).value_or(Time::max());
}

// A patch window has just made a backup, and its reboots could make another one fail. The wait ends
// before the backup counts as late, and never costs it the hour in which it may cause an outage.
bool yields_to_patch(const fleet::Snapshot& snapshot, const fleet::BackupPolicy& policy, Time now) {
  const auto& run = fleet::patch_policy_of(snapshot).run;
  return run && !run->jobs.empty() && !run->backup_job.empty() && policy.every &&
         !(policy.allow_outage && policy.at) &&
         now < std::min(run->window.end, run->window.start + *policy.every);
}

// Returns true if a backup of these services, or of all, would replace one with a former key, or
// the damaged last one of a schedule.
bool replaces_backup(Edit& edit, const std::vector<std::string>& services = {}) {
  const auto snapshot = edit.fleet();
  const catalog::Catalog& catalog = edit.core().catalog();
  const auto is_saved = [&](const std::string& name) {
    return services.empty() || contains(services, name);
  };
  return std::ranges::any_of(plan::services_with_former_key(*snapshot, catalog), is_saved) ||
         (fleet::backups_of(*snapshot).policy.every &&
          std::ranges::any_of(plan::services_with_damaged_backup(*snapshot, catalog), is_saved));
}

// Returns false if no job was queued. One that is not due causes no outage.
bool queue_scheduled_backup(Edit& edit, fleet::BackupPolicy policy) {
  const bool due = is_backup_due(policy, edit.now());
  const auto snapshot = edit.fleet();
  plan::Request request;
  request.kind = plan::kind_name::kBackup;
  request.allow_outage = due && fleet::schedule_allows_outage(policy, edit.now());
  const std::string skipped = leave_out_refused(*snapshot, edit.core().catalog(), request);
  // The volumes have a key of their own, so they need no new backup.
  if (!due && policy.volumes && request.services.empty())
    request.services = plan::services_with_data({*snapshot, edit.core().catalog(), request});
  if (!skipped.empty() && skipped != policy.trouble) {
    policy.trouble = skipped;
    edit.change.backup_policy = policy;
    edit.change.add_event("backup.skipped", "", "", skipped);
  }
  const auto plan = plan::make_plan(*snapshot, edit.core().catalog(), request);
  if (!plan || !(due || replaces_backup(edit, request.services))) {
    if (edit.change.backup_policy) (void)edit.commit();  // The next round tries again.
    return false;
  }
  policy.tried = edit.now();
  ++policy.tries;
  edit.change.backup_policy = std::move(policy);
  const auto job = commit_new_job(edit, plan::pinned(request, *plan, *snapshot), *plan,
                                  Origin{kBackupScheduleInitiator});
  if (!job) log::warn("the scheduled backup cannot start: {}", job.error().line());
  return job.has_value();
}

}  // namespace

bool backup_is_under_way(const State& state) {
  return std::ranges::any_of(state.jobs, [](const auto& entry) {
    return !job::is_final(entry.second->state) && plan::kind_of(entry.second->kind).only_saves;
  });
}

void BackupSchedule::queue_due_job(Edit& edit) {
  Memory& memory = memory_.get(edit);
  const fleet::BackupPolicy policy = fleet::backups_of(*edit.fleet()).policy;
  if (!policy.every && !policy.controller) return;
  const Time now = edit.now();
  const auto pause = std::min(kBackupScanInterval, policy.every.value_or(kBackupScanInterval));
  // The clock may have been set back.
  const auto is_recent = [&](Time time) { return time <= now && now - time < pause; };
  if (!is_recent(memory.scanned)) {
    memory.scanned = now;
    scan_backups(edit);
  }
  const bool wanted =
      is_backup_due(policy, now) || (now >= fleet::earliest_retry(policy) && replaces_backup(edit));
  if (!wanted || edit.fleet()->isolated_since || plan::is_shut_down(*edit.fleet()) ||
      yields_to_patch(*edit.fleet(), policy, now) ||
      (is_recent(memory.refused) && policy == memory.refused_policy) ||
      backup_is_under_way(*edit.state()) || queue_scheduled_backup(edit, policy))
    return;
  memory.refused = now;
  memory.refused_policy = fleet::backups_of(*edit.fleet()).policy;
}

void BackupSchedule::queue_due_volumes(Edit& edit, const fleet::Looked& looked) {
  const auto snapshot = edit.fleet();
  const auto& seen = looked.workloads;
  if (!seen || !seen->to_back_up || !fleet::backups_of(*snapshot).policy.volumes ||
      std::exchange(memory_.get(edit).looked, seen->observed) == seen->observed)
    return;
  plan::Request request;
  request.kind = plan::kind_name::kBackup;
  request.workloads = fleet::volumes_due(*snapshot, *seen->to_back_up, edit.now());
  // A job that changes the cluster may be moving or restoring that very data.
  const auto is_at_work = [](const auto& entry) {
    return entry.second->state == job::State::kRunning && !job::read_only(*entry.second);
  };
  if (request.workloads.empty() || snapshot->isolated_since || backup_is_under_way(*edit.state()) ||
      std::ranges::any_of(edit.state()->jobs, is_at_work))
    return;
  const auto plan = plan::make_plan(*snapshot, edit.core().catalog(), request);
  if (!plan) return;
  auto catalog = std::make_shared<fleet::VolumeCatalog>(fleet::volumes_of(*snapshot));
  for (const std::string& name : request.workloads) {
    catalog->services[name].tried = edit.now();
    ++catalog->services[name].tries;
  }
  edit.change.volume_catalog = std::move(catalog);
  if (const auto job = commit_new_job(edit, request, *plan, Origin{kBackupScheduleInitiator}); !job)
    log::warn("the scheduled backup of volumes cannot start: {}", job.error().line());
}

}  // namespace clusterctl::controller
