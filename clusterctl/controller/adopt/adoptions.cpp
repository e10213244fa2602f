#include "controller/adopt/adoptions.h"

#include <algorithm>
#include <format>

#include "ansible/render.h"
#include "base/time.h"
#include "controller/adopt/look.h"
#include "controller/jobs/confirmations.h"
#include "controller/nodes/busy_hint.h"
#include "controller/nodes/node_records.h"
#include "controller/state/term.h"
#include "controller/vars/variable_types.h"
#include "fleet/input_checks.h"
#include "fleet/words.h"
#include "plan/adopt/adoption.h"
#include "plan/kinds.h"
#include "plan/rules/adopted.h"

namespace clusterctl::controller {
namespace {

constexpr std::ptrdiff_t kMaxRunningAdoptions = 2;
constexpr size_t kKeptAdoptions = 8;
constexpr std::chrono::hours kAdoptionLasts{1};

// A machine must not get a secret of the controller by reporting a reference to it.
Status check_found_variables(const Core& core, const Json& vars) {
  constexpr std::string_view kWhat = "vars";
  if (auto ok = fleet::check_vars(vars, kWhat, fleet::kMaxNodeVarsBytes); !ok) return ok;
  if (auto ok = ansible::check_job_vars(vars, {}, kWhat); !ok) return ok;
  for (const auto& [name, value] : vars.items()) {
    if (!core.secret_names().is_secret(name) && !plan::refers_to_secret(value)) continue;
    return fail(Code::kInvalid, "bad_variable",
                std::format("{} is a secret, which is not taken from a machine", name));
  }
  return check_types(vars, core.variables().types, kWhat);
}

Result<plan::Adoption> adoption_of(const Core& core, const fleet::Snapshot& fleet,
                                   const plan::SwarmFindings& findings, bool trust_notes) {
  const plan::AdoptionRules rules{
      trust_notes, core.clock().now(), [&core] { return core.ids().node_id(); },
      [&core](const Json& vars) { return check_found_variables(core, vars); }};
  return plan::propose_adoption(fleet, core.catalog(), findings, rules);
}

Status check_no_open_adoption(const State& now) {
  for (const auto& [id, job] : now.jobs) {
    if (job::is_final(job->state) || !plan::kind_of(job->kind).takes.has(&plan::Request::adoption))
      continue;
    return fail(Code::kConflict, "duplicate",
                std::format("job {} ({}) has not ended", id, job->title), busy_hint(*job));
  }
  return {};
}

Status put_adopted_records(Edit& edit, plan::Adoption& adoption) {
  const auto before = edit.fleet();
  for (const std::string& id : adoption.changed) {
    const auto node = before->nodes.find(id);
    if (node == before->nodes.end()) continue;
    if (auto idle = check_not_worked_on(edit, node->second, true); !idle) return idle;
  }
  put_changed_nodes(edit, adoption.after, adoption.changed);
  if (adoption.after.globals != before->globals) {
    edit.change.globals = adoption.after.globals;
    edit.change.add_event("globals.updated", "", "",
                          std::format("{} variables", adoption.after.globals.size()));
  }
  if (adoption.after.cluster != before->cluster) {
    ++adoption.after.cluster.version;
    edit.change.cluster = adoption.after.cluster;
    edit.change.add_event("cluster.updated", "", "", adoption.after.cluster.shown_name());
  }
  return {};
}

// A controller that only adds members without a gate to its cluster keeps its term.
Status raise_term_for(Edit& edit, const plan::SwarmFindings& findings) {
  const auto now = edit.state();
  uint64_t seen = 0;
  bool gated = false;
  const auto note = [&](const plan::AskedMachine& machine) {
    const uint64_t term = machine.report ? machine.report->term : 0;
    const auto node = now->fleet->nodes.find(machine.node);
    seen = std::max(seen, term);
    gated |= term > 0 && (node == now->fleet->nodes.end() || !is_commissioned(node->second));
  };
  note(findings.manager);
  std::ranges::for_each(findings.others, note);
  const bool has_cluster =
      std::any_of(now->fleet->nodes.begin(), now->fleet->nodes.end(),
                  [](const auto& entry) { return is_commissioned(entry.second); });
  if (has_cluster && !gated) return {};
  for (const auto& [id, job] : now->jobs) {
    if (!has_cluster || job->state != job::State::kRunning) continue;
    return fail(
        Code::kConflict, "busy",
        std::format("the adoption begins a new term, which would end the runs of job {}", id),
        busy_hint(*job));
  }
  raise_term_above_older(edit, seen);
  return {};
}

}  // namespace

Result<Json> Adoptions::start(const Json& body) {
  auto request = parse_adoption(body);
  if (!request) return fail(request.error());
  if (core_.settings().trial) {
    return fail(Code::kForbidden, "trial",
                "this daemon only shows a backup, and contacts no machine",
                "use the real controller");
  }
  const std::string id = core_.ids().ulid();
  const Look look{id, request->address, core_.clock().now(), nullptr, std::nullopt};
  MutexLock lock(mutex_);
  const auto runs = [](const Entry& entry) { return !entry.look.findings && !entry.look.error; };
  if (stop_.stop_requested() || std::ranges::count_if(entries_, runs) >= kMaxRunningAdoptions) {
    return fail(Code::kTooMany, "too_many",
                std::format("{} looks at a swarm are running already", kMaxRunningAdoptions),
                "try again when one has ended");
  }
  if (entries_.size() >= kKeptAdoptions) entries_.erase(std::ranges::find_if_not(entries_, runs));
  entries_.push_back({look, std::jthread([this, id, wanted = std::move(*request)] {
                        end(id, look_at_swarm(core_, wanted, stop_.get_token()));
                      })});
  return Json{{"id", id},
              {"address", look.address},
              {"started", format_time(look.started)},
              {"state", "running"}};
}

void Adoptions::end(const std::string& id, Result<plan::SwarmFindings> findings) {
  MutexLock lock(mutex_);
  for (Entry& entry : entries_) {
    if (entry.look.id != id) continue;
    if (findings) {
      entry.look.findings = std::make_shared<const plan::SwarmFindings>(std::move(*findings));
    } else {
      entry.look.error = findings.error();
    }
    return;
  }
}

Result<Adoptions::Look> Adoptions::find(const std::string& id) {
  MutexLock lock(mutex_);
  for (const Entry& entry : entries_) {
    if (entry.look.id == id) return entry.look;
  }
  return fail(Code::kNotFound, "no_such_adoption",
              std::format("there is no adoption {}", fleet::shown(id)),
              std::format("the daemon keeps the last {} until it restarts; run `clusterctl cluster "
                          "adopt` again",
                          kKeptAdoptions));
}

Result<Json> Adoptions::get(const std::string& id, bool trust_notes) {
  auto look = find(id);
  if (!look) return fail(look.error());
  Json out{{"id", id},
           {"address", look->address},
           {"started", format_time(look->started)},
           {"state", "running"}};
  if (look->findings) {
    const auto fleet = core_.fleet();
    const auto adoption = adoption_of(core_, *fleet, *look->findings, trust_notes);
    if (adoption) {
      out.update(plan::adoption_json(*fleet, *adoption));
      out["swarm_id"] = look->findings->manager.report->swarm_id;
      out["state"] = "ended";
      return out;
    }
    look->error = adoption.error();
  }
  if (const auto& error = look->error) {
    out["state"] = "failed";
    out["error"] = {{"code", error->reason}, {"message", error->message}, {"hint", error->hint}};
  }
  return out;
}

Result<std::shared_ptr<const plan::SwarmFindings>> Adoptions::fresh_findings(
    const plan::Request& request) {
  if (request.adoption.empty() || !request.nodes.empty() || !request.selector.empty()) {
    return fail(Code::kInvalid, "adopt_form", "adopt takes the id of an adoption, and no nodes",
                "POST /v1/adoptions looks at the swarm, and its id goes into \"adoption\"");
  }
  const auto look = find(request.adoption);
  if (!look) return fail(look.error());
  if (look->error) return fail(*look->error);
  if (!look->findings) {
    return fail(Code::kConflict, "not_ended",
                std::format("the adoption {} is still looking at the swarm", look->id),
                "wait until its state is \"ended\"");
  }
  if (core_.clock().now() - look->started > kAdoptionLasts) {
    return fail(Code::kStale, "stale", "the swarm was looked at more than an hour ago",
                "run `clusterctl cluster adopt` again");
  }
  return look->findings;
}

Result<Accepted> Adoptions::accept(Edit& edit, plan::Request request, const Origin& origin) {
  const auto findings = fresh_findings(request);
  if (!findings) return fail(findings.error());
  const auto now = edit.state();
  if (auto ok = check_no_open_adoption(*now); !ok) return fail(ok.error());
  auto adoption = adoption_of(core_, *now->fleet, **findings, request.trust_notes);
  if (!adoption) return fail(adoption.error());
  for (const plan::MemberOutcome* member : adoption->newcomers())
    request.nodes.push_back(adoption->after.nodes.at(member->node).name);
  if (request.nodes.empty()) {
    return fail(Code::kConflict, "nothing_to_adopt",
                "every member that can be adopted is a commissioned node already");
  }
  request.swarm_id = (*findings)->manager.report->swarm_id;
  auto plan = plan::make_plan(adoption->after, core_.catalog(), request);
  if (!plan) return fail(plan.error());
  for (Problem& warning : plan::lasting_warnings(*adoption))
    plan->warnings.push_back(std::move(warning));
  if (auto ok = check_confirmation(core_, adoption->after, request, *plan); !ok)
    return fail(ok.error());
  if (auto ok = put_adopted_records(edit, *adoption); !ok) return fail(ok.error());
  if (auto ok = raise_term_for(edit, **findings); !ok) return fail(ok.error());
  if (request.dry_run) {
    edit.discard();
    return Accepted{
        std::nullopt, plan_to_confirm(core_, adoption->after, request, *plan), {}, false};
  }
  auto job = commit_new_job(edit, request, *plan, origin);
  if (!job) return fail(job.error());
  return Accepted{std::move(*job), {}, {}, false};
}

void Adoptions::stop() {
  std::list<Entry> ending;  // Its threads are joined after the lock is released.
  MutexLock lock(mutex_);
  stop_.request_stop();
  ending.swap(entries_);
}

}  // namespace clusterctl::controller
