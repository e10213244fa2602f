#include "job/hooks/power.h"

#include <algorithm>
#include <format>

#include "base/name_lists.h"
#include "base/names.h"
#include "base/strings.h"
#include "fleet/identity/identity.h"
#include "plan/kinds.h"
#include "plan/power/power.h"

namespace clusterctl::job {
namespace {

Problem problem_of_bmc(const std::string& bmc, const Json& told) {
  const auto text = [&](const char* key) {
    return truncate_utf8(one_line(get_string(told, key).value_or("")), 1000);
  };
  Problem out{is_word(text("code")) ? text("code") : "bmc_refused", text("message"), "", ""};
  if (out.message.empty()) out.message = bmc + " has refused without a reason";
  out.hint = text("advice");
  if (const std::string end = "; " + out.hint; out.message.ends_with(end))
    out.message.resize(out.message.size() - end.size());
  if (out.code == "bmc_refused" && out.hint.empty()) {
    out.hint = text("http_status") == "404"
                   ? std::format(
                         "check the scheme and the port of the URL; "
                         "`clusterctl bmc update {} --url URL` corrects them",
                         bmc)
                   : std::format(
                         "check that the account may do this on the BMC; "
                         "`clusterctl bmc update {} --user USER` takes another",
                         bmc);
  }
  if (out.code == "bmc_login") {
    out.hint = std::format(
        "`clusterctl bmc update {} --user USER --password @FILE` corrects the login", bmc);
  }
  const std::string pin = text("fingerprint");
  if (!pin.empty() && pin.find_first_not_of("0123456789abcdefABCDEF:") == std::string::npos) {
    out.hint = std::format(
        "if the BMC's own console shows this fingerprint, accept it: "
        "`clusterctl bmc update {} --fingerprint {} --password @FILE`",
        bmc, pin);
  }
  return out;
}

// Returns the member if it is an object, or else null.
const Json* object_in(const Json* object, const std::string& key) {
  if (!object || !object->is_object()) return nullptr;
  const auto found = object->find(key);
  return found != object->end() && found->is_object() ? &*found : nullptr;
}

class BmcAnswers {
 public:
  BmcAnswers(const StageStatus& stage, const fleet::Snapshot& fleet,
             const ansible::RunResult& result, Time now, StageOutcome& out)
      : stage_(stage), fleet_(fleet), result_(result), now_(now), out_(out) {}

  void read() {
    const bool stopped =
        out_.state == StageState::kCancelled || out_.state == StageState::kInterrupted;
    for (const std::string bmc : stage_.def.vars.own.value(plan::kScannedBmcs, Json::array())) {
      const Json* fact = result_.fact(ansible::host_of_bmc(bmc), "clusterctl_machines");
      if ((fact || !stopped) && fleet::find_bmc(fleet_, bmc)) read_scan(bmc, fact);
    }
    for (const std::string& id : stage_.nodes) {
      if (const auto node = fleet_.nodes.find(id); node != fleet_.nodes.end())
        read_order(node->second);
    }
    if (out_.state == StageState::kSucceeded && !(out_.failures.empty() && out_.error.empty()))
      out_.state = StageState::kFailed;
  }

 private:
  Problem no_answer(const std::string& bmc) const {
    const auto cause = result_.cause(ansible::host_of_bmc(bmc));
    std::string why = cause ? cause->message : run_error_;
    if (why.empty()) why = "the run has no result";
    return {"bmc_no_result", std::format("nothing is known from {}: {}", bmc, why), out_.hint, ""};
  }

  void read_scan(const std::string& bmc, const Json* fact) {
    if (fact && !fact->is_object()) fact = nullptr;
    Scan scan{bmc, fact ? get_int(*fact, "edition").value_or(0) : 0, {}, {}};
    if (const Json* told = object_in(fact, "problem")) {
      scan.problem = problem_of_bmc(bmc, *told);
    } else if (fact && fact->value("machines", Json()).is_array()) {
      // The BMC was read at some time after the start, so a later order knows better.
      scan.machines =
          fleet::read_machines(fact->at("machines"), bmc, stage_.started.value_or(now_));
    } else {
      scan.problem = no_answer(bmc);
    }
    if (scan.problem && out_.error.empty()) {
      out_.error = scan.problem->message;
      out_.code = scan.problem->code;
      out_.hint = scan.problem->hint;
    } else if (scan.problem) {
      out_.warnings.push_back(*scan.problem);
    }
    out_.scans.push_back(std::move(scan));
  }

  // A scan may have changed the node's BMC meanwhile, so the facts say which one was asked.
  std::pair<std::string, const Json*> answer_about(const fleet::Node& node) const {
    for (const auto& [bmc, record] : fleet::bmcs_of(fleet_).all) {
      const Json* fact = result_.fact(ansible::host_of_bmc(bmc), "clusterctl_power");
      if (object_in(object_in(fact, "nodes"), node.name)) return {bmc, fact};
    }
    return {node.status.machine ? node.status.machine->bmc : "its BMC", nullptr};
  }

