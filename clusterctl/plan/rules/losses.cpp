#include "plan/rules/losses.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/name_lists.h"
#include "base/strings.h"
#include "plan/context.h"
#include "plan/kinds.h"
#include "plan/rules/adopted.h"
#include "plan/rules/update_notes.h"

namespace clusterctl::plan {
namespace {

constexpr size_t kNamesInWarning = 20;
constexpr size_t kMostWarnings = 50;   // They are stored with the job.
constexpr size_t kMostNewcomers = 20;  // Ansible works on so many nodes at once.
constexpr std::string_view kCannotMove = "cannot_move";

bool has_engine(const catalog::Catalog& catalog, const std::vector<std::string>& services) {
  return std::ranges::any_of(services, [&](const std::string& name) {
    const catalog::Service* service = catalog.service(name);
    return service && service->disrupts == "node";
  });
}

bool cleans_engine(const catalog::Catalog& catalog, const Stage& stage, const std::string& id) {
  return cleans(stage) && has_engine(catalog, stage.services.at(id));
}

bool is_commissioned_by(const Plan& plan, const std::string& id) {
  const auto part = plan.work.parts.find(id);
  return kind_of(part == plan.work.parts.end() ? plan.kind : part->second).joins;
}

bool is_wiped(const Request& request, const Plan& plan, const std::string& id) {
  return request.wipe && is_commissioned_by(plan, id);
}

enum class Restart { kNo, kMaybe, kYes };

Restart restart_in(const catalog::Catalog& catalog, const Request& request, const Stage& stage) {
  const MaintenanceAction action = kind_of(request.kind).maintenance;
  // The stage before-shutdown asks the managers itself, and a start unlocks them.
  if (type_of(stage).begins_shutdown || kind_of(request.kind).ends_shutdown) return Restart::kNo;
  if (type_of(stage).falls_silent) return stage.only_if.empty() ? Restart::kYes : Restart::kMaybe;
  if (drains(stage) && action == MaintenanceAction::kEnter) return Restart::kMaybe;
  const auto& only = stage.vars.only_services;
  if (!converges(stage) || !(only.empty() || has_engine(catalog, only))) return Restart::kNo;
  if (type_of(stage).effect == Effect::kUpgrades) return Restart::kYes;
  // The job's own check finds out whether an update restarts the engine, so only a preview asks.
  return request.dry_run && !kind_of(request.kind).makes ? Restart::kMaybe : Restart::kNo;
}

// Returns the groups of nodes that are out of service together.
std::vector<std::vector<std::string>> drain_groups(const Plan& plan) {
  const bool together = kind_of(plan.kind).maintenance == MaintenanceAction::kEnter;
  std::vector<std::vector<std::string>> out;
  for (const Stage& stage : plan.stages) {
    if (!drains(stage)) continue;
    std::vector<std::string> drained = stage.nodes;
    std::erase_if(drained, [&](const std::string& id) {
      const auto to = stage.availability.find(id);
      return to != stage.availability.end() && to->second != fleet::Availability::kDrain;
    });
    if (drained.empty()) continue;
    if (out.empty() || !together) out.emplace_back();
    out.back().insert(out.back().end(), drained.begin(), drained.end());
  }
  return out;
}

// Returns a text such as "2 volumes (a, b)".
std::string counted_names(const std::vector<std::string>& names, size_t total,
                          std::string_view noun) {
  if (total == 0) return fmt::format("no {}s", noun);
  std::vector<std::string> shown = names;
  shown.resize(std::min(names.size(), kNamesInWarning));
  const std::string more =
      total > shown.size() ? fmt::format(" and {} more", total - shown.size()) : "";
  return fmt::format("{} {}{} ({}{})", total, noun, total == 1 ? "" : "s", join(shown, ", "), more);
}

class Foresight {
 public:
  Foresight(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
            const Request& request, const Survey* survey, Plan& plan)
      : snapshot_(snapshot), catalog_(catalog), request_(request), survey_(survey), plan_(plan) {}

