// Simulates a plan's membership changes on each quorum service and checks each step
// (fleet/quorum.h).
#include <algorithm>
#include <format>

#include "base/strings.h"
#include "fleet/vars.h"
#include "plan/context.h"
#include "plan/drift/reloads.h"
#include "plan/kinds.h"
#include "plan/rules/repair.h"

namespace clusterctl::plan {
namespace {

using fleet::Count;
using fleet::StepCase;

// Tracks the members of one service through the simulated steps.
class QuorumSimulation {
 public:
  QuorumSimulation(const Context& context, const fleet::View& view, std::vector<Problem>& problems)
      : context_(context),
        request_(context.request()),
        view_(view),
        count_(view.count()),
        missing_(view.missing()),
        stopped_members_(stopped_members(context)),
        slow_members_(slow_members(context)),
        problems_(problems) {
    for (const auto& [id, node] : context.snapshot().nodes) {
      const fleet::SeenMember* member = view.of(id);
      if (member && member->reachable && node.status.maintenance) in_maintenance_.insert(node.name);
      if (member && node.status.lifecycle == fleet::Lifecycle::kCancelled)
        half_removed_.push_back(node.name);
    }
  }

  void others_stay(bool stay) { others_stay_ = stay; }
  // Counts these members as unreachable, whatever the observation says.
  void mark_dead(const NodeList& nodes) {
    for (const Node* node : nodes) {
      std::erase(stopped_members_, node->name);
      std::erase(slow_members_, node->name);
      const fleet::SeenMember* member = view_.of(node->id);
      if (!member || !member->reachable) continue;
      --count_.reachable;
      missing_.push_back(node->name);
      in_maintenance_.erase(node->name);
    }
    std::sort(missing_.begin(), missing_.end());
    note_margin(count_.margin());
  }
  // Nodes that this job reboots are back before the next one stops, so they count as available. So
  // do those that one command upgrades together, since it needs each of them.
  void come_back(const NodeList& nodes) {
    const catalog::Service* upgraded =
        request_.version.empty() ? nullptr : context_.catalog().service(request_.services[0]);
    const bool together = upgraded && upgraded->upgrade == "cluster";
    for (const Node* node : nodes) {
      if (node->status.maintenance && (together || is_for_reboot(*node->status.maintenance)))
        in_maintenance_.erase(node->name);
    }
  }
  // Counts these members as reachable, because the job repairs them before its other steps.
  void repair_first(const NodeList& nodes) {
    for (const Node* node : nodes) {
      const fleet::SeenMember* member = view_.of(node->id);
      if (!member || member->reachable) continue;
      ++count_.reachable;
      std::erase(missing_, node->name);
      if (node->status.maintenance) in_maintenance_.insert(node->name);
    }
  }
  // Records that these members stop at the same time.
  void stop_along(const NodeList& nodes) {
    for (const Node* node : nodes) {
      const fleet::SeenMember* member = view_.of(node->id);
      if (member && member->reachable) along_.insert(node->name);
    }
  }
  void take(fleet::Step step, const Node& node) {
    StepCase c;
    c.service = view_.service;
    const catalog::Service* service = context_.catalog().service(view_.service);
    c.recoverable = service && !service->members_by_capability();
    c.node = node.name;
    c.step = step;
    c.count = count_;
    c.force = request_.force;
    c.allow_outage = request_.allow_outage || restarts_nothing(context_, node);
    c.others_stay = others_stay_;
    c.missing = missing_;
    c.slow = slow_members_;
    c.half_removed = half_removed_;
    if (std::ranges::find_first_of(missing_, stopped_members_) != missing_.end())
      c.stopped = stopped_members_;
    for (const std::string& name : in_maintenance_) {
      if (name != node.name && !along_.count(name)) c.in_maintenance.push_back(name);
    }
    for (const std::string& name : along_) {
      if (name != node.name) c.along.push_back(name);
    }
    if (step == fleet::Step::kRemove || step == fleet::Step::kDisrupt) guard_election(node);
    // Only the first refused step is reported.
    if (auto problem = check_step(c); problem && !stopped_) {
      report(c, std::move(*problem));
      stopped_ = true;
    }
    // If a reload needs a restart after all, the job stops before an outage that was not allowed.
    const int margin = after(step, {count_.total, c.sure()}).margin();
    const bool spares_majority = c.allow_outage && !request_.allow_outage && !request_.force;
    if (margin >= 0 || !spares_majority) note_margin(margin);
    count_ = after(step, count_);
    if (step == fleet::Step::kRemoveDead) std::erase(missing_, node.name);
    if (step == fleet::Step::kRemove) in_maintenance_.erase(node.name);
  }
  void clear() {
    count_ = {};
    note_margin(count_.margin());
  }
  void note_margin(int margin) { lowest_margin_ = std::min(lowest_margin_, margin); }
  int lowest_margin() const { return lowest_margin_; }
  QuorumView result() const {
    const Count before = view_.count();
    return {before.total, before.reachable, count_.total, count_.tolerates(), lowest_margin_};
  }
  const Count& count() const { return count_; }

