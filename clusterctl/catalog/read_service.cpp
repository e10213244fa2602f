#include "catalog/read_service.h"

#include <algorithm>
#include <charconv>
#include <format>

#include "base/strings.h"
#include "fleet/input_checks.h"
#include "fleet/words.h"

namespace clusterctl::catalog {
namespace {

// A text, or a list of texts.
Result<std::vector<std::string>> one_or_many(const Json& value, std::string_view key) {
  if (value.is_string()) return std::vector{value.get<std::string>()};
  return get_strings(Json{{std::string(key), value}}, key);
}

Result<int64_t> read_amount(const Json& value) {
  int64_t number = 0;
  if (value.is_string()) {
    const std::string& text = value.get_ref<const std::string&>();
    const char* end = text.data() + text.size();
    const auto [p, ec] = std::from_chars(text.data(), end, number);
    const bool unit = p != end && p + 1 == end && (*p == 'M' || *p == 'G');
    if (ec == std::errc() && unit && number > 0 && number < (1 << 24))
      return *p == 'G' ? number * 1024 : number;
  }
  return bad(std::format("memory {} is not an amount of memory", dump_json(value)),
             "e.g. 256M, 8G or {manager: 8G, worker: 4G}");
}

Result<Memory> read_memory(const Json& value) {
  const bool by_role = value.is_object();
  if (by_role) {
    if (auto known = check_keys(value, {"manager", "worker"}, "`memory`"); !known)
      return fail(known.error());
  }
  Memory out;
  for (const auto& [role, amount] :
       {std::pair{"manager", &out.manager_mb}, std::pair{"worker", &out.worker_mb}}) {
    if (by_role && !value.contains(role)) continue;
    auto megabytes = read_amount(by_role ? value[role] : value);
    if (!megabytes) return fail(megabytes.error());
    *amount = *megabytes;
  }
  return out;
}

Result<Conditions> read_conditions(const Json& value) {
  Conditions out;
  if (value.is_string()) {
    out[value.get<std::string>()] = std::nullopt;
    return out;
  }
  if (!value.is_object() || value.empty())
    return bad("`when` must be a variable or {variable: value}");
  for (const auto& [name, wanted] : value.items()) {
    if (wanted.is_structured())
      return bad(std::format("`when: {{{}: …}}` needs a plain value", name));
    out[name] = wanted.is_null() ? std::nullopt : std::optional(plain_text(wanted));
  }
  return out;
}

Status read_selector(const std::string& kind, const Json& value, Place& out) {
  auto names = one_or_many(value, kind);
  if (!names) return fail(names.error());
  if (names->empty()) return bad(std::format("`on: {{{}: …}}` names nothing", kind));
  if (kind == "role") {
    out.role = names->size() == 1 ? fleet::from_word<fleet::Role>((*names)[0]) : std::nullopt;
    if (!out.role) return bad("`on: {role: …}` must be manager or worker");
  } else if (kind == "host_group") {
    out.host_groups = std::move(*names);
  } else if (kind == "capability") {
    out.capabilities = std::move(*names);
  } else {
    return bad(std::format("`on: {{{}: …}}` is not known", kind), "role, host_group or capability");
  }
  return {};
}

Result<Place> read_place(const Json& value) {
  Place out;
  if (value == "all") {
    out.all = true;
    return out;
  }
  const size_t conditions = value.is_object() ? value.count("when") : 0;
  if (!value.is_object() || value.size() - conditions != 1) {
    return bad("`on` must be all or one of {role: …}, {host_group: […]}, {capability: […]}",
               "or a list of them, of which one must match");
  }
  for (const auto& [key, entry] : value.items()) {
    if (key == "when") {
      auto when = read_conditions(entry);
      if (!when) return fail(when.error());
      out.when = std::move(*when);
    } else if (auto fine = read_selector(key, entry, out); !fine) {
      return fail(fine.error());
    }
  }
  return out;
}

Result<std::vector<Place>> read_places(const Json& value) {
  std::vector<Place> out;
  if (value.is_array() && value.empty()) return bad("`on: []` names nothing");
  for (const Json& one : value.is_array() ? value : Json::array({value})) {
    auto place = read_place(one);
    if (!place) return fail(place.error());
    out.push_back(std::move(*place));
  }
  return out;
}

// 443, {port: 443, role: manager}; for fixed ports `port` may be a list.
Status add_ports(const std::string& variable, const Json& entry, std::vector<Port>& out) {
  std::optional<fleet::Role> role;
  Json ports = entry;
  if (entry.is_object()) {
    role = fleet::from_word<fleet::Role>(get_string(entry, "role").value_or(""));
    if (!role || entry.size() != 2) {
      return bad(
          std::format("port \"{}\" must be a number, or {{port: …, role: manager}}", variable));
    }
    ports = entry.value("port", Json());
  }
  const bool several = variable.empty() && ports.is_array();
  for (const Json& port : several ? ports : Json::array({ports})) {
    if (!port.is_number_integer() || port.get<int64_t>() < 1 || port.get<int64_t>() > 65535) {
      return bad(std::format("port {} of \"{}\" is not a port", dump_json(port), variable),
                 "1 to 65535");
    }
    out.push_back({variable, static_cast<int>(port.get<int64_t>()), role});
  }
  return {};
}

Result<std::vector<Port>> read_ports(const Json& value) {
  if (!value.is_object()) return bad("`ports` must be {variable: port}");
  std::vector<Port> out;
  for (const auto& [variable, entry] : value.items()) {
    const bool several = variable.empty() && entry.is_array();
    for (const Json& one : several ? entry : Json::array({entry})) {
      if (auto fine = add_ports(variable, one, out); !fine) return fail(fine.error());
    }
  }
  return out;
}

Result<std::vector<std::string>> read_forbids(const Json& value) {
  if (!value.is_object() || value.size() != 1 || !value.contains("service"))
    return bad("`forbids` must be {service: name}");
  return one_or_many(value["service"], "service");
}

// {a: {b: text}}
using Table = std::map<std::string, std::map<std::string, std::string>>;
Result<Table> read_table(const Json& value, std::string_view key, std::string_view form) {
  const auto wrong = [&] { return bad(std::format("`{}` must be {}", key, form)); };
  if (!value.is_object()) return wrong();
  Table out;
  for (const auto& [name, row] : value.items()) {
    if (!row.is_object()) return wrong();
    for (const auto& [column, text] : row.items()) {
      if (!text.is_string()) return wrong();
      out[name][column] = text.get<std::string>();
    }
  }
  return out;
}

Result<Table> read_limits(const Json& value) {
  constexpr std::string_view kForm =
      "{service: {from: \"version\", below: \"version\", because: text}}";
  auto table = read_table(value, "limits", kForm);
  if (!table) return table;
  for (const auto& [service, row] : *table) {
    const size_t bounds = row.count("from") + row.count("below");
    if (bounds == 0 || !row.contains("because") || row.size() != bounds + 1)
      return bad(std::format("`limits` must be {}", kForm));
  }
  return table;
}

template <typename T>
Status take(Result<T> result, T& out) {
  if (!result) return fail(result.error());
  out = std::move(*result);
  return {};
}

// Validates a flag that only the playbooks use, without storing it.
Status check_flag(const Json& entry, std::string_view key) {
  bool ignored = false;
  return take(get_bool(entry, key), ignored);
}

Status read_backup_mode(const Json& entry, Service& out) {
  const std::vector<std::string> words{"none", "live", "stops_member", "stops_service"};
  const auto word = get_choice(entry, "backup", words);
  if (!word) return fail(word.error());
  out.backup = static_cast<BackupMode>(std::ranges::find(words, *word) - words.begin());
  return {};
}

Status read_reloads(const Json& entry, Service& out) {
  const Json& value = entry["reloads"];
  if (!value.is_object() || !value.contains("variable") || !value.contains("keys") ||
      !value["keys"].is_object())
    return bad("`reloads` must be {variable: name, keys: {key: default}}");
  if (auto known = check_keys(value, {"variable", "keys", "from", "except"}, "`reloads`"); !known)
    return known;
  for (const auto& [key, fallback] : value["keys"].items()) out.reloads.keys.push_back(key);
  if (auto fine = take(get_string(value, "variable"), out.reloads.variable); !fine) return fine;
  if (auto fine = take(get_string(value, "from", ""), out.reloads.from); !fine) return fine;
  return take(get_strings(value, "except"), out.reloads.except);
}

// A key of an entry and how it is read, if it is there.
struct Field {
  std::string key;
  Status (*read)(const Json& entry, Service& out);
};

const std::vector<Field>& fields() {
  using J = const Json&;
  using S = Service&;
  static const std::vector<Field> kFields{
      {"on", [](J e, S s) { return take(read_places(e["on"]), s.on); }},
      {"when", [](J e, S s) { return take(read_conditions(e["when"]), s.when); }},
      {"needs", [](J e, S s) { return take(one_or_many(e["needs"], "needs"), s.needs); }},
      {"needs_when",
       [](J e, S s) {
         return take(read_table(e["needs_when"], "needs_when", "{variable: {value: service}}"),
                     s.needs_when);
       }},
      {"needs_cluster", [](J e, S) { return check_flag(e, "needs_cluster"); }},
      {"version", [](J e, S s) { return take(get_string(e, "version"), s.version_variable); }},
      {"version_required",
       [](J e, S s) { return take(get_bool(e, "version_required"), s.version_required); }},
      {"upgrade",
       [](J e, S s) {
         return take(get_choice(e, "upgrade", {"node", "cluster", "cluster-then-workers"}),
                     s.upgrade);
       }},
      {"steps", [](J e, S s) { return take(get_choice(e, "steps", {"any", "minor"}), s.steps); }},
      {"least",
       [](J e, S s) {
         return take(read_table(e["least"], "least", "{service: {\"version\": \"version\"}}"),
                     s.least);
       }},
      {"limits", [](J e, S s) { return take(read_limits(e["limits"]), s.limits); }},
      {"needs_tasks", [](J e, S s) { return take(get_bool(e, "needs_tasks"), s.needs_tasks); }},
      {"no_drain", [](J e, S s) { return take(get_bool(e, "no_drain"), s.no_drain); }},
      {"version_whole",
       [](J e, S s) { return take(get_bool(e, "version_whole"), s.version_whole); }},
      {"quorum",
       [](J e, S s) {
         const auto quorum = get_choice(e, "quorum", {"none", "members"});
         s.quorum_members = quorum && *quorum == "members";
         return quorum ? Status() : fail(quorum.error());
       }},
      {"keeps_last", [](J e, S s) { return take(get_string(e, "keeps_last"), s.keeps_last); }},
      {"disrupts",
       [](J e, S s) {
         return take(get_choice(e, "disrupts", {"nothing", "service", "node"}), s.disrupts);
       }},
      {"memory", [](J e, S s) { return take(read_memory(e["memory"]), s.memory); }},
      {"ports", [](J e, S s) { return take(read_ports(e["ports"]), s.ports); }},
      {"forbids", [](J e, S s) { return take(read_forbids(e["forbids"]), s.forbids); }},
      {"formerly", [](J e, S s) { return take(get_strings(e, "formerly"), s.formerly); }},
      {"observed", [](J e, S) { return check_flag(e, "observed"); }},
      {"schedules", [](J e, S s) { return take(get_bool(e, "schedules"), s.schedules); }},
      {"hands_over", [](J e, S s) { return take(get_bool(e, "hands_over"), s.hands_over); }},
      {"labels", [](J e, S s) { return take(get_bool(e, "labels"), s.labels); }},
      {"withdraws", [](J e, S s) { return take(get_bool(e, "withdraws"), s.withdraws); }},
      {"fetches", [](J e, S s) { return take(get_bool(e, "fetches"), s.fetches); }},
      {"address", [](J e, S s) { return take(get_string(e, "address"), s.address); }},
      {"rollback",
       [](J e, S s) {
         return take(get_choice(e, "rollback", {"none", "patch", "any"}), s.rollback);
       }},
      {"host_files", [](J e, S s) { return take(get_strings(e, "host_files"), s.host_files); }},
      {"reads", [](J e, S s) { return take(get_strings(e, "reads"), s.reads); }},
      {"knows", [](J e, S s) { return take(get_strings(e, "knows"), s.knows); }},
      {"follows", [](J e, S s) { return take(get_bool(e, "follows"), s.follows); }},
      {"reloads", read_reloads},
      {"backup", read_backup_mode},
      {"backup_live_from",
       [](J e, S s) { return take(get_string(e, "backup_live_from"), s.backup_live_from); }},
  };
  return kFields;
}

}  // namespace

std::unexpected<Error> bad(std::string message, std::string hint) {
  return fail(Code::kInvalid, "bad_catalog", std::move(message), std::move(hint));
}

Result<std::string> get_choice(const Json& object, std::string_view key,
                               const std::vector<std::string>& choices) {
  auto text = get_string(object, key, choices.front());
  if (text && !contains(choices, *text)) {
    return bad(std::format("{} {} is not known", key, fleet::shown(*text)),
               "one of: " + join(choices, ", "));
  }
  return text;
}

Result<Service> read_service(const std::string& name, const Json& entry) {
  Service out;
  out.name = name;
  if (auto fine = fleet::check_word(name, "service"); !fine) return fail(fine.error());
  if (!entry.is_object()) return bad("it must be a mapping");
  std::vector<std::string> keys;
  for (const Field& field : fields()) keys.push_back(field.key);
  if (auto known = check_keys(entry, keys, "a service"); !known) return fail(known.error());
  if (!entry.contains("on")) return bad("it has no `on`");
  for (const Field& field : fields()) {
    if (!entry.contains(field.key)) continue;
    if (auto fine = field.read(entry, out); !fine) return fail(fine.error());
  }
  // Older catalogs do not say which service holds the managers' address.
  if (out.address.empty() && out.when.contains(kManagersAddress)) out.address = kManagersAddress;
  return out;
}

}  // namespace clusterctl::catalog
