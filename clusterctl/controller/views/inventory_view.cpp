#include "controller/views/inventory_view.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "ansible/render.h"
#include "base/plain_names.h"
#include "base/strings.h"
#include "fleet/words.h"
#include "plan/drift/carriers.h"
#include "plan/plan.h"

namespace clusterctl::controller {
namespace {

bool is_in_maintenance(const fleet::Node& node) {
  return node.status.lifecycle == fleet::Lifecycle::kMaintenance;
}

// A playbook that is run by hand sets this availability, so it must neither end a drain nor begin
// one. The spec keeps the availability to which a node in maintenance will return.
fleet::Availability listed_availability(const fleet::Node& node) {
  const bool held = is_in_maintenance(node) || node.status.maintenance;
  return held ? plan::last_availability(node) : node.spec.availability;
}

// Work that goes to the active nodes must spare one in maintenance, even if it was not drained.
fleet::Availability grouped_availability(const fleet::Node& node) {
  return is_in_maintenance(node) ? fleet::Availability::kDrain : listed_availability(node);
}

// Ansible allows only letters, digits and underscores in the name of a group.
std::string ansible_group_name(std::string text) {
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0; }, '_');
  return text;
}

std::set<std::string> inventory_groups_of(const fleet::Node& node) {
  std::set<std::string> out{node.status.applied->host_group,
                            "state_" + lower(fleet::word(node.status.lifecycle)),
                            "availability_" + lower(fleet::word(grouped_availability(node))),
                            "presence_" + lower(fleet::word(node.status.presence))};
  for (const auto& [key, value] : node.spec.labels)
    out.insert(ansible_group_name("label_" + key + (value.empty() ? "" : "_" + value)));
  return out;
}

// Ansible warns about a pattern with an unknown group, such as all:!state_maintenance.
Json empty_state_groups() {
  Json out = Json::object();
  const auto add = [&out](const std::string& prefix, const std::vector<std::string>& words) {
    for (const std::string& word : words) out[prefix + lower(word)]["hosts"] = Json::array();
  };
  add("state_", {"Provisioning", "Allocated", "Maintenance", "Cancelled"});
  add("availability_", fleet::all_words<fleet::Availability>());
  add("presence_", fleet::all_words<fleet::Presence>());
  return out;
}

// Returns what every reader may know of a node, without the controller's connection files.
Json listed_facts(const catalog::Catalog& catalog, const fleet::Node& node) {
  const fleet::Applied& applied = *node.status.applied;
  Json vars{{"ansible_host", node.spec.addr}};
  if (node.spec.ssh.port != 22) vars["ansible_port"] = node.spec.ssh.port;
  if (!node.spec.ssh.user.empty()) vars["ansible_user"] = node.spec.ssh.user;
  if (!node.spec.ssh.jump.empty()) vars["clusterctl_ssh_jump"] = node.spec.ssh.jump;
  vars["clusterctl_node_id"] = node.id;
  vars["clusterctl_role"] =
      fleet::word(plan::role_of(catalog, node).value_or(fleet::Role::kWorker));
  vars["clusterctl_capabilities"] = ansible::unsafe_value(
      Json(catalog.capabilities_for(applied.host_group, applied.capabilities)));
  vars["clusterctl_services"] = applied.services;
  vars["clusterctl_state"] = fleet::word(node.status.lifecycle);
  vars["clusterctl_availability"] = fleet::word(listed_availability(node));
  vars["clusterctl_labels"] = Json::object();
  for (const auto& [key, value] : node.spec.labels) {
    // A template has a brace, unless a line that begins with #jinja2 chooses other marks.
    const bool plain = value.find_first_of("{#") == std::string::npos;
    vars["clusterctl_labels"][key] = plain ? Json(value) : ansible::unsafe_value(value);
  }
  vars["clusterctl_recorded"] = Json::object();
  for (const auto& [service, status] : node.status.services) {
    if (!status.member_id.empty()) vars["clusterctl_recorded"][service] = status.member_id;
  }
  return vars;
}

}  // namespace

Json inventory_without_variables(const State& state, const catalog::Catalog& catalog) {
  Json out = empty_state_groups(), hostvars = Json::object();
  for (const auto& [id, node] : state.fleet->nodes) {
    if (!node.status.applied) continue;
    hostvars[node.name] = listed_facts(catalog, node);
    for (const std::string& group : inventory_groups_of(node))
      out[group]["hosts"].push_back(node.name);
  }
  for (const std::string& group : catalog.host_group_names()) {
    // A group would hide a node of the same name from Ansible's patterns.
    const std::string plain = plain_name(NameOf::kHostGroup, group);
    if (out.contains(group) && !out.contains(plain) && !hostvars.contains(plain))
      out[plain] = Json(out[group]);
  }
  out["_meta"]["hostvars"] = std::move(hostvars);
  return out;
}

Json inventory_view(const State& state, const catalog::Catalog& catalog,
                    const std::string& pki_dir) {
  Json out = inventory_without_variables(state, catalog);
  std::vector<std::string> managers, all;
  std::set<std::string> carried;
  for (const auto& [id, node] : state.fleet->nodes) {
    if (!node.status.applied) continue;
    const Json given = ansible::unsafe_value(
        plan::effective_vars(*state.fleet, catalog, node, node.status.applied->host_group));
    Json& host = out["_meta"]["hostvars"][node.name];
    for (const auto& [name, value] : given.items()) host.emplace(name, value);
    all.push_back(node.name);
    carried.insert(node.status.applied->services.begin(), node.status.applied->services.end());
    if (plan::role_of(catalog, node) == fleet::Role::kManager) managers.push_back(node.name);
  }
  std::sort(all.begin(), all.end());
  std::sort(managers.begin(), managers.end());
  Json vars{{"clusterctl_cluster_name", state.fleet->cluster.name},
            {"clusterctl_managers", managers}};
  const std::string vip = get_string(state.fleet->globals, "service_vip").value_or("");
  const fleet::Node* only = managers.size() == 1 ? state.fleet->by_name(managers.front()) : nullptr;
  vars["clusterctl_pki_dir"] = pki_dir;
  vars["clusterctl_members"] = ansible::member_lines(state.fleet->nodes);
  vars["clusterctl_endpoint"] = !vip.empty() ? vip : only ? only->spec.addr : "";
  if (Json known = plan::known_nodes(*state.fleet, catalog, carried); !known.empty())
    vars["clusterctl_carriers"] = std::move(known);
  out["clusterctl_targets"] = {{"hosts", all}};
  out["all"] = {{"vars", vars}};
  return out;
}

}  // namespace clusterctl::controller
