// Going on with jobs that ended badly, and the secrets that are kept for that.
#include <fmt/format.h>

#include <algorithm>

#include "base/log.h"
#include "controller/controller.h"
#include "controller/resumable.h"
#include "plan/kinds.h"

namespace clusterctl::controller {
namespace {

using std::chrono::seconds;

std::string scope_of(const job::Job& job) {
  return "job." + job.id + ".";
}

// The same variables with references to one job's secrets replaced by another's.
Json moved(const Json& vars, const std::string& from, const std::string& to) {
  const auto name = vars.is_object() && vars.size() == 1 ? get_string(vars, "secret").value_or("")
                                                         : std::string();
  if (name.starts_with(from)) return {{"secret", to + name.substr(from.size())}};
  Json out = vars;
  if (vars.is_structured()) {
    for (auto it = out.begin(); it != out.end(); ++it) *it = moved(*it, from, to);
  }
  return out;
}

tl::unexpected<Error> nothing_matches(const job::Job& job, const job::Selection& what) {
  std::map<std::string, int> counts;
  for (const job::NodeOutcome& n : job.nodes)
    ++counts[job.continuation.taken.count(n.node) ? "continued" : std::string(to_word(n.state))];
  std::string have;
  for (const auto& [word, n] : counts)
    have += fmt::format("{}{} {}", have.empty() ? "" : ", ", n, word);
  const std::string_view wanted = what.resume      ? "is left to do"
                                  : !what.failed   ? "was left untouched"
                                  : what.untouched ? "failed or was left untouched"
                                                   : "failed";
  return fail(Code::kConflict, "no_match",
              fmt::format("no node of job {} {}: {}", job.id, wanted, have),
              fmt::format("clusterctl job inspect {}", job.id));
}

}  // namespace

// The nodes must be in no other job.
Status Controller::check_free(const job::Job& old, const std::vector<std::string>& nodes) const {
  const auto now = state();
  for (const auto& [id, job] : now->jobs) {
    if (id == old.id || job::is_final(job->state)) continue;
    for (const std::string& node : nodes) {
      const job::NodeOutcome* n = job->outcome(node);
      if (!n) continue;
      return fail(
          Code::kConflict, "busy",
          fmt::format("node {} is in job {} ({}, {})", n->name, id, job->kind, to_word(job->state)),
          fmt::format("wait for it: clusterctl job wait {}", id));
    }
  }
  return {};
}

Result<Accepted> Controller::continue_job(std::string_view ref, const job::Selection& what,
                                          bool dry_run, const std::string& initiator,
                                          const std::string& key) {
  const std::string digest = request_digest(
      fmt::format("POST /v1/jobs/{}/{}", ref, what.resume ? "resume" : "retry"),
      {{"failed", what.failed},
       {"untouched", what.untouched},
       {"dry_run", dry_run},
       {"timeout", what.limits.timeout.value_or(seconds(0)).count()},
       {"silence_timeout", what.limits.silence_timeout.value_or(seconds(0)).count()}});
  MutexLock lock(mutex_);
  const auto made = made_by(key, digest);
  if (!made) return fail(made.error());
  if (*made) return made_job(**made);
  const auto found = find_job(ref);
  if (!found) return fail(found.error());
  const auto stored = current((*found)->id);
  const job::Job old = stored ? *stored : **found;
  Origin origin{initiator, key, digest};
  if (what.resume && !job::is_final(old.state)) {
    if (what.limits.timeout || what.limits.silence_timeout)
      return fail(Code::kConflict, "not_ended",
                  fmt::format("job {} has not ended: it keeps its time limits", old.id),
                  "resume it without them");
    return take_back_pause(old, dry_run, origin);
  }
  if (auto ok = job::check_continuable(old); !ok) return fail(ok.error());
  const auto chosen = job::nodes_to_continue(old, what);
  if (chosen.empty() && !(old.nodes.empty() && what.resume)) return nothing_matches(old, what);
  std::vector<std::string> ids;
  plan::Request request = old.request;
  // A replacement finds out itself which half is left.
  const bool pair = plan::kind_of(request.kind).targets == plan::Targets::kPair;
  if (!pair) request.nodes.clear();
  request.if_busy = "queue";
  if (auto ok = check_there(old, chosen, *fleet()); !ok) return fail(ok.error());
  if (what.limits.timeout) request.timeout = what.limits.timeout;
  if (what.limits.silence_timeout) request.silence_timeout = what.limits.silence_timeout;
  for (const job::NodeOutcome* n : chosen) {
    if (!fleet()->nodes.count(n->node)) continue;
    ids.push_back(n->node);
    if (!pair) request.nodes.push_back(fleet()->nodes.at(n->node).name);
  }
  if (auto ok = check_free(old, ids); !ok) return fail(ok.error());
  if (what.resume) {  // the nodes must be as it left them
    if (auto ok = Resumable(*state()).check(old); !ok) return fail(ok.error());
  }
  if (auto vars = resolve(request.vars); !vars) {
    return fail(Code::kConflict, "secrets_gone",
                fmt::format("a variable of job {} cannot be had any more: {}", old.id,
                            vars.error().message),
                "give the command again, with it");
  }
  const auto snapshot = fleet();
  auto plan = plan::make_plan(*snapshot, deps_.catalog, request);
  if (!plan) return fail(plan.error());
  origin.continues = &old;
  origin.what = what;
  if (dry_run) return preview(*plan, origin);
  request = plan::pinned(request, *plan, *snapshot);
  auto job = accept(request, *plan, origin);
  if (!job) return fail(job.error());
  return Accepted{std::move(*job), {}, {}, false};
}

// The plan without what the nodes have behind them.
Accepted Controller::preview(plan::Plan plan, const Origin& origin) const {
  const auto snapshot = fleet();
  job::Job draft;
  draft.take_plan(plan);
  for (const std::string& id : plan.targets) {
    job::NodeOutcome& outcome = draft.nodes.emplace_back();
    outcome.node = id;
    outcome.name = snapshot->nodes.at(id).name;
  }
  Change unused;
  take_over(draft, origin, unused);
  job::leave_out_passed(draft);
  return left_of(draft, std::move(plan));
}

// What a job still has to do, and with which nodes. `plan`: of the same job.
Accepted Controller::left_of(const job::Job& job, plan::Plan plan) const {
  const auto is_done = [&](const std::string& node) {
    const job::NodeOutcome* n = job.outcome(node);
    return n && n->state >= job::OutcomeState::kSucceeded;
  };
  plan.stages.clear();
  for (const job::StageStatus& stage : job.stages) {
    if (is_final(stage.state)) continue;
    plan::Stage left = stage.def;
    std::erase_if(left.nodes, is_done);
    if (!left.nodes.empty() || stage.def.nodes.empty()) plan.stages.push_back(std::move(left));
  }
  Accepted out{std::nullopt, plan::to_json(plan, *fleet()), {}, false};
  for (const job::NodeOutcome& n : job.nodes) {
    if (!is_done(n.node)) out.nodes.push_back(n.name);
  }
  return out;
}

// What a new job takes from the one it continues: its secrets, and for a resume how far each node
// had come.
void Controller::take_over(job::Job& job, const Origin& origin, Change& change) const {
  job::Job old = *origin.continues;
  job.continuation.continues = old.id;
  // A retry does everything anew; what goes on does nothing twice.
  if (origin.what.resume)
    job.continuation.order = old.continuation.order.empty() ? old.id : old.continuation.order;
  job.continuation.keeps_secrets = old.continuation.keeps_secrets;
  const auto now = state();
  for (const std::string& name : secret_references(old.request.vars)) {
    if (!name.starts_with(scope_of(old))) continue;
    change.secrets[scope_of(job) + name.substr(scope_of(old).size())] = now->secrets.at(name);
  }
  job.request.vars = moved(old.request.vars, scope_of(old), scope_of(job));
  job.rendered = old.rendered;
  if (origin.what.resume) {
    for (job::NodeOutcome& n : job.nodes) {
      const job::NodeOutcome* before = old.outcome(n.node);
      if (!before) continue;
      // Changed by somebody since: what it has behind it was done to another machine or for
      // another purpose.
      const auto node = now->fleet->nodes.find(n.node);
      const bool changed = node == now->fleet->nodes.end() || before->generation == 0 ||
                           node->second.generation != before->generation;
      const auto passed = changed ? std::set<std::string>() : job::passed_stages(old, *before);
      if (!passed.empty()) job.continuation.passed[n.node] = {passed.begin(), passed.end()};
      n.touched = before->touched && (before->cleanup.empty() || before->cleanup == "kept");
    }
  }
  old.continuation.continued_by = job.id;
  for (const job::NodeOutcome& n : job.nodes) old.continuation.taken.insert(n.node);
  ++old.resource_version;
  if (!job::continuable(old)) forget_job_secrets(old, change);
  change.jobs[old.id] = std::move(old);
}

void Controller::forget_job_secrets(job::Job& job, Change& change) {
  for (const std::string& name : secret_references(job.request.vars)) {
    if (name.starts_with(scope_of(job))) change.secrets[name] = std::nullopt;
  }
  job.continuation.keeps_secrets = false;
}

void Controller::expire_secrets() {
  const auto now = state();
  for (const auto& [id, stored] : now->jobs) {
    const auto until = job::continuable_until(*stored);
    if (!until || deps_.clock.now() < *until) continue;
    job::Job job = *stored;
    Change change;
    forget_job_secrets(job, change);
    job.continuation.secrets_gone = true;
    ++job.resource_version;
    change.jobs[id] = std::move(job);
    if (auto done = commit(std::move(change)); !done)
      log::warn("secrets of job {} cannot be removed: {}", id, done.error().line());
  }
}

}  // namespace clusterctl::controller
