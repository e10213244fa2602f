// Plans update and the batches of service-upgrade, which converge nodes that stay in the cluster.
// Managers go one at a time, each after an observation, and those that are down first
// (plan/rules/repair.h). Workers follow in batches within the budget and one failure domain.
// stages.h lists the stages, and job/rolling/rolling.h has the checks between batches.
//
// If the request names services, only those are checked, converged and verified, except that an
// unhealthy node is verified in full. Nodes that a service's own tool upgrades (`upgrade` in the
// catalog) form a single batch.
#include <algorithm>
#include <format>
#include <iterator>

#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/lifecycle.h"
#include "fleet/placement/host.h"
#include "fleet/words.h"
#include "plan/drift/installed_version.h"
#include "plan/drift/updated_services.h"
#include "plan/kind_row.h"
#include "plan/maintenance/domain_groups.h"
#include "plan/maintenance/work_order.h"
#include "plan/request_rules.h"
#include "plan/rules/long_jobs.h"
#include "plan/rules/majority.h"
#include "plan/rules/offered_services.h"
#include "plan/rules/repair.h"
#include "plan/rules/variable_rules.h"
#include "plan/update/compared.h"
#include "plan/update/stages.h"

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
      set_aside_installed();
      sort_targets();
      check_rules();
      check_managers();
      cut_batches();
    }
    if (!problems_.empty())
      return problems_.refuse(std::format("nothing is {}", kind_of(request_.kind).done));
    fill();
    return std::move(plan_);
  }

  // The job checks quorum and budget before each batch, so nothing is refused here.
  Plan remake(NodeList targets) {
    accepted_ = true;
    targets_ = std::move(targets);
    sort_targets();
    cut_batches();
    fill();
    return std::move(plan_);
  }

 private:
  void check_services();
  void find_targets();
  void add_rest_of_cluster();
  void check_targets();
  void check_narrowed(const Node& node);
  void set_aside_installed();
  void sort_targets();
  void check_rules();
  void check_managers();
  void cut_batches();
  void cut_workers();
  std::string_view order() const;
  bool is_for_tool(const Node& node) const;
  void fill();

  const Context& context_;
  const Request& request_;
  const catalog::Catalog& catalog_;
  const UpdatedServices services_;
  const WorkerState workers_;
  fleet::Problems problems_;
  NodeList targets_;            // in the order of work
  NodeList managers_, others_;  // the targets; all quorum members count as managers
  NodeList installed_;          // further targets of an upgrade, which have its version already
  std::optional<DomainGroups> domains_;  // of others_
  std::vector<NodeList> batches_;
  bool by_tool_ = false;   // the service's own tool upgrades the first batch
  bool accepted_ = false;  // the job is already running
  Plan plan_;
};

bool can_be_updated(const Node& node) {
  return next(node, fleet::Event::kMaintain) && node.status.applied;
}

void Update::check_services() {
  std::vector<std::string> known;
  for (const catalog::Service& s : catalog_.services()) {
    if (is_offered_service(context_, s)) known.push_back(s.name);
  }
  for (const std::string& name : request_.services) {
    if (catalog_.service(name)) continue;
    const std::string near = nearest(name, known);
    problems_.add(Code::kInvalid,
                  Problem{"unknown_service", std::format("there is no service {}", name),
                          near.empty() ? "the services are: " + join(known, ", ")
                                       : std::format("did you mean {}? The services are: {}", near,
                                                     join(known, ", ")),
                          ""});
  }
}

void Update::find_targets() {
  if (!request_.nodes.empty()) {
    targets_ = context_.named(problems_);
    add_rest_of_cluster();
    return leave_out_dead(request_, targets_, plan_.warnings);
  }
  for (const Node* node : context_.selected(problems_)) {
    const bool in_group =
        request_.host_group.empty() ||
        (node->status.applied && node->status.applied->host_group == request_.host_group);
    if (!can_be_updated(*node) || !in_group) continue;
    if (!services_.concerns(*node)) continue;
    if (node->status.maintenance && order() != "cluster") {
      plan_.warnings.push_back(
          {kLeftOut, std::format("{} is in maintenance and left out", node->name),
           request_.version.empty() || order() != "node"
               ? std::format("`clusterctl node maintenance exit {}`", node->name)
               : std::format("`clusterctl service upgrade {} {} --version {}` upgrades it there",
                             request_.services[0], node->name, request_.version),
           node->name});
      continue;
    }
    targets_.push_back(node);
  }
  add_rest_of_cluster();
  leave_out_dead(request_, targets_, plan_.warnings);
  if (targets_.empty() && problems_.empty()) {
    const std::string what = request_.services.empty() ? "there is no commissioned node to update"
                                                       : "no commissioned node has the service " +
                                                             join(request_.services, " or ");
    problems_.add(Code::kNotFound,
                  Problem{"no_nodes", what, "`clusterctl node ls` shows the nodes", ""});
  }
}

