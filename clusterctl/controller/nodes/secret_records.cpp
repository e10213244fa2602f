#include "controller/nodes/secret_records.h"

#include <map>

#include "base/log.h"
#include "controller/state/core.h"
#include "controller/vars/secrets.h"
#include "job/continue.h"

namespace clusterctl::controller {
namespace {

std::string scope_of(const job::Job& job) {
  return "job." + job.id + ".";
}

// Returns `vars` with each reference into the scope `from` pointing into the scope `to`.
Json with_scope(const Json& vars, const std::string& from, const std::string& to) {
  const auto name = vars.is_object() && vars.size() == 1 ? get_string(vars, "secret").value_or("")
                                                         : std::string();
  if (name.starts_with(from)) return {{"secret", to + name.substr(from.size())}};
  Json out = vars;
  if (vars.is_structured()) {
    for (auto it = out.begin(); it != out.end(); ++it) *it = with_scope(*it, from, to);
  }
  return out;
}

}  // namespace

Result<Json> put_secrets(Edit& edit, const Json& vars, const Json& current,
                         const std::string& scope) {
  std::map<std::string, Json> values;
  auto hidden =
      hide_secrets(vars, current, edit.core().secret_names(), scope, *edit.state(), values);
  for (auto& [name, value] : values) edit.change.secrets[name] = std::move(value);
  return hidden;
}

void forget_secrets(const State& now, const std::set<std::string>& names, const std::string& owner,
                    Change& change) {
  if (names.empty()) return;
  std::set<std::string> used;
  if (!owner.empty()) used.merge(secret_references(now.fleet->globals));
  for (const auto& [id, node] : now.fleet->nodes) {
    if (id != owner) used.merge(secret_references(node.spec.vars));
  }
  for (const auto& [id, job] : now.jobs) {
    if (!job::is_final(job->state)) used.merge(secret_references(job->request.vars));
  }
  for (const std::string& name : names) {
    if (!used.count(name)) change.secrets[name] = std::nullopt;
  }
}

void copy_job_secrets(const State& now, const job::Job& old, job::Job& job, Change& change) {
  job.continuation.keeps_secrets = old.continuation.keeps_secrets;
  for (const std::string& name : secret_references(old.request.vars)) {
    if (!name.starts_with(scope_of(old))) continue;
    change.secrets[scope_of(job) + name.substr(scope_of(old).size())] = now.secrets.at(name);
  }
  job.request.vars = with_scope(old.request.vars, scope_of(old), scope_of(job));
}

void forget_job_secrets(job::Job& job, Change& change) {
  for (const std::string& name : secret_references(job.request.vars)) {
    if (name.starts_with(scope_of(job))) change.secrets[name] = std::nullopt;
  }
  job.continuation.keeps_secrets = false;
}

void drop_plan(const StoredPlan& stored, Change& change) {
  for (const auto& [name, waiting] : stored.secrets) change.secrets[waiting] = std::nullopt;
  change.plans[stored.id] = std::nullopt;
}

void expire_job_secrets(Edit& edit) {
  const auto now = edit.state();
  for (const auto& [id, stored] : now->jobs) {
    const auto until = job::continuable_until(*stored);
    if (!until || edit.now() < *until) continue;
    job::Job job = *stored;
    forget_job_secrets(job, edit.change);
    job.continuation.secrets_gone = true;
    ++job.resource_version;
    edit.change.jobs[id] = std::move(job);
    if (auto done = edit.commit(); !done)
      log::warn("secrets of job {} cannot be removed: {}", id, done.error().line());
  }
}

}  // namespace clusterctl::controller
