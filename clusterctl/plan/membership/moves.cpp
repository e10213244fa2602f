#include "plan/membership/moves.h"

#include <algorithm>

#include "base/strings.h"
#include "plan/rules/data_stages.h"

namespace clusterctl::plan {
namespace {

using fleet::Role;
using Names = std::vector<std::string>;

Names without(const Names& list, const Names& others) {
  Names out;
  for (const std::string& name : list) {
    if (!contains(others, name)) out.push_back(name);
  }
  return out;
}

class MoveStages {
 public:
  MoveStages(const Context& context, const Node* peer, Plan& plan)
      : context_(context), peer_(peer), members_(context.managers()), plan_(plan) {}

  void add(const std::vector<Move>& moves) {
    NodeList targets;
    for (const Move& m : moves) targets.push_back(m.node);
    Stage check = stage(stage_name::kCheck, targets);
    for (const Move& m : moves) check.services[m.node->id] = m.after;
    plan_.stages.push_back(std::move(check));
    plan_.stages.push_back(stage(stage_name::kObserve, members_));
    bool seen = true;  // the first batch follows an observation
    for (const Move& m : moves) {
      add_batch(m, !seen && plan_.work.roles[m.node->id] == Role::kManager);
      seen = false;
    }
    const bool members_change =
        std::any_of(moves.begin(), moves.end(), [](const Move& m) { return m.from != m.to; });
    if (members_change) plan_.stages.push_back(stage(stage_name::kObserve, members_));
  }

 private:
  void add_batch(const Move& m, bool observe_first);
  void add_undo_stages(const Move& m);
  Stage stage(const std::string& name, const NodeList& nodes) const;
  Stage stage_for(const Move& m, const std::string& name, const Names& services) const;
  Names shared_memberships(const Move& m) const;
  bool may_restart_engine(const Move& m) const;

  const Context& context_;
  const Node* peer_;
  NodeList members_;                    // managers as they are when the stage runs
  std::map<std::string, Names> moved_;  // id -> new services of the nodes moved so far
  Plan& plan_;
};

// Returns the quorum services that the node keeps. Only its role in them changes.
Names MoveStages::shared_memberships(const Move& m) const {
  Names out;
  for (const std::string& name : m.before) {
    const catalog::Service* s = context_.catalog().service(name);
    if (s && s->quorum_members && contains(m.after, name)) out.push_back(name);
  }
  return out;
}

// A new role alone restarts no engine, but the variables that the node gets with it may.
bool MoveStages::may_restart_engine(const Move& m) const {
  const fleet::Applied& applied = *m.node->status.applied;
  return !context_.request().vars.empty() || applied.versions != m.node->spec.versions ||
         applied.vars_fingerprint != vars_fingerprint(context_.snapshot(), context_.catalog(),
                                                      *m.node, m.desired.host_group);
}

Stage MoveStages::stage(const std::string& name, const NodeList& nodes) const {
  const Node* one = peer_ ? peer_ : members_.empty() ? nullptr : members_[0];
  const Json& given = context_.request().vars;
  const Json vars = one ? effective_vars(context_.snapshot(), context_.catalog(), *one,
                                         one->status.applied->host_group, given)
                        : given;
  Stage out = context_.stage(name, nodes, context_.run_vars(members_, peer_, vars));
  // The peers are the managers at that point, after the earlier promotions and demotions.
  std::erase_if(out.peers, [&](const std::string& id) {
    return std::none_of(members_.begin(), members_.end(),
                        [&](const Node* n) { return n->id == id; });
  });
  const auto targets = ids_of(nodes);
  for (const Node* node : members_) {
    if (targets.count(node->id)) continue;
    if (!contains(out.peers, node->id)) out.peers.push_back(node->id);
    const auto it = moved_.find(node->id);
    out.services[node->id] = it == moved_.end() ? context_.services_of(*node) : it->second;
  }
  return out;
}

Stage MoveStages::stage_for(const Move& m, const std::string& name, const Names& services) const {
  Stage out = stage(name, {m.node});
  out.services[m.node->id] = services;
  return out;
}

void MoveStages::add_undo_stages(const Move& m) {
  std::vector<Stage>& out = plan_.work.undo_stages[m.node->id];
  const Names gained = without(m.after, m.before);
  Stage back = stage_for(m, "put-back", m.before);
  back.as_before = true;
  // Restore the role first. Removed services are reinstalled, and the others are left alone.
  if (m.joins()) back.vars.only_services = shared_memberships(m);
  if (m.leaves()) {
    back.vars.managers.push_back(m.node->name);
    std::sort(back.vars.managers.begin(), back.vars.managers.end());
  }
  out.push_back(back);
  if (!gained.empty()) {
    Stage cleanup = stage_for(m, stage_name::kCleanup, gained);
    std::erase(cleanup.vars.managers, m.node->name);
    cleanup.vars.leaving = {m.node->name};
    out.push_back(std::move(cleanup));
  }
  if (m.from != m.to) out.push_back(stage(stage_name::kObserve, members_));
}

void MoveStages::add_batch(const Move& m, bool observe_first) {
  const int number = plan_.stages.empty() ? 1 : plan_.stages.back().batch + 1;
  const auto add = [&](Stage s) {
    s.batch = number;
    plan_.stages.push_back(std::move(s));
  };
  if (observe_first) add(stage(stage_name::kObserve, members_));
  auto hold = hold_stage(context_, may_restart_engine(m) ? NodeList{m.node} : NodeList{});
  if (hold && peer_) hold->vars.peer = peer_->name;  // The other targets may be workers by then.
  if (hold) add(*hold);
  if (m.leaves()) std::erase(members_, m.node);
  add_undo_stages(m);
  if (m.leaves()) {
    Stage down = stage_for(m, "step-down", m.after);
    down.vars.only_services = shared_memberships(m);
    if (!down.vars.only_services.empty()) add(std::move(down));
  }
  const Names lost = context_.leftover_services(*m.node, m.after);
  if (!lost.empty()) {
    Stage cleanup = stage_for(m, stage_name::kCleanup, lost);
    cleanup.as_before = true;
    cleanup.vars.leaving = {m.node->name};
    add(std::move(cleanup));
  }
  if (m.joins()) {
    members_.push_back(m.node);
    sort_by_name(members_);
  }
  add(stage_for(m, stage_name::kSite, m.after));
  add(stage_for(m, stage_name::kVerify, m.after));
  if (hold) add(release_of(std::move(*hold)));
  moved_[m.node->id] = m.after;
}

}  // namespace

void add_move_stages(const Context& context, const std::vector<Move>& moves, const Node* peer,
                     Plan& plan) {
  MoveStages(context, peer, plan).add(moves);
}

}  // namespace clusterctl::plan
