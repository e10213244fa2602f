#include "controller/nodes/clear_secrets.h"

#include <algorithm>

#include "base/log.h"
#include "controller/nodes/secret_records.h"
#include "controller/state/core.h"
#include "plan/drift/drift.h"
#include "plan/plan.h"

namespace clusterctl::controller {
namespace {

// What was applied to the node stays applied, under the digests of its new form.
void carry_over_digests(const fleet::Snapshot& before, const fleet::Snapshot& after,
                        const catalog::Catalog& catalog, fleet::Node& node) {
  if (!node.status.applied) return;
  const fleet::Node& old = before.nodes.at(node.id);
  fleet::Applied& applied = *node.status.applied;
  const std::string& group = applied.host_group;
  const auto was = plan::variable_digests(before, catalog, old, group);
  for (const auto& [name, digest] : plan::variable_digests(after, catalog, node, group)) {
    const auto known = applied.vars.find(name);
    if (known != applied.vars.end() && was.contains(name) && known->second == was.at(name))
      known->second = digest;
  }
  if (applied.vars_fingerprint == plan::vars_fingerprint(before, catalog, old, group))
    applied.vars_fingerprint = plan::vars_fingerprint(after, catalog, node, group);
}

void hide_in_fleet(Edit& edit) {
  const auto now = edit.state();
  const fleet::Snapshot& before = *now->fleet;
  const auto hidden = [&](const Json& vars, const std::string& scope) {
    return put_secrets(edit, vars, vars, scope).value_or(vars);
  };
  if (Json vars = hidden(before.globals, "globals"); vars != before.globals)
    edit.change.globals = std::move(vars);
  for (const auto& [id, node] : before.nodes) {
    if (Json vars = hidden(node.spec.vars, "node." + id); vars != node.spec.vars)
      (edit.change.nodes[id] = node).spec.vars = std::move(vars);
  }
  if (edit.change.secrets.empty()) return;
  const auto after = apply(*now, edit.change).fleet;
  for (const auto& [id, stored] : after->nodes) {
    fleet::Node node = stored;
    carry_over_digests(before, *after, edit.core().catalog(), node);
    if (node.status.applied == stored.status.applied && !edit.change.nodes.contains(id)) continue;
    ++node.resource_version;
    edit.change.nodes[id] = std::move(node);
  }
}

// An ended job loses such values, as it does with its other secrets.
void hide_in_jobs(Edit& edit) {
  const auto now = edit.state();
  for (const auto& [id, stored] : now->jobs) {
    std::map<std::string, Json> dropped;
    // The references of a job may have lost their values already, and are left as they are.
    Json vars = stored->request.vars;
    for (const auto& [name, value] : stored->request.vars.items()) {
      const auto hidden = hide_secrets(Json{{name, value}}, {}, edit.core().secret_names(),
                                       "job." + id, *now, dropped);
      if (hidden) vars[name] = hidden->at(name);
    }
    if (vars == stored->request.vars) continue;
    job::Job& job = edit.change.jobs[id] = *stored;
    job.request.vars = std::move(vars);
    forget_job_secrets(job, edit.change);
    job.continuation.secrets_gone = true;
    ++job.resource_version;
  }
}

}  // namespace

bool hide_clear_secrets(Edit& edit) {
  const auto now = edit.state();
  const auto has_ended = [](const auto& entry) { return job::is_final(entry.second->state); };
  if (!std::ranges::all_of(now->jobs, has_ended)) return false;
  hide_in_fleet(edit);
  hide_in_jobs(edit);
  if (edit.change.secrets.empty() && edit.change.jobs.empty()) {
    edit.discard();
    return true;
  }
  edit.change.what = "hide passwords that were stored in clear";
  edit.change.only_hides_secrets = true;
  const Status done = edit.commit();
  if (!done) log::warn("stored passwords cannot be hidden: {}", done.error().line());
  return true;
}

}  // namespace clusterctl::controller
