#include "controller/vars/stored_names.h"

#include <algorithm>
#include <vector>

#include "base/plain_names.h"
#include "base/strings.h"

namespace clusterctl::controller {

std::string StoredNames::host_group(const std::string& name) const {
  return host_group_among(name, catalog_.host_group_names());
}

bool StoredNames::is_own_capability(const std::string& name) const {
  for (const catalog::Service& service : catalog_.services()) {
    for (const catalog::Place& place : service.on) {
      if (contains(place.capabilities, name)) return true;
    }
  }
  return catalog_.capabilities().contains(name) ||
         std::any_of(fleet_.nodes.begin(), fleet_.nodes.end(), [&](const auto& entry) {
           return contains(entry.second.spec.capabilities, name);
         });
}

std::string StoredNames::capability(const std::string& name) const {
  const std::string stored = stored_name(NameOf::kCapability, name);
  const bool replaces =
      stored != name && catalog_.capabilities().contains(stored) && !is_own_capability(name);
  return replaces ? stored : name;
}

bool StoredNames::is_own_variable(const std::string& name) const {
  return types_.contains(name) || fleet_.globals.contains(name) ||
         std::any_of(fleet_.nodes.begin(), fleet_.nodes.end(),
                     [&](const auto& entry) { return entry.second.spec.vars.contains(name); });
}

Json StoredNames::variables(Json vars) const {
  if (!vars.is_object()) return vars;
  std::vector<std::string> plain;
  for (const auto& variable : vars.items()) {
    if (stored_name(NameOf::kVariable, variable.key()) != variable.key())
      plain.push_back(variable.key());
  }
  for (const std::string& name : plain) {
    const std::string stored = stored_name(NameOf::kVariable, name);
    // If both names have a value, the plain one gets the warning of an unknown variable.
    if (is_own_variable(name) || !vars.value(stored, Json()).is_null()) continue;
    Json value = std::move(vars[name]);
    vars.erase(name);
    vars[stored] = std::move(value);
  }
  return vars;
}

void StoredNames::replace_in(Json& object) const {
  if (!object.is_object()) return;
  if (const auto group = object.find("host_group"); group != object.end() && group->is_string())
    *group = host_group(group->get<std::string>());
  if (const auto names = object.find("capabilities"); names != object.end() && names->is_array()) {
    for (Json& name : *names) {
      if (name.is_string()) name = capability(name.get<std::string>());
    }
  }
  if (const auto vars = object.find("vars"); vars != object.end())
    *vars = variables(std::move(*vars));
}

Json StoredNames::request(Json body) const {
  replace_in(body);
  for (const char* key : {"spec", "requested"}) {
    if (body.contains(key)) replace_in(body[key]);
  }
  return body;
}

}  // namespace clusterctl::controller
