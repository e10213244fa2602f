// A restore gives up all managers, and starts new ones from a backup:
// check → engine → [redirect] → restore → site → verify → [reconnect → site → verify].
// The stages in brackets are those of the surviving workers.
#include <fmt/format.h>

#include <algorithm>

#include "base/strings.h"
#include "fleet/backups.h"
#include "fleet/conditions.h"
#include "plan/context.h"
#include "plan/kinds.h"
#include "plan/restore_rules.h"
#include "plan/tested_engines.h"

namespace clusterctl::plan {
namespace {

class RestorePlanner {
 public:
  explicit RestorePlanner(const Context& context)
      : context_(context), request_(context.request()), catalog_(context.catalog()) {}

  Result<Plan> make() {
    parties_ = find_restore_parties(context_, problems_);
    if (problems_.empty()) check_restore(context_, parties_, problems_);
    if (problems_.empty() && !parties_.fresh.empty()) plan_joining();
    if (!problems_.empty()) return problems_.refuse("nothing is restored");
    add_nodes();
    add_stages();
    explain_restore(context_, parties_, left_out_, plan_);
    if (parties_.restores()) warn_of_untested_restore(context_, *parties_.backup, plan_);
    return std::move(plan_);
  }

 private:
  // Returns the fleet without the lost managers, and without the memberships that end with them.
  fleet::Snapshot fleet_without_lost() const {
    if (!parties_.restores()) return context_.snapshot();
    Plan gone;
    gone.kind = kind_name::kDecommission;
    for (const Node* node : context_.commissioned(ids_of(parties_.fresh))) {
      if (context_.is_member(*node) || contains_node(parties_.lost, node))
        gone.targets.push_back(node->id);
    }
    return fleet_after(context_.snapshot(), catalog_, gone);
  }

  static bool contains_node(const NodeList& nodes, const Node* node) {
    return std::ranges::find(nodes, node) != nodes.end();
  }

  // A machine keeps its own group only if all named ones are meant to be managers.
  std::string manager_group() const {
    const auto manages = [&](const std::string& name) {
      const catalog::HostGroup* group = catalog_.host_group(name);
      return group && group->manager;
    };
    const auto is_meant = [&](const Node* node) { return manages(node->spec.host_group); };
    if (!request_.host_group.empty() || std::ranges::all_of(parties_.fresh, is_meant))
      return request_.host_group;
    for (const Node* node : parties_.lost) {
      if (node->status.applied) return node->status.applied->host_group;
    }
    const auto names = catalog_.host_group_names();
    const auto first = std::ranges::find_if(names, manages);
    return first == names.end() ? "" : *first;
  }

  void plan_joining() {
    Request joining = request_;
    joining.kind = kind_name::kCommission;
    joining.nodes = names_of(parties_.fresh);
    joining.host_group = manager_group();
    joining.from_backup.clear();
    joining.powered_off = false;
    auto half = make_plan(fleet_without_lost(), catalog_, joining);
    if (!half) {
      if (half.error().problems.empty()) problems_.add(half.error());
      for (const Problem& p : half.error().problems) problems_.add(half.error().code, p);
      return;
    }
    in_ = std::move(*half);
    for (const Node* node : parties_.fresh) {
      if (in_.work.roles.at(node->id) == fleet::Role::kManager) continue;
      problems_.add(Code::kConflict,
                    Problem{"not_a_manager", fmt::format("{} would become a worker", node->name),
                            "name only the new managers, and give --host-group a group of managers",
                            node->name});
    }
  }

  void add_nodes() {
    plan_.kind = request_.kind;
    plan_.targets = in_.targets;
    plan_.work.changes = in_.work.changes;
    plan_.work.roles = in_.work.roles;
    plan_.quorum = in_.quorum;
    plan_.warnings = in_.warnings;
    std::erase_if(plan_.warnings, [](const Problem& p) { return p.code == "renamed"; });
    for (const std::string& id : in_.targets) plan_.work.parts[id] = kind_name::kCommission;
    const auto add = [&](const NodeList& nodes, const char* part, fleet::Role role) {
      for (const Node* node : nodes) {
        plan_.targets.push_back(node->id);
        plan_.work.parts[node->id] = part;
        plan_.work.roles[node->id] = role;
      }
    };
    add(parties_.lost, kind_name::kDecommission, fleet::Role::kManager);
    add(parties_.workers, kind_name::kUpdate, fleet::Role::kWorker);
  }

  // A service that lives in the scheduler's tasks has to be restored by its own tool.
  void leave_out_hosted(Stage& stage) {
    for (const std::string& id : stage.nodes) {
      std::erase_if(stage.services[id], [&](const std::string& name) {
        const catalog::Service* service = catalog_.service(name);
        if (service && service->needs_tasks) left_out_.insert(name);
        return left_out_.contains(name);
      });
    }
  }