  // A certificate or login that fails one order fails all, until somebody changes a setting.
  void note_lockout(const std::string& bmc, const Json& fact, const Problem& problem) {
    if ((problem.code == "bmc_certificate" || problem.code == "bmc_login") &&
        std::ranges::count(out_.scans, bmc, &Scan::bmc) == 0)
      out_.scans.push_back({bmc, get_int(fact, "edition").value_or(0), {}, problem});
  }

  void read_order(const fleet::Node& node) {
    const plan::StageType& type = type_of(stage_.def);
    const auto [bmc, fact] = answer_about(node);
    const Json* own = object_in(object_in(fact, "nodes"), node.name);
    const Json* told = object_in(own, "problem");
    // Only the problem of the whole BMC has the fingerprint.
    if (const Json* whole = object_in(fact, "problem");
        told && whole && whole->value("message", Json()) == told->value("message", Json()))
      told = whole;
    std::string power = own ? get_string(*own, "power").value_or("") : "";
    if (power != "on" && power != "off") power = "unknown";
    // Without an answer, nobody knows that no order has gone out.
    const bool sent = !own || get_bool(*own, "sent").value_or(true);
    const bool switches = type.effect != plan::Effect::kReads;
    std::optional<Problem> problem;
    if (told) {
      problem = problem_of_bmc(bmc, *told);
      note_lockout(bmc, *fact, *problem);
    } else if (!own) {
      problem = no_answer(bmc);
    } else if (switches && power != (type.cuts_power ? "off" : "on")) {
      problem = problem_of_bmc(
          bmc,
          {{"code", "power_unconfirmed"},
           {"message", std::format("{} reports the power of {} as {}", bmc, node.name, power)}});
    }
    out_.reports[node.id] = {{"v", 1}, {"power", power}, {"sent", sent}, {"proven", !problem}};
    if (problem && problem->code == "power_unconfirmed" && type.bmc_action == "shutdown" && sent)
      problem->hint = "if its system does not shut down, repeat the command with --cut-power";
    if (problem)
      out_.failures.push_back(
          {node.id, "", "power", problem->message, problem->hint, problem->code});
    NodeChange& change = out_.observations.emplace_back();
    change.id = node.id;
    if (power != "unknown" || (sent && switches) ||
        (problem && problem->code == "power_unconfirmed"))
      change.power = power;
    if (!problem && type.cuts_power) change.presence = fleet::Presence::kDisappeared;
  }

