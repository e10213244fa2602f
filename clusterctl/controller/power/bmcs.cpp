#include "controller/power/bmcs.h"

#include <algorithm>
#include <format>

#include "controller/jobs/job_queue.h"
#include "controller/state/core.h"
#include "fleet/power/bmc_settings.h"
#include "job/hooks/power.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kMostBmcs = 5000;

// A job that has switched a machine off must still be able to switch it on.
Status check_bmc_unused(const State& now, const std::string& name) {
  for (const auto& [id, job] : now.jobs) {
    const auto is_to_come = [](const job::StageStatus& s) {
      return job::asks_bmcs(s.def) && !is_final(s.state);
    };
    if (job::is_final(job->state) || std::ranges::none_of(job->stages, is_to_come)) continue;
    for (const job::NodeOutcome& n : job->nodes) {
      const auto node = now.fleet->nodes.find(n.node);
      if (node == now.fleet->nodes.end()) continue;
      if (const auto& machine = node->second.status.machine; !machine || machine->bmc != name)
        continue;
      return fail(Code::kConflict, "busy",
                  std::format("job {} ({}) needs {} for {}", id, job->kind, name, n.name),
                  std::format("wait for it: clusterctl job wait {}", id));
    }
  }
  return {};
}

Json with_scan(const fleet::Snapshot& snapshot, const fleet::Bmc& bmc, const std::string& job) {
  Json out = fleet::bmc_view(snapshot, bmc);
  out["job"] = job;
  return out;
}

// The password is left out, so that nobody can guess it from the stored digest.
std::string digest_of_new_bmc(Json body) {
  body.erase("password");
  return request_digest("POST /v1/bmcs", body);
}

// An idempotency key remembers the id of the first scan, since the request names the BMC.
Result<Json> commit_bmc(Edit& edit, fleet::BmcSettings settings, const char* event,
                        const std::string& key = "", const std::string& digest = "") {
  fleet::Bmc& bmc = settings.bmc;
  const auto now = edit.state();
  for (const auto& [name, other] : fleet::bmcs_of(*now->fleet).all) {
    if (name == bmc.name || other.connection.url != bmc.connection.url) continue;
    return fail(Code::kConflict, "addr_taken",
                std::format("the BMC {} has the URL {} already", name, other.connection.url),
                std::format("clusterctl bmc update {} changes it", name));
  }
  bmc.edition = std::max<int64_t>(bmc.edition + 1, edit.now().time_since_epoch().count());
  if (settings.password) edit.change.secrets[fleet::password_secret(bmc.name)] = *settings.password;
  edit.change.bmcs[bmc.name] = bmc;
  edit.change.add_event(
      event, "", "",
      std::format("{} at {} by {}", bmc.name, bmc.connection.url, edit.caller().name()));
  plan::Request scan;
  scan.kind = "scan";
  scan.bmcs = {bmc.name};
  const auto plan = plan::make_plan(*apply(*now, edit.change).fleet, edit.core().catalog(), scan);
  if (!plan) return fail(plan.error());
  const auto job = put_new_job(edit, scan, *plan, Origin{edit.caller().name()});
  if (!job) return fail(job.error());
  edit.remember_key(key, digest, job->id);
  if (auto done = edit.commit(); !done) return fail(done.error());
  return with_scan(*edit.fleet(), bmc, job->id);
}

}  // namespace

Result<Json> add_bmc(Core& core, const Json& body, const Caller& caller, Idempotency& idempotency) {
  auto settings = fleet::read_bmc_settings(body, nullptr);
  if (!settings) return fail(settings.error());
  Edit edit(core, caller);
  const auto fleet = edit.fleet();
  const auto& all = fleet::bmcs_of(*fleet).all;
  const std::string name = settings->bmc.name, digest = digest_of_new_bmc(body);
  const auto scan = edit.find_key(idempotency.key, digest);
  if (!scan) return fail(scan.error());
  if (*scan) {
    const auto known = fleet::find_bmc(*fleet, name);
    if (!known) return created_object_gone("BMC " + name);
    idempotency.repeated = true;
    return with_scan(*fleet, **known, **scan);
  }
  if (all.contains(name)) {
    return fail(Code::kConflict, "name_taken", std::format("there is a BMC {} already", name),
                std::format("clusterctl bmc update {} changes it", name));
  }
  if (all.size() >= kMostBmcs) {
    return fail(Code::kConflict, "too_many_bmcs", std::format("there are {} BMCs", all.size()),
                "remove some first");
  }
  settings->bmc.created = edit.now();
  return commit_bmc(edit, std::move(*settings), "bmc.added", idempotency.key, digest);
}

Result<Json> update_bmc(Core& core, std::string_view name, const Json& body, const Caller& caller) {
  Edit edit(core, caller);
  const auto now = edit.state();
  const auto before = fleet::find_bmc(*now->fleet, name);
  if (!before) return fail(before.error());
  auto settings = fleet::read_bmc_settings(body, *before);
  if (!settings) return fail(settings.error());
  if (fleet::Bmc& bmc = settings->bmc; bmc.connection.url != (*before)->connection.url) {
    if (auto unused = check_bmc_unused(*now, bmc.name); !unused) return fail(unused.error());
    edit.change.machines[bmc.name] = std::nullopt;
    bmc.scanned.reset();
    bmc.failure.reset();
  }
  return commit_bmc(edit, std::move(*settings), "bmc.changed");
}

Status remove_bmc(Core& core, std::string_view name, const Caller& caller) {
  Edit edit(core, caller);
  const auto now = edit.state();
  const auto bmc = fleet::find_bmc(*now->fleet, name);
  if (!bmc) return fail(bmc.error());
  const std::string& known = (*bmc)->name;
  if (auto unused = check_bmc_unused(*now, known); !unused) return unused;
  edit.change.bmcs[known] = std::nullopt;
  edit.change.machines[known] = std::nullopt;
  edit.change.secrets[fleet::password_secret(known)] = std::nullopt;
  edit.change.add_event("bmc.removed", "", "", std::format("{} by {}", known, caller.name()));
  return edit.commit();
}

}  // namespace clusterctl::controller
