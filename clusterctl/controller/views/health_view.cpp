#include "controller/views/health_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "base/time.h"
#include "base/time_json.h"
#include "controller/views/row_remedies.h"
#include "fleet/service_causes.h"
#include "health/finders.h"
#include "plan/kinds.h"

namespace clusterctl::controller {
namespace {

Json row_outline(const health::Row& row) {
  const std::vector<std::string> nodes = row.nodes();
  return {{"code", row.check->code}, {"severity", severity_word(row.level)},
          {"title", row.title()},    {"detail", row.detail()},
          {"nodes", nodes},          {"range", join(name_ranges(nodes), ", ")}};
}

// Returns the unfinished update that has all nodes of a row which an update cures, or null.
const job::Job* remedy_under_way(const health::Row& row, const State& state) {
  const auto& remedies = row.check->remedies;
  if (remedies.empty() || remedies.front() != fleet::Remedy::kUpdate) return nullptr;
  for (const auto& [id, job] : state.jobs) {
    if (job::is_final(job->state) || job->kind != plan::kind_name::kUpdate) continue;
    std::set<std::string_view> left;
    for (const job::NodeOutcome& n : job->nodes) {
      if (n.state <= job::OutcomeState::kRunning) left.insert(n.node);
    }
    if (std::ranges::all_of(row.findings, [&](const health::Finding& f) {
          return f.node && left.contains(f.node->id);
        }))
      return job.get();
  }
  return nullptr;
}

Json row_view(const health::Row& row, const State& state, const Remedies& remedies,
              const FailedRemedies& failed) {
  Json out = row_outline(row);
  const health::Finding& first = row.findings.front();
  out["since"] = format_time(row.since);
  out["advice"] = row.advice();
  if (!row.down.empty()) out["down"] = health::down_sentence(row.down);
  if (const std::string other = row.otherwise(); !other.empty()) out["otherwise"] = other;
  if (const auto names = row.workloads(); !names.empty()) out["workloads"] = names;
  out["remedies"] = remedies_of_row(row, remedies, failed);
  out["folded"] = Json::array();
  for (const health::Row& folded : row.folded) out["folded"].push_back(row_outline(folded));
  if (!first.job.empty()) out["job"] = first.job;
  if (const job::Job* update = remedy_under_way(row, state)) {
    out["job"] = update->id;
    out["advice"] = "an update of these nodes is under way";
    out["remedies"] = Json::array({{{"label", ""},
                                    {"nodes", row.nodes()},
                                    {"command", "clusterctl job wait " + update->id},
                                    {"only_shows", true}}});
  }
  if (row.mute) out["muted"] = health::to_json(*row.mute);
  return out;
}

// The oldest facts say how current the verdict is.
Json looks_view(const health::Facts& facts) {
  std::optional<Time> managers, workers;
  for (const auto& [id, node] : facts.fleet.nodes) {
    const std::optional<Time> last = health::last_report(node);
    if (!last || !health::is_on_duty(facts, node) ||
        node.status.presence == fleet::Presence::kDisappeared)
      continue;
    std::optional<Time>& oldest = health::is_voter(facts, node) ? managers : workers;
    oldest = std::min(oldest.value_or(*last), *last);
  }
  return {{"enabled", facts.looked.off.empty()},
          {"round_seconds", facts.looked.round.count()},
          {"managers_seen", time_or_null(managers)},
          {"workers_seen", time_or_null(workers)}};
}

Json workloads_head(const fleet::Looked& looked, Time now) {
  const auto& known = looked.workloads;
  std::string note;
  if (!known) {
    note = looked.off.empty() ? "no manager has reported the workloads yet; try again in a minute"
                              : looked.off;
  } else if (now - known->observed > fleet::kManagersAge) {
    note = "no manager has reported the workloads for " + format_duration(now - known->observed);
  }
  Json out{{"observed", known ? Json(format_time(known->observed)) : Json()},
           {"current", note.empty()}};
  if (note.empty() && known->truncated)
    note = "the swarm has more services or tasks than are shown";
  if (note.empty()) note = known->data_failure;
  out["note"] = note;
  return out;
}

Error no_such_workload(const fleet::Workloads& workloads, const std::string& service) {
  std::vector<std::string> names;
  names.reserve(workloads.services.size());
  for (const fleet::Workload& one : workloads.services) names.push_back(one.name);
  const std::string near = nearest(service, names);
  return {Code::kNotFound,
          "no_such_workload",
          fmt::format("the swarm has no service \"{}\"", truncate_utf8(one_line(service), 80)),
          near.empty() ? "clusterctl workload ls lists them; a new one appears with the next look"
                       : fmt::format("did you mean \"{}\"?", near),
          {}};
}

using NamesByMember = std::map<std::string_view, std::string_view>;

NamesByMember names_by_member(const fleet::Snapshot& fleet) {
  NamesByMember names{{"", ""}};
  for (const auto& [id, one] : fleet.nodes) {
    for (const auto& [name, status] : one.status.services)
      names.emplace(status.member_id, one.name);
  }
  return names;
}

// A member that is no node of the fleet goes by its id.
std::string_view node_of_task(const fleet::WorkloadTask& task, const NamesByMember& names) {
  const auto known = names.find(task.member_id);
  return known == names.end() ? std::string_view(task.member_id) : known->second;
}

std::map<std::string_view, std::set<std::string>> places_by_service(
    const fleet::Workloads& workloads, const NamesByMember& names) {
  std::map<std::string_view, std::set<std::string>> places;
  for (const fleet::WorkloadTask& task : workloads.tasks) {
    // The swarm keeps calling a task running when it has lost the node.
    if (task.state == "running" && task.desired != "shutdown" && task.desired != "remove")
      places[task.service].emplace(node_of_task(task, names));
  }
  return places;
}

// The manager's reason is Docker's error at a guard if the volume is lost. Nor can the manager
// tell a node that is off from one that has left the swarm, as after the loss of its disk.
std::string reason_of_workload(const fleet::Workload& one, const fleet::Workloads& workloads,
                               const fleet::Snapshot& fleet) {
  constexpr std::string_view kSeeHealth = "clusterctl health says what to do";
  if (one.running >= one.wanted) return one.reason;
  for (const fleet::DataRisk& risk : workloads.risks) {
    if (risk.kind == fleet::DataRisk::Kind::kLost && risk.service == one.name)
      return fmt::format("its volume is lost; {}", kSeeHealth);
  }
  if (one.waits_for.empty()) return one.reason;
  for (const auto& [id, node] : fleet.nodes) {
    for (const auto& [name, status] : node.status.services) {
      if (status.cause == fleet::cause::kNotMember && contains(one.waits_for, status.member_id))
        return fmt::format("waits for {}, which is out of the swarm; {}", node.name, kSeeHealth);
    }
  }
  return one.reason;
}

Json workload_json(const fleet::Workload& one, const std::set<std::string>& nodes,
                   const fleet::Workloads& workloads, const fleet::Snapshot& fleet) {
  const std::string reason = reason_of_workload(one, workloads, fleet);
  return {{"name", one.name},       {"mode", one.mode},     {"image", one.image},
          {"running", one.running}, {"wanted", one.wanted}, {"updating", one.updating},
          {"reason", reason},       {"stack", one.stack},   {"nodes", nodes},
          {"ports", one.ports},     {"mounts", one.mounts}, {"constraints", one.constraints}};
}

}  // namespace

Json health_view(const Assessment& now) {
  const Remedies remedies(*now.state, now.views);
  const FailedRemedies failed(*now.state);
  Json checks = Json::array();
  for (const health::Row& row : now.report.rows)
    checks.push_back(row_view(row, *now.state, remedies, failed));
  Json out{{"verdict", word(now.report.verdict)},
           {"summary", now.report.summary},
           {"time", format_time(now.facts.now)},
           {"looks", looks_view(now.facts)},
           {"checks", std::move(checks)}};
  for (const health::Row& note : now.report.notes)
    out["notes"].push_back(row_view(note, *now.state, remedies, failed));
  return out;
}

Json workloads_view(const fleet::Snapshot& fleet, const fleet::Looked& looked, Time now) {
  Json out = workloads_head(looked, now);
  Json& list = out["workloads"] = Json::array();
  if (!looked.workloads) return out;
  std::vector<fleet::Workload> sorted = looked.workloads->services;
  std::ranges::sort(sorted, {}, &fleet::Workload::name);
  auto places = places_by_service(*looked.workloads, names_by_member(fleet));
  for (const fleet::Workload& one : sorted)
    list.push_back(workload_json(one, places[one.name], *looked.workloads, fleet));
  if (!looked.workloads->unseen.empty())
    out["reboot_note"] =
        "the volumes and plain containers of " + looked.workloads->unseen + " have not been seen";
  if (!looked.workloads->reboot.empty())
    out["reboot"] = fleet::outlooks_json(looked.workloads->reboot);
  return out;
}

Result<Json> tasks_view(const fleet::Snapshot& fleet, const fleet::Looked& looked, Time now,
                        const fleet::Node* node, const std::string& service) {
  Json out = workloads_head(looked, now);
  Json& list = out["tasks"] = Json::array();
  if (!looked.workloads) return out;
  NamesByMember names = names_by_member(fleet);
  if (!service.empty()) {
    const auto& services = looked.workloads->services;
    const auto found = std::ranges::find(services, service, &fleet::Workload::name);
    if (found == services.end()) return fail(no_such_workload(*looked.workloads, service));
    out["workload"] = workload_json(*found, places_by_service(*looked.workloads, names)[service],
                                    *looked.workloads, fleet);
  }
  std::vector<std::pair<const fleet::WorkloadTask*, std::string_view>> tasks;
  for (const fleet::WorkloadTask& task : looked.workloads->tasks) {
    const std::string_view on = node_of_task(task, names);
    if ((service.empty() || task.service == service) && (!node || on == node->name))
      tasks.emplace_back(&task, on);
  }
  std::ranges::sort(tasks, {}, [](const auto& t) {
    return std::tie(t.first->service, t.first->slot, t.second, t.first->id);
  });
  for (const auto& [task, on] : tasks) {
    list.push_back({{"id", task->id},
                    {"service", task->service},
                    {"slot", task->slot},
                    {"node", on},
                    {"state", task->state},
                    {"desired", task->desired},
                    {"message", task->message},
                    {"since", task->since}});
  }
  if (!node || !service.empty()) return out;
  for (const fleet::PlainContainer& one : looked.workloads->containers) {
    if (names[one.member_id] == node->name)
      out["containers"].push_back({{"name", one.name}, {"restarts", one.restarts}});
  }
  return out;
}

}  // namespace clusterctl::controller