  Status check(bool more_room) {
    for (const Stage& stage : plan_.stages) {
      for (const std::string& id : stage.nodes) {
        if (cleans_engine(catalog_, stage, id) &&
            !keeps_adopted_engine(request_, plan_, snapshot_.nodes.at(id)))
          note_cleanup(stage.vars.cleanup_level, name(id));
        note_restart(restart_in(catalog_, request_, stage), name(id));
      }
    }
    for (const std::string& id : plan_.targets) {
      if (is_wiped(request_, plan_, id)) note_wipe(name(id));
    }
    for (std::string& note : notes_on_adopted(snapshot_, request_, plan_))
      plan_.notes.push_back(std::move(note));
    if (survey_ && survey_->asked_newcomers) note_firewalls();
    // The drains of a patch, a replacement or an update that compares may turn out differently.
    const bool compares =
        compares_first(plan_) || std::ranges::any_of(plan_.stages, [](const Stage& s) {
          return drains(s) && !s.only_if.empty();
        });
    if (survey_) note_changes(snapshot_, *survey_, plan_);
    if (survey_) note_way_out(request_, plan_);
    if (survey_ && request_.dry_run) note_previews(snapshot_, *survey_, plan_);
    if (auto ok = survey_ ? note_moves(*survey_, plan_) : Status(); !ok) return ok;
    if (survey_) note_drains(compares, more_room || !plan_.work.parts.empty());
    if (!problems_.empty()) return problems_.refuse("nothing is done");
    if (warnings_ > kMostWarnings) {
      plan_.warnings.push_back(
          {"more_losses",
           fmt::format("{} more warnings of this kind are left out", warnings_ - kMostWarnings),
           "plan for fewer nodes to see them", ""});
    }
    return {};
  }

 private:
  const std::string& name(const std::string& id) const { return snapshot_.nodes.at(id).name; }

  void warn(Problem warning) {
    if (++warnings_ <= kMostWarnings) plan_.warnings.push_back(std::move(warning));
  }

  std::string why_unknown(const std::string& node) const {
    if (!survey_) return "the node was not asked, which needs \"look\": true and write access";
    if (const auto it = survey_->failures.find(node); it != survey_->failures.end())
      return it->second;
    return survey_->trouble.empty() ? "it gave no answer" : survey_->trouble;
  }

  void note_cleanup(const std::string& level, const std::string& node) {
    if (!plan_.cleanup) plan_.cleanup = Cleanup{level, {}};
    if (level == "membership") return;
    const std::string hint =
        kind_of(plan_.kind).takes.has(&Request::level)
            ? "`--level membership` takes the node out of the cluster and keeps them"
            : "an earlier job left the node uncleaned; first copy the data that you need, or pass "
              "--keep-existing if the node was removed as dead";
    std::optional<Contents>& contents = plan_.cleanup->nodes[node];
    if (survey_ && survey_->contents.count(node)) contents = survey_->contents.at(node);
    if (!contents && (survey_ || request_.dry_run)) {
      warn({"data_unknown",
            fmt::format("the cleanup (level {}) deletes the containers and volumes of {}, and "
                        "their names are not known: {}",
                        level, node, why_unknown(node)),
            hint, node});
    } else if (contents && contents->container_count + contents->volume_count > 0) {
      warn(
          {"data_loss",
           fmt::format("the cleanup (level {}) of {} deletes {} and {}", level, node,
                       counted_names(contents->volumes, contents->volume_count, "volume"),
                       counted_names(contents->containers, contents->container_count, "container")),
           hint, node});
    }
    if (level != "images" || !survey_ || !survey_->images.contains(node)) return;
    for (const std::string& images : survey_->images.at(node)) {
      warn({"data_loss", fmt::format("the cleanup (level images) of {} deletes {}", node, images),
            "a lower level keeps them", node});
    }
  }

  void note_wipe(const std::string& node) {
    if (survey_ && survey_->wiped.count(node)) {
      for (const std::string& sentence : survey_->wiped.at(node))
        warn({"wiped", node + ": " + sentence, "", node});
    } else if (survey_ || request_.dry_run) {
      warn({"data_unknown",
            fmt::format("the commission deletes the containers, volumes, etcd data and swarm "
                        "membership of {}, and it is not known what they are: {}",
                        node, why_unknown(node)),
            fmt::format("`clusterctl node check {}` lists them", node), node});
    }
  }

