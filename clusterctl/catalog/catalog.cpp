#include "catalog/catalog.h"

#include <algorithm>

#include "base/strings.h"

namespace clusterctl::catalog {
namespace {

// Checks whether a condition treats the value as unset; 0 counts as set. The playbooks' filter
// plugin has the same rule.
bool is_empty(const Json* value) {
  if (!value || value->is_null()) return true;
  if (value->is_boolean()) return !value->get<bool>();
  return (value->is_string() || value->is_structured()) &&
         (value->is_string() ? value->get_ref<const std::string&>().empty() : value->empty());
}

const Json* look(const Json& vars, const std::string& name) {
  if (!vars.is_object()) return nullptr;
  const auto it = vars.find(name);
  return it == vars.end() ? nullptr : &*it;
}

bool holds(const std::string& variable, const std::optional<std::string>& wanted, const Json& vars,
           const Json& defaults) {
  const Json* value = look(vars, variable);
  if (!wanted) {
    if (!value || value->is_null()) value = look(defaults, variable);
    return !is_empty(value);
  }
  if (is_empty(value)) value = look(defaults, variable);
  return !is_empty(value) && plain_text(*value) == *wanted;
}

bool any_of(const std::vector<std::string>& wanted, const std::vector<std::string>& have) {
  return std::any_of(wanted.begin(), wanted.end(),
                     [&](const std::string& w) { return std::ranges::contains(have, w); });
}

}  // namespace

bool Service::members_by_capability() const {
  return std::all_of(on.begin(), on.end(), [](const Place& p) { return !p.capabilities.empty(); });
}

const Service* Catalog::service(std::string_view name) const {
  for (const Service& s : services_) {
    if (s.name == name) return &s;
  }
  return nullptr;
}

const HostGroup* Catalog::host_group(std::string_view name) const {
  const auto it = groups_.find(std::string(name));
  return it == groups_.end() ? nullptr : &it->second;
}

std::vector<std::string> Catalog::capabilities_for(std::string_view group,
                                                   const std::vector<std::string>& given) const {
  const HostGroup* g = host_group(group);
  return given.empty() && g ? g->capabilities : given;
}

fleet::Role Catalog::role(std::string_view group,
                          const std::vector<std::string>& capabilities) const {
  const HostGroup* g = host_group(group);
  return g && g->manager && !registry_.carried(capabilities) ? fleet::Role::kManager
                                                             : fleet::Role::kWorker;
}

bool Catalog::all_hold(const Conditions& conditions, const Json& vars) const {
  return std::all_of(conditions.begin(), conditions.end(), [&](const auto& condition) {
    return holds(condition.first, condition.second, vars, defaults_);
  });
}

bool Catalog::places(const Service& service, std::string_view group,
                     const std::vector<std::string>& capabilities, const Json& vars,
                     std::optional<fleet::Role> given) const {
  const fleet::Role mine = given ? *given : role(group, capabilities);
  const auto is_here = [&](const Place& p) {
    const bool fits = p.all || (p.role && *p.role == mine) ||
                      any_of(p.host_groups, {std::string(group)}) ||
                      any_of(p.capabilities, capabilities);
    return fits && all_hold(p.when, vars);
  };
  return all_hold(service.when, vars) && std::ranges::any_of(service.on, is_here);
}

std::vector<std::string> Catalog::services_for(std::string_view group,
                                               const std::vector<std::string>& capabilities,
                                               const Json& vars,
                                               std::optional<fleet::Role> given) const {
  const fleet::Role mine = given.value_or(role(group, capabilities));
  std::vector<std::string> out;
  for (const Service& s : services_) {
    if (places(s, group, capabilities, vars, mine)) out.push_back(s.name);
  }
  return out;
}

std::string Catalog::address_service() const {
  const auto it = std::ranges::find(services_, kManagersAddress, &Service::address);
  return it == services_.end() ? "" : it->name;
}

std::vector<std::string> Catalog::quorum_services() const {
  std::vector<std::string> out;
  for (const Service& s : services_) {
    if (s.quorum_members) out.push_back(s.name);
  }
  return out;
}

std::vector<const Service*> Catalog::registry_services() const {
  const auto is_of_registry = [this](const Place& p) {
    return !p.capabilities.empty() &&
           std::all_of(p.capabilities.begin(), p.capabilities.end(),
                       [this](const std::string& c) { return registry_.carried({c}); });
  };
  std::vector<const Service*> out;
  for (const Service& s : services_) {
    if (std::all_of(s.on.begin(), s.on.end(), is_of_registry)) out.push_back(&s);
  }
  return out;
}

const Service* Catalog::registry_for(const Json& vars) const {
  const auto all = registry_services();
  const auto chosen =
      std::ranges::find_if(all, [&](const Service* s) { return all_hold(s->when, vars); });
  if (chosen != all.end()) return *chosen;
  return all.empty() ? nullptr : all[0];
}

std::vector<std::string> Catalog::needs_of(const Service& s, const Json& vars) const {
  std::vector<std::string> out = s.needs;
  for (const auto& [variable, cases] : s.needs_when) {
    for (const auto& [value, need] : cases) {
      if (holds(variable, value, vars, defaults_)) out.push_back(need);
    }
  }
  return out;
}

std::vector<std::string> Catalog::unmet(const Service& s, const Json& vars) const {
  std::vector<std::string> out;
  for (const auto& [variable, wanted] : s.when) {
    if (!holds(variable, wanted, vars, defaults_)) out.push_back(variable);
  }
  return out;
}

}  // namespace clusterctl::catalog
