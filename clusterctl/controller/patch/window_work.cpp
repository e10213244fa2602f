#include "controller/patch/window_work.h"

#include <format>

#include "base/name_lists.h"
#include "base/strings.h"
#include "base/time.h"
#include "controller/patch/calendar.h"
#include "fleet/backup/policy.h"
#include "job/rolling/time_gate.h"
#include "plan/kinds.h"
#include "plan/maintenance/maintenance.h"
#include "plan/maintenance/work_order.h"

namespace clusterctl::controller {
namespace {

// If the operator has turned the looks off, only the job's own checks can see the nodes.
bool holds_back_patches(const health::Row& row, const fleet::Looked& looked) {
  if (row.mute || (row.level == health::Level::kUnknown && !looked.off.empty())) return false;
  return row.check->outage || row.check->holds_back_patches ||
         row.level == health::Level::kCritical;
}

std::optional<fleet::PatchObstacle> too_short_for(const plan::Request& request,
                                                  const plan::Plan& plan,
                                                  const fleet::PatchWindow& window) {
  job::Job draft;
  draft.request = request;
  draft.take_plan(plan);
  const auto needed = job::expected_batch_time(draft, 1);
  if (window.start + needed < window.end) return std::nullopt;
  return fleet::PatchObstacle{
      "window_too_short",
      std::format("the window lasts {}, and one node may take {}",
                  format_duration(window.end - window.start), format_duration(needed)),
      "give the policy a longer --window, or a --batch-time if the nodes are faster"};
}

}  // namespace

Result<plan::Request> patch_request_of(Json work) {
  work["kind"] = plan::kind_name::kPatch;
  return plan::parse_request(work);
}

Result<WindowWork> work_of_window(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                                  const fleet::PatchPolicy& policy, Time start) {
  const auto choice = patch_request_of(policy.work);
  if (!choice) return fail(choice.error());
  const plan::Context context(fleet, catalog, *choice);
  fleet::Problems problems;
  plan::NodeList nodes = plan::maintenance_targets(
      context, {fleet::Lifecycle::kAllocated, fleet::Lifecycle::kMaintenance}, problems);
  if (!problems.empty()) return problems.refuse("nothing is patched");
  plan::sort_for_work(context, nodes);

  WindowWork out{*choice, {}, {}, {}};
  out.patch.selector = out.patch.host_group = "";
  out.patch.skip_dead = out.patch.unasked = true;
  for (const fleet::Node* node : nodes) {
    const bool serves = node->status.lifecycle == fleet::Lifecycle::kAllocated &&
                        node->status.presence != fleet::Presence::kDisappeared;
    (serves ? out.patch.nodes.edit() : out.absent).push_back(node->name);
  }
  if (const fleet::BackupPolicy& backups = fleet::backups_of(fleet).policy;
      backups.chosen_interval()) {
    out.backup.emplace().kind = plan::kind_name::kBackup;
    out.backup->allow_outage =
        choice->allow_outage || fleet::schedule_allows_outage(backups, start);
  }
  return out;
}

void spare_anonymous_data(const Assessment& health, WindowWork& work) {
  if (work.patch.no_reboot || !health.looked->workloads) return;
  std::map<std::string, std::string> services;  // by member id
  for (const fleet::DataRisk& risk : health.looked->workloads->risks) {
    if (risk.kind != fleet::DataRisk::Kind::kAnonymous ||
        contains(work.patch.leave_data, risk.service))
      continue;
    for (const std::string& member : risk.members) services.emplace(member, risk.service);
  }
  for (const auto& [id, node] : health.facts.fleet.nodes) {
    for (const auto& [name, status] : node.status.services) {
      const auto found = services.find(status.member_id);
      if (found != services.end() && std::erase(work.patch.nodes.edit(), node.name) > 0)
        work.spared[node.name] = found->second;
    }
  }
}

fleet::PatchObstacle sparing_of_nodes(const WindowWork& work) {
  std::vector<std::string> nodes, services;
  for (const auto& [node, service] : work.spared) {
    nodes.push_back(node);
    if (!contains(services, service)) services.push_back(service);
  }
  return {"leaves_data",
          std::format("{} {} left out, because a reboot would delete the anonymous volume of {}",
                      brief_names(nodes), nodes.size() == 1 ? "is" : "are", brief_names(services)),
          std::format("run `clusterctl workload pin {} --name-volumes`, or give the service the "
                      "label clusterctl.leave-data=true",
                      services.size() == 1 ? services[0] : "SERVICE")};
}

fleet::PatchObstacle absence_of_nodes(const std::vector<std::string>& names) {
  return {"left_out",
          std::format("{} {} not in service", brief_names(names), names.size() == 1 ? "is" : "are"),
          std::format("after the maintenance or repair, run `clusterctl node patch {}`",
                      names_for_shell(names))};
}

std::vector<fleet::PatchObstacle> obstacles_in(const Error& refusal) {
  std::vector<fleet::PatchObstacle> out;
  for (const Problem& p : refusal.problems) out.push_back({p.code, p.message, p.hint});
  if (out.empty()) out.push_back({refusal.reason, refusal.message, refusal.hint});
  for (fleet::PatchObstacle& one : out) {
    if (one.hint.empty()) one.hint = "see `clusterctl status`";
  }
  return out;
}

std::vector<fleet::PatchObstacle> obstacles_to(const WindowWork& work,
                                               const fleet::PatchWindow& window,
                                               const Assessment& health) {
  std::vector<fleet::PatchObstacle> out;
  for (const health::Row& row : health.report.rows) {
    if (!holds_back_patches(row, *health.looked)) continue;
    out.push_back({"cluster_unhealthy", std::format("{} ({})", row.line(), row.detail()),
                   std::format("`clusterctl health` shows the fix; to patch anyway, mute {}",
                               row.check->code)});
  }
  if (work.patch.nodes.empty()) {
    out.push_back(work.spared.empty() ? absence_of_nodes(work.absent) : sparing_of_nodes(work));
    return out;
  }
  const auto planned = [&](const plan::Request& request, std::string_view lead) {
    auto plan = plan::make_plan(health.facts.fleet, health.facts.catalog, request);
    if (plan) return plan;
    for (fleet::PatchObstacle& one : obstacles_in(plan.error()))
      out.emplace_back(std::move(one)).message.insert(0, lead);
    return plan;
  };
  if (const auto plan = planned(work.patch, "")) {
    if (auto obstacle = too_short_for(work.patch, *plan, window))
      out.push_back(std::move(*obstacle));
  }
  if (work.backup) (void)planned(*work.backup, "the backup cannot be made: ");
  return out;
}

Status check_can_run(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                     const fleet::PatchPolicy& policy, Time now) {
  const auto calendar = Calendar::read(policy.times);
  if (!calendar) return fail(calendar.error());
  const fleet::PatchWindow window = calendar->next_after(now);
  const auto work = work_of_window(fleet, catalog, policy, window.start);
  if (!work || work->patch.nodes.empty()) return {};  // Its nodes may still be to come.
  const auto plan = plan::make_plan(fleet, catalog, work->patch);
  if (plan) {
    const auto lack = too_short_for(work->patch, *plan, window);
    if (!lack) return {};
    return fail(Code::kConflict, "window_too_short", "no window could run: " + lack->message,
                lack->hint);
  }
  for (const Problem& problem : plan.error().problems) {
    if (!contains(problem.lifted_by, "allow_outage")) continue;
    fleet::Problems problems;
    problems.add(Code::kConflict,
                 {problem.code, "no window could run: " + problem.message,
                  "add --allow-outage to accept that, or --no-reboot", "", problem.lifted_by});
    return problems.refuse("the policy is not saved");
  }
  return {};
}

std::vector<const job::Job*> with_continuations(const State& state, std::string id) {
  std::vector<const job::Job*> out;
  for (; state.jobs.contains(id); id = out.back()->continuation.continued_by)
    out.push_back(state.jobs.at(id).get());
  return out;
}

}  // namespace clusterctl::controller
