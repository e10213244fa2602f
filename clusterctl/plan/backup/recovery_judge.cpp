// This file judges and describes a recovery by what the managers have just reported.
#include <algorithm>
#include <format>

#include "base/data_loss.h"
#include "base/name_lists.h"
#include "base/strings.h"
#include "plan/backup/recovery.h"

namespace clusterctl::plan {
namespace {

std::string assessment_text(const Json& object, const char* key) {
  constexpr size_t kMostBytes = 500;
  return truncate_utf8(one_line(get_string(object, key).value_or("")), kMostBytes);
}

Assessment read_assessment(const Json& entry) {
  Assessment out;
  out.has_data = get_bool(entry, "has_data").value_or(false);
  out.leader = get_bool(entry, "leader").value_or(false);
  out.term = get_int(entry, "term").value_or(0);
  out.index = get_int(entry, "index").value_or(0);
  out.state = assessment_text(entry, "state");
  out.address = assessment_text(entry, "address");
  out.problem = assessment_text(entry, "problem");
  out.hint = assessment_text(entry, "hint");
  out.running = get_strings(entry, "running").value_or(std::vector<std::string>());
  for (const Json& voter : entry.value("voters", Json::array())) {
    if (voter.is_object())
      out.voters[assessment_text(voter, "id")] = assessment_text(voter, "addr");
  }
  return out;
}

std::pair<int64_t, int64_t> log_position(const Assessment& assessment) {
  return {assessment.term, assessment.index};
}

// Relates the reports to the managers of the fleet.
class ManagerReports {
 public:
  ManagerReports(const Context& context, const Assessments& assessments)
      : context_(context), assessments_(assessments) {
    for (const Node* node : managers_in_cluster(context))
      (assessments.contains(node->id) ? living_ : silent_).push_back(node);
  }

  const NodeList& living() const { return living_; }
  const NodeList& silent() const { return silent_; }

  const Assessment& of(const Node& node, const std::string& service) const {
    static const Assessment kNone;
    const auto all = assessments_.find(node.id);
    if (all == assessments_.end()) return kNone;
    const auto one = all->second.find(service);
    return one == all->second.end() ? kNone : one->second;
  }

  // Returns the services that any manager has reported, the scheduler first.
  std::vector<std::string> services() const {
    std::vector<std::string> out;
    for (const catalog::Service& service : context_.catalog().services()) {
      const auto reports = [&](const auto& entry) { return entry.second.contains(service.name); };
      if (std::ranges::any_of(assessments_, reports))
        out.insert(service.schedules ? out.begin() : out.end(), service.name);
    }
    return out;
  }

  std::vector<std::string> without_majority() const {
    std::vector<std::string> out = services();
    std::erase_if(out, [&](const std::string& service) {
      return std::ranges::any_of(living_, [&](const Node* n) { return of(*n, service).leader; });
    });
    return out;
  }

  // Prefers a manager that has the data of all services to one with a newer log of the first.
  const Node* newest() const {
    const std::vector<std::string> lost = without_majority();
    const auto rank = [&](const Node* node) {
      std::vector<std::pair<int64_t, int64_t>> logs;
      bool complete = true;
      for (const std::string& service : lost) {
        logs.push_back(log_position(of(*node, service)));
        complete = complete && of(*node, service).has_data;
      }
      return std::tuple(serves(*node), complete, std::move(logs));
    };
    return living_.empty() ? nullptr : *std::ranges::max_element(living_, {}, rank);
  }

  // Returns the node's address among the voters that `seen` lists, or "" if it has no vote.
  std::string voting_address(const Node& node, const std::string& service,
                             const Assessment& seen) const {
    const std::string id = lost_members(context_, {&node}).front().ids[service];
    for (const auto& [voter, address] : seen.voters) {
      if ((!id.empty() && voter == id) || address == node.spec.addr) return address;
    }
    return "";
  }

  // Returns the addresses of the voters that are no managers of the fleet.
  std::vector<std::string> strangers(const std::string& service, const Assessment& seen) const {
    std::vector<std::string> out;
    for (const auto& [voter, address] : seen.voters) out.push_back(address);
    for (const NodeList* nodes : {&living_, &silent_}) {
      for (const Node* node : *nodes) std::erase(out, voting_address(*node, service, seen));
    }
    return out;
  }

 private:
  const Context& context_;
  const Assessments& assessments_;
  NodeList living_, silent_;
};

class RecoveryJudge {
 public:
  RecoveryJudge(const Context& context, const Assessments& assessments, const Node& survivor)
      : context_(context), seen_(context, assessments), survivor_(survivor) {}

