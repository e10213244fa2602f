// This file finds the services whose newest backup is older than the schedule promises.
#include <fmt/format.h>

#include "base/time.h"
#include "fleet/backup_policy.h"
#include "health/finders.h"
#include "plan/backup.h"

namespace clusterctl::health {

void find_old_backups(const Facts& facts, Findings& out) {
  const fleet::BackupPolicy& policy = fleet::backups_of(facts.fleet).policy;
  if (!policy.every) return;
  const std::chrono::seconds allowed = fleet::allowed_backup_age(policy);
  // A new schedule gets the time for its first backup, unless that has already gone wrong.
  if (facts.now - policy.since <= allowed && policy.trouble.empty() && !policy.succeeded) return;
  const plan::Request none;
  for (const std::string& service :
       plan::services_with_data(plan::Context(facts.fleet, facts.catalog, none))) {
    const fleet::Backup* newest = fleet::newest_backup_of(facts.fleet, service);
    if (newest && facts.now - newest->time <= allowed) continue;
    std::string message = newest ? fmt::format("the newest backup of {} is from {}", service,
                                               format_time(newest->time).substr(0, 16) + "Z")
                                 : fmt::format("{} has no backup", service);
    Finding finding{code::kBackupTooOld, nullptr, std::move(message), "", service};
    if (!policy.trouble.empty()) finding.advice = "remove the cause first: " + policy.trouble;
    out.push_back(std::move(finding));
  }
}

}  // namespace clusterctl::health
