#include "fleet/member_reports.h"

namespace clusterctl::fleet {

MemberReports::MemberReports(const Snapshot& snapshot) {
  for (const auto& [id, node] : snapshot.nodes) {
    for (const auto& [service, report] : node.status.services) {
      if (!report.healthy) continue;
      for (const Member& member : report.members) {
        const auto [entry, fresh] = reports_.try_emplace({service, member.id});
        if (fresh || report.observed > entry->second.observed)
          entry->second = {member.reachable, report.observed};
      }
    }
  }
}

const MemberReports::Report* MemberReports::find(std::string_view service,
                                                 std::string_view member_id) const {
  const auto entry = reports_.find({service, member_id});
  return member_id.empty() || entry == reports_.end() ? nullptr : &entry->second;
}

bool MemberReports::is_unreachable(std::string_view service, std::string_view member_id) const {
  const Report* entry = find(service, member_id);
  return entry && !entry->reachable;
}

bool MemberReports::is_newly_unreachable(const Node& node, const std::string& service) const {
  const auto own = node.status.services.find(service);
  if (own == node.status.services.end()) return false;
  const Report* entry = find(service, own->second.member_id);
  return entry && !entry->reachable && entry->observed > own->second.observed;
}

}  // namespace clusterctl::fleet
