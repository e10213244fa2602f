#include "controller/backup/assessments.h"

#include <format>

#include "controller/jobs/side_runs.h"
#include "controller/state/core.h"
#include "plan/kinds.h"

namespace clusterctl::controller {
namespace {

constexpr std::chrono::seconds kAssessmentLimit{90};

std::unexpected<Error> assessment_failed(std::string_view why) {
  return fail(Code::kUnavailable, "assess_failed",
              std::format("the managers could not be asked: {}", why),
              "try again; `clusterctl node verify` shows whether Ansible works");
}

Result<ansible::RunResult> run_assessment(Core& core, const State& now,
                                          const job::StageStatus& stage, const Json& request_vars) {
  if (core.settings().trial) return assessment_failed("a trial of a backup contacts no node");
  std::map<std::string, Json> secrets = now.secrets;
  auto vars = hide_secrets(request_vars, {}, core.secret_names(), "survey", now, secrets);
  if (!vars) return fail(vars.error());
  job::Job job;
  job.request.vars = std::move(*vars);
  const auto input = side_run_input(core, now.fleet, std::move(secrets), std::move(job), stage);
  if (!input) return fail(input.error());
  if (!core.survey_slots().try_acquire())
    return assessment_failed("too many other plans are looking at nodes");
  auto result = side_run(core, *input, stage.def, kAssessmentLimit);
  core.survey_slots().release();
  if (!result) return assessment_failed(result.error().message);
  if (!result->complete()) return assessment_failed("the run broke off or took too long");
  return result;
}

}  // namespace

Result<std::optional<plan::Assessments>> assess_for(Core& core, const plan::Request& request) {
  if (request.dry_run && !request.look) return std::nullopt;
  const auto now = core.state();
  const plan::Context context(*now->fleet, core.catalog(), request);
  const plan::NodeList managers = plan::managers_in_cluster(context);
  if (managers.empty()) return plan::Assessments();
  job::StageStatus stage;
  stage.def = plan::assess_stage(context, managers);
  stage.nodes = stage.def.nodes;
  const auto result = run_assessment(core, *now, stage, request.vars);
  if (!result) return fail(result.error());
  std::map<std::string, Json> reports;
  for (const fleet::Node* node : managers) {
    const Json* report = result->fact(node->name, "clusterctl_report");
    if (report && report->is_object()) {
      reports[node->id] = *report;
    } else if (const auto cause = result->cause(node->name); cause && !cause->unreachable) {
      // A manager that answers must never be taken for dead.
      return fail(Code::kConflict, "bad_survivor",
                  std::format("{} answers, but cannot be assessed: {}", node->name, cause->message),
                  "repair it, or power it off");
    }
  }
  return plan::read_assessments(reports);
}

Status judge_assessment(Core& core, const job::Job& job, const job::StageStatus& stage) {
  const auto snapshot = core.fleet();
  return plan::judge_recovery(plan::Context(*snapshot, core.catalog(), job.request),
                              plan::read_assessments(stage.reports),
                              !job.continuation.continues.empty());
}

}  // namespace clusterctl::controller
