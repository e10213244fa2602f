#include "plan/backup/restore_hosted.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "fleet/identity/recognize.h"
#include "plan/backup/restore_rules.h"
#include "plan/kinds.h"
#include "plan/maintenance/site_steps.h"

namespace clusterctl::plan {
namespace {

// Released backups name a member's id only in their list of members.
std::string saved_member_id(const fleet::Backup& backup, const std::string& service) {
  for (const Json& member : backup.members) {
    if (get_string(member, "name").value_or("") != backup.services.at(service).node) continue;
    return get_string(get_object(member, "ids").value_or(Json::object()), service).value_or("");
  }
  return "";
}

// The stages are [cleanup → check → site] on fresh machines, and then repair → site → verify on all
// nodes of the registry.
class RegistryRestorePlanner {
 public:
  explicit RegistryRestorePlanner(const Context& context)
      : context_(context), request_(context.request()) {}

  Result<Plan> make() {
    backup_ = problems_.take(fleet::find_usable_backup(context_.snapshot(), request_.from_backup));
    find_nodes();
    if (backup_) check_backup_is_ours(context_, *backup_, problems_);
    if (problems_.empty() && !fresh_.empty()) plan_commission_of_fresh();
    if (!problems_.empty()) return problems_.refuse("nothing is restored");
    plan_.kind = request_.kind;
    for (const Node* node : serving_) {
      plan_.targets.push_back(node->id);
      plan_.work.parts[node->id] = kind_name::kUpdate;
      plan_.work.roles[node->id] = fleet::Role::kWorker;
    }
    add_stages();
    return std::move(plan_);
  }

 private:
  static bool answers(const Node& node) {
    return serves(node) && node.status.presence != fleet::Presence::kDisappeared &&
           !fleet::identity_block(node, false);
  }

  void find_nodes() {
    for (const Node* node : context_.named(problems_)) {
      if (!node->status.applied) {
        fresh_.push_back(node);
      } else if (!answers(*node)) {
        problems_.add(Code::kConflict, does_not_answer(*node));
      }
    }
    serving_ = carriers_among(context_, context_.commissioned(ids_of(fresh_)), is_repaired);
    std::erase_if(serving_, [](const Node* node) { return !answers(*node); });
    if (context_.peer({})) return;
    problems_.add(
        Code::kConflict,
        Problem{"no_reachable_manager", "the registry can only be restored while a manager works",
                "restore the managers first, with the same command and their names", ""});
  }

  void plan_commission_of_fresh() {
    Request joining = request_;
    joining.kind = kind_name::kCommission;
    joining.nodes = names_of(fresh_);
    joining.from_backup.clear();
    joining.powered_off = false;
    auto half = make_plan(context_.snapshot(), context_.catalog(), joining);
    if (!half) return add_refusal(half.error(), problems_);
    plan_ = std::move(*half);
    std::erase_if(plan_.stages, runs_site_steps);  // They must not hold up a restore.
    plan_.work.undo_cleanup.reset();               // A failure must not delete the restored data.
    for (const Node* node : fresh_) plan_.work.parts[node->id] = kind_name::kCommission;
  }

  // Returns the services of the nodes that stand before the registry in the catalog, or the others.
  std::vector<std::string> services(const NodeList& nodes, bool before) const {
    auto all = carried_services(context_, nodes, [](const catalog::Service&) { return true; });
    const auto registry = std::ranges::find_if(all, [&](const std::string& name) {
      return is_repaired(*context_.catalog().service(name));
    });
    return {before ? all.begin() : registry, before ? registry : all.end()};
  }

  void add_stages() {
    std::erase_if(plan_.stages, verifies);
    for (Stage& stage : plan_.stages) {
      if (!installs(stage)) continue;
      stage.batch = 1;
      stage.vars.only_services = services(fresh_, true);
    }
    NodeList all = fresh_;
    all.insert(all.end(), serving_.begin(), serving_.end());
    const Node& peer = *context_.peer({});
    RunVars vars =
        context_.run_vars(context_.managers(), &peer,
                          effective_vars(context_.snapshot(), context_.catalog(), peer,
                                         peer.status.applied->host_group, request_.vars));
    if (request_.force) vars.own["clusterctl_restore_forced"] = true;
    const auto add = [&](const char* name, std::vector<std::string> only) {
      vars.only_services = std::move(only);
      plan_.stages.push_back(context_.stage(name, all, vars));
      plan_.stages.back().batch = 1;
    };
    const auto repaired = carried_services(context_, all, is_repaired);
    add("repair", repaired);
    add(stage_name::kSite, services(all, false));
    add(stage_name::kVerify, {});
    plan_.title = std::format("restore {} on {}", join(repaired, ", "), some_names(all));
    plan_.notes.push_back(std::format("The managers stay as they are. The job has {}.",
                                      fleet::describe_backup(*backup_)));
    for (const std::string& name : repaired) note_repair(name, plan_);
  }

  const Context& context_;
  const Request& request_;
  fleet::Problems problems_;
  const fleet::Backup* backup_ = nullptr;
  NodeList fresh_, serving_;
  Plan plan_;
};

}  // namespace

bool is_reinstalled(const catalog::Service& service) {
  return service.needs_tasks && !service.members_by_capability();
}

bool is_repaired(const catalog::Service& service) {
  return service.needs_tasks && service.members_by_capability();
}

std::vector<std::string> carried_services(const Context& context, const NodeList& nodes,
                                          ServiceTest wanted) {
  std::set<std::string> carried;
  for (const Node* node : nodes) {
    for (std::string& name : context.services_of(*node)) carried.insert(std::move(name));
  }
  std::vector<std::string> out;
  for (const catalog::Service& service : context.catalog().services()) {
    if (carried.contains(service.name) && wanted(service)) out.push_back(service.name);
  }
  return out;
}

NodeList carriers_among(const Context& context, NodeList nodes, ServiceTest wanted) {
  std::erase_if(
      nodes, [&](const Node* node) { return carried_services(context, {node}, wanted).empty(); });
  return nodes;
}

Json saved_variables(const fleet::Backup& backup) {
  Json saved = Json::object();
  for (const auto& [name, service] : backup.services) {
    Json& entry = saved[name] = service.facts;
    entry["version"] = service.version;
    entry["node"] = service.node;
    if (!entry.contains("member_id")) entry["member_id"] = saved_member_id(backup, name);
  }
  return {{"clusterctl_saved", std::move(saved)}};
}

void note_reinstall(const std::string& service, Plan& plan) {
  plan.warnings.push_back(
      {"reinstalled",
       std::format("{} is removed from all nodes first, which stops the pods of Kubernetes and its "
                   "layer 7 routing",
                   service),
       "afterwards switch that routing on again, and give Kubernetes its volumes and node labels",
       ""});
}

void note_repair(const std::string& service, Plan& plan) {
  plan.notes.push_back(std::format(
      "{} keeps its data if a replica works or still has its volumes. Only otherwise does it "
      "return to the backup, which holds no images.",
      service));
}

bool restores_only_registry(const Context& context) {
  fleet::Problems ignored;
  const NodeList named = context.named(ignored);
  return !context.request().from_backup.empty() && context.request().host_group.empty() &&
         !named.empty() && carriers_among(context, named, is_repaired).size() == named.size();
}

Result<Plan> plan_registry_restore(const Context& context) {
  return RegistryRestorePlanner(context).make();
}

}  // namespace clusterctl::plan
