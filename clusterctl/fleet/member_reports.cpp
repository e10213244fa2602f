#include "fleet/member_reports.h"

#include <unordered_set>

namespace clusterctl::fleet {

MemberReports::MemberReports(const Snapshot& snapshot) {
  // A snapshot with a part of the fleet has reports about many more members than it has nodes.
  constexpr size_t kFew = 32;
  const bool is_small = snapshot.nodes.size() <= kFew;
  std::unordered_set<std::string_view> recorded;
  for (auto it = snapshot.nodes.begin(); is_small && it != snapshot.nodes.end(); ++it) {
    for (const auto& [service, own] : it->second.status.services) recorded.insert(own.member_id);
  }
  for (const auto& [id, node] : snapshot.nodes) {
    for (const auto& [service, report] : node.status.services) {
      if (!report.healthy) continue;
      for (const Member& member : report.members) {
        if (is_small && !recorded.contains(member.id)) continue;
        const auto [entry, fresh] = reports_.try_emplace({service, member.id});
        if (fresh || report.observed > entry->second.observed)
          entry->second = {member.reachable, report.observed};
      }
    }
  }
}

const MemberReports::Report* MemberReports::newer_report(const Node& node,
                                                         const std::string& service) const {
  const auto own = node.status.services.find(service);
  if (own == node.status.services.end() || own->second.member_id.empty()) return nullptr;
  const auto entry = reports_.find({service, own->second.member_id});
  const bool newer = entry != reports_.end() && entry->second.observed > own->second.observed;
  return newer ? &entry->second : nullptr;
}

bool MemberReports::is_newly_unreachable(const Node& node, const std::string& service) const {
  const Report* entry = newer_report(node, service);
  return entry && !entry->reachable;
}

bool MemberReports::is_newly_reachable(const Node& node, const std::string& service) const {
  const Report* entry = newer_report(node, service);
  return entry && entry->reachable;
}

}  // namespace clusterctl::fleet