  Status judge(bool continues) {
    const std::vector<std::string> lost = seen_.without_majority();
    if (seen_.services().empty() || std::ranges::count(seen_.living(), &survivor_) == 0) {
      refuse({"no_survivor", std::format("{} does not answer, or cannot be assessed", name()),
              "`clusterctl cluster recover` shows the survivors", name()});
    } else if (lost.empty() && !continues && !was_rebuilt()) {
      refuse({"majority_answers", "the majority of the managers answers, so nothing is rebuilt",
              hint_with_majority(), ""});
    } else {
      check_dead();
      for (const std::string& service : lost) check_remedy(service);
      if (problems_.empty()) check_survivor(lost);
    }
    if (problems_.empty()) return {};
    return problems_.refuse("nothing is changed");
  }

 private:
  const std::string& name() const { return survivor_.name; }
  void refuse(Problem problem) { problems_.add(Code::kConflict, std::move(problem)); }

  // Returns the managers that the survivor reaches and the controller does not.
  NodeList cut_off() const {
    NodeList out = seen_.silent();
    std::erase_if(out, [&](const Node* node) {
      return std::ranges::none_of(seen_.services(), [&](const std::string& service) {
        const Assessment& own = seen_.of(survivor_, service);
        return contains(own.running, node->spec.addr) ||
               contains(own.running, seen_.voting_address(*node, service, own));
      });
    });
    return out;
  }

  // Returns true if an unfinished recovery, or an operator, has forced a new cluster already.
  bool was_rebuilt() const {
    const size_t managers = seen_.living().size() + seen_.silent().size();
    return std::ranges::any_of(seen_.services(), [&](const std::string& service) {
      const Assessment& own = seen_.of(survivor_, service);
      const auto votes = [&](const Node* n) {
        return !seen_.voting_address(*n, service, own).empty();
      };
      if (!own.leader || own.voters.empty() || std::ranges::any_of(seen_.silent(), votes))
        return false;
      return managers > 1 && (own.voters.size() == 1 || 2 * seen_.living().size() <= managers);
    });
  }

  std::string hint_with_majority() const {
    if (const NodeList hidden = cut_off(); !hidden.empty()) {
      return std::format("{} reaches {}, so check the controller's network and logins", name(),
                         some_names(hidden));
    }
    if (seen_.silent().empty()) return "`clusterctl status` shows what else is wrong";
    return with_forced_removal_loss(
        std::format("a dead manager is removed by `clusterctl node decommission {} --force "
                    "--i-have-powered-it-off`",
                    name_arguments(names_of(seen_.silent()))));
  }

  void check_dead() {
    fleet::Problems ignored;
    const NodeList named = context_.named(ignored);
    // The port of a machine that hangs may still answer, until the job cuts its power.
    NodeList alive = context_.request().cut_power ? NodeList() : cut_off();
    for (const Node* node : named) {
      if (std::ranges::count(seen_.living(), node) > 0) alive.push_back(node);
    }
    for (const Node* node : alive) {
      refuse({"still_running", std::format("{} is not powered off: it still answers", node->name),
              "power it off, or let the controller reach it again", node->name});
    }
    for (const Node* node : seen_.silent()) {
      if (std::ranges::count(named, node) == 0) refuse(does_not_answer(*node));
    }
  }

  // A service needs no new cluster if enough of its members have their data and can be started.
  void check_remedy(const std::string& service) {
    const Assessment& own = seen_.of(survivor_, service);
    NodeList holders, locked, stopped;
    for (const Node* node : seen_.living()) {
      const Assessment& assessment = seen_.of(*node, service);
      if (!assessment.has_data || assessment.state == "expired") continue;
      holders.push_back(node);
      if (assessment.state == "locked") locked.push_back(node);
      if (assessment.state == "stopped") stopped.push_back(node);
    }
    const auto runs = [&](const std::string& address) { return contains(own.running, address); };
    const auto further = std::ranges::count_if(seen_.strangers(service, own), runs);
    const size_t able = holders.size() + static_cast<size_t>(further);
    const size_t total = std::max(own.voters.size(), seen_.living().size() + seen_.silent().size());
    if (2 * able <= total || context_.request().force) return;
    std::string remedy = total == 1
                             ? "`clusterctl status` says why it does not start"
                             : "check the network between them with `clusterctl node verify`";
    if (!stopped.empty()) remedy = fleet::start_hint(names_of(stopped));
    if (!locked.empty()) remedy = "`clusterctl node unlock` unlocks " + some_names(locked);
    refuse({"majority_alive",
            std::format("{} has no leader, but {} of its {} members are alive and have their data",
                        service, able, total),
            remedy + "; if that cannot be done, --force rebuilds it",
            "",
            {"force"}});
  }

  void check_survivor(const std::vector<std::string>& lost) {
    for (const std::string& service : seen_.services()) {
      const Assessment& own = seen_.of(survivor_, service);
      if (!contains(lost, service)) {
        if (own.leader) continue;
        refuse(
            {"bad_survivor",
             std::format("{} has its majority without {}, which would split it", service, name()),
             std::format("recover from another manager, or run `clusterctl node update {}`",
                         name()),
             name()});
      } else if (!own.has_data) {
        refuse({"bad_survivor", std::format("{} holds no data of {}", name(), service),
                "recover from another manager, or with --from-backup", name()});
      } else if (!own.problem.empty()) {
        refuse({"bad_survivor",
                std::format("{} cannot be rebuilt from {}: {}", service, name(), own.problem),
                own.hint, name()});
      }
    }
  }

