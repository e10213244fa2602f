// Derives the voting members of a service from the last observation.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/input_checks.h"
#include "fleet/quorum.h"
#include "fleet/service_causes.h"
#include "fleet/words.h"

namespace clusterctl::fleet {
namespace {

// Looks at different managers lie at most this far apart.
constexpr std::chrono::seconds kSameRound{25};

bool votes(const Member& m) {
  return m.role != "learner" && m.role != "worker";
}

// The host of "10.0.0.1:2377", "https://[fd00::1]:2380" or a plain address.
std::string host_of(std::string_view addr) {
  if (const size_t scheme = addr.find("://"); scheme != std::string_view::npos)
    addr.remove_prefix(scheme + 3);
  if (!addr.empty() && addr[0] == '[') {
    const size_t close = addr.find(']');
    return canonical_addr(addr.substr(1, close == std::string_view::npos ? close : close - 1));
  }
  if (std::count(addr.begin(), addr.end(), ':') == 1) addr = addr.substr(0, addr.find(':'));
  return canonical_addr(addr);
}

const ServiceStatus* report(const Node& node, const std::string& service) {
  const auto it = node.status.services.find(service);
  return it == node.status.services.end() ? nullptr : &it->second;
}

// Finds the nodes of a report's voters: by the recorded id, or else by name, or else by address.
class Voters {
 public:
  Voters(const Snapshot& snapshot, const std::string& service, const ServiceStatus& seen)
      : snapshot_(snapshot) {
    for (const Member& m : seen.members) {
      if (votes(m)) by_id_[m.id] = nullptr;
    }
    for (const auto& [id, node] : snapshot.nodes) {
      const ServiceStatus* own = report(node, service);
      if (!own || own->member_id.empty()) continue;
      if (const auto voter = by_id_.find(own->member_id); voter != by_id_.end())
        voter->second = &node;
    }
  }

  const Node* node_of(const Member& voter) const {
    const Node* found = by_id_.at(voter.id);
    if (!found) found = snapshot_.by_name(lower(voter.name));
    return found ? found : snapshot_.by_addr(host_of(voter.addr));
  }