// A tool that upgrades the whole cluster leaves no node out.
void Update::add_rest_of_cluster() {
  if (order() != "cluster" || targets_.empty()) return;
  NodeList rest = context_.commissioned(ids_of(targets_));
  std::erase_if(
      rest, [&](const Node* node) { return !can_be_updated(*node) || !services_.concerns(*node); });
  if (rest.empty()) return;
  targets_.insert(targets_.end(), rest.begin(), rest.end());
  plan_.warnings.push_back(
      {"upgraded_together",
       std::format("{} can only be upgraded on all of its nodes together, so the job includes {}",
                   request_.services[0], some_names(rest)),
       "", ""});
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
      for (Problem& p : check_members_stay(context_, services_, *node))
        problems_.add(Code::kConflict, std::move(p));
      if (request_.version.empty()) {
        for (Problem& p : check_versions_stay(context_, services_, *node))
          problems_.add(Code::kConflict, std::move(p));
      }
      if (!request_.services.empty()) check_narrowed(*node);
    }
  }
}

// An update of only some services requires the rest of the node to be intact.
void Update::check_narrowed(const Node& node) {
  if (has_condition(node.status, fleet::condition::kDirty)) {
    problems_.add(
        Code::kConflict,
        Problem{
            "not_in_order",
            std::format("{} needs a full update: an earlier job on it did not finish", node.name),
            std::format("`clusterctl node update {}` updates all of its services", node.name),
            node.name});
    return;
  }
  const auto desired = services_.desired(node), after = services_.after(node);
  for (const std::string& name : after) {
    if (!services_.covers(name)) continue;
    for (const std::string& need :
         catalog_.needs_of(*catalog_.service(name), services_.vars(node))) {
      if (!contains(desired, need) || contains(after, need)) continue;
      problems_.add(
          Code::kConflict,
          Problem{
              "needs_service",
              std::format("{} on {} needs {}, which is not there yet", name, node.name, need),
              request_.version.empty()
                  ? std::format("update both with --service {},{}", need, name)
                  : std::format("`clusterctl node update {} --service {}` first", node.name, need),
              node.name});
    }
  }
  if (services_.concerns(node)) return;
  problems_.add(Code::kConflict, Problem{"not_carried",
                                         std::format("{} has no service {}", node.name,
                                                     join(request_.services, " or ")),
                                         "its services are: " + join(after, ", "), node.name});
}

// A service's own tool decides for itself which nodes it changes, unless none needs it.
void Update::set_aside_installed() {
  const auto has_it = [&](const Node* node) { return has_wanted_version(request_, *node); };
  if (order() != "node" && !std::ranges::all_of(targets_, has_it)) return;
  std::ranges::copy_if(targets_, std::back_inserter(installed_), has_it);
  std::erase_if(targets_, has_it);
}

void Update::sort_targets() {
  if (request_.nodes.empty()) sort_by_name(targets_);
  for (const Node* node : targets_) {
    const bool votes = role_of(catalog_, *node) == Role::kManager || context_.is_member(*node);
    (votes ? managers_ : others_).push_back(node);
  }
  if (order() == "node") sort_for_work(context_, managers_);
  sort_for_work(context_, others_);
  // The controller's own machine goes last among its like. Managers stay ahead of the workers.
  for (NodeList* like : {&managers_, &others_}) {
    std::ranges::stable_partition(*like, [&](const Node* node) {
      return !fleet::runs_this_controller(context_.snapshot().own_host, *node);
    });
  }
  put_repairs_first(context_, managers_);
  // Workers that are already unavailable go first, since they use none of the budget.
  domains_.emplace(context_.snapshot(), others_, workers_.unavailable);
  domains_->gather(others_);
  targets_ = managers_;
  targets_.insert(targets_.end(), others_.begin(), others_.end());
}

// Variables may have changed since the nodes were put into service.
void Update::check_rules() {
  const fleet::Findings findings = check_variables(context_, services_, targets_);
  for (const Problem& p : findings.problems.list()) problems_.add(Code::kRefused, p);
  plan_.warnings.insert(plan_.warnings.end(), findings.warnings.begin(), findings.warnings.end());
}

void Update::check_managers() {
  for (Problem& p : check_updating(context_, managers_, plan_.quorum))
    problems_.add(Code::kConflict, std::move(p));
  for (Problem& p : warn_of_short_repair(context_, managers_))
    plan_.warnings.push_back(std::move(p));
  if (targets_.empty() || needs_repair(context_, *targets_[0])) return;
  const NodeList all = context_.managers();
  const bool alone = all.size() == 1 && targets_.size() == 1 && targets_[0] == all[0];
  if (alone || context_.peer({})) return;
  if (request_.drain == "never" && waits_for_majority(context_)) return;  // The plan warns of it.
  problems_.add(Code::kConflict, no_usable_manager(context_, all, "no manager answers"));
}

