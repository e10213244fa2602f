#include "controller/jobs/surveys.h"

#include <fmt/format.h>

#include "controller/jobs/side_runs.h"
#include "controller/state/core.h"
#include "job/hooks/survey.h"
#include "plan/drift/labels.h"
#include "plan/kinds.h"
#include "plan/maintenance/rebalance.h"

namespace clusterctl::controller {
namespace {

// Clients wait 60 s for an answer. The nodes of a patch may have to download package lists.
constexpr std::chrono::seconds kSurveyLimit{25}, kPatchSurveyLimit{55};

Json member_of(const fleet::Node& node) {
  Json ids = Json::object();
  for (const auto& [service, status] : node.status.services) ids[service] = status.member_id;
  return {{"name", node.name}, {"addr", node.spec.addr}, {"ids", std::move(ids)}};
}

// Returns the variable clusterctl_relabelled.
Json relabelled_variable(const fleet::Snapshot& fleet, const plan::Questions& questions) {
  Json out = Json::array();
  for (const std::string& id : questions.labelled) {
    const auto node = fleet.nodes.find(id);
    const Json labels =
        node == fleet.nodes.end() ? Json() : plan::labels_variable(node->second, true);
    if (labels.is_null()) continue;
    out.push_back(member_of(node->second));
    out.back().update(labels);
  }
  return out;
}

// Returns the variable clusterctl_drains.
Json drains_variable(const fleet::Snapshot& fleet, const plan::Questions& questions) {
  Json out = Json::array();
  for (const auto& group : questions.drains) {
    Json members = Json::array();
    for (const std::string& id : group) {
      const auto node = fleet.nodes.find(id);
      if (node != fleet.nodes.end()) members.push_back(member_of(node->second));
    }
    out.push_back(std::move(members));
  }
  return out;
}

Result<ansible::RunInput> survey_input(Core& core, const State& now, const job::StageStatus& stage,
                                       const plan::Questions& questions, const Json& request_vars) {
  std::map<std::string, Json> secrets = now.secrets;
  auto vars = hide_secrets(request_vars, {}, core.secret_names(), "survey", now, secrets);
  if (!vars) return fail(vars.error());
  job::Job job;
  job.request.vars = std::move(*vars);
  for (const auto& [id, newcomer] : questions.newcomers) job.work.changes[id] = newcomer.spec;
  auto input = side_run_input(core, now.fleet, std::move(secrets), std::move(job), stage);
  if (!input) return fail(input.error());
  for (ansible::Host& host : input->hosts) {
    host.existing = questions.newcomers.count(host.id) ? "refuse" : "";
    if (questions.wiped.count(host.id)) host.existing = "wipe";
  }
  if (!questions.drains.empty())
    input->stage_vars["clusterctl_drains"] = drains_variable(*now.fleet, questions);
  if (!questions.labelled.empty())
    input->stage_vars["clusterctl_relabelled"] = relabelled_variable(*now.fleet, questions);
  if (questions.abrupt) input->stage_vars["clusterctl_abrupt"] = true;
  if (questions.change_services) input->stage_vars["clusterctl_change_services"] = true;
  if (questions.with_services) input->stage_vars["clusterctl_with_services"] = true;
  if (questions.previewed) {
    input->stage_vars.update(questions.previewed->vars.own);
    input->stage_vars["clusterctl_previewing"] = true;
  }
  if (questions.rebalance) {
    input->stage_vars["clusterctl_workloads"] = questions.rebalance->workloads;
    Json& members = input->stage_vars["clusterctl_rebalanced"] = Json::array();
    for (const auto& [id, node] : now.fleet->nodes) {
      if (plan::answers_for_tasks(node)) members.push_back(member_of(node));
    }
  }
  for (const ansible::Host& host : input->hosts) {
    if (questions.patched.contains(host.id))
      input->stage_vars["clusterctl_patched"].push_back(host.name);
  }
  return input;
}

plan::Survey failed_survey(std::string trouble) {
  plan::Survey out;
  out.trouble = std::move(trouble);
  return out;
}

plan::Survey take_survey(Core& core, const plan::Questions& questions, const Json& request_vars) {
  if (core.settings().trial) return failed_survey("a trial of a backup contacts no node");
  const auto now = core.state();
  job::StageStatus stage;
  stage.def = plan::survey_stage(*now->fleet, core.catalog(), questions);
  stage.nodes = stage.def.nodes;
  if (stage.nodes.empty()) return failed_survey("the node did not answer the last probe");
  const auto input = survey_input(core, *now, stage, questions, request_vars);
  if (!input) return failed_survey(input.error().message);
  if (!core.survey_slots().try_acquire())
    return failed_survey("too many other plans are looking at nodes");
  const auto limit =
      questions.patched.empty() && !questions.previewed ? kSurveyLimit : kPatchSurveyLimit;
  const auto result = side_run(core, *input, stage.def, limit);
  core.survey_slots().release();
  if (!result) return failed_survey(result.error().message);
  std::vector<std::string> hosts;
  hosts.reserve(stage.nodes.size());
  for (const std::string& id : stage.nodes) hosts.push_back(now->fleet->nodes.at(id).name);
  plan::Survey out = job::read_survey(*result, hosts, stage.def.vars.peer);
  if (!result->complete())
    out.trouble = fmt::format("asking the nodes failed or took more than {} s", limit.count());
  return out;
}

}  // namespace

std::optional<plan::Survey> survey_for(Core& core, const plan::Request& request) {
  if (!request.look || plan::kind_of(request.kind).asks_managers_first) return std::nullopt;
  const auto fleet = core.fleet();
  const auto plan = plan::make_plan(*fleet, core.catalog(), request);
  if (!plan) return std::nullopt;
  plan::Questions questions;
  plan::add_questions(*fleet, core.catalog(), request, *plan, questions);
  if (request.dry_run) plan::add_newcomers(*plan, questions);
  if (questions.empty()) return plan::Survey{};
  plan::Survey out = take_survey(core, questions, request.vars);
  out.asked_newcomers = !questions.newcomers.empty();
  return out;
}

Status foresee_steps(Core& core, bool look, plan::Difference& difference) {
  const auto preview = [](plan::Request request) {
    request.dry_run = true;
    return request;
  };
  plan::Questions questions;
  for (const plan::Step& step : difference.steps)
    add_questions(difference.after, core.catalog(), preview(step.request), step.plan, questions);
  std::optional<plan::Survey> survey;
  if (look && !questions.empty()) survey = take_survey(core, questions, Json::object());
  bool more_room = false;
  for (plan::Step& step : difference.steps) {
    if (auto ok = foresee(difference.after, core.catalog(), preview(step.request),
                          survey ? &*survey : nullptr, step.plan, more_room);
        !ok)
      return ok;
    const plan::Kind& kind = plan::kind_of(step.plan.kind);
    more_room = more_room || kind.joins || kind.makes || kind.sets == fleet::Availability::kActive;
  }
  return {};
}

}  // namespace clusterctl::controller
