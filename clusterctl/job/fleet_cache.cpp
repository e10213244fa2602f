#include "job/fleet_cache.h"

#include <algorithm>
#include <utility>

#include "plan/drift/carriers.h"

namespace clusterctl::job {
namespace {

// Copying more nodes than this takes longer than passing over all of them.
constexpr size_t kFewNodes = 64;

// Returns true if the node's record may count for a quorum although no report lists it as a voter.
bool bears_on_quorum(const catalog::Catalog& catalog, const fleet::Node& node) {
  const auto lists_members = [](const auto& entry) { return !entry.second.members.empty(); };
  const auto votes_by_capability = [&](const std::string& name) {
    const catalog::Service* service = catalog.service(name);
    return service && service->quorum_members && service->members_by_capability();
  };
  return plan::role_of(catalog, node) == fleet::Role::kManager ||
         std::ranges::any_of(node.status.services, lists_members) ||
         (node.status.applied &&
          std::ranges::any_of(node.status.applied->services, votes_by_capability));
}

// A report names a member by its id, its name or its address.
bool is_named_alike(const fleet::Node& a, const fleet::Node& b) {
  const auto same_id = [](const auto& x, const auto& y) {
    return x.first == y.first && x.second.member_id == y.second.member_id;
  };
  return a.name == b.name && a.spec.addr == b.spec.addr &&
         std::ranges::equal(a.status.services, b.status.services, same_id);
}

}  // namespace

FleetCache& FleetCache::follow(std::shared_ptr<const fleet::Snapshot> fleet,
                               const catalog::Catalog& catalog) {
  catalog_ = &catalog;
  const auto before = std::exchange(fleet_, std::move(fleet));
  if (!before || before == fleet_) return *this;
  if (before->globals != fleet_->globals) known_nodes_.clear();
  auto was = before->nodes.begin(), is = fleet_->nodes.begin();
  for (; was != before->nodes.end() && is != fleet_->nodes.end(); ++was, ++is) {
    if (&*was == &*is) continue;  // Snapshots share the nodes that have not changed.
    if (was->first != is->first) break;
    note_change(was->second, is->second);
  }
  if (was != before->nodes.end() || is != fleet_->nodes.end()) forget_all();
  return *this;
}

void FleetCache::forget_all() {
  quorum_nodes_.reset();
  workers_.reset();
  known_nodes_.clear();
  members_.reset();
}

void FleetCache::note_change(const fleet::Node& was, const fleet::Node& is) {
  if (!is_named_alike(was, is)) return forget_all();
  if (!plan::is_known_alike(was, is)) known_nodes_.clear();
  if (quorum_nodes_ && (quorum_nodes_->count(is.id) || bears_on_quorum(*catalog_, is))) {
    quorum_nodes_.reset();
    workers_.reset();
  }
  if (changed_workers_.size() >= kFewNodes) workers_.reset();
  if (workers_) changed_workers_.push_back(is.id);
}

const SharedMap<fleet::Node>& FleetCache::quorum_nodes() {
  if (quorum_nodes_) return *quorum_nodes_;
  std::set<std::string> voters;
  for (const fleet::View& view : plan::observe_members(*fleet_, *catalog_)) {
    for (const fleet::SeenMember& member : view.members) voters.insert(member.node);
  }
  SharedMap<fleet::Node>& out = quorum_nodes_.emplace(fleet_->nodes);
  for (const auto& [id, node] : fleet_->nodes) {
    if (!voters.contains(id) && !bears_on_quorum(*catalog_, node)) out.erase(id);
  }
  return out;
}

fleet::Snapshot FleetCache::around(const std::vector<std::string>& ids) {
  fleet::Snapshot out = *fleet_;
  const auto bears = [&](const std::string& id) { return quorum_nodes().count(id) != 0; };
  if (ids.size() > kFewNodes || std::ranges::any_of(ids, bears)) return out;
  out.nodes = quorum_nodes();
  for (const std::string& id : ids) {
    if (fleet_->nodes.count(id)) out.nodes.put(id, fleet_->nodes.at(id));
  }
  return out;
}

const plan::WorkerState& FleetCache::workers() {
  const std::vector<std::string> changed = std::exchange(changed_workers_, {});
  if (!workers_) {
    quorum_nodes();
    return workers_.emplace(plan::worker_state(*fleet_, *catalog_));
  }
  plan::WorkerState& out = *workers_;
  if (changed.empty()) return out;
  const plan::WorkerState part = plan::worker_state(around(changed), *catalog_);
  for (const auto set : {&plan::WorkerState::all, &plan::WorkerState::unavailable,
                         &plan::WorkerState::pending_drain}) {
    for (const std::string& id : changed) (out.*set).erase(id);
    (out.*set).insert((part.*set).begin(), (part.*set).end());
  }
  return out;
}

const Json& FleetCache::known_nodes(const std::set<std::string>& services) {
  const auto [entry, is_new] = known_nodes_.try_emplace(services);
  if (is_new) entry->second = plan::known_nodes(*fleet_, *catalog_, services);
  return entry->second;
}

const ansible::Members& FleetCache::members() {
  return members_ ? *members_ : members_.emplace(ansible::members_of(fleet_->nodes));
}

}  // namespace clusterctl::job