  void note_firewalls() {
    std::vector<std::string> unknown;
    for (const std::string& id : plan_.targets) {
      if (!is_commissioned_by(plan_, id)) continue;
      const auto answer = survey_->firewalls.find(name(id));
      if (answer == survey_->firewalls.end()) {
        unknown.push_back(name(id));
        continue;
      }
      for (const Problem& finding : answer->second) warn(finding);
    }
    if (unknown.empty()) return;
    warn({"firewall_unknown",
          fmt::format("it is not known whether the commission opens ports in a firewall of {}",
                      brief_names(unknown)),
          "`clusterctl node check` names the ports", ""});
  }

  void note_restart(Restart restart, const std::string& node) {
    if (restart == Restart::kNo || !survey_ || !survey_->restart_problems.count(node)) return;
    const Problem& problem = survey_->restart_problems.at(node);
    restart == Restart::kYes ? problems_.add(Code::kConflict, problem) : warn(problem);
  }

  void note_drains(bool compares, bool more_room) {
    std::set<std::string> drained;
    for (const auto& group : drain_groups(plan_)) {
      for (const std::string& id : group) drained.insert(name(id));
    }
    if (drained.empty()) return;
    if (!survey_->drains) {
      return warn({"tasks_unknown",
                   fmt::format("it is not known whether all tasks can move: {}",
                               survey_->trouble.empty() ? "no manager answered" : survey_->trouble),
                   "the drain checks this before it stops anything", ""});
    }
    std::set<std::string> told;
    for (const DrainFinding& found : *survey_->drains) {
      if (!drained.count(found.node) || !told.insert(found.message).second) continue;
      const bool accepted = request_.accept_downtime || (found.alone && accepts_no_place(request_));
      if (found.code != kCannotMove || accepted) {
        warn(drain_warning(found));
      } else if (compares || (more_room && !found.firm)) {
        const std::string hint =
            "the job fails before it stops them, unless you pass --accept-downtime";
        warn({found.code, found.message, found.hint.empty() ? hint : found.hint + "; " + hint,
              found.node});
      } else {
        const std::string remedy = found.hint.empty() ? "let them run on another node" : found.hint;
        problems_.add(Code::kConflict, Problem{found.code,
                                               found.message,
                                               remedy + ", or pass --accept-downtime",
                                               found.node,
                                               {"accept_downtime"}});
      }
    }
  }

