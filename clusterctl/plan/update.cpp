// update, and the work of service-upgrade: converge without tearing down. check → observe →
// batches; a batch is [drain] → site (or upgrade) → verify → [restore]. Managers are batches of
// one, each after an observation of its own; then workers, never more than the budget at once. What
// is between the batches (the gate) is job/rolling.h. Narrowed to some services, only these are
// checked, converged and verified (all of a node that is not in order is verified).
// A service whose own tool orders its nodes (catalog, `upgrade`) gets one batch for all of these.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/strings.h"
#include "base/versions.h"
#include "fleet/conditions.h"
#include "fleet/lifecycle.h"
#include "fleet/recognize.h"
#include "fleet/vars.h"
#include "fleet/words.h"
#include "plan/candidates.h"
#include "plan/context.h"
#include "plan/kinds.h"
#include "plan/update_stages.h"
#include "plan/updated_services.h"

namespace clusterctl::plan {
namespace {

using fleet::Availability;
using fleet::Role;

class Update {
 public:
  explicit Update(const Context& context)
      : context_(context),
        request_(context.request()),
        catalog_(context.catalog()),
        services_(context),
        workers_(worker_state(context.snapshot(), context.catalog())) {}

  Result<Plan> make() {
    check_services();
    if (problems_.empty()) find_targets();
    check_targets();
    if (problems_.empty()) {
      sort_targets();
      check_rules();
      check_managers();
      cut_batches();
    }
    if (!problems_.empty())
      return problems_.refuse(fmt::format("nothing is {}", kind_of(request_.kind).done));
    fill();
    return std::move(plan_);
  }

 private:
  void check_services();
  void find_targets();
  void check_targets();
  void check_narrowed(const Node& node);
  void sort_targets();
  void check_rules();
  void check_managers();
  void cut_batches();
  void cut_workers();
  std::string_view order() const;
  bool is_for_tool(const Node& node) const;
  void fill();
  void check_members(const Node& node);
  void check_versions(const Node& node);

