// Stores the variables of an adoption so that each node gets the values with which it was found.
#include "fleet/vars.h"

#include <algorithm>
#include <format>
#include <tuple>

#include "base/strings.h"
#include "fleet/input_checks.h"
#include "fleet/operation.h"
#include "plan/adopt/adoption.h"
#include "plan/drift/drift.h"
#include "plan/plan.h"

namespace clusterctl::plan {
namespace {

bool has_found_value(const Json& vars, const std::string& name, const Json& value) {
  const auto it = vars.find(name);
  return it != vars.end() && *it == value;
}

class FoundVariables {
 public:
  FoundVariables(const catalog::Catalog& catalog, const AdoptionRules& rules, Adoption& adoption)
      : catalog_(catalog),
        rules_(rules),
        adoption_(adoption),
        globals_(adoption.after.globals),
        nodes_(adoption.newcomers()) {}

  // Globals change only in a first adoption, because no other node can be disturbed then.
  void place(bool first) {
    if (nodes_.empty()) return;
    if (first) take_cluster_variables();
    for (const MemberOutcome* node : nodes_) wanted_.push_back(wanted_by(*node));
    if (first) {
      share_common();
      leave_out_missing_address();
    }
    for (size_t i = 0; i < nodes_.size(); ++i)
      store(adoption_.after.nodes.edit(nodes_[i]->node), wanted_[i]);
  }

 private:
  const catalog::Service* owner(const std::string& name) const {
    return catalog_.service(owner_of(catalog_, name));
  }

  bool is_of_engine(const std::string& name) const {
    return owner(name) && owner(name)->disrupts == "node";
  }

  // A worker speaks for the cluster only about an optional service, such as the registry.
  Json cluster_variables_of(const MemberOutcome& node) const {
    Json out = Json::object();
    for (const auto& [name, value] : node.machine->report->cluster_vars.items()) {
      if (node.member->role == fleet::Role::kManager || (owner(name) && !owner(name)->when.empty()))
        out[name] = value;
    }
    return out;
  }

  // Where managers disagree, the one that runs the most services decides.
  void take_cluster_variables() {
    std::vector<const MemberOutcome*> speakers = nodes_;
    std::ranges::stable_sort(speakers, {}, [](const MemberOutcome* node) {
      const MachineReport& report = *node->machine->report;
      return std::tuple(node->member->role, -std::ssize(report.found), report.etcd.empty());
    });
    for (auto it = speakers.rbegin(); it != speakers.rend(); ++it)
      of_cluster_.update(cluster_variables_of(**it));
    for (const auto& [name, value] : of_cluster_.items()) {
      if (globals_.contains(name) || !has_found_value(catalog_.defaults(), name, value))
        globals_[name] = value;
    }
  }

  Json claims_of(const MemberOutcome& node) {
    Json out = Json::object();
    const Json claimed = reported_object(node.machine->report->note, "vars");
    for (const auto& [name, value] : claimed.items()) {
      Json one = Json::object();
      one[name] = value;
      if (auto ok = rules_.check_vars(one); !ok) {
        adoption_.warnings.push_back({"claim_refused",
                                      "a claim of its note is not used: " + ok.error().message, "",
                                      adoption_.after.nodes.at(node.node).name});
      } else if (!of_cluster_.contains(name)) {
        out[name] = value;
      }
    }
    return out;
  }

  // A found value wins over a claim. A node keeps its own value of a cluster's variable if it runs
  // that service.
  Json wanted_by(const MemberOutcome& node) {
    const MachineReport& report = *node.machine->report;
    Json out = rules_.trust_notes ? claims_of(node) : Json::object();
    const Json shared = cluster_variables_of(node);
    for (const auto& [name, value] : shared.items()) {
      const bool decided = of_cluster_.contains(name) || globals_.contains(name);
      if (!decided || contains(report.found, owner_of(catalog_, name))) out[name] = value;
    }
    out.update(report.vars);
    return out;
  }

