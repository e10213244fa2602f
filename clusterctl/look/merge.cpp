#include "look/merge.h"

#include <algorithm>
#include <array>
#include <format>

#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/operation.h"
#include "fleet/service_causes.h"
#include "fleet/warnings.h"

namespace clusterctl::look {
namespace {

using fleet::ServiceStatus;

constexpr size_t kLongestMemberList = 1000;  // A list of this length may lack members.

const ServiceStatus* report_of(const fleet::Node& node, const std::string& service) {
  const auto it = node.status.services.find(service);
  return it == node.status.services.end() ? nullptr : &it->second;
}

bool runs(const fleet::Node& node, const std::string& service) {
  return node.status.applied && contains(node.status.applied->services, service);
}

// Returns true if a verify has found a fault that a quick look cannot see.
bool needs_full_look(const ServiceStatus& status) {
  using namespace fleet::cause;
  constexpr std::array kSeenQuickly{kStopped,   kNotMember,     kNoMajority,   kDiskFull,
                                    kQuotaFull, kAddressUnheld, kAddressShared};
  if (prevents_start(status.cause) || is_corruption(status.cause) || status.cause == kLocked)
    return false;
  return !status.healthy && !status.looked && std::ranges::count(kSeenQuickly, status.cause) == 0;
}

const ServiceStatus* newest_list(const fleet::Snapshot& fleet, const std::string& service) {
  const ServiceStatus* newest = nullptr;
  for (const auto& [id, node] : fleet.nodes) {
    const ServiceStatus* one = report_of(node, service);
    if (!one || !one->healthy || one->members.empty() || !runs(node, service)) continue;
    if (!newest || one->observed > newest->observed) newest = one;
  }
  return newest;
}

// Replaces the service's warnings whose codes were looked for.
template <typename Covers>
void merge_warnings(fleet::Node& node, const std::string& service,
                    std::vector<fleet::Warning> found, Covers covers) {
  for (const fleet::Warning& old : node.status.warnings) {
    if (old.service == service && old.door != "check" && !covers(old.code)) found.push_back(old);
  }
  fleet::record_warnings(node, {service, "verify", std::move(found)});
}

void keep_what_is_missing(ServiceStatus& seen, const ServiceStatus& stored) {
  if (seen.version.empty()) seen.version = stored.version;
  if (seen.endpoint.empty()) seen.endpoint = stored.endpoint;
  if (!seen.certificate_ends) seen.certificate_ends = stored.certificate_ends;
  if (!seen.healthy && seen.snapshot_bytes == 0) seen.snapshot_bytes = stored.snapshot_bytes;
  // The recorded id is needed to remove a member that has left or broken.
  if (!seen.healthy || seen.member_id.empty()) seen.member_id = stored.member_id;
}

const fleet::Condition* awaits_verification(const fleet::Node& node) {
  const auto* found = find_condition(node.status, fleet::condition::kNeedsVerification);
  return found && found->code != fleet::kUnsureAvailability ? found : nullptr;
}

bool is_proven(const fleet::Node& node, const FullLook& look) {
  const auto& known = node.status.hardware;
  if (!node.status.applied || !look.hardware ||
      (known && (known->serial != look.hardware->serial || known->uuid != look.hardware->uuid)))
    return false;
  return std::ranges::none_of(node.status.warnings, &fleet::Warning::fault) &&
         std::ranges::all_of(node.status.applied->services, [&](const std::string& service) {
           return look.services.contains(service) && node.status.services.at(service).healthy;
         });
}

std::map<std::string_view, bool> reachability(const ServiceStatus* report) {
  std::map<std::string_view, bool> out;
  if (!report) return out;
  for (const fleet::Member& member : report->members) out[member.id] = member.reachable;
  return out;
}

}  // namespace

void add_managers_view(const fleet::Snapshot& fleet, const fleet::Node& worker,
                       const std::string& scheduler, Time now, Answer& answer) {
  const auto seen = answer.services.find(scheduler);
  const ServiceStatus* stored = report_of(worker, scheduler);
  const ServiceStatus* list = newest_list(fleet, scheduler);
  if (seen == answer.services.end() || !seen->second.status.healthy || !stored || !list) return;
  // A list from before the worker's last good report may still show the job that worked on it.
  if (now - list->observed > fleet::kManagersAge ||
      (stored->healthy && list->observed <= stored->observed))
    return;
  ServiceStatus& status = seen->second.status;
  const auto entry = std::ranges::find(list->members, status.member_id, &fleet::Member::id);
  const bool listed = entry != list->members.end();
  if (listed ? entry->reachable : list->members.size() >= kLongestMemberList) return;
  status.healthy = false;
  status.cause = listed ? fleet::cause::kNotReached : fleet::cause::kNotMember;
  status.message =
      listed ? "the managers do not reach the node" : "the managers do not list the node";
}

fleet::Node after_quick_look(fleet::Node node, const Answer& answer, Time now) {
  for (const auto& [service, seen] : answer.services) {
    const ServiceStatus* stored = report_of(node, service);
    // A report from the future is not newer: the controller's clock was set back.
    if (!runs(node, service) ||
        (stored && stored->observed > answer.asked && stored->observed <= now))
      continue;
    const std::vector<std::string>& covers = seen.covers;
    merge_warnings(node, service, seen.warnings,
                   [&](const std::string& code) { return contains(covers, code); });
    if (stored && needs_full_look(*stored) && seen.status.healthy) continue;
    ServiceStatus status = seen.status;
    status.looked = !status.healthy;
    if (stored) keep_what_is_missing(status, *stored);
    fleet::record_service(node, service, std::move(status));
  }
  return node;
}

fleet::Node after_full_look(fleet::Node node, const FullLook& look) {
  for (const fleet::WarningReport& report : look.warnings) {
    if (!runs(node, report.service)) continue;
    merge_warnings(node, report.service, report.warnings,
                   [&](const std::string& code) { return !contains(look.unseen, code); });
  }
  for (const auto& [service, seen] : look.services) {
    const ServiceStatus* stored = report_of(node, service);
    if (!runs(node, service) ||
        (stored && !stored->healthy && (stored->looked || contains(look.unseen, stored->cause))))
      continue;
    ServiceStatus status = seen;
    status.observed = look.began;
    if (stored) keep_what_is_missing(status, *stored);
    if (stored && stored->observed > look.began) {  // A quick look came in between.
      status.observed = stored->observed;
      status.members = stored->members;
      status.role = stored->role;
    }
    fleet::record_service(node, service, std::move(status));
  }
  const fleet::Condition* awaited = awaits_verification(node);
  if (awaited && awaited->since <= look.began && is_proven(node, look))
    fleet::clear_condition(node, fleet::condition::kNeedsVerification);
  return node;
}

bool is_worse(const fleet::Node& before, const fleet::Node& after) {
  for (const auto& [service, now] : after.status.services) {
    const ServiceStatus* old = report_of(before, service);
    if (!now.healthy && (!old || old->healthy)) return true;
    const auto was = reachability(old);
    for (const fleet::Member& member : now.members) {
      const auto known = was.find(member.id);
      if (!member.reachable && (known == was.end() || known->second)) return true;
    }
  }
  return false;
}

std::vector<std::string> changed_members(const fleet::Node& before, const fleet::Node& after) {
  std::vector<std::string> out;
  for (const auto& [service, now] : after.status.services) {
    const ServiceStatus* old = report_of(before, service);
    if (!old || !old->healthy || !now.healthy || old->members == now.members) continue;
    auto was = reachability(old);
    for (const fleet::Member& member : now.members) {
      const auto known = was.extract(member.id);
      if (known ? known.mapped() != member.reachable : !member.reachable) out.push_back(member.id);
    }
    for (const auto& [id, reachable] : was) out.emplace_back(id);
  }
  return out;
}

std::string health_change(const fleet::Node& before, const fleet::Node& after) {
  std::vector<std::string> parts;
  for (const auto& [service, now] : after.status.services) {
    const ServiceStatus* old = report_of(before, service);
    if (old ? old->healthy == now.healthy : now.healthy) continue;
    parts.push_back(now.healthy ? service + " is healthy again"
                                : std::format("{}: {}", service, now.message));
  }
  for (const fleet::Warning& w : after.status.warnings) {
    if (std::ranges::count(before.status.warnings, w) == 0)
      parts.push_back(std::format("{}: {}", w.service, w.message));
  }
  if (parts.empty() && before.status.warnings != after.status.warnings) return "a warning is gone";
  return truncate_utf8(join(parts, "; "), 500);
}

bool has_quick_finding(const fleet::Node& node) {
  return std::ranges::any_of(node.status.services,
                             [](const auto& entry) { return !entry.second.healthy; }) ||
         std::ranges::count(node.status.warnings, fleet::kDiskSpaceWarning, &fleet::Warning::code) >
             0;
}

bool is_unhealthy_by_verify(const fleet::Node& node) {
  return std::ranges::any_of(node.status.services,
                             [](const auto& entry) { return needs_full_look(entry.second); });
}

bool has_full_finding(const fleet::Node& node) {
  const auto is_drift = [](const fleet::Warning& w) { return w.code == fleet::kDriftedWarning; };
  return awaits_verification(node) || is_unhealthy_by_verify(node) ||
         std::ranges::any_of(node.status.warnings, &fleet::Warning::fault) ||
         (std::ranges::any_of(node.status.warnings, is_drift) &&
          !has_condition(node.status, fleet::condition::kDrifted));
}

}  // namespace clusterctl::look