  const Context& context_;
  const Request& request_;
  const catalog::Catalog& catalog_;
  const UpdatedServices services_;
  const WorkerState workers_;
  fleet::Problems problems_;
  NodeList targets_;            // in the order of work
  NodeList managers_, others_;  // of the targets; members of any majority are with the managers
  std::vector<NodeList> batches_;
  bool by_tool_ = false;  // the tool of the service takes the nodes of the first batch in its order
  Plan plan_;
};

bool can_be_updated(const Node& node) {
  return next(node, fleet::Event::kMaintain) && node.status.applied;
}

void Update::check_services() {
  std::vector<std::string> known;
  for (const catalog::Service& s : catalog_.services()) known.push_back(s.name);
  for (const std::string& name : request_.services) {
    if (contains(known, name)) continue;
    const std::string near = nearest(name, known);
    problems_.add(Code::kInvalid,
                  Problem{"unknown_service", fmt::format("there is no service {}", name),
                          near.empty() ? "the services are: " + join(known, ", ")
                                       : fmt::format("did you mean {}? The services are: {}", near,
                                                     join(known, ", ")),
                          ""});
  }
}

void Update::find_targets() {
  if (!request_.nodes.empty()) {
    targets_ = context_.named(problems_, plan_.warnings);
    return;
  }
  for (const Node* node : context_.selected(problems_)) {
    const bool in_group =
        request_.host_group.empty() ||
        (node->status.applied && node->status.applied->host_group == request_.host_group);
    if (!can_be_updated(*node) || !in_group) continue;
    if (!services_.concerns(*node)) continue;
    if (node->status.maintenance) {
      plan_.warnings.push_back(
          {"left_out", fmt::format("{} is in maintenance and left out", node->name),
           fmt::format("`clusterctl node maintenance exit {}`", node->name), node->name});
      continue;
    }
    if (node->status.presence == fleet::Presence::kDisappeared) {
      plan_.warnings.push_back(
          {"left_out", fmt::format("{} does not answer and is left out", node->name),
           fmt::format("`clusterctl node check {0}`, then `clusterctl node update {0}`",
                       node->name),
           node->name});
      continue;
    }
    targets_.push_back(node);
  }
  if (targets_.empty() && problems_.empty()) {
    const std::string what = request_.services.empty() ? "there is no commissioned node to update"
                                                       : "no commissioned node carries " +
                                                             join(request_.services, " or ");
    problems_.add(Code::kNotFound,
                  Problem{"no_nodes", what, "`clusterctl node ls` shows the nodes", ""});
  }
}

void Update::check_targets() {
  for (const Node* node : targets_) {
    if (auto to = next(*node, fleet::Event::kMaintain); !to) {
      problems_.add(to.error(), node->name);
    } else if (!node->status.applied) {
      problems_.add(Code::kConflict, nothing_verified(*node));
    } else if (node->status.presence == fleet::Presence::kDisappeared) {
      problems_.add(Code::kConflict, does_not_answer(*node));
    } else {
      check_members(*node);
      if (request_.version.empty()) check_versions(*node);
      if (!request_.services.empty()) check_narrowed(*node);
    }
  }
}

// What is not wanted any more is removed. A service that counts its members would end like that.
void Update::check_members(const Node& node) {
  const auto after = services_.after(node);
  for (const std::string& name : node.status.applied->services) {
    const catalog::Service* service = catalog_.service(name);
    if (!service || !service->quorum_members || contains(after, name)) continue;
    problems_.add(
        Code::kConflict,
        Problem{"ends_membership",
                fmt::format("the variables of {} take {} away, and an update ends no "
                            "membership",
                            node.name, name),
                fmt::format("set them back, or `clusterctl node decommission {}`", node.name),
                node.name});
  }
}

// An update goes node by node, so it cannot change the version of a service whose own tool upgrades
// many nodes at once.
void Update::check_versions(const Node& node) {
  for (const auto& [name, seen] : node.status.services) {
    const catalog::Service* service = catalog_.service(name);
    if (!service || service->upgrade == "node" || !services_.is_meant(name)) continue;
    const std::string wanted = fleet::var_text(services_.vars(node), service->version_variable);
    const bool newer = is_older(seen.version, wanted);
    if (!newer && !is_older(wanted, seen.version)) continue;
    if (!contains(services_.after(node), name)) continue;
    problems_.add(
        Code::kConflict,
        Problem{
            "version_differs",
            fmt::format("{} on {} is {}, and an update cannot make it {}", name, node.name,
                        seen.version, wanted),
            newer ? fmt::format("`clusterctl service upgrade {} --version {}` first", name, wanted)
                  : fmt::format("set {} to {}", service->version_variable, seen.version),
            node.name});
  }
}

// Some services alone: only where everything else is in order.
void Update::check_narrowed(const Node& node) {
  if (has_condition(node.status, fleet::condition::kDirty)) {
    problems_.add(
        Code::kConflict,
        Problem{"not_in_order",
                fmt::format("{} is not in order: a piece of work on it broke off", node.name),
                fmt::format("`clusterctl node update {}` updates all of it", node.name),
                node.name});
    return;
  }
  const auto wanted = services_.wanted(node), after = services_.after(node);
  for (const std::string& name : after) {
    if (!services_.is_meant(name)) continue;
    for (const std::string& need :
         catalog_.needs_of(*catalog_.service(name), services_.vars(node))) {
      if (!contains(wanted, need) || contains(after, need)) continue;
      problems_.add(
          Code::kConflict,
          Problem{
              "needs_service",
              fmt::format("{} on {} needs {}, which is not there yet", name, node.name, need),
              request_.version.empty()
                  ? fmt::format("--service {},{}", need, name)
                  : fmt::format("`clusterctl node update {} --service {}` first", node.name, need),
              node.name});
    }
  }
  if (services_.concerns(node)) return;
  problems_.add(Code::kConflict, Problem{"not_carried",
                                         fmt::format("{} does not carry {}", node.name,
                                                     join(request_.services, " or ")),
                                         "it carries: " + join(after, ", "), node.name});
}

void Update::sort_targets() {
  if (request_.nodes.empty()) sort_by_name(targets_);
  for (const Node* node : targets_) {
    const bool votes = role_of(catalog_, *node) == Role::kManager || context_.is_member(*node);
    (votes ? managers_ : others_).push_back(node);
  }
  // Those that are out of use anyway go first: repairing them costs nobody anything.
  std::stable_partition(others_.begin(), others_.end(),
                        [&](const Node* n) { return workers_.unavailable.count(n->id) != 0; });
  targets_ = managers_;
  targets_.insert(targets_.end(), others_.begin(), others_.end());
}

// Variables may have changed since the nodes were put into service.
void Update::check_rules() {
  std::vector<fleet::Candidate> candidates;
  for (const Node* node : targets_) {
    const fleet::Applied& applied = *node->status.applied;
    candidates.push_back(candidate_for(context_, *node, applied.host_group, applied.capabilities,
                                       services_.after(*node)));
  }
  fleet::Findings findings = check_placement(
      placement_for(context_, candidates, context_.managers(ids_of(targets_)), nullptr),
      fleet::Rules::kOfValues);
  for (const Problem& p : findings.problems.list()) problems_.add(Code::kRefused, p);
  plan_.warnings.insert(plan_.warnings.end(), findings.warnings.begin(), findings.warnings.end());
}

void Update::check_managers() {
  for (Problem& p : check_disrupting(context_, managers_, plan_.quorum))
    problems_.add(Code::kConflict, std::move(p));
  const NodeList all = context_.managers();
  const bool alone = all.size() == 1 && targets_.size() == 1 && targets_[0] == all[0];
  if (alone || context_.peer({})) return;
  problems_.add(Code::kConflict, fleet::no_manager_to_ask(all, "no manager answers"));
}

// Who orders the nodes: we (node), or the tool of the service: all, or all but the workers.
std::string_view Update::order() const {
  const catalog::Service* service =
      request_.version.empty() ? nullptr : catalog_.service(request_.services[0]);
  return service ? std::string_view(service->upgrade) : "node";
}

// The tool of the service takes this node in an order of its own. Workers that are members of a
// majority wait for their turn as other workers do, but go one by one.
bool Update::is_for_tool(const Node& node) const {
  if (order() == "cluster-then-workers") return role_of(catalog_, node) == Role::kManager;
  return order() == "cluster";
}

void Update::cut_batches() {
  NodeList taken;
  std::copy_if(targets_.begin(), targets_.end(), std::back_inserter(taken),
               [&](const Node* node) { return is_for_tool(*node); });
  by_tool_ = !taken.empty();
  if (by_tool_) batches_.push_back(std::move(taken));
  for (const Node* node : managers_) {
    if (!is_for_tool(*node)) batches_.push_back({node});
  }
  if (order() != "cluster") cut_workers();
}

void Update::cut_workers() {
  if (others_.empty()) return;
  const std::string& wanted = request_.max_unavailable.empty()
                                  ? context_.snapshot().cluster.max_unavailable
                                  : request_.max_unavailable;
  const int may = budget(wanted, static_cast<int>(workers_.all.size())).value_or(1);
  // Away now, and afterwards still: not in this request, or drained because that is wanted.
  std::set<std::string> stay_away = workers_.unavailable;
  for (const Node* node : others_) {
    if (last_availability(*node) != Availability::kDrain) stay_away.erase(node->id);
  }
  const int room = may - static_cast<int>(stay_away.size());
  NodeList batch;
  const auto close = [&] {
    if (!batch.empty()) batches_.push_back(std::move(batch));
    batch.clear();
  };
  for (const Node* node : others_) {
    const bool costs = workers_.unavailable.count(node->id) == 0;
    if (costs && room < 1) {
      NodeList away;
      for (const std::string& id : stay_away) away.push_back(&context_.snapshot().nodes.at(id));
      sort_by_name(away);
      problems_.add(
          Code::kConflict,
          Problem{"budget",
                  fmt::format("no worker may go down: {} of {} {} unavailable already ({}), and "
                              "max_unavailable is {}",
                              away.size(), workers_.all.size(), away.size() == 1 ? "is" : "are",
                              some_names(away), wanted),
                  "bring them back, update only them, or allow more with --max-unavailable", ""});
      return;
    }
    const bool mixed = !batch.empty() && costs != (workers_.unavailable.count(batch[0]->id) == 0);
    const int size = costs ? room : may;
    if (mixed || static_cast<int>(batch.size()) >= size) close();
    batch.push_back(node);
  }
  close();
}

void Update::fill() {
  plan_.kind = request_.kind;
  const std::string what = request_.services.empty() ? "" : join(request_.services, ", ") + " on ";
  plan_.title = targets_.size() == 1 ? fmt::format("update {}{}", what, targets_[0]->name)
                                     : fmt::format("update {}{} nodes", what, targets_.size());
  for (const Node* node : targets_) {
    plan_.targets.push_back(node->id);
    plan_.work.roles[node->id] = role_of(catalog_, *node).value_or(Role::kWorker);
  }
  leave_for_later(batches_, plan_);
  UpdateStages stages(context_, services_, plan_);
  stages.begin(targets_);
  bool seen = true;  // the first batch follows an observation
  for (const NodeList& batch : batches_) {
    const bool votes = std::find(managers_.begin(), managers_.end(), batch[0]) != managers_.end();
    if (by_tool_ && &batch == batches_.data()) {
      stages.add_batch_of_tool(batch);
    } else {
      stages.add_batch(batch, votes && !seen);
    }
    seen = false;
  }
}

}  // namespace

Result<Plan> plan_rolling(const Context& context) {
  return Update(context).make();
}

Result<Plan> plan_update(const Context& context) {
  return reassigns(context.request()) ? plan_reassign(context) : plan_rolling(context);
}

}  // namespace clusterctl::plan