// Returns the catalog's upgrade order. With "node" the plan orders all nodes. The service's tool
// orders all nodes with "cluster", and the managers with "cluster-then-workers".
std::string_view Update::order() const {
  const catalog::Service* service =
      request_.version.empty() ? nullptr : catalog_.service(request_.services[0]);
  return service ? std::string_view(service->upgrade) : "node";
}

// Returns true if the service's own tool upgrades this node. With "cluster-then-workers", workers
// that are quorum members follow later like other workers, but one at a time.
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
  const NodeList together = starting_together(context_, managers_);
  if (!together.empty()) batches_.push_back(together);
  for (const Node* node : managers_) {
    if (!is_for_tool(*node) && std::ranges::count(together, node) == 0) batches_.push_back({node});
  }
  if (order() != "cluster") cut_workers();
}

void Update::cut_workers() {
  if (others_.empty()) return;
  const std::string& desired = request_.max_unavailable.empty()
                                   ? context_.snapshot().cluster.max_unavailable
                                   : request_.max_unavailable;
  const int may = budget(desired, static_cast<int>(workers_.all.size())).value_or(1);
  // These workers remain unavailable: they are outside the request or deliberately drained.
  std::set<std::string> stay_away = workers_.unavailable;
  for (const Node* node : others_) {
    if (last_availability(*node) != Availability::kDrain) stay_away.erase(node->id);
  }
  for (const std::string& id : spared_by_budget(context_.snapshot(), request_, workers_))
    stay_away.erase(id);
  const int room = std::max(may - static_cast<int>(stay_away.size()), accepted_ ? 1 : 0);
  NodeList batch;
  const auto close = [&] {
    if (!batch.empty()) batches_.push_back(std::move(batch));
    batch.clear();
  };
  for (const Node* node : others_) {
    const bool costs = workers_.unavailable.count(node->id) == 0;
    if (costs && room < 1) {
      const Budget used{desired, static_cast<int>(workers_.all.size()), may, stay_away, {}};
      problems_.add(Code::kConflict, budget_used_up(used, context_.snapshot()));
      return;
    }
    const bool mixed = !batch.empty() && domains_->separates(*batch[0], *node);
    const int size = costs ? room : may;
    if (mixed || static_cast<int>(batch.size()) >= size) close();
    batch.push_back(node);
  }
  close();
  domains_->explain(room, plan_);
}

void Update::fill() {
  plan_.kind = request_.kind;
  const std::string what = request_.services.empty() ? "" : join(request_.services, ", ") + " on ";
  plan_.title = targets_.size() == 1 ? std::format("update {}{}", what, targets_[0]->name)
                                     : std::format("update {}{} nodes", what, targets_.size());
  for (const NodeList* part : {&targets_, &installed_}) {
    for (const Node* node : *part) {
      plan_.targets.push_back(node->id);
      plan_.work.roles[node->id] = role_of(catalog_, *node).value_or(Role::kWorker);
    }
  }
  if (!by_tool_) cut_at_canary(request_, batches_, plan_);
  leave_for_later(batches_, plan_);
  UpdateStages stages(context_, services_, plan_);
  if (!installed_.empty()) stages.confirm_version(installed_);
  if (!targets_.empty()) stages.begin(targets_);
  bool seen = true;  // the first batch follows an observation
  for (const NodeList& batch : batches_) {
    const bool votes = std::ranges::contains(managers_, batch[0]);
    if (by_tool_ && &batch == batches_.data()) {
      stages.add_batch_of_tool(batch);
    } else {
      stages.add_batch(batch, votes && !seen);
    }
    seen = false;
  }
}

Result<Plan> plan_update(const Context& context) {
  return reassigns(context.request()) ? plan_reassign(context) : plan_rolling(context);
}

Status check_new_capabilities(const Request& request) {
  if (request.capabilities.empty() || !request.nodes.empty()) return {};
  return not_for_kind(request, "capabilities", "name the nodes that get them");
}

}  // namespace

extern constexpr Kind kUpdateKind{
    .name = kind_name::kUpdate,
    .make = plan_update,
    .check = check_new_capabilities,
    .takes = kChoice | kUsual | kRolling | kTimed |
             Fields{&Request::capabilities, &Request::services, &Request::always, &Request::unasked,
                    &Request::skip_dead},
    .events = kMaintained,
    .recheck = recheck_update,
    .in_maintenance = true,
    .repairs = true,
    .group_selects = true,
    .asks_budget = BudgetCheck::kAlways,
    .done = "updated",
    .holds_batches = true,
    .weight = Weight::kUpkeep};

Result<Plan> plan_rolling(const Context& context) {
  return Update(context).make();
}

Plan plan_remaining(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                    const Request& request, std::vector<const fleet::Node*> nodes) {
  const Context context(snapshot, catalog, request);
  Plan plan = Update(context).remake(std::move(nodes));
  note_basis(context, plan);
  return plan;
}

}  // namespace clusterctl::plan