  const fleet::Snapshot& snapshot_;
  const catalog::Catalog& catalog_;
  const Request& request_;
  const Survey* survey_;
  Plan& plan_;
  fleet::Problems problems_;
  size_t warnings_ = 0;
};

}  // namespace

void add_questions(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                   const Request& request, const Plan& plan, Questions& questions) {
  for (const Stage& stage : plan.stages) {
    const bool restarts = restart_in(catalog, request, stage) != Restart::kNo;
    if (type_of(stage).previews && request.dry_run) questions.previewed = stage;
    for (const std::string& id : stage.nodes) {
      const Node& node = snapshot.nodes.at(id);
      if (cleans_engine(catalog, stage, id) && stage.vars.cleanup_level != "membership" &&
          !keeps_adopted_engine(request, plan, node))
        questions.cleaned.insert(id);
      if (type_of(stage).sends_labels) questions.labelled.insert(id);
      if (type_of(stage).patches && questions.patched.size() < kMostNewcomers)
        questions.patched.insert(id);
      if (cleans(stage) && wipes_adopted(request, node)) questions.wiped.insert(id);
      if (restarts && serves(node) && role_of(catalog, node) == fleet::Role::kManager)
        questions.restarted.insert(id);
    }
  }
  for (const std::string& id : plan.targets) {
    if (is_wiped(request, plan, id)) questions.wiped.insert(id);
  }
  if (kind_of(plan.kind).only_moves_tasks) questions.rebalance = request;
  questions.abrupt = request.abrupt;
  questions.change_services = request.change_services;
  questions.with_services = request.with_services;
  for (auto& group : drain_groups(plan)) questions.drains.push_back(std::move(group));
}

void add_newcomers(const Plan& plan, Questions& questions) {
  for (const Stage& stage : plan.stages) {
    if (!installs(stage)) continue;
    for (const std::string& id : stage.nodes) {
      if (is_commissioned_by(plan, id) && questions.newcomers.size() < kMostNewcomers)
        questions.newcomers[id] = {plan.work.changes.at(id), stage.services.at(id)};
    }
  }
}

Stage survey_stage(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                   const Questions& questions) {
  const Request none;
  const Context context(snapshot, catalog, none);
  std::set<std::string> ids = questions.cleaned;
  ids.insert(questions.wiped.begin(), questions.wiped.end());
  ids.insert(questions.restarted.begin(), questions.restarted.end());
  for (const auto& [id, newcomer] : questions.newcomers) ids.insert(id);
  ids.insert(questions.patched.begin(), questions.patched.end());
  if (questions.previewed) {
    const std::vector<std::string>& nodes = questions.previewed->nodes;
    ids.insert(nodes.begin(), nodes.end());
  }
  const bool asks_scheduler = !questions.drains.empty() || !questions.labelled.empty() ||
                              questions.rebalance || questions.previewed;
  const Node* peer = asks_scheduler ? context.peer({}) : nullptr;
  if (peer) ids.insert(peer->id);
  NodeList nodes;
  for (const std::string& id : ids) {
    const auto it = snapshot.nodes.find(id);
    if (it != snapshot.nodes.end() && it->second.status.presence != fleet::Presence::kDisappeared)
      nodes.push_back(&it->second);
  }
  Stage out =
      context.stage("survey", nodes, context.run_vars(context.managers(), peer, Json::object()));
  for (const Node* node : nodes) {
    if (const auto it = questions.newcomers.find(node->id); it != questions.newcomers.end()) {
      out.services[node->id] = it->second.services;
    } else if (!node->status.applied) {
      out.services[node->id] = context.services_of_any_group(*node);
    }
  }
  return out;
}

Status foresee(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
               const Request& request, const Survey* survey, Plan& plan, bool more_room) {
  return Foresight(snapshot, catalog, request, survey, plan).check(more_room);
}

Problem drain_warning(const DrainFinding& finding) {
  std::string hint = finding.hint;
  if (finding.code == kCannotMove && hint.empty())
    hint = "they stay down until a node can run them again";
  if (finding.code == "data_stays")
    hint = "if they need this data, pin them to the node or move it to shared storage";
  return {finding.code, finding.message, std::move(hint), finding.node};
}

bool accepts_no_place(const Request& request) {
  return request.force && kind_of(request.kind).asks_budget == BudgetCheck::kUnlessForced;
}

void warn_of_last_worker(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                         Plan& plan) {
  const Kind& kind = kind_of(plan.kind);
  if (kind.targets == Targets::kPair) return;  // Each half was planned by itself.
  const auto groups =
      kind.leaves ? std::vector<std::vector<std::string>>(1, plan.targets) : drain_groups(plan);
  if (groups.empty()) return;
  NodeList active;
  size_t commissioned = 0;
  for (const auto& [id, node] : snapshot.nodes) {
    commissioned += is_commissioned(node);
    if (serves(node) && role_of(catalog, node) == fleet::Role::kWorker &&
        node.status.presence != fleet::Presence::kDisappeared &&
        last_availability(node) == fleet::Availability::kActive)
      active.push_back(&node);
  }
  if (active.empty() || (kind.leaves && plan.targets.size() >= commissioned)) return;
  const auto takes_all = [&](const std::vector<std::string>& group) {
    const std::set<std::string> ids(group.begin(), group.end());
    return std::ranges::all_of(active, [&](const Node* node) { return ids.count(node->id) != 0; });
  };
  if (std::ranges::none_of(groups, takes_all)) return;
  sort_by_name(active);
  plan.warnings.push_back(
      {"last_worker",
       fmt::format("{} {}, so only active managers can run tasks {}", some_names(active),
                   active.size() == 1 ? "is the last active worker" : "are the last active workers",
                   kind.leaves ? "afterwards" : "during the drain"),
       "commission or activate another worker first", ""});
}

}  // namespace clusterctl::plan
