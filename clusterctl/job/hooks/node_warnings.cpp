#include "job/hooks/node_warnings.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/strings.h"
#include "fleet/warnings.h"
#include "plan/kinds.h"

namespace clusterctl::job {
namespace {

// The records of nodes and jobs have a size limit, and a node may report anything.
constexpr size_t kMaxWarningsOfService = 10;
constexpr size_t kMaxWarningsOfJob = 20;
constexpr size_t kMaxNotices = 60;
constexpr size_t kMaxFreed = 200;
constexpr size_t kMaxWarningBytes = 500;

std::string warning_text(const Json& entry, const char* key) {
  if (!entry.is_object()) return "";
  return truncate_utf8(one_line(get_string(entry, key).value_or("")), kMaxWarningBytes);
}

void add_warning(fleet::WarningReport& report, const Json& entry, std::string door) {
  fleet::Warning warning{report.service, warning_text(entry, "code"),
                         warning_text(entry, "message"), warning_text(entry, "hint"),
                         std::move(door)};
  if (warning.message.empty() || report.warnings.size() >= kMaxWarningsOfService) return;
  warning.fault = get_bool(entry, "fault").value_or(false);
  warning.remedy = warning_text(entry, "remedy");
  if (warning.code.empty()) warning.code = "warning";
  report.warnings.push_back(std::move(warning));
}

bool is_notice(const Json& entry) {
  return entry.is_object() && get_bool(entry, "once").value_or(false);
}

std::set<std::string> examined_nodes(const Job& job) {
  std::set<std::string> ids;
  for (const StageStatus& stage : job.stages) {
    if (is_check(stage.def) || verifies(stage.def))
      ids.insert(stage.nodes.begin(), stage.nodes.end());
  }
  return ids;
}

}  // namespace

fleet::WarningReport verify_warnings(const Json& fact, const Json* listed,
                                     const std::string& service) {
  fleet::WarningReport report{service, "verify", check_warnings(listed, service).warnings};
  std::erase_if(report.warnings, [](const fleet::Warning& w) { return w.door == "check"; });
  report.unseen = get_strings(fact, "unseen").value_or(std::vector<std::string>());
  const auto entries = fact.find("warnings");
  if (entries == fact.end() || !entries->is_array()) return report;
  for (const Json& entry : *entries) add_warning(report, entry, report.door);
  return report;
}

fleet::WarningReport check_warnings(const Json* listed, const std::string& service) {
  fleet::WarningReport report{service, "check", {}};
  if (!listed || !listed->is_array()) return report;
  for (const Json& entry : *listed) {
    if (warning_text(entry, "service") != service || is_notice(entry)) continue;
    add_warning(report, entry, get_bool(entry, "verified").value_or(false) ? "both" : "check");
  }
  return report;
}

void add_notices(Job& job, const StageStatus& stage, const ansible::RunResult& result) {
  std::set<size_t> targets;  // in the job's order
  for (const std::string& id : stage.nodes) {
    if (const auto index = job.index_of_node(id)) targets.insert(*index);
  }
  for (const size_t index : targets) {
    const NodeOutcome& node = job.nodes.at(index);
    const Json* listed = result.fact(node.name, "clusterctl_warnings");
    if (!listed || !listed->is_array()) continue;
    for (const Json& entry : *listed) {
      if (!is_notice(entry)) continue;
      const Problem notice{warning_text(entry, "code"), warning_text(entry, "message"),
                           warning_text(entry, "hint"), node.name};
      const bool is_result = notice.code == "freed";
      std::vector<Problem>& list = is_result ? job.freed : job.warnings;
      if (list.size() < (is_result ? kMaxFreed : kMaxNotices) &&
          std::ranges::count(list, notice) == 0)
        list.push_back(notice);
    }
  }
}

void fail_for_faults(const Job& job, StageOutcome& outcome) {
  if (!plan::kind_of(job.kind).verifies_health) return;
  for (const NodeChange& seen : outcome.observations) {
    for (const fleet::WarningReport& report : seen.warnings) {
      const auto fault = std::ranges::find_if(report.warnings, &fleet::Warning::fault);
      if (fault == report.warnings.end() ||
          std::ranges::count(outcome.failures, seen.id, &Failure::node) > 0)
        continue;
      outcome.failures.push_back(
          {seen.id, report.service, "verify", fault->message, fault->hint, fault->code});
      if (outcome.state == StageState::kSucceeded) outcome.state = StageState::kFailed;
    }
  }
}

void fail_for_cut_network(const Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                          StageOutcome& outcome) {
  if (plan::kind_of(job.kind).maintenance == plan::MaintenanceAction::kNone || stage.added_to_undo)
    return;
  const auto is_cut = [](const fleet::Warning& w) { return w.fault && w.code == "port_closed"; };
  for (NodeChange& seen : outcome.observations) {
    const auto node = fleet.nodes.find(seen.id);
    if (node == fleet.nodes.end()) continue;
    for (fleet::WarningReport& report : seen.warnings) {
      const auto is_known = [&](const fleet::Warning& w) {
        return is_cut(w) && w.service == report.service;
      };
      const auto cut = std::ranges::find_if(report.warnings, is_cut);
      if (cut == report.warnings.end() ||
          std::ranges::any_of(node->second.status.warnings, is_known))
        continue;
      if (std::ranges::count(outcome.failures, seen.id, &Failure::node) == 0) {
        outcome.failures.push_back(
            {seen.id, report.service, "verify", cut->message, cut->hint, cut->code});
      }
      if (outcome.state == StageState::kSucceeded) outcome.state = StageState::kFailed;
      std::erase_if(report.warnings, is_cut);
    }
  }
}

void add_node_warnings(Job& job, const fleet::Snapshot& fleet) {
  const std::set<std::string> examined = examined_nodes(job);
  size_t count = 0;
  for (const NodeOutcome& outcome : job.nodes) {
    const auto node = fleet.nodes.find(outcome.node);
    if (node == fleet.nodes.end() || !examined.contains(outcome.node)) continue;
    for (const fleet::Warning& w : node->second.status.warnings) {
      if (w.dismissed) continue;
      if (w.service + w.message == outcome.service + outcome.message) continue;  // It is the error.
      // This was found before the upgrade that installs them.
      if (!job.request.version.empty() && w.code == fleet::kServiceUpdatesWarning) continue;
      if (++count <= kMaxWarningsOfJob)
        job.warnings.push_back({w.code, w.service + ": " + w.message, w.hint, node->second.name});
    }
  }
  if (count <= kMaxWarningsOfJob) return;
  job.warnings.push_back(
      {"more_warnings",
       std::format("the nodes have {} warnings, of which {} are shown", count, kMaxWarningsOfJob),
       "clusterctl status lists them", ""});
}

}  // namespace clusterctl::job
