#include "controller/rotate/swarm_key_hooks.h"

#include <algorithm>
#include <system_error>

#include "base/digest.h"
#include "base/strings.h"
#include "controller/nodes/secret_records.h"
#include "controller/state/core.h"
#include "controller/state/open_rotations.h"
#include "controller/vars/secrets.h"
#include "fleet/conditions.h"
#include "fleet/operation.h"
#include "fleet/vars.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kMostFormerUnlockKeys = 16;

Json vars_of_open_rotation(const State& now, const job::Job& job) {
  const auto open = open_rotation(now, *plan::key_rotation_of(job.kind));
  return {{"clusterctl_rotation_from", open ? open->from : ""}};
}

// The dot keeps the file out of the controller's backups.
fs::path unlock_key_file(const Core& core) {
  return fs::path(core.settings().run_defaults.pki_dir) / ".unlock-key";
}

Result<std::string> handed_unlock_key(const Core& core) {
  const auto text = read_file(unlock_key_file(core), 4096);
  if (!text) return fail(text.error());
  if (trim(*text).empty())
    return fail(Code::kInternal, "run_failed", "the manager has returned an empty unlock key");
  return trim(*text);
}

std::string stored_unlock_key(const State& now, const Json& vars, const std::string& variable) {
  const Json* value = fleet::find_var(vars, variable);
  if (!value) return "";
  const auto resolved = resolve_secrets(*value, now.secrets);
  return resolved && resolved->vars.is_string() ? trim(resolved->vars.get<std::string>()) : "";
}

void keep_former_unlock_keys(Edit& edit, std::vector<std::string> keys,
                             const std::string& current) {
  const auto now = edit.state();
  if (const auto kept = now->secrets.find(plan::kFormerUnlockKeys); kept != now->secrets.end()) {
    for (const Json& key : kept->second) keys.push_back(plain_text(key));
  }
  std::vector<std::string> former;
  for (std::string& key : keys) {
    if (!key.empty() && key != current && !contains(former, key)) former.push_back(std::move(key));
  }
  former.resize(std::min(former.size(), kMostFormerUnlockKeys));
  if (!former.empty()) edit.change.secrets[plan::kFormerUnlockKeys] = Json(former);
}

// Returns `vars` with the key. `owner` is the id of their node, or empty for the globals.
Result<Json> with_unlock_key(Edit& edit, Json vars, const std::string& owner,
                             const std::string& key) {
  const std::string variable = plan::unlock_key_variable(edit.core().catalog());
  auto hidden =
      put_secrets(edit, {{variable, key}}, vars, owner.empty() ? "globals" : "node." + owner);
  if (!hidden) return hidden;
  const Json before = vars.value(variable, Json());
  vars[variable] = hidden->at(variable);
  if (before != vars[variable])
    forget_secrets(*edit.state(), secret_references(before), owner, edit.change);
  return vars;
}

// The record of an earlier release has one digest of all variables, which the new key would change.
void keep_old_records_from_drifting(Edit& edit) {
  const auto before = edit.state();
  const State after = apply(*before, edit.change);
  const catalog::Catalog& catalog = edit.core().catalog();
  for (const auto& [id, node] : before->fleet->nodes) {
    const auto& applied = node.status.applied;
    if (!applied || !applied->catalog.empty() ||
        applied->vars_fingerprint !=
            plan::vars_fingerprint(*before->fleet, catalog, node, applied->host_group))
      continue;
    fleet::Node& changed = edit.change.nodes.try_emplace(id, node).first->second;
    changed.status.applied->vars_fingerprint =
        plan::vars_fingerprint(*after.fleet, catalog, changed, applied->host_group);
  }
}

// Sets the global variable, and that of each node which has its own.
Status put_unlock_key(Edit& edit, const job::Job& job, const std::string& key) {
  const auto now = edit.state();
  const std::string variable = plan::unlock_key_variable(edit.core().catalog());
  std::vector<std::string> replaced{stored_unlock_key(*now, now->fleet->globals, variable)};
  auto globals = with_unlock_key(edit, now->fleet->globals, "", key);
  if (!globals) return fail(globals.error());
  if (*globals != now->fleet->globals) {
    edit.change.globals = std::move(*globals);
    edit.change.add_event("globals.updated", "", job.id, variable + " was read from a manager");
  }
  for (const auto& [id, node] : now->fleet->nodes) {
    if (!node.spec.vars.contains(variable)) continue;
    replaced.push_back(stored_unlock_key(*now, node.spec.vars, variable));
    auto vars = with_unlock_key(edit, node.spec.vars, id, key);
    if (!vars) return fail(vars.error());
    fleet::NodeSpec spec = node.spec;
    spec.vars = std::move(*vars);
    fleet::set_spec(edit.change.nodes.try_emplace(id, node).first->second, std::move(spec));
  }
  keep_former_unlock_keys(edit, std::move(replaced), key);
  keep_old_records_from_drifting(edit);
  edit.change.by = job.initiator;
  edit.change.what = job.title;
  return {};
}

}  // namespace

Status begin_ca_rotation(Core& core, const job::Job& job, const job::StageStatus& stage) {
  Edit edit(core, Caller::daemon("stepper"));
  if (has_begun_rotation(*edit.state(), job) || stage.reports.empty()) return {};
  begin_rotation(edit, job, get_string(stage.reports.begin()->second, "replaces").value_or(""));
  return edit.commit();
}

Result<Json> prepare_ca_step(Core& core, const job::Job& job, const job::StageStatus&) {
  const auto now = core.state();
  Json out = vars_of_open_rotation(*now, job);
  Json& members = out["clusterctl_rotation_members"] = Json::array();
  for (const auto& [id, node] : now->fleet->nodes) {
    if (!has_condition(node.status, fleet::condition::kOldSwarmCa)) continue;
    for (const auto& [name, status] : node.status.services) {
      const catalog::Service* service = core.catalog().service(name);
      if (service && service->schedules) members.push_back(status.member_id);
    }
  }
  return out;
}

Result<Json> prepare_unlock_step(Core& core, const job::Job& job, const job::StageStatus&) {
  if (const auto left = handed_unlock_key(core)) {
    Edit edit(core, Caller::daemon("stepper"));
    const auto now = edit.state();
    const std::string stored =
        stored_unlock_key(*now, now->fleet->globals, plan::unlock_key_variable(core.catalog()));
    if (*left != stored) {
      keep_former_unlock_keys(edit, {*left}, stored);
      if (auto ok = edit.commit(); !ok) return fail(ok.error());
    }
    std::error_code ignored;
    fs::remove(unlock_key_file(core), ignored);
  }
  Json out = vars_of_open_rotation(*core.state(), job);
  out["clusterctl_rotation_file"] = unlock_key_file(core).string();
  return out;
}

Status begin_unlock_rotation(Core& core, const job::Job& job, const job::StageStatus&) {
  const auto key = handed_unlock_key(core);
  if (!key) return fail(key.error());
  Edit edit(core, Caller::daemon("stepper"));
  if (auto ok = put_unlock_key(edit, job, *key); !ok) return ok;
  if (!has_begun_rotation(*edit.state(), job)) begin_rotation(edit, job, sha256_hex(*key));
  return edit.commit();
}

// The file stays until the next stage, since a restarted daemon may run this again.
Status store_new_unlock_key(Core& core, const job::Job& job, const job::StageStatus&) {
  const auto key = handed_unlock_key(core);
  if (!key) return fail(key.error());
  Edit edit(core, Caller::daemon("stepper"));
  if (auto ok = put_unlock_key(edit, job, *key); !ok) return ok;
  return edit.commit();
}

}  // namespace clusterctl::controller