  const Context& context_;
  const ManagerReports seen_;
  const Node& survivor_;
  fleet::Problems problems_;
};

std::string assessment_line(const ManagerReports& seen, const Node& node) {
  std::vector<std::string> parts;
  for (const std::string& service : seen.services()) {
    const Assessment& s = seen.of(node, service);
    std::string state = s.leader ? "" : s.state == "running" ? "no leader" : s.state;
    if (state == "expired") state = "its certificate has expired";
    parts.push_back(!s.has_data ? std::format("no data of {}", service)
                                : std::format("{} term {}, index {}{}", service, s.term, s.index,
                                              state.empty() ? "" : " (" + state + ")"));
  }
  return std::format("{}{}: {}", node.name, &node == seen.newest() ? " has the newest data" : "",
                     join(parts, "; "));
}

void warn_of_service_losses(const ManagerReports& seen, const Node& survivor,
                            const std::string& service, Plan& plan) {
  const Assessment& own = seen.of(survivor, service);
  const Node* ahead = *std::ranges::max_element(
      seen.living(), {}, [&](const Node* node) { return log_position(seen.of(*node, service)); });
  if (log_position(seen.of(*ahead, service)) > log_position(own)) {
    plan.warnings.push_back(
        {"older_data",
         std::format("{} has newer data of {} than {}, and loses it when it rejoins", ahead->name,
                     service, survivor.name),
         std::format("--from {} keeps it", ahead->name), survivor.name});
  }
  const std::vector<std::string> strangers = seen.strangers(service, own);
  if (strangers.empty()) return;
  plan.warnings.push_back(
      {"unknown_members",
       std::format("{} has members that were never adopted, which lose their vote: {}", service,
                   join(strangers, ", ")),
       "wipe the dead ones; adopt the living ones afterwards", ""});
}

}  // namespace

Assessments read_assessments(const std::map<std::string, Json>& reports) {
  Assessments out;
  for (const auto& [id, report] : reports) {
    auto& own = out[id];
    const Json services = get_object(report, "services").value_or(Json::object());
    for (const auto& [service, entry] : services.items()) {
      if (entry.is_object()) own[service] = read_assessment(entry);
    }
  }
  return out;
}

Status judge_recovery(const Context& context, const Assessments& assessments, bool continues) {
  const auto survivor = context.snapshot().find(context.request().from);
  if (!survivor) return fail(survivor.error());
  return RecoveryJudge(context, assessments, **survivor).judge(continues);
}

Result<Request> settle_recovery(const Context& context,
                                const std::optional<Assessments>& assessments) {
  Assessments by_records;
  for (const Node* node : managers_in_cluster(context)) {
    if (node->status.presence != fleet::Presence::kDisappeared) by_records[node->id];
  }
  const ManagerReports seen(context, assessments ? *assessments : by_records);
  if (seen.living().empty()) {
    return fail(
        Code::kConflict, "no_survivor",
        seen.silent().empty() ? "the cluster has no manager" : "no manager answers",
        "`clusterctl cluster recover --from-backup ID NODE…` rebuilds it on other machines");
  }
  Request out = context.request();
  if (out.from.empty() && out.dry_run) out.from = seen.newest()->name;
  if (const auto node = context.snapshot().find(out.from)) out.from = (*node)->name;
  if (out.nodes.empty()) {
    out.nodes = names_of(seen.silent());
    std::erase(out.nodes.edit(), out.from);
  }
  const Context settled(context.snapshot(), context.catalog(), out);
  if (auto plan = plan_recover(settled); !plan) return fail(plan.error());
  if (auto ok = assessments ? judge_recovery(settled, *assessments, false) : Status(); !ok)
    return fail(ok.error());
  return out;
}

void describe_recovery(const Context& context, const std::optional<Assessments>& assessments,
                       Plan& plan) {
  if (!assessments) {
    plan.notes.emplace_back(
        "The managers were not asked, so this plan rests on old records. The job asks them first.");
    return;
  }
  const ManagerReports seen(context, *assessments);
  std::vector<std::string> notes;
  for (const Node* node : seen.living()) notes.push_back(assessment_line(seen, *node));
  const std::vector<std::string> lost = seen.without_majority();
  notes.push_back(lost.empty() ? "Nothing has to be rebuilt; the job finishes an earlier recovery."
                               : std::format("The job rebuilds {}.", join(lost, " and ")));
  plan.notes.insert(plan.notes.begin(), notes.begin(), notes.end());
  for (const std::string& service : lost)
    warn_of_service_losses(seen, *context.snapshot().by_name(context.request().from), service,
                           plan);
}

}  // namespace clusterctl::plan