  const StageStatus& stage_;
  const fleet::Snapshot& fleet_;
  const ansible::RunResult& result_;
  const Time now_;
  StageOutcome& out_;
  const std::string run_error_ = out_.error;
};

bool reports_flag(const StageStatus& stage, const std::string& node, const char* key) {
  const auto report = stage.reports.find(node);
  return report != stage.reports.end() && report->second.value(key, false);
}

bool is_cycle(const Job& job) {
  const plan::Kind& kind = plan::kind_of(job.kind);
  return kind.switches && kind.maintenance == plan::MaintenanceAction::kReboot;
}

bool was_proven(const Job& job, const std::string& node, bool off) {
  const auto before = job.continuation.passed.find(node);
  if (off && before != job.continuation.passed.end()) return true;
  return std::ranges::any_of(job.stages, [&](const StageStatus& s) {
    return reports_flag(s, node, "proven") && asks_bmcs(s.def) && type_of(s.def).cuts_power == off;
  });
}

void warn_of_cut_machines(Job& job) {
  if (plan::kind_of(job.kind).switches ||
      (job.reason.empty() && std::ranges::none_of(job.nodes, has_failed)))
    return;
  std::map<std::string, std::vector<std::string>> names;
  for (const NodeOutcome& n : job.nodes) names[power_note(job, n.node)].push_back(n.name);
  names.erase("");
  for (const auto& [note, some] : names) {
    job.warnings.push_back(
        {"left_off",
         std::format("{} of {} {}", some.size() == 1 ? "the machine" : "each machine",
                     brief_names(some), note),
         std::format("leave it off; `clusterctl job resume {}` goes on", job.id),
         some.size() == 1 ? some[0] : ""});
  }
}

}  // namespace

std::optional<Problem> refuse_orders(Job& job, const StageStatus& stage,
                                     const fleet::Snapshot& fleet) {
  const fleet::MachineIndex machines(fleet, stage.nodes);
  for (const std::string& id : stage.nodes) {
    const auto node = fleet.nodes.find(id);
    NodeOutcome* n = job.outcome(id);
    if (!n || node == fleet.nodes.end()) continue;
    auto problem =
        plan::check_order(fleet, machines, job.request, type_of(stage.def), node->second);
    if (!problem) continue;
    n->state = OutcomeState::kFailed;
    n->stage = stage.def.name;
    n->task = "power";
    n->message = problem->message;
    n->hint = problem->hint;
    n->code = problem->code;
    return problem;
  }
  return std::nullopt;
}

Result<ansible::RunInput> make_bmc_input(const Context& context, const Job&,
                                         const StageStatus& stage, const std::string& run_id) {
  const JobEnvironment& environment = context.environment;
  const auto fleet = environment.fleet();
  ansible::RunInput in;
  in.run_id = run_id;
  in.cluster_name = fleet->cluster.name;
  std::map<std::string, Json> asked;  // the machines of each BMC
  for (const std::string bmc : stage.def.vars.own.value(plan::kScannedBmcs, Json::array()))
    asked[bmc] = Json::array();
  const fleet::MachineIndex machines(*fleet, stage.nodes);
  for (const std::string& id : stage.nodes) {
    const auto node = fleet->find(id);
    if (!node) return fail(node.error());
    const auto machine = machines.require(**node);
    if (!machine) return fail(Code::kConflict, machine.error().code, machine.error().message);
    const fleet::Identity identity = fleet::known_identity(**node);
    asked[(*machine)->found.bmc].push_back(
        {{"node", (*node)->name},
         {"serial", fleet::usable_serial(identity.serial).empty() ? "" : identity.serial},
         {"uuid", fleet::usable_uuid(identity.uuid)}});
    if (stage.def.vars.own.contains(plan::kHalting))
      asked[(*machine)->found.bmc].back()["halting"] = true;
  }
  for (auto& [name, list] : asked) {
    const auto bmc = fleet::find_bmc(*fleet, name);
    if (!bmc) continue;  // It was removed while its scan waited.
    auto password = environment.resolve({{"secret", fleet::password_secret(name)}});
    if (!password) return fail(password.error());
    // A password that was given for another URL must not go to this one.
    if (const auto now = environment.fleet();
        !fleet::find_bmc(*now, name) || (*fleet::find_bmc(*now, name))->edition != (*bmc)->edition)
      return fail(Code::kStale, "stale", std::format("{} was changed meanwhile", name));
    const fleet::BmcConnection& c = (*bmc)->connection;
    in.bmcs[name] = {{"clusterctl_bmc",
                      {{"name", name},
                       {"url", c.url},
                       {"user", (*bmc)->user},
                       {"password", password->vars},
                       {"fingerprint", c.fingerprint},
                       {"ca", c.ca},
                       {"old_tls", c.old_tls}}},
                     {"clusterctl_bmc_edition", (*bmc)->edition},
                     {"clusterctl_bmc_machines", std::move(list)}};
    if (c.cipher_suite > 0) in.bmcs[name]["clusterctl_bmc"]["cipher_suite"] = c.cipher_suite;
    in.secret_values.push_back(plain_text(password->vars));
  }
  in.stage_vars = {{"clusterctl_bmc_action", type_of(stage.def).bmc_action}};
  return in;
}

void read_bmc_answers(const EndedRun& run, StageOutcome& outcome) {
  BmcAnswers(run.stage, run.fleet, run.result, run.now, outcome).read();
}

std::vector<std::string> nodes_in_cycle(const Job& job, const EndedRun& run) {
  const StageStatus& stage = run.stage;
  std::vector<std::string> out;
  if (!is_cycle(job)) return out;
  for (const std::string& id : stage.nodes) {
    if (reports_flag(stage, id, "sent") || reports_flag(stage, id, "proven")) out.push_back(id);
  }
  return out;
}

std::set<std::string> stages_before_power_on(const Job& job, const NodeOutcome& node) {
  if (!is_cycle(job) || !was_proven(job, node.node, true)) return {};
  return {"withdraw", plan::stage_name::kDrain, "handover", plan::stage_name::kShutdown,
          plan::stage_name::kPowerOff};
}

std::string power_note(const Job& job, const std::string& node) {
  const auto cuts = [](const std::string& name) { return plan::stage_type(name).cuts_power; };
  const auto passed = job.continuation.passed.find(node);
  bool off = passed != job.continuation.passed.end() && std::ranges::any_of(passed->second, cuts);
  bool sent = false;
  for (const StageStatus& s : job.stages) {
    if (!s.reports.contains(node) || !type_of(s.def).cuts_power) continue;
    off = off || reports_flag(s, node, "proven");
    sent = sent || reports_flag(s, node, "sent");
  }
  if (!off) return sent ? "may have been switched off" : "";
  return was_proven(job, node, false) ? "was switched off and on again" : "was switched off";
}

void warn_of_machines_left_off(Job& job) {
  if (!is_cycle(job)) return warn_of_cut_machines(job);
  std::vector<std::string> names;
  for (const NodeOutcome& n : job.nodes) {
    if (n.touched && !n.settled && !was_proven(job, n.node, false)) names.push_back(n.name);
  }
  if (names.empty()) return;
  job.warnings.push_back({"left_off", std::format("{} may be switched off", brief_names(names)),
                          std::format("`clusterctl job resume {}` finishes the cycle", job.id),
                          names.size() == 1 ? names[0] : ""});
}

}  // namespace clusterctl::job