  // Other found variables, such as an interface or an address, would not suit a new machine.
  void share_common() {
    const MachineReport& report = *nodes_[0]->machine->report;
    for (const auto& entry : wanted_[0].items()) {
      const std::string& name = entry.key();
      const bool is_claim = !report.vars.contains(name) && !report.cluster_vars.contains(name);
      const bool suits_all = is_of_engine(name) || (is_claim && nodes_.size() > 1);
      if (!suits_all || globals_.contains(name)) continue;
      Json common = common_value(name);
      if (common != Json::object()) globals_[name] = std::move(common);
    }
  }

  // Returns the value that all nodes have, or an empty map. Of the engine's maps, a new machine is
  // to get the entries that all have, even if some nodes have more.
  Json common_value(const std::string& name) const {
    Json out = wanted_[0].at(name);
    for (const Json& vars : wanted_) {
      if (has_found_value(vars, name, out)) continue;
      if (!is_of_engine(name) || !out.is_object() || !vars.contains(name)) return Json::object();
      for (auto it = out.begin(); it != out.end();)
        it = has_found_value(vars.at(name), it.key(), *it) ? std::next(it) : out.erase(it);
    }
    return out;
  }

  // An address that was set beforehand would make the next update install its service.
  void leave_out_missing_address() {
    const auto has_address = [](const MemberOutcome* node) {
      return !node->machine->report->vip.empty();
    };
    const auto is_external = [](const Json& vars) {
      return fleet::var_text(vars, "vip_provider") == "external";
    };
    if (std::ranges::any_of(nodes_, has_address) || is_external(globals_) ||
        is_external(wanted_[0]))
      return;
    globals_.erase("service_vip");
    for (Json& vars : wanted_) vars.erase("service_vip");
    const auto managers = std::ranges::count_if(adoption_.members, [](const MemberOutcome& one) {
      return one.member->role == fleet::Role::kManager;
    });
    // Such nodes are not marked as adopted, so the rules would demand an address of them.
    if (managers > 1 && nodes_[0]->machine->report->made_by_clusterctl)
      globals_["vip_provider"] = "none";
  }

  void store(fleet::Node& node, const Json& wanted) {
    fleet::NodeSpec spec = node.spec;
    const Json inherited = effective_vars(adoption_.after, catalog_, {}, spec.host_group);
    for (const auto& [name, value] : wanted.items()) {
      const catalog::Service* service = owner(name);
      const bool is_version = service && service->version_variable == name;
      spec.vars.erase(name);
      if (is_version) spec.versions.erase(service->name);
      if (value == inherited.value(name, Json::object())) continue;
      if (is_version && fleet::check_version(service->name, value)) {
        spec.versions[service->name] = value.get<std::string>();
      } else {
        spec.vars[name] = value;
      }
    }
    fleet::set_spec(node, std::move(spec));
    const Json all = operator_vars(adoption_.after, catalog_, node, node.spec.host_group);
    for (const auto& [name, value] : all.items()) {
      if (!is_of_engine(name) || wanted.contains(name)) continue;
      adoption_.warnings.push_back(
          {"not_as_found",
           std::format("it gets the variable {}, with which it was not found, so an update may "
                       "change its engine",
                       name),
           "unset the variable before an update, unless you want that", node.name});
    }
  }

  const catalog::Catalog& catalog_;
  const AdoptionRules& rules_;
  Adoption& adoption_;
  Json& globals_;
  const std::vector<const MemberOutcome*> nodes_;
  Json of_cluster_ = Json::object();
  std::vector<Json> wanted_;  // in the order of nodes_
};

}  // namespace

void place_found_variables(const catalog::Catalog& catalog, const AdoptionRules& rules, bool first,
                           Adoption& adoption) {
  FoundVariables(catalog, rules, adoption).place(first);
}

}  // namespace clusterctl::plan