 private:
  const Snapshot& snapshot_;
  std::map<std::string, const Node*> by_id_;
};

// Names of unknown members are untrusted. The suffix keeps them out of suggested commands.
std::string stranger(const Member& m) {
  const std::string& said = m.name.empty() ? m.id : m.name;
  return (is_name(said) ? said : shown(said)) + " (unknown here)";
}

// Ranks a node's member list: verified nodes in service first, then other commissioned ones. An
// uncommissioned node is ignored, since a failed attempt may have left it in a cluster of its own.
int rank(const Node& node) {
  const Lifecycle l = node.status.lifecycle;
  const bool serves = l == Lifecycle::kAllocated || l == Lifecycle::kMaintenance;
  return serves && node.status.applied ? 2 : is_commissioned(node) ? 1 : 0;
}

// Returns the most reliable member list. After rank, it prefers reachable nodes (the lists of
// others may be stale), then healthy reports, then newer ones.
const ServiceStatus* freshest(const Snapshot& snapshot, const std::string& service) {
  const ServiceStatus* best = nullptr;
  std::tuple<int, bool, bool, Time> best_key;
  for (const auto& [id, node] : snapshot.nodes) {
    const ServiceStatus* s = report(node, service);
    if (!s || rank(node) == 0 || std::none_of(s->members.begin(), s->members.end(), votes))
      continue;
    const bool present = node.status.presence != Presence::kDisappeared;
    const std::tuple<int, bool, bool, Time> key(rank(node), present, s->healthy, s->observed);
    if (best && key <= best_key) continue;
    best = s;
    best_key = key;
  }
  return best;
}

std::set<std::string> voter_ids(const ServiceStatus& report) {
  std::set<std::string> out;
  for (const Member& m : report.members) {
    if (votes(m)) out.insert(m.id);
  }
  return out;
}

bool lacks_majority(const ServiceStatus& report) {
  const auto up = std::ranges::count_if(report.members,
                                        [](const Member& m) { return votes(m) && m.reachable; });
  return up < majority(static_cast<int>(std::ranges::count_if(report.members, votes)));
}

// Returns true if a member misses the majority while a healthy one misses that member.
bool is_cut_off(const ServiceStatus& lonely, const ServiceStatus& other) {
  return lonely.looked && other.healthy && lonely.observed - other.observed < kSameRound &&
         std::ranges::any_of(
             other.members,
             [&](const Member& m) { return m.id == lonely.member_id && !m.reachable; });
}

// Returns the newest report in which the voters of `best` have lost their majority, or else `best`.
// No member is healthy then, but those that run can tell which others are down.
const ServiceStatus* or_newer_loss(const Snapshot& snapshot, const std::string& service,
                                   const ServiceStatus* best) {
  const auto ids = voter_ids(*best);
  for (const auto& [id, node] : snapshot.nodes) {
    const ServiceStatus* s = report(node, service);
    if (!s || s->observed <= best->observed || rank(node) < 2 || !lacks_majority(*s)) continue;
    if (is_cut_off(*s, *best)) continue;
    if (node.status.presence != Presence::kDisappeared && voter_ids(*s) == ids) best = s;
  }
  return best;
}

// Returns false if Voters cannot find any of these nodes for a voter of the report.
bool may_list_as_voter(const Snapshot& snapshot, const std::string& service,
                       const ServiceStatus& seen, const RemainingVotes& nodes) {
  return std::ranges::any_of(seen.members, [&](const Member& m) {
    return votes(m) && std::ranges::any_of(nodes, [&](const auto& entry) {
             const auto node = snapshot.nodes.find(entry.first);
             if (node == snapshot.nodes.end()) return false;
             const ServiceStatus* own = report(node->second, service);
             return (own && own->member_id == m.id) || node->second.name == lower(m.name) ||
                    canonical_addr(node->second.spec.addr) == canonical_addr(host_of(m.addr));
           });
  });
}

bool has_incomplete_data(const Node& node, const std::string& service) {
  const ServiceStatus* own = report(node, service);
  return own && own->cause == cause::kDataIncomplete;
}

bool answers(const Node& node, const std::string& service, Time seen) {
  if (node.status.presence == Presence::kDisappeared) return false;
  const ServiceStatus* own = report(node, service);
  // Looks renew the reports of all members in turn, so their order says nothing.
  if (own && own->looked) return !own->members.empty();
  if (!own || own->healthy || own->observed < seen || has_incomplete_data(node, service))
    return true;
  // A member can stop during a run, after its peers have asked it. One that still runs lists the
  // members, whatever else is wrong with it.
  return own->observed == seen && !own->members.empty();
}

}  // namespace

bool is_slow(const Node& node, const std::string& service) {
  const auto own = node.status.services.find(service);
  return own != node.status.services.end() && own->second.cause == cause::kSlow;
}

bool is_only_voter(const Node& node) {
  return std::ranges::any_of(node.status.services, [](const auto& entry) {
    const std::set<std::string> ids = voter_ids(entry.second);
    return ids.size() == 1 && ids.contains(entry.second.member_id);
  });
}

std::vector<CorrectedReport> without_votes(const Snapshot& snapshot,
                                           const RemainingVotes& given_up) {
  std::vector<CorrectedReport> out;
  for (const auto& [id, node] : snapshot.nodes) {
    for (const auto& [service, status] : node.status.services) {
      if (status.members.empty() || given_up.count(id) ||
          !may_list_as_voter(snapshot, service, status, given_up))
        continue;
      const Voters voters(snapshot, service, status);
      CorrectedReport report{id, service, status};
      for (Member& m : report.status.members) {
        const Node* who = votes(m) ? voters.node_of(m) : nullptr;
        const auto it = who ? given_up.find(who->id) : given_up.end();
        if (it == given_up.end() || it->second.count(service)) continue;
        m.role = "worker";
        m.leader = false;
      }
      if (report.status.members != status.members) out.push_back(std::move(report));
    }
  }
  return out;
}

Count View::count() const {
  const auto reachable = std::count_if(members.begin(), members.end(),
                                       [](const SeenMember& m) { return m.reachable; });
  return {static_cast<int>(members.size()), static_cast<int>(reachable),
          std::ranges::any_of(members, &SeenMember::lacks_data)};
}

const SeenMember* View::of(std::string_view node_id) const {
  for (const SeenMember& m : members) {
    if (!node_id.empty() && m.node == node_id) return &m;
  }
  return nullptr;
}

std::string View::leader() const {
  for (const SeenMember& m : members) {
    if (m.leader) return m.name;
  }
  return "";
}

std::vector<std::string> View::missing() const {
  std::vector<std::string> out;
  for (const SeenMember& m : members) {
    if (!m.reachable) out.push_back(m.name);
  }
  return out;
}

std::vector<std::string> View::without_data() const {
  std::vector<std::string> out;
  for (const SeenMember& m : members) {
    if (m.lacks_data) out.push_back(m.name);
  }
  return out;
}

View observe(const Snapshot& snapshot, const std::string& service,
             const std::function<bool(const Node&)>& is_manager) {
  View view;
  view.service = service;
  if (const ServiceStatus* seen = freshest(snapshot, service)) {
    seen = or_newer_loss(snapshot, service, seen);
    view.observed = seen->observed;
    const Voters voters(snapshot, service, *seen);
    for (const Member& m : seen->members) {
      if (!votes(m)) continue;
      const Node* node = voters.node_of(m);
      const bool reachable = m.reachable && (!node || answers(*node, service, seen->observed));
      view.members.push_back({node ? node->id : "", node ? node->name : stranger(m), m.id,
                              reachable, m.leader && reachable,
                              reachable && node && has_incomplete_data(*node, service)});
    }
  } else {
    for (const auto& [id, node] : snapshot.nodes) {
      if (!node.status.applied || !is_commissioned(node) || !is_manager(node)) continue;
      const auto& services = node.status.applied->services;
      if (!std::ranges::contains(services, service)) continue;
      const ServiceStatus* own = report(node, service);
      view.members.push_back(
          {id, node.name, own ? own->member_id : "",
           node.status.presence != Presence::kDisappeared && (!own || own->healthy), false});
    }
  }
  std::sort(view.members.begin(), view.members.end(), [](const SeenMember& a, const SeenMember& b) {
    return std::tie(a.name, a.id) < std::tie(b.name, b.id);
  });
  return view;
}

}  // namespace clusterctl::fleet
