// Reads the catalog. Every problem names the file and the entry.
#include <algorithm>
#include <format>
#include <set>

#include "base/digest.h"
#include "base/strings.h"
#include "base/yaml.h"
#include "catalog/catalog.h"
#include "catalog/read_service.h"
#include "fleet/input_checks.h"

namespace clusterctl::catalog {
namespace {

const std::vector<std::string> kTopKeys{"host_groups", "capabilities", "choices",      "defaults",
                                        "leaders",     "services",     "engine_faults"};
const std::vector<std::string> kGroupKeys{"manager", "capabilities", "vars"};

// The default for older catalogs that have no `capabilities`. The playbooks' filter plugin has the
// same.
const Json& default_capabilities() {
  static const Json kFirst{{"ucp-controller", {{"registry", "forbidden"}}},
                           {"dtr-controller", {{"registry", "controller"}}},
                           {"dtr-replica", {{"registry", "replica"}}}};
  return kFirst;
}

Result<HostGroup> read_group(const std::string& name, const Json& o) {
  HostGroup g;
  g.name = name;
  if (auto fine = fleet::check_word(name, "host group"); !fine) return fail(fine.error());
  if (!o.is_object()) return bad("it must be a mapping");
  if (auto known = check_keys(o, kGroupKeys, "a host group"); !known) return fail(known.error());
  auto manager = get_bool(o, "manager");
  if (!manager) return fail(manager.error());
  g.manager = *manager;
  auto capabilities = get_strings(o, "capabilities");
  if (!capabilities) return fail(capabilities.error());
  g.capabilities = std::move(*capabilities);
  for (const std::string& c : g.capabilities) {
    if (auto fine = fleet::check_word(c, "capability"); !fine) return fail(fine.error());
  }
  std::sort(g.capabilities.begin(), g.capabilities.end());
  auto vars = get_object(o, "vars");
  if (!vars) return fail(vars.error());
  if (auto fine = fleet::check_vars(*vars, "vars", fleet::kMaxNodeVarsBytes); !fine)
    return fail(fine.error());
  g.vars = std::move(*vars);
  return g;
}

Status read_capability(const std::string& name, const Json& entry,
                       fleet::RegistryCapabilities& registry) {
  if (auto fine = fleet::check_word(name, "capability"); !fine) return fine;
  if (!entry.is_object()) return bad("it must be a mapping");
  if (auto known = check_keys(entry, {"registry"}, "a capability"); !known) return known;
  const auto part = get_choice(entry, "registry", {"none", "controller", "replica", "forbidden"});
  if (!part) return fail(part.error());
  if (*part == "forbidden") registry.forbidden.push_back(name);
  if (*part != "controller" && *part != "replica") return {};
  std::string& known = *part == "controller" ? registry.controller : registry.replica;
  if (!known.empty()) return bad(std::format("{} is already the registry's {}", known, *part));
  known = name;
  return {};
}

// Orders services by dependency and then by name, for documents whose order is unknown.
std::vector<std::string> derive_order(const std::map<std::string, Service>& services) {
  std::vector<std::string> out;
  std::set<std::string> done;
  for (bool progress = true; progress;) {
    progress = false;
    for (const auto& [name, s] : services) {
      if (done.count(name)) continue;
      const bool ready = std::all_of(s.needs.begin(), s.needs.end(), [&](const std::string& n) {
        return done.count(n) || !services.count(n);
      });
      if (!ready) continue;
      out.push_back(name);
      done.insert(name);
      progress = true;
      break;
    }
  }
  for (const auto& [name, s] : services) {
    if (!done.count(name)) out.push_back(name);  // a cycle; check_references names it
  }
  return out;
}

std::unexpected<Error> in(std::string_view what, std::string_view where, const Error& error) {
  return fail(Code::kInvalid, "bad_catalog", std::format("{}: {}: {}", what, where, error.message),
              error.hint);
}

// Checks that each dependency is a service listed earlier. A group that `on` names may be missing,
// because catalogs are trimmed by removing groups.
Status check_references(const std::map<std::string, Service>& services,
                        const std::vector<std::string>& order) {
  std::set<std::string> before;
  for (const std::string& name : order) {
    const Service& s = services.at(name);
    for (const std::string& need : s.needs) {
      if (before.count(need)) continue;
      return bad(services.count(need)
                     ? std::format("service {} needs {}, which is not listed before it", name, need)
                     : std::format("service {} needs {}, which is not a service", name,
                                   fleet::shown(need)));
    }
    for (const auto& [variable, cases] : s.needs_when) {
      for (const auto& [value, need] : cases) {
        if (!before.count(need))
          return bad(std::format("service {} may need {}, which is not listed before it", name,
                                 fleet::shown(need)));
      }
    }
    for (const auto& [key, table] :
         {std::pair{"least", &s.least}, std::pair{"limits", &s.limits}}) {
      for (const auto& [other, versions] : *table) {
        if (!services.count(other))
          return bad(std::format("service {}: `{}` names {}, which is not a service", name, key,
                                 fleet::shown(other)));
      }
    }
    before.insert(name);
  }
  return {};
}

}  // namespace

class Reader {
 public:
  explicit Reader(std::string_view what) : what_(what) {}

