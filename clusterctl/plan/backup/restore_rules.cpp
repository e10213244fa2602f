#include "plan/backup/restore_rules.h"

#include <algorithm>
#include <format>

#include "base/data_loss.h"
#include "base/name_lists.h"
#include "base/names.h"
#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/identity/recognize.h"
#include "fleet/input_checks.h"
#include "fleet/service_causes.h"
#include "fleet/words.h"
#include "plan/backup/good_backups.h"
#include "plan/backup/recovery.h"

namespace clusterctl::plan {
namespace {

constexpr const char* kRestoreForm =
    "`clusterctl cluster recover --from-backup ID NODE… --i-have-powered-it-off`";

std::string scheduler_of_restore(const Context& context) {
  for (const catalog::Service& service : context.catalog().services()) {
    if (service.schedules) return service.name;
  }
  return "";
}

// A restored manager has the id of the old one in the scheduler, but new ids in other services.
bool was_saved_as_member(const fleet::Backup& backup, const Node& node) {
  return std::ranges::any_of(backup.members, [&](const Json& member) {
    const Json ids = get_object(member, "ids").value_or(Json::object());
    return get_string(member, "name").value_or("") == node.name &&
           std::ranges::all_of(node.status.services, [&](const auto& entry) {
             return !ids.contains(entry.first) || ids[entry.first] == entry.second.member_id;
           });
  });
}

bool misses_new_managers(const Node& worker, const std::string& scheduler) {
  const auto seen = worker.status.services.find(scheduler);
  return (seen != worker.status.services.end() && !seen->second.healthy) ||
         has_condition(worker.status, fleet::condition::kFailed) ||
         has_condition(worker.status, fleet::condition::kInterrupted) ||
         has_condition(worker.status, fleet::condition::kNeedsVerification);
}

// Without a majority, the managers can only be removed together. One that answers is never added.
std::string nodes_to_remove(const Context& context, const Node& node) {
  if (role_of(context.catalog(), node) != fleet::Role::kManager) return node.name;
  NodeList managers = context.commissioned({});
  std::erase_if(managers, [&](const Node* one) {
    return role_of(context.catalog(), *one) != fleet::Role::kManager;
  });
  const bool another_answers = std::ranges::any_of(managers, [&](const Node* one) {
    return one->id != node.id && one->status.presence != fleet::Presence::kDisappeared;
  });
  return another_answers ? node.name : name_arguments(names_of(managers));
}

// The job cleans this machine, so no old manager is left that would have to be switched off.
bool is_only_manager_without_data(const Context& context, const Node& node) {
  namespace cause = fleet::cause;
  const auto has_lost_data = [](const auto& entry) {
    const std::string& why = entry.second.cause;
    return why == cause::kDataLost || why == cause::kNotMember || why == cause::kBadIdentity;
  };
  return serves(node) && managers_in_cluster(context) == NodeList{&node} &&
         node.status.presence != fleet::Presence::kDisappeared &&
         std::ranges::any_of(node.status.services, has_lost_data);
}

void sort_named_for_restore(const Context& context, RestoreParties& out,
                            fleet::Problems& problems) {
  for (const Node* node : context.named(problems)) {
    const bool manages = role_of(context.catalog(), *node) == fleet::Role::kManager;
    if (!node->status.applied) {
      out.fresh.push_back(node);
    } else if (is_only_manager_without_data(context, *node)) {
      out.fresh.push_back(node);
      out.reused = node;
    } else if (manages && serves(*node) && !was_saved_as_member(*out.backup, *node) &&
               context.is_usable_peer(*node)) {
      out.serving.push_back(node);
    } else {
      problems.add(
          Code::kConflict,
          Problem{"in_use",
                  std::format("{} is {}: a new manager must not be commissioned yet", node->name,
                              fleet::word(node->status.lifecycle)),
                  with_forced_removal_loss(std::format(
                      "name a free machine; to reuse this one, run `clusterctl node decommission "
                      "{} --force --i-have-powered-it-off` first",
                      nodes_to_remove(context, *node))),
                  node->name});
    }
  }
}

// A fresh machine at the address of a lost one answers in its place.
bool lost_manager_answers(const Node& lost, const RestoreParties& parties) {
  const auto has_its_address = [&](const Node* node) {
    return canonical_addr(node->spec.addr) == canonical_addr(lost.spec.addr);
  };
  return lost.status.presence == fleet::Presence::kDiscovered &&
         !fleet::identity_block(lost, false) &&
         std::ranges::none_of(parties.fresh, has_its_address);
}

// While most nodes are silent, their records are frozen. The run asks the old managers in any case.
std::optional<Problem> check_lost_are_gone(const Context& context, const RestoreParties& parties) {
  NodeList answering = parties.lost;
  std::erase_if(answering, [&](const Node* node) { return !lost_manager_answers(*node, parties); });
  if (answering.empty() || context.snapshot().isolated_since) return std::nullopt;
  const auto view =
      std::ranges::find(context.views(), scheduler_of_restore(context), &fleet::View::service);
  if (view != context.views().end() && !view->members.empty() && view->count().margin() >= 0) {
    return Problem{"majority_answers",
                   std::format("the majority of the managers answers ({}), so a restore would "
                               "start a second cluster",
                               some_names(answering)),
                   "if they have only just failed, run `clusterctl manager ls --refresh`; to go "
                   "back to the backup, switch all managers off",
                   ""};
  }
  return Problem{"manager_answers",
                 std::format("{} still {}, and may have newer data than the backup",
                             some_names(answering), answering.size() == 1 ? "answers" : "answer"),
                 std::format("use `clusterctl cluster recover --from {}`, or switch {} off",
                             answering[0]->name, answering.size() == 1 ? "it" : "them"),
                 ""};
}

// A controller that has adopted the cluster has another id, but knows the same members.
bool is_backup_of_other_cluster(const Context& context, const fleet::Backup& backup) {
  if (backup.cluster_id.empty() || backup.cluster_id == context.snapshot().cluster.id) return false;
  const std::string scheduler = scheduler_of_restore(context);
  const NodeList ours = context.commissioned({});
  const auto is_saved = [&](const Node* node) {
    const auto seen = node->status.services.find(scheduler);
    return seen != node->status.services.end() &&
           std::ranges::any_of(backup.members, [&](const Json& member) {
             const Json ids = get_object(member, "ids").value_or(Json::object());
             return ids.contains(scheduler) && ids[scheduler] == seen->second.member_id;
           });
  };
  return std::ranges::any_of(ours, [](const Node* node) { return serves(*node); }) &&
         std::ranges::none_of(ours, is_saved);
}

void check_backup_fits(const Context& context, const fleet::Backup& backup,
                       fleet::Problems& problems) {
  const std::string scheduler = scheduler_of_restore(context);
  if (!backup.services.empty() && !backup.services.contains(scheduler)) {
    problems.add(
        Code::kConflict,
        Problem{"backup_incomplete",
                std::format("backup {} has no data of {}", backup.id, scheduler),
                advise_backup_with(context, scheduler,
                                   "`clusterctl cluster backups` shows what each backup holds"),
                ""});
  }
  check_backup_is_ours(context, backup, problems);
}

// An earlier try may have started the restored cluster on a machine that is not named now.
void check_no_other_try(const Context& context, const RestoreParties& parties,
                        fleet::Problems& problems) {
  const auto named = ids_of(parties.fresh);
  for (const auto& [id, node] : context.snapshot().nodes) {
    if (named.contains(id) || is_commissioned(node) || context.request().force ||
        !has_condition(node.status, fleet::condition::kDirty) ||
        node.status.presence == fleet::Presence::kDisappeared)
      continue;
    problems.add(
        Code::kConflict,
        Problem{"unfinished_manager",
                std::format("a failed job has left {} half made, so it may run a cluster already",
                            node.name),
                with_decommission_loss(std::format(
                    "name it first, or run `clusterctl node decommission {}`", node.name)),
                node.name,
                {"force"}});
  }
}

void note_restored_data(const Context& context, const RestoreParties& parties, Plan& plan) {
  const fleet::Backup& backup = *parties.backup;
  const auto saved = backup.services.find(scheduler_of_restore(context));
  if (parties.reused) {
    plan.notes.push_back(std::format(
        "The cluster returns to {}. All later changes are lost, because {} first leaves its swarm "
        "and deletes its data of etcd. It keeps its volumes, and its tasks restart.",
        fleet::describe_backup(backup), parties.reused->name));
  } else {
    plan.notes.push_back(std::format(
        "The cluster returns to {}. All later changes are lost. The volumes of an old manager are "
        "not in it, and stay on that machine unless it returns with --wipe.",
        fleet::describe_backup(backup)));
    plan.notes.push_back(std::format(
        "{} takes the place of {}, and the join tokens are replaced. Each old manager gets its "
        "node labels back when it joins again, and services that need them or its volumes wait "
        "until then.",
        context.snapshot().nodes.at(plan.targets[0]).name,
        saved == backup.services.end() ? "the manager that was saved" : saved->second.node));
  }
  if (saved != backup.services.end() && get_bool(saved->second.facts, "autolock").value_or(false)) {
    plan.notes.push_back(std::format(
        "The unlock key is again the one from the time of the backup. If it was rotated since, set "
        "{}_unlock_key to what `docker swarm unlock-key -q` prints afterwards.",
        saved->first));
  }
  if (parties.lost.empty()) return;
  plan.notes.push_back(std::format(
      "The records of {} end as Decommissioned and NotCleaned. Start these machines only one at a "
      "time and commission each at once, or wipe them, because together they are a second cluster.",
      some_names(parties.lost)));
}

void note_restored_workers(const RestoreParties& parties, Plan& plan) {
  if (!parties.workers.empty()) {
    plan.notes.push_back(std::format(
        "On {}, the engine and the tasks that the backup knows keep running. A worker joins anew "
        "if it is newer than the backup, if the swarm's authority was rotated since, or if it does "
        "not connect. Its tasks then restart, and it keeps its volumes, its availability and the "
        "labels that the backup has.",
        some_names(parties.workers)));
  } else if (parties.restores() && parties.absent.empty()) {
    plan.notes.emplace_back(
        "This controller knows no workers. Any that the backup lists stay down until they leave "
        "the swarm and are commissioned with --keep-existing.");
  }
  if (parties.absent.empty()) return;
  plan.warnings.push_back(
      {"not_seen",
       std::format("{} cannot be reached, and will not find the new managers",
                   some_names(parties.absent)),
       "once it is back, run `clusterctl node verify` on it, and then this command again", ""});
}

}  // namespace

RestoreParties find_restore_parties(const Context& context, fleet::Problems& problems) {
  RestoreParties out;
  if (context.request().from_backup.empty() || context.request().nodes.empty()) {
    problems.add(
        Code::kInvalid,
        Problem{"restore_form", "a restore needs a backup and the new managers", kRestoreForm, ""});
    return out;
  }
  const auto backup = fleet::find_usable_backup(context.snapshot(), context.request().from_backup);
  if (!backup) {
    problems.add(backup.error());
    return out;
  }
  out.backup = *backup;
  sort_named_for_restore(context, out, problems);
  std::set<std::string> named = ids_of(out.fresh);
  named.merge(ids_of(out.serving));
  const std::string scheduler = scheduler_of_restore(context);
  for (const Node* node : context.commissioned(named)) {
    if (role_of(context.catalog(), *node) == fleet::Role::kManager) {
      out.lost.push_back(node);
    } else if (!serves(*node)) {
      continue;
    } else if (node->status.presence == fleet::Presence::kDisappeared ||
               fleet::identity_block(*node, false)) {
      out.absent.push_back(node);
    } else if (out.restores() || misses_new_managers(*node, scheduler)) {
      out.workers.push_back(node);
    }
  }
  return out;
}

void check_backup_is_ours(const Context& context, const fleet::Backup& backup,
                          fleet::Problems& problems) {
  if (!is_backup_of_other_cluster(context, backup) || context.request().force) return;
  problems.add(
      Code::kConflict,
      Problem{"other_cluster",
              std::format("backup {} comes from another cluster ({})", backup.id,
                          fleet::shown(backup.cluster_name)),
              "--force restores it anyway; with its managers, all workers lose their tasks",
              "",
              {"force"}});
}

void add_refusal(const Error& refusal, fleet::Problems& problems) {
  if (refusal.problems.empty()) problems.add(refusal);
  for (const Problem& p : refusal.problems) problems.add(refusal.code, p);
}

void check_restore(const Context& context, const RestoreParties& parties,
                   fleet::Problems& problems) {
  if (!parties.restores()) {
    if (parties.lost.empty() && !(parties.fresh.empty() && parties.workers.empty())) return;
    problems.add(
        Code::kConflict,
        Problem{"majority_answers",
                std::format("the cluster runs on {}, so there is nothing to restore",
                            some_names(context.managers())),
                "to go back to the backup, switch all managers off and name free machines", ""});
    return;
  }
  if (auto problem = check_lost_are_gone(context, parties)) {
    problems.add(Code::kConflict, std::move(*problem));
  } else if (!parties.lost.empty() && !context.request().powered_off &&
             !context.request().dry_run) {
    problems.add(Code::kConflict,
                 Problem{"unreachable",
                         std::format("{} must be powered off for good before a restore",
                                     some_names(parties.lost)),
                         "make sure of that, and add --i-have-powered-it-off",
                         "",
                         {"powered_off"}});
  }
  if (parties.reused && !context.request().keep_existing) {
    problems.add(Code::kConflict,
                 Problem{"in_use",
                         std::format("{} has the volumes of its services", parties.reused->name),
                         "add --keep-existing, which keeps them",
                         parties.reused->name,
                         {"keep_existing"}});
  }
  check_backup_fits(context, *parties.backup, problems);
  check_no_other_try(context, parties, problems);
}

void explain_restore(const Context& context, const RestoreParties& parties,
                     const std::set<std::string>& left_out, Plan& plan) {
  if (parties.restores()) {
    plan.title =
        std::format("restore backup {} on {}", parties.backup->id, some_names(parties.fresh));
    note_restored_data(context, parties, plan);
  } else {
    plan.title = std::format("finish the restore on {}", some_names(parties.serving));
    plan.notes.push_back(std::format("The cluster runs on {} already, and keeps its data.",
                                     some_names(parties.serving)));
  }
  note_restored_workers(parties, plan);
  if (left_out.empty()) return;
  plan.warnings.push_back(
      {"restore_by_hand",
       std::format("the backup holds no data of {}, so the new managers do not get it",
                   join(std::vector<std::string>(left_out.begin(), left_out.end()), ", ")),
       "restore a backup that holds it; or afterwards uninstall it with the vendor's tool, and run "
       "`clusterctl node update` on all nodes for an empty one",
       ""});
}

}  // namespace clusterctl::plan
