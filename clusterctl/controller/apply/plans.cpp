#include "controller/apply/plans.h"

#include <format>

#include "base/log.h"
#include "base/strings.h"
#include "base/time.h"
#include "controller/apply/desired_state_reader.h"
#include "controller/apply/plan_changes.h"
#include "controller/apply/plan_pins.h"
#include "controller/apply/revert.h"
#include "controller/jobs/job_queue.h"
#include "controller/jobs/surveys.h"
#include "controller/nodes/node_records.h"
#include "controller/nodes/secret_records.h"
#include "controller/state/by_prefix.h"
#include "controller/state/change.h"
#include "controller/state/core.h"
#include "controller/state/edit.h"
#include "controller/state/permission.h"
#include "controller/vars/secrets.h"
#include "controller/vars/unknown_words.h"
#include "fleet/node.h"
#include "fleet/problems.h"
#include "fleet/words.h"
#include "plan/apply/difference.h"
#include "plan/confirmation.h"
#include "plan/kinds.h"
#include "plan/plan.h"

namespace clusterctl::controller {
namespace {

// Returns the plan that the key has created, or null. Fails if it can no longer be applied.
Result<std::shared_ptr<const StoredPlan>> plan_of_key(const Edit& edit, const std::string& key,
                                                      const std::string& digest) {
  const auto made = edit.find_key(key, digest);
  if (!made) return fail(made.error());
  if (!*made) return std::shared_ptr<const StoredPlan>();
  const auto now = edit.state();
  const auto it = now->plans.find(**made);
  if (it == now->plans.end()) return created_object_gone("plan " + **made);
  if (it->second->applied) {
    return fail(Code::kConflict, "plan_applied",
                std::format("this Idempotency-Key created plan {}, which was applied at {}",
                            it->first, format_time(*it->second->applied)),
                "use a new key to plan again");
  }
  if (auto fits = check_pins(*it->second, *now); !fits) return fail(fits.error());
  return it->second;
}

// Plans a single job request. Fills in `stored`, its secret `values` and the answer `shown`.
Status plan_job(Core& core, const State& now, const Json& given, const Caller& caller,
                StoredPlan& stored, std::map<std::string, Json>& values, Json& shown) {
  const Json body = with_stored_names(core, given);
  auto request = plan::parse_request(body);
  if (!request) return fail(request.error());
  if (auto ok = check_may_request(core, caller, *request); !ok) return ok;
  if (auto ok = check_request_values(core, *request); !ok) return ok;
  const auto survey = survey_for(core, *request);
  auto plan = plan_request(core, now, *request, survey ? &*survey : nullptr);
  if (!plan) return fail(plan.error());
  Json kept = body;
  kept.erase("dry_run");
  kept.erase("look");
  auto vars = hide_secrets(request->vars, {}, core.secret_names(), "plan", now, values);
  if (!vars) return fail(vars.error());
  if (!request->vars.empty()) kept["vars"] = std::move(*vars);
  stored.job = std::move(kept);
  stored.title = plan->title;
  stored.confirmation = plan::confirmation_of(
      plan::risks_of(*now.fleet, core.catalog(), *request, *plan), request->look);
  for (const std::string& id : plan->targets) {
    const fleet::Node& node = now.fleet->nodes.at(id);
    stored.pins[node.name] = pin_of(&node, "");
  }
  shown = {{"nodes", Json::array()}, {"globals", Json::array()},  {"missing", Json::array()},
           {"unchanged", 0},         {"warnings", Json::array()}, {"nothing", false}};
  shown["steps"] = Json::array({plan::to_json(*plan, *now.fleet)});
  return {};
}

bool has_key(const Json& value, std::string_view key) {
  return value.contains(key) ||
         (value.is_structured() &&
          std::ranges::any_of(value, [key](const Json& inner) { return has_key(inner, key); }));
}

// A desired state can hold variables, and its difference shows the present ones. So a caller that
// may not set them can only preview changes of records, as the commands of nodes do.
Status check_may_plan(const Caller& caller, const PlanRequest& request) {
  const bool only_previews = request.changes.is_object() && request.dry_run && !request.work &&
                             !request.prune && !has_key(request.changes, "vars") &&
                             !has_key(request.changes, "globals");
  if (!request.job.is_null() || only_previews) return {};
  return caller.need(access::Right::kSetVariables, "the plan is of a desired state");
}

// Refuses the preview as the change itself would be, and drops what it tells of variables.
Status limit_preview(Core& core, const Caller& caller, plan::Difference& d) {
  if (!caller.grant().is_limited()) return {};
  Edit edit(core, caller);
  put_record_changes(edit, d);
  for (plan::NodeDifference& node : d.nodes) {
    std::erase_if(node.fields, [](const auto& one) { return one.field.starts_with("vars"); });
  }
  return Permission(caller, *edit.fleet(), core.catalog()).check_change(edit.change);
}

// A survey reaches the nodes, so none is taken for a plan that its caller could not apply anyway.
bool is_ready_for(const Core& core, const Caller& caller, const StoredPlan& stored) {
  if (stored.applied || !check_pins(stored, *core.state())) return false;
  if (stored.wanted) return caller.need(access::Right::kSetVariables, "").has_value();
  const auto request = plan::parse_request(stored.job);
  return request && check_may_request(core, caller, *request);
}

// A query that has found nothing gives a document without nodes.
Status check_pruning_document(const PlanRequest& request) {
  if (!request.prune || request.end_cluster || request.document.is_null()) return {};
  if (request.document.contains("nodes") && !request.document["nodes"].empty()) return {};
  return fail(Code::kInvalid, "no_nodes",
              "the document lists no nodes, so \"prune\" would remove all of them",
              "list the nodes to keep; to end the cluster, add \"end_cluster\": true");
}

// The inventory of another site, or a revision from before the first node, keeps no member either.
Status check_cluster_stays(const PlanRequest& request, const fleet::Snapshot& fleet,
                           const plan::Difference& d) {
  if (!request.prune || request.end_cluster) return {};
  std::set<std::string> removed;
  for (const plan::Step& step : d.steps) {
    if (step.request.kind == plan::kind_name::kCommission) return {};
    if (step.removes) removed.insert(step.plan.targets.begin(), step.plan.targets.end());
  }
  if (removed.empty()) return {};
  for (const auto& [id, node] : fleet.nodes) {
    if (fleet::is_commissioned(node) && !removed.contains(id)) return {};
  }
  fleet::Problems problems;
  problems.add(Code::kConflict,
               Problem{"prunes_all",
                       "pruning would remove every commissioned node",
                       "list the nodes to keep; to end the cluster, add --end-cluster",
                       "",
                       {"end_cluster"}});
  return problems.refuse("nothing is changed");
}

}  // namespace

Result<Json> Plans::create(const Json& body, const Caller& caller, Idempotency* idempotency) {
  auto request = read_plan_request(body);
  if (!request) return fail(request.error());
  if (auto ok = check_may_plan(caller, *request); !ok) return fail(ok.error());
  if (auto ok = check_pruning_document(*request); !ok) return fail(ok.error());
  const std::string digest = request_digest("POST /v1/plans", body);
  if (idempotency && !idempotency->key.empty()) {
    // This comes before planning, which would find nothing to do after the plan was applied.
    Edit edit(core_, caller);
    if (auto known = plan_of_key(edit, idempotency->key, digest); !known)
      return fail(known.error());
  }
  const auto now = core_.state();
  StoredPlan stored;
  stored.initiator = caller.name();
  stored.created = core_.clock().now();
  std::map<std::string, Json> values;  // secret values by their final names
  Json shown;
  if (!request->job.is_null()) {
    if (auto done = plan_job(core_, *now, request->job, caller, stored, values, shown); !done)
      return fail(done.error());
  } else {
    DesiredStateReader reader(*now, core_.catalog(), core_.secret_names(), core_.variables().types,
                              core_.ids());
    auto wanted = request->revision ? desired_state_at(core_, *now, *request->revision, caller)
                                    : reader.read(*request);
    if (!wanted) return fail(wanted.error());
    if (auto ok = request->revision ? reader.take_revision(*wanted) : Status(); !ok)
      return fail(ok.error());
    wanted->prune = request->prune;
    wanted->work = request->work;
    wanted->options = request->options;
    stored.new_ids = reader.new_ids();
    values = reader.take_values();
    auto d = difference_to(core_, *now, *wanted, stored.new_ids);
    if (!d) return fail(d.error());
    if (auto ok = check_cluster_stays(*request, *now->fleet, *d); !ok) return fail(ok.error());
    if (auto ok = request->revision ? Status() : check_spelling(*d, core_.variables().known); !ok)
      return fail(ok.error());
    if (auto ok = limit_preview(core_, caller, *d); !ok) return fail(ok.error());
    if (auto ok = foresee_steps(core_, request->look, *d); !ok) return fail(ok.error());
    for (Problem& warning : reader.take_warnings()) d->warnings.push_back(std::move(warning));
    warn_of_unknown_variables(*d, core_.variables().known);
    stored.title = difference_title(*d);
    stored.confirmation = confirmation_of_steps(core_, *d, request->look);
    shown = plan::to_json(*d);
    stored.wanted = std::move(*wanted);
    pin_affected(stored, *d, *now);
    if (d->nothing()) request->dry_run = true;  // there is nothing that could be applied
    if (d->nothing() && std::ranges::contains(d->warnings, "busy", &Problem::code)) {
      shown["nothing"] = false;
      stored.title = "wait for running jobs";
    }
  }
  stored.globals = globals_digest(*now->fleet);
  shown["title"] = stored.title;
  if (request->dry_run) return shown;
  return store_plan(std::move(stored), values, std::move(shown), caller, digest, idempotency);
}

Result<Json> Plans::store_plan(StoredPlan stored, const std::map<std::string, Json>& values,
                               Json shown, const Caller& caller, const std::string& digest,
                               Idempotency* idempotency) {
  const auto show = [&shown](const StoredPlan& plan) {
    shown["id"] = plan.id;
    shown["title"] = plan.title;
    shown["created"] = format_time(plan.created);
    shown["expires"] = format_time(plan.created + kPlanKept);
    return std::move(shown);
  };
  const std::string key = idempotency ? idempotency->key : "";
  Edit edit(core_, caller);
  const auto known = plan_of_key(edit, key, digest);
  if (!known) return fail(known.error());
  if (*known) {
    idempotency->repeated = true;
    return show(**known);
  }
  stored.id = core_.ids().ulid();
  for (const auto& [name, value] : values) {
    const std::string waiting = std::format("plan.{}.{}", stored.id, stored.secrets.size());
    edit.change.secrets[waiting] = value;
    stored.secrets[name] = waiting;
  }
  const auto now = edit.state();
  auto old = now->plans.begin();
  for (size_t n = now->plans.size(); n >= kKeptPlans && old != now->plans.end(); --n, ++old)
    drop_plan(*old->second, edit.change);
  edit.remember_key(key, digest, stored.id);
  Json out = show(stored);
  edit.change.plans[stored.id] = std::move(stored);
  if (auto done = edit.commit(); !done) return fail(done.error());
  return out;
}

Result<AppliedPlan> Plans::apply(std::string_view ref, const Caller& caller, const std::string& key,
                                 bool unseen) {
  const std::string digest = request_digest(std::format("POST /v1/plans/{}/apply", ref), {});
  const auto seen = find(ref);
  const bool checks = !unseen && seen && is_ready_for(core_, caller, **seen);
  const Status covered = checks ? check_plan_covered(core_, **seen) : Status();
  Edit edit(core_, caller);
  const auto made = edit.find_key(key, digest);
  if (!made) return fail(made.error());
  auto found = find(*made ? std::string_view(**made) : ref);
  if (!found && *made) return created_object_gone("the jobs of plan " + **made);
  if (!found) return fail(found.error());
  StoredPlan stored = **found;
  if (stored.wanted) {
    if (auto ok = caller.need(access::Right::kSetVariables, "the plan is of a desired state"); !ok)
      return fail(ok.error());
  }
  if (stored.applied) return AppliedPlan{stored.id, stored.jobs, true};  // asked for twice
  const auto now = edit.state();
  if (auto fits = check_pins(stored, *now); !fits) return fail(fits.error());
  if (!covered) return fail(plan::limit_overrides(covered.error(), {}));
  if (unseen) stored.confirmation.clear();
  edit.change.what = stored.title;
  if (auto done = put_plan_changes(edit, stored, caller.name()); !done)
    return fail(plan::limit_overrides(done.error(), {}));
  stored.applied = edit.now();
  if (stored.wanted) stored.wanted->nodes.clear();
  stored.secrets.clear();
  stored.confirmation.clear();
  AppliedPlan out{stored.id, stored.jobs, false};
  edit.remember_key(key, digest, stored.id);
  edit.change.plans[stored.id] = std::move(stored);
  if (auto committed = edit.commit(); !committed) return fail(committed.error());
  return out;
}

Result<std::shared_ptr<const StoredPlan>> Plans::find(std::string_view ref) const {
  const auto now = core_.state();
  const auto first = now->plans.lower_bound(std::string(ref));
  const bool hit = first != now->plans.end() && first->first.starts_with(ref) && ref.size() >= 4;
  if (!hit) {
    return fail(Code::kNotFound, "no_such_plan",
                std::format("there is no plan \"{}\"", truncate_utf8(one_line(ref), 80)),
                "plans are kept for a day; make a new one, or use -f to apply a file");
  }
  if (const auto second = std::next(first);
      first->first != ref && second != now->plans.end() && second->first.starts_with(ref)) {
    return ambiguous(now->plans, ref, "plans");
  }
  return first->second;
}

void Plans::expire(Edit& edit) {
  const auto now = edit.state();
  for (const auto& [id, stored] : now->plans) {
    if (edit.now() - stored->created >= kPlanKept) drop_plan(*stored, edit.change);
  }
  if (edit.change.plans.empty()) return;
  if (auto done = edit.commit(); !done)
    log::warn("old plans cannot be removed: {}", done.error().line());
}

}  // namespace clusterctl::controller