 private:
  void guard_election(const Node& node) {
    auto problem = check_election(view_, node.name);
    if (!problem || stopped_) return;
    problems_.push_back(std::move(*problem));
    stopped_ = true;
  }

  // Services of the managers that refuse a step for the same reason share one problem.
  void report(StepCase c, Problem problem) {
    const catalog::Service* service = context_.catalog().service(view_.service);
    const bool of_managers = service && !service->members_by_capability();
    for (const fleet::View& other : context_.views()) {
      if (!of_managers || &other == &view_) continue;
      c.service = other.service;
      const auto same = std::ranges::find(problems_, check_step(c).value_or(Problem{}));
      if (same == problems_.end()) continue;
      c.service.clear();
      *same = check_step(c).value_or(problem);
      return;
    }
    problems_.push_back(std::move(problem));
  }

  const Context& context_;
  const Request& request_;
  const fleet::View& view_;
  Count count_;
  int lowest_margin_ = count_.margin();
  std::vector<std::string> missing_, stopped_members_, slow_members_, half_removed_;
  std::set<std::string> in_maintenance_, along_;  // names
  bool others_stay_ = true;
  bool stopped_ = false;
  std::vector<Problem>& problems_;
};

bool carries(const std::map<std::string, std::vector<std::string>>& services, const Node& node,
             const std::string& service) {
  const auto it = services.find(node.id);
  return it != services.end() && std::ranges::contains(it->second, service);
}

// Records in the plan's counts that a member stops for a while.
void note_disruption(const fleet::View& view, const QuorumSimulation& walk, QuorumView& out) {
  const Count now = view.count();
  out = {now.total, now.reachable, now.total, now.tolerates(),
         std::min(out.lowest_margin, walk.lowest_margin())};
}

std::string way_to_add_member(const catalog::Catalog& catalog, const std::string& name) {
  const catalog::Service* service = catalog.service(name);
  if (!service || !service->members_by_capability())
    return "`clusterctl node promote NAME` or commission another manager";
  const auto& placing = service->on[0].capabilities;
  const std::string& replica = catalog.registry().replica;
  return std::format("`clusterctl node commission NAME --capability {}`",
                     contains(placing, replica) ? replica : placing[0]);
}

}  // namespace

std::vector<Problem> check_joining(const Context& context, const std::vector<Joining>& targets,
                                   const std::map<std::string, std::vector<std::string>>& services,
                                   std::map<std::string, QuorumView>& views) {
  std::vector<Problem> problems;
  for (const fleet::View& view : context.views()) {
    QuorumSimulation walk(context, view, problems);
    // A target that leaves joins again, so the rule of the last member does not apply.
    walk.others_stay(false);
    bool touched = false;
    for (const Joining& target : targets) {
      const fleet::SeenMember* member = view.of(target.node->id);
      if (!member || !target.leaves_first) continue;
      touched = true;
      walk.take(member->reachable ? fleet::Step::kRemove : fleet::Step::kRemoveDead, *target.node);
    }
    const catalog::Service* service = context.catalog().service(view.service);
    const bool by_capability = service && service->members_by_capability();
    for (const Joining& target : targets) {
      const bool joins = target.joins || by_capability;
      if (!joins || !carries(services, *target.node, view.service)) continue;
      touched = true;
      // After an aborted commission it may already be a member, and then no count changes.
      if (view.of(target.node->id) && !target.leaves_first) continue;
      walk.take(walk.count().total == 0 ? fleet::Step::kFirst : fleet::Step::kAdd, *target.node);
    }
    if (touched) views[view.service] = walk.result();
  }
  return problems;
}

std::vector<Problem> check_removing(const Context& context, const NodeList& leaving,
                                    bool powered_off, std::map<std::string, QuorumView>& views) {
  std::vector<Problem> problems;
  const auto ids = ids_of(leaving);
  const bool others_stay = !context.commissioned(ids).empty();
  const bool managers_stay = !context.managers(ids).empty();
  for (const fleet::View& view : context.views()) {
    NodeList live, dead;
    for (const Node* node : leaving) {
      const fleet::SeenMember* member = view.of(node->id);
      if (member) (member->reachable && !powered_off ? live : dead).push_back(node);
    }
    if (live.empty() && dead.empty()) continue;
    QuorumSimulation walk(context, view, problems);
    walk.others_stay(others_stay);
    const bool whole = static_cast<int>(live.size() + dead.size()) == view.count().total;
    if (!others_stay || (whole && !managers_stay)) {
      walk.clear();  // all nodes leave, or the check "last_manager" covers the case
    } else {
      if (powered_off) walk.mark_dead(dead);
      // Simulate the worst order, so that any order of the playbook is safe: reachable members
      // first, and among them those in maintenance last.
      std::stable_partition(live.begin(), live.end(),
                            [](const Node* n) { return !n->status.maintenance; });
      for (const Node* node : live) walk.take(fleet::Step::kRemove, *node);
      for (const Node* node : dead) walk.take(fleet::Step::kRemoveDead, *node);
    }
    views[view.service] = walk.result();
  }
  return problems;
}

std::vector<Problem> check_last_members(const Context& context, const NodeList& leaving) {
  std::vector<Problem> problems;
  const auto ids = ids_of(leaving);
  for (const fleet::View& view : context.views()) {
    const catalog::Service* service = context.catalog().service(view.service);
    const bool all_leave =
        !view.members.empty() &&
        std::all_of(view.members.begin(), view.members.end(),
                    [&](const fleet::SeenMember& m) { return ids.count(m.node) != 0; });
    if (!service || service->keeps_last.empty() || !all_leave) continue;
    const Node& node = context.snapshot().nodes.at(view.members[0].node);
    const Json vars = effective_vars(context.snapshot(), context.catalog(), node,
                                     node.spec.host_group, context.request().vars);
    if (fleet::var_text(vars, service->keeps_last) == "true") continue;
    NodeList members = leaving;
    std::erase_if(members, [&](const Node* one) { return !view.of(one->id); });
    problems.push_back(
        {"last_member",
         std::format("{} {} of {}, whose data would be lost", some_names(members),
                     members.size() == 1 ? "is the last member" : "are the last members",
                     view.service),
         std::format("commission another member first, or accept the loss: `clusterctl node "
                     "decommission` with --force --var {}=true",
                     service->keeps_last),
         ""});
  }
  return problems;
}

std::vector<Problem> check_disrupting(const Context& context, const NodeList& managers,
                                      std::map<std::string, QuorumView>& views, bool together) {
  std::vector<Problem> problems;
  for (const fleet::View& view : context.views()) {
    for (const Node* node : managers) {
      const fleet::SeenMember* member = view.of(node->id);
      // Stopping an unreachable member does not reduce the quorum.
      if (!member || !member->reachable) continue;
      QuorumSimulation walk(context, view, problems);
      together ? walk.stop_along(managers) : walk.come_back(managers);
      walk.take(fleet::Step::kDisrupt, *node);
      note_disruption(view, walk, views[view.service]);
    }
  }
  return problems;
}

std::vector<Problem> check_restarting_service(const Context& context, std::string_view service,
                                              const NodeList& members,
                                              std::map<std::string, QuorumView>& views) {
  std::vector<Problem> problems;
  for (const fleet::View& view : context.views()) {
    for (const Node* node : members) {
      if (view.service != service || !view.of(node->id) || !problems.empty()) continue;
      QuorumSimulation walk(context, view, problems);
      walk.take(fleet::Step::kDisrupt, *node);
      note_disruption(view, walk, views[view.service]);
    }
  }
  return problems;
}

std::vector<Problem> check_updating(const Context& context, const NodeList& managers,
                                    std::map<std::string, QuorumView>& views) {
  NodeList repaired = managers;
  std::erase_if(repaired, [&](const Node* node) { return !needs_repair(context, *node); });
  std::vector<Problem> problems;
  for (const fleet::View& view : context.views()) {
    for (const Node* node : managers) {
      const fleet::SeenMember* member = view.of(node->id);
      const bool repair = needs_repair(context, *node);
      if (!member || !member->reachable || (repair && !repair_may_stop(context, *node, view)))
        continue;
      QuorumSimulation walk(context, view, problems);
      if (!repair) walk.repair_first(repaired);
      walk.come_back(managers);
      walk.take(fleet::Step::kDisrupt, *node);
      note_disruption(view, walk, views[view.service]);
    }
  }
  return problems;
}

std::vector<Problem> check_reassigning(const Context& context, const std::vector<Reassigned>& nodes,
                                       std::map<std::string, QuorumView>& views) {
  std::vector<Problem> problems;
  for (const fleet::View& view : context.views()) {
    QuorumSimulation walk(context, view, problems);
    bool touched = false;
    for (const Reassigned& r : nodes) {
      const fleet::SeenMember* member = view.of(r.node->id);
      const catalog::Service* service = context.catalog().service(view.service);
      const bool by_capability = service && service->members_by_capability();
      const bool stays = (r.after == fleet::Role::kManager || by_capability) &&
                         std::ranges::contains(r.services, view.service);
      if (!member && !stays) continue;
      touched = true;
      if (!stays) {
        walk.take(member->reachable ? fleet::Step::kRemove : fleet::Step::kRemoveDead, *r.node);
      } else if (!member) {
        walk.take(walk.count().total == 0 ? fleet::Step::kFirst : fleet::Step::kAdd, *r.node);
      } else if (r.before == r.after && member->reachable) {
        QuorumSimulation stop(context, view, problems);
        stop.take(fleet::Step::kDisrupt, *r.node);
        walk.note_margin(stop.lowest_margin());
      }
    }
    if (touched) views[view.service] = walk.result();
  }
  return problems;
}

void warn_about_loss(const catalog::Catalog& catalog, Plan& plan) {
  for (const auto& [service, q] : plan.quorum) {
    if (q.total_before == 0 || q.total_after >= q.total_before) continue;
    if (q.total_after == 0) {
      plan.warnings.push_back(
          {"ends_cluster",
           std::format("no member of {} will be left, so its data is lost", service),
           "keep one of its members if you need the data", ""});
      continue;
    }
    const fleet::Count before{q.total_before, q.reachable_before};
    if (q.tolerates_after >= before.tolerates()) continue;
    plan.warnings.push_back(
        {"less_tolerance",
         std::format("{} goes from {} members to {}: afterwards {} may fail instead of {}", service,
                     q.total_before, q.total_after,
                     q.tolerates_after == 0 ? "none" : std::to_string(q.tolerates_after),
                     before.tolerates()),
         "to restore the tolerance, run " + way_to_add_member(catalog, service), ""});
  }
}

}  // namespace clusterctl::plan
