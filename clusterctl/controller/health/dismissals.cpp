#include "controller/health/dismissals.h"

#include <format>
#include <set>

#include "base/strings.h"
#include "controller/state/edit.h"
#include "fleet/input_checks.h"
#include "health/finders.h"

namespace clusterctl::controller {
namespace {

std::unexpected<Error> nothing_to_dismiss(const fleet::Snapshot& fleet, const std::string& code) {
  if (const std::string command = command_to_silence(fleet, code); !command.empty()) {
    return fail(Code::kConflict, "counts_for_health",
                std::format("{} belongs to a health check, so it can only be muted for a while",
                            fleet::shown(code)),
                command);
  }
  std::set<std::string> codes;
  for (const auto& [id, node] : fleet.nodes) {
    for (const fleet::Warning& w : node.status.warnings) {
      if (health::check_of_warning(w).empty()) codes.insert(w.code);
    }
  }
  return fail(Code::kNotFound, "no_such_warning", "no node has the warning " + fleet::shown(code),
              codes.empty() ? "for a failing check, use clusterctl health mute"
                            : "one of: " + join({codes.begin(), codes.end()}, ", "));
}

}  // namespace

Result<std::vector<std::string>> set_dismissed(Core& core, const std::string& code, bool dismissed,
                                               const Caller& caller) {
  Edit edit(core, caller);
  const auto fleet = edit.fleet();
  std::vector<std::string> names;
  for (const fleet::Node* node : fleet->sorted()) {
    std::vector<fleet::Warning> warnings = node->status.warnings;
    bool found = false;
    for (fleet::Warning& w : warnings) {
      if (w.code != code || !health::check_of_warning(w).empty()) continue;
      w.dismissed = dismissed;
      found = true;
    }
    if (found) names.push_back(node->name);
    if (warnings == node->status.warnings) continue;
    fleet::Node& changed = edit.change.nodes[node->id] = *node;
    changed.status.warnings = std::move(warnings);
    ++changed.resource_version;
    edit.change.what =
        std::format("the warning {} is {}", code, dismissed ? "dismissed" : "shown again");
    edit.change.add_event("node.updated", node->name, "", edit.change.what);
  }
  if (names.empty()) return nothing_to_dismiss(*fleet, code);
  if (edit.change.nodes.empty()) return names;
  if (auto done = edit.commit(); !done) return fail(done.error());
  return names;
}

std::string command_to_silence(const fleet::Snapshot& fleet, const std::string& code) {
  for (const auto& [id, node] : fleet.nodes) {
    for (const fleet::Warning& w : node.status.warnings) {
      if (w.code != code) continue;
      const std::string_view check = health::check_of_warning(w);
      return check.empty() ? "clusterctl health dismiss " + code
                           : std::format("clusterctl health mute {} --for 7d --reason TEXT", check);
    }
  }
  return "";
}

}  // namespace clusterctl::controller
