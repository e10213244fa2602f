#include "plan/rules/offered_versions.h"

#include <algorithm>
#include <format>

#include "base/name_lists.h"
#include "base/strings.h"
#include "fleet/operation.h"
#include "plan/drift/installed_version.h"

namespace clusterctl::plan {
namespace {

using VersionList = std::vector<std::string>;

// Returns nullptr if the node has not told its package lists.
const VersionList* recorded_offers(const fleet::Node& node, const std::string& service) {
  for (const auto& [name, status] : node.status.services) {
    if (status.offered && status.offered->contains(service)) return &status.offered->at(service);
  }
  return nullptr;
}

bool is_known_to_get_version(const fleet::Node& node, const Request& request) {
  const auto fits = [&](const std::string& one) { return meets_version(one, request.version); };
  const VersionList* offers = recorded_offers(node, request.services[0]);
  return fits(fleet::installed_package(node, request.services[0])) ||
         (offers && std::ranges::any_of(*offers, fits));
}

std::string named_offers(VersionList versions) {
  constexpr size_t kNamedOffers = 5;
  versions.resize(std::min(versions.size(), kNamedOffers));
  return versions.empty() ? "none" : join(versions, ", ");
}

}  // namespace

void add_upgraded_nodes(const fleet::Snapshot& snapshot, const Request& request, const Plan& plan,
                        Questions& questions) {
  constexpr size_t kMostAsked = 20;  // Ansible works on so many nodes at once.
  if (request.version.empty()) return;
  for (const std::string& id : plan.targets) {
    const fleet::Node& node = snapshot.nodes.at(id);
    if (questions.upgraded.size() < kMostAsked && !is_known_to_get_version(node, request) &&
        (request.look || recorded_offers(node, request.services[0])))
      questions.upgraded.insert(id);
  }
}

TaskVerdict judge_offers(const fleet::Snapshot& snapshot, const Request& request,
                         const Survey* survey, const Plan& plan) {
  TaskVerdict out;
  if (request.version.empty()) return out;
  std::map<std::string, std::vector<std::string>> lacking;  // by what they are offered instead
  std::vector<std::string> doubtful;
  for (const std::string& id : plan.targets) {
    const fleet::Node& node = snapshot.nodes.at(id);
    if (survey && survey->other_versions.contains(node.name)) {
      if (const auto& others = survey->other_versions.at(node.name))
        lacking[named_offers(*others)].push_back(node.name);
    } else if (recorded_offers(node, request.services[0]) &&
               !is_known_to_get_version(node, request)) {
      doubtful.push_back(node.name);
    }
  }
  const std::string wanted = std::format("{} {}", request.services[0], request.version);
  for (const auto& [offers, names] : lacking) {
    out.refusals.push_back({"version_not_offered",
                            std::format("no repository of {} has {}; on offer: {}",
                                        brief_names(names), wanted, offers),
                            kOtherVersionHint, ""});
  }
  if (request.dry_run && lacking.empty() && !doubtful.empty()) {
    out.warnings.push_back(
        {"version_unknown",
         std::format("the last known package lists of {} lack {}", brief_names(doubtful), wanted),
         "`clusterctl service ls --refresh` shows the versions on offer", ""});
  }
  return out;
}

}  // namespace clusterctl::plan
