#include "controller/patch/policy_view.h"

#include <algorithm>

#include "base/json_fields.h"
#include "controller/jobs/surveys.h"
#include "controller/patch/calendar.h"
#include "controller/patch/policy_change.h"
#include "controller/patch/reports.h"
#include "controller/patch/window_work.h"
#include "fleet/words.h"
#include "plan/kinds.h"

namespace clusterctl::controller {
namespace {

std::vector<fleet::PatchWindow> coming_windows(const fleet::PatchPolicy& policy, Time now) {
  constexpr size_t kShownWindows = 3;
  std::vector<fleet::PatchWindow> out;
  const auto calendar = Calendar::read(policy.times);
  for (Time after = std::max(now, policy.since); calendar && out.size() < kShownWindows;) {
    fleet::PatchWindow window = calendar->next_after(after);
    after = window.start;
    if (!was_opened(policy, window)) out.push_back(std::move(window));
  }
  return out;
}

template <typename T>
Json views_of_each(const std::vector<T>& list) {
  Json out = Json::array();
  for (const T& one : list) out.push_back(encode_view(one));
  return out;
}

// Nobody knows which nodes will need a reboot, so this plans one for all of them.
void add_services_in_reboots(Core& core, plan::Request request, Json& out) {
  request.kind = plan::kind_name::kReboot;
  request.with_services = false;
  // A lack of quorum or room is among the refusals already, and must not hide the table.
  request.look = request.dry_run = request.allow_outage = true;
  const auto snapshot = core.fleet();
  if (!plan::make_plan(*snapshot, core.catalog(), request)) request.force = true;
  auto plan = plan::make_plan(*snapshot, core.catalog(), request);
  const auto survey = survey_for(core, request);
  if (!plan || !survey) return;
  const Status ok = plan::foresee(*snapshot, core.catalog(), request, &*survey, *plan);
  auto stops = ok ? std::vector<fleet::PatchObstacle>() : obstacles_in(ok.error());
  for (const Problem& warning : plan->warnings) {
    if (warning.code == "tasks_unknown")
      stops.push_back({warning.code, warning.message, warning.hint});
  }
  out["services"] = fleet::outlooks_json(plan->services);
  out["stops"] = views_of_each(stops);
}

}  // namespace

Json patch_policy_view(const Core& core, const fleet::PatchPolicy& policy) {
  const auto snapshot = core.fleet();
  std::vector<std::string> left;
  for (const std::string& id : policy.left) {
    const auto node = snapshot->nodes.find(id);
    if (node != snapshot->nodes.end() && fleet::is_commissioned(node->second))
      left.push_back(node->second.name);
  }
  std::ranges::sort(left);
  Json out = unset_patch_work();
  out.update(patch_settings(policy));
  out["by"] = policy.by;
  out["guards"] = snapshot->cluster.guards_word();
  out["next"] = views_of_each(coming_windows(policy, core.clock().now()));
  out["left"] = left;
  out["hold"] = policy.hold ? encode_view(*policy.hold) : Json();
  out["current"] = policy.run ? encode_view(*policy.run) : Json();
  out["last"] = nullptr;
  if (!policy.reports.empty()) {
    const fleet::PatchReport& last = policy.reports.back();
    out["last"] = encode_view(last);
    out["last"]["job"] = last.jobs.empty() ? "" : last.jobs.back();
  }
  return out;
}

Json patch_policy_preview(Core& core, const Health& health, const fleet::PatchPolicy& policy,
                          bool look) {
  Json out{{"refusals", Json::array()}};
  const auto windows = coming_windows(policy, core.clock().now());
  if (windows.empty()) return out;
  const auto now = health.assess();
  const auto work = work_of_window(now->facts.fleet, core.catalog(), policy, windows[0].start);
  out["refusals"] =
      views_of_each(work ? obstacles_to(*work, windows[0], *now) : obstacles_in(work.error()));
  if (look && work && !work->patch.no_reboot && !work->patch.nodes.empty())
    add_services_in_reboots(core, work->patch, out);
  return out;
}

}  // namespace clusterctl::controller