  Result<Catalog> read(const Json& document, std::vector<std::string> order) {
    if (!document.is_object()) return bad(std::format("{} must be a mapping", what_));
    if (auto known = check_keys(document, kTopKeys, what_); !known) return fail(known.error());
    for (const char* key : {"host_groups", "services"}) {
      if (!document.contains(key) || !document[key].is_object() || document[key].empty()) {
        return bad(std::format("{} has no {}", what_, key));
      }
    }
    Catalog out;
    for (const auto& [name, value] : document["host_groups"].items()) {
      auto group = read_group(name, value);
      if (!group) return in(what_, "host group " + fleet::shown(name), group.error());
      out.capabilities_.insert(group->capabilities.begin(), group->capabilities.end());
      out.groups_[name] = std::move(*group);
      out.group_names_.push_back(name);
    }
    if (auto fine = read_capabilities(document, out); !fine) return fail(fine.error());
    if (auto fine = read_choices(document, out); !fine) return fail(fine.error());
    std::map<std::string, Service> services;
    for (const auto& [name, value] : document["services"].items()) {
      auto service = read_service(name, value);
      if (!service) return in(what_, "service " + fleet::shown(name), service.error());
      services[name] = std::move(*service);
    }
    auto defaults = get_object(document, "defaults");
    if (!defaults) return in(what_, "defaults", defaults.error());
    if (auto fine = fleet::check_vars(*defaults, "defaults", fleet::kMaxNodeVarsBytes); !fine)
      return in(what_, "defaults", fine.error());
    out.defaults_ = std::move(*defaults);
    if (order.size() != services.size() ||
        !std::all_of(order.begin(), order.end(),
                     [&](const std::string& n) { return services.count(n); })) {
      order = derive_order(services);
    }
    if (auto fine = check_references(services, order); !fine)
      return in(what_, "services", fine.error());
    for (const std::string& name : order) out.services_.push_back(services[name]);
    if (auto fine = read_leaders(document, out); !fine) return fail(fine.error());
    auto faults = get_object(document, "engine_faults").and_then(read_engine_faults);
    if (!faults) return in(what_, "engine_faults", faults.error());
    out.engine_faults_ = std::move(*faults);
    Json applied = document;
    applied.erase("engine_faults");  // They change nothing on a node.
    out.version_ = sha256_hex(dump_json(applied) + "\n" + join(order, ",")).substr(0, 16);
    return out;
  }

 private:
  Status read_capabilities(const Json& document, Catalog& out) const {
    auto given = get_object(document, "capabilities");
    if (!given) return in(what_, "capabilities", given.error());
    const Json& known = document.contains("capabilities") ? *given : default_capabilities();
    for (const auto& [name, entry] : known.items()) {
      if (auto fine = read_capability(name, entry, out.registry_); !fine)
        return in(what_, "capability " + fleet::shown(name), fine.error());
      out.capabilities_.insert(name);
    }
    return {};
  }

  // Without the key, schedulers come first, and then the other services that have members.
  Status read_leaders(const Json& document, Catalog& out) const {
    auto names = get_strings(document, "leaders");
    if (!names) return in(what_, "leaders", names.error());
    for (const std::string& name : *names) {
      if (!out.service(name))
        return in(what_, "leaders",
                  bad(std::format("{} is no service", fleet::shown(name))).error());
    }
    out.leaders_ = std::move(*names);
    if (document.contains("leaders")) return {};
    out.leaders_ = out.quorum_services();
    std::ranges::stable_partition(out.leaders_,
                                  [&](const auto& name) { return out.service(name)->schedules; });
    return {};
  }

  Status read_choices(const Json& document, Catalog& out) const {
    auto choices = get_object(document, "choices");
    if (!choices) return in(what_, "choices", choices.error());
    for (const auto& [variable, entry] : choices->items()) {
      auto words = get_strings(*choices, variable);
      if (!words) return in(what_, "choices", words.error());
      if (words->empty())
        return in(what_, "choices", bad(std::format("{} has no values", variable)).error());
      out.choices_[variable] = std::move(*words);
    }
    return {};
  }

  std::string what_;
};

Result<Catalog> Catalog::parse(const Json& document, std::string_view what,
                               std::vector<std::string> order) {
  return Reader(what).read(document, std::move(order));
}

Result<Catalog> Catalog::parse_text(std::string_view yaml, std::string_view what) {
  auto document = parse_yaml(yaml, what);
  if (!document) return fail(document.error());
  auto catalog = parse(*document, what, yaml_key_order(yaml, {"services"}));
  if (catalog) catalog->group_names_ = yaml_key_order(yaml, {"host_groups"});
  return catalog;
}

Result<Catalog> Catalog::read(const fs::path& file) {
  auto text = read_file(file, 1 << 20);
  if (!text) return fail(text.error());
  return parse_text(*text, file.string());
}

}  // namespace clusterctl::catalog
