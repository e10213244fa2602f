// Refreshes the managers, peer and endpoint of a stage, since the fleet may have changed.
#include <algorithm>

#include "base/strings.h"
#include "plan/context.h"
#include "plan/rules/data_stages.h"
#include "plan/rules/repair.h"

namespace clusterctl::plan {
namespace {

class StageRefresher {
 public:
  StageRefresher(Stage& stage, const Context& context, const std::set<std::string>& own)
      : stage_(stage),
        context_(context),
        own_(own),
        managers_(context.managers()),
        acts_for_others_(!stage.about.empty() && !converges(stage)) {}

  void renew() {
    if (!stage_.vars.peer.empty()) choose_peer();
    const auto gone = [&](const std::string& id) { return !own_.count(id) && !serves(id); };
    if (!acts_for_others_) std::erase_if(stage_.nodes, gone);
    std::erase_if(stage_.peers, [&](const std::string& id) { return gone(id) && !receives(id); });
    const size_t before = stage_.vars.managers.size();
    std::erase_if(stage_.vars.managers, [&](const std::string& name) {
      const Node* node = context_.snapshot().by_name(name);
      return !node || gone(node->id);
    });
    if (stage_.vars.managers.size() != before) renew_endpoint();
  }

 private:
  bool serves(const std::string& id) const {
    return std::any_of(managers_.begin(), managers_.end(),
                       [&](const Node* node) { return node->id == id; });
  }

  bool receives(const std::string& id) const {
    const auto node = context_.snapshot().nodes.find(id);
    return node != context_.snapshot().nodes.end() &&
           contains(destinations_of(stage_), node->second.name);
  }

  // Members that are started without a majority ask themselves once they have one again.
  bool repairs() const {
    return converges(stage_) && std::ranges::any_of(managers_, [&](const Node* node) {
             return contains(stage_.nodes, node->id) && needs_repair(context_, *node);
           });
  }

  void choose_peer() {
    std::string& peer = stage_.vars.peer;
    const Node* now = context_.snapshot().by_name(peer);
    if (now && (own_.count(now->id) || serves(now->id)) && context_.is_usable_peer(*now)) return;
    const auto& concerned = acts_for_others_ ? stage_.about : stage_.nodes;
    const std::set<std::string> except(concerned.begin(), concerned.end());
    const Node* other = context_.peer(except);
    if (!other) {  // an unreachable peer may still work, a removed one cannot
      if (!now || repairs()) peer.clear();
      return;
    }
    peer = other->name;
    stage_.services[other->id] = context_.services_of(*other);
    if (acts_for_others_) {
      stage_.nodes = {other->id};
      std::erase(stage_.peers, other->id);
    } else if (!contains(stage_.peers, other->id)) {
      stage_.peers.push_back(other->id);
    }
  }

  // The endpoint may have been the address of a manager that has left.
  void renew_endpoint() {
    NodeList left;
    for (const std::string& name : stage_.vars.managers)
      left.push_back(context_.snapshot().by_name(name));
    if (left.empty()) return;
    const Node& first = *left[0];
    const auto& applied = first.status.applied;
    stage_.vars.endpoint = context_.endpoint(
        left, effective_vars(context_.snapshot(), context_.catalog(), first,
                             applied ? applied->host_group : first.spec.host_group,
                             context_.request().vars));
  }

  Stage& stage_;
  const Context& context_;
  const std::set<std::string>& own_;
  const NodeList managers_;
  // The stage only acts on behalf of other nodes (forget), so any manager can be its target.
  const bool acts_for_others_;
};

// Such a stage may begin hours after its plan, and its job has held no node meanwhile.
void renew_members(Stage& stage, const Context& context) {
  const fleet::Snapshot& snapshot = context.snapshot();
  const auto has_left = [&](const std::string& id) {
    const auto node = snapshot.nodes.find(id);
    return node == snapshot.nodes.end() || !node->second.status.applied;
  };
  std::erase_if(stage.nodes, has_left);
  std::erase_if(stage.peers, has_left);
  const Node* peer = context.peer({});
  if (!peer) return;
  stage.vars.managers = names_of(context.managers());
  stage.vars.peer = peer->name;
  stage.services[peer->id] = context.services_of(*peer);
  std::erase(stage.nodes, peer->id);
  std::erase(stage.peers, peer->id);
  stage.nodes.insert(stage.nodes.begin(), peer->id);
}

}  // namespace

void refresh_stage(Stage& stage, const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                   const Request& request, const std::set<std::string>& own) {
  if (type_of(stage).opens_repository) renew_members(stage, {snapshot, catalog, request});
  if (type_of(stage).keeps_peers) return;
  const Context context(snapshot, catalog, request);
  StageRefresher(stage, context, own).renew();
}

}  // namespace clusterctl::plan
