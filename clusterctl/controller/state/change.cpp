#include "controller/state/change.h"

#include "base/digest.h"
#include "controller/state/secret_salt.h"

namespace clusterctl::controller {

uint64_t next_revision(const State& state) {
  return state.revisions.empty() ? 1 : state.revisions.rbegin()->first + 1;
}

std::string secret_digest(const Json& value) {
  return sha256_hex(dump_json(value)).substr(0, 16);
}

namespace {

bool concerns_fleet(const Change& change) {
  return !change.nodes.empty() || !change.removed_nodes.empty() || !change.tombstones.empty() ||
         change.globals || change.cluster || change.isolated_since || !change.secrets.empty() ||
         !change.confirmed_nodes.empty() || !change.backups.empty() || change.backup_policy ||
         change.volume_catalog || change.patch_policy || !change.bmcs.empty() ||
         !change.machines.empty() || change.data_homes;
}

void change_backups(fleet::Snapshot& snapshot, const Change& change) {
  if (change.backups.empty() && !change.backup_policy && !change.volume_catalog) return;
  auto backups = std::make_shared<fleet::Backups>(fleet::backups_of(snapshot));
  if (change.backup_policy) backups->policy = *change.backup_policy;
  if (change.volume_catalog) backups->volumes = change.volume_catalog;
  for (const auto& [id, backup] : change.backups) {
    if (backup) {
      backups->all[id] = *backup;
    } else {
      backups->all.erase(id);
    }
  }
  snapshot.backups = std::move(backups);
}

void change_bmcs(fleet::Snapshot& snapshot, const Change& change) {
  if (change.bmcs.empty() && change.machines.empty()) return;
  auto bmcs = std::make_shared<fleet::Bmcs>(fleet::bmcs_of(snapshot));
  for (const auto& [name, bmc] : change.bmcs) {
    bmcs->all.erase(name);
    if (bmc) bmcs->all[name] = *bmc;
  }
  for (const auto& [name, machines] : change.machines) {
    bmcs->machines.erase(name);
    if (machines) bmcs->machines[name] = std::make_shared<fleet::Machines>(*machines);
  }
  snapshot.bmcs = std::move(bmcs);
}

// Copies the fleet only if necessary. Most steps of a job change nothing but the job.
std::shared_ptr<const fleet::Snapshot> changed_fleet(const State& state, const Change& change) {
  const auto& before = state.fleet;
  if (!concerns_fleet(change)) return before;
  auto fleet = std::make_shared<fleet::Snapshot>(*before);
  ++fleet->revision;
  for (const auto& [id, node] : change.confirmed_nodes) fleet->nodes.put(id, node);
  for (const auto& [id, node] : change.nodes) fleet->nodes.put(id, node);
  for (const std::string& id : change.removed_nodes) fleet->nodes.erase(id);
  for (const auto& [id, tombstone] : change.tombstones) {
    if (tombstone) {
      fleet->tombstones[id] = *tombstone;
    } else {
      fleet->tombstones.erase(id);
    }
  }
  change_backups(*fleet, change);
  change_bmcs(*fleet, change);
  if (change.patch_policy) fleet->patch_policy = change.patch_policy;
  if (change.globals) fleet->globals = *change.globals;
  if (change.cluster) fleet->cluster = *change.cluster;
  if (change.isolated_since) fleet->isolated_since = *change.isolated_since;
  if (change.data_homes) fleet->data_homes = *change.data_homes;
  for (const auto& [name, value] : change.secrets) {
    if (value) {
      fleet->secret_digests[name] = secret_digest(salted(*value, state.secrets));
    } else {
      fleet->secret_digests.erase(name);
    }
  }
  return fleet;
}

}  // namespace

State apply(const State& state, const Change& change) {
  State next = state;
  next.fleet = changed_fleet(state, change);
  if (change.health) next.health = std::make_shared<health::Memory>(*change.health);
  if (change.globals) ++next.globals_revision;
  for (const auto& [id, job] : change.jobs) next.jobs[id] = std::make_shared<job::Job>(job);
  for (const std::string& id : change.removed_jobs) next.jobs.erase(id);
  for (const auto& [name, value] : change.secrets) {
    if (value) {
      next.secrets[name] = *value;
    } else {
      next.secrets.erase(name);
    }
  }
  for (const auto& [id, token] : change.tokens) {
    if (token) {
      next.tokens[id] = *token;
    } else {
      next.tokens.erase(id);
    }
  }
  for (const auto& [id, plan] : change.plans) {
    if (plan) {
      next.plans[id] = std::make_shared<StoredPlan>(*plan);
    } else {
      next.plans.erase(id);
    }
  }
  for (const auto& [id, token] : change.join_tokens) {
    if (token) {
      next.join_tokens[id] = *token;
    } else {
      next.join_tokens.erase(id);
    }
  }
  apply(change.removed_machines, next.removed_machines);
  for (const uint64_t number : change.forgotten_revisions) next.revisions.erase(number);
  if (change.revision)
    next.revisions[change.revision->number] = std::make_shared<Revision>(*change.revision);
  add_history(next.history, change.history, change.removed_nodes);
  return next;
}

}  // namespace clusterctl::controller
