#include "fleet/warnings.h"

#include <algorithm>
#include <tuple>

namespace clusterctl::fleet {
namespace {

bool replace_warnings(Node& node, std::vector<Warning> warnings) {
  if (node.status.warnings == warnings) return false;
  node.status.warnings = std::move(warnings);
  ++node.resource_version;
  return true;
}

}  // namespace

bool record_warnings(Node& node, const WarningReport& report) {
  std::vector<Warning> all = report.warnings;
  for (const Warning& old : node.status.warnings) {
    if (old.service != report.service || (old.door != report.door && old.door != "both") ||
        std::ranges::count(report.unseen, old.code) > 0)
      all.push_back(old);
  }
  const auto finding = [](const Warning& w) { return std::tie(w.service, w.code, w.message); };
  std::ranges::stable_sort(all, {}, finding);
  all.erase(std::ranges::unique(all, {}, finding).begin(), all.end());
  for (Warning& w : all) {
    w.dismissed = !w.fault && std::ranges::any_of(node.status.warnings, [&](const Warning& old) {
      return old.dismissed && finding(old) == finding(w);
    });
  }
  return replace_warnings(node, std::move(all));
}

bool clear_warnings(Node& node) {
  return replace_warnings(node, {});
}

}  // namespace clusterctl::fleet