  // A second try builds on what the first has restored, unless a machine holds an older cluster.
  bool needs_cleanup() const {
    return !parties_.restores() || std::ranges::any_of(parties_.fresh, [](const Node* node) {
      return has_condition(node->status, fleet::condition::kNotCleaned);
    });
  }

  void add(Stage stage, int batch) {
    stage.batch = batch;
    stage.vars.lost = lost_members(context_, parties_.lost);
    plan_.stages.push_back(std::move(stage));
  }

  void add_stages() {
    std::optional<Stage> site;
    for (Stage stage : in_.stages) {
      if (cleans(stage) && !needs_cleanup()) continue;
      if (!cleans(stage)) leave_out_hosted(stage);
      if (cleans(stage)) stage.vars.own = saved_facts();  // It may end an old membership.
      if (installs(stage)) site = stage;
      if (installs(stage) && parties_.restores()) add_restore(stage);
      add(std::move(stage), site ? 2 : 0);
    }
    if (parties_.workers.empty()) return;
    const Stage managers = site ? *site : stage_of_serving_managers();
    add(on_workers("reconnect", managers), 2);
    for (const char* name : {stage_name::kSite, stage_name::kVerify}) {
      Stage stage = on_workers(name, managers);
      stage.vars.only_services = services_that_follow_managers(stage);
      add(std::move(stage), 2);
    }
  }

  Stage stage_of_serving_managers() const {
    const Node& first = *parties_.serving[0];
    const Json vars = effective_vars(context_.snapshot(), catalog_, first,
                                     first.status.applied->host_group, request_.vars);
    return context_.stage(stage_name::kSite, parties_.serving,
                          context_.run_vars(parties_.serving, context_.peer({}), vars));
  }

  static Stage renamed(Stage stage, const std::string& name) {
    stage.name = name;
    stage.playbook = stage_type(name).playbook;
    stage.one_by_one = false;
    stage.vars.initiator.clear();
    return stage;
  }

  void add_restore(const Stage& site) {
    Stage engine = renamed(site, "engine");
    engine.vars.only_services = services_below_scheduler();
    add(std::move(engine), 1);
    if (!parties_.workers.empty()) add(on_workers("redirect", site), 1);
    Stage restore = renamed(site, "load-backup");
    restore.peers.assign(site.nodes.begin() + 1, site.nodes.end());
    restore.nodes.resize(1);
    for (const Node* node : parties_.lost) restore.about.push_back(node->id);
    restore.vars.own = saved_facts();
    if (request_.force) restore.vars.own["clusterctl_restore_forced"] = true;
    add(std::move(restore), 1);
  }

  Json saved_facts() const {
    Json saved = Json::object();
    for (const auto& [name, service] : parties_.backup->services) {
      saved[name] = service.facts;
      saved[name]["version"] = service.version;
      saved[name]["node"] = service.node;
    }
    return {{"clusterctl_saved", std::move(saved)}};
  }

  // The targets of `managers` become the peers of the workers.
  Stage on_workers(const std::string& name, const Stage& managers) const {
    Stage out = renamed(managers, name);
    out.peers.insert(out.peers.end(), managers.nodes.begin(), managers.nodes.end());
    if (out.vars.peer.empty()) out.vars.peer = context_.snapshot().nodes.at(out.peers[0]).name;
    out.vars.own = saved_facts();
    out.nodes.clear();
    for (const Node* node : parties_.workers) {
      out.nodes.push_back(node->id);
      out.services[node->id] = context_.services_of(*node);
    }
    return out;
  }

  std::vector<std::string> services_below_scheduler() const {
    std::vector<std::string> out;
    const auto& all = catalog_.services();
    for (auto service = all.rbegin(); service != all.rend(); ++service) {
      if (service->schedules || contains(out, service->name))
        out.insert(out.end(), service->needs.begin(), service->needs.end());
    }
    return out;
  }

  // The engine is left alone, because a converge could restart it.
  std::vector<std::string> services_that_follow_managers(const Stage& stage) const {
    std::set<std::string> carried;
    for (const std::string& id : stage.nodes)
      carried.insert(stage.services.at(id).begin(), stage.services.at(id).end());
    std::vector<std::string> out;
    for (const catalog::Service& service : catalog_.services()) {
      if (carried.contains(service.name) && service.disrupts != "node" && !service.needs_tasks)
        out.push_back(service.name);
    }
    return out;
  }

  const Context& context_;
  const Request& request_;
  const catalog::Catalog& catalog_;
  fleet::Problems problems_;
  RestoreParties parties_;
  std::set<std::string> left_out_;  // services that the new managers do not get in this job
  Plan in_;                         // the commission of the fresh machines
  Plan plan_;
};

}  // namespace

Result<Plan> plan_restore(const Context& context) {
  return RestorePlanner(context).make();
}

}  // namespace clusterctl::plan
