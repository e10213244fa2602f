#include "inventory/lists/listed_machines.h"

#include <algorithm>
#include <format>

#include "base/host_name.h"
#include "base/names.h"
#include "base/strings.h"
#include "inventory/lists/sheet_options.h"

namespace clusterctl::inventory {
namespace {

constexpr size_t kMostListedMachines = 20000, kMostListProblems = 10;

struct RoleWords {
  std::string host_group, name_prefix;
  std::vector<std::string> words;
  bool registry = false;
};

const RoleWords& role_of_word(const std::string& group) {
  static const std::vector<RoleWords> kRoles{
      {"service-master",
       "manager",
       {"service-master", "manager", "managers", "master", "masters", "controller", "controllers",
        "controller+worker", "single", "control-plane"}},
      {"service-worker", "worker", {"service-worker", "worker", "workers"}},
      {"service-worker", "registry", {"msr", "msr2", "dtr"}, true},
      {"", "node", {}}};
  std::string word = lower(group);
  for (const std::string_view prefix : {"docker", "swarm"}) {
    if (word.starts_with(prefix) && word.find_first_of(" -_") == prefix.size())
      word.erase(0, prefix.size() + 1);
  }
  const auto row = std::ranges::find_if(
      kRoles, [&](const RoleWords& role) { return contains(role.words, word); });
  return row == kRoles.end() ? kRoles.back() : *row;
}

}  // namespace

std::string quoted_value(std::string_view text) {
  constexpr size_t kLongest = 60;
  return "\"" + one_line(truncate_utf8(text, kLongest)) + (text.size() > kLongest ? "…\"" : "\"");
}

std::vector<std::string> machine_keys(const std::string& name, const Json& spec,
                                      const Json& identity) {
  std::vector<std::string> out = get_strings(identity, "macs").value_or(std::vector<std::string>());
  out.push_back(is_ip(name) ? canonical_addr(name) : name.substr(0, name.find('.')));
  out.push_back(canonical_addr(get_string(spec, "addr").value_or("")));
  for (const char* key : {"serial", "uuid"})
    out.push_back(lower(get_string(identity, key).value_or("")));
  std::erase(out, "");
  return out;
}

std::string first_few(const std::vector<std::string>& items, size_t most) {
  if (items.size() <= most) return join(items, ", ");
  return std::format("{} and {} more",
                     join({items.begin(), items.begin() + static_cast<std::ptrdiff_t>(most)}, ", "),
                     items.size() - most);
}

void ListedMachines::problem(const std::string& place, const std::string& message,
                             std::string hint) {
  if (has_given_up()) return;
  problems_.push_back({"bad_machine_list",
                       place.empty() ? message : std::format("{}: {}", place, message),
                       std::move(hint), ""});
}

bool ListedMachines::has_given_up() const {
  return problems_.size() >= kMostListProblems || out_.nodes.size() > kMostListedMachines;
}

std::string ListedMachines::mapped_group(const std::string& group) const {
  if (const auto exact = group_map_.find(group); exact != group_map_.end()) return exact->second;
  for (const std::string& item : split(lower(group), ',')) {
    for (const auto& [theirs, ours] : group_map_) {
      if (lower(theirs) == trim(item)) return ours;
    }
  }
  return "";
}

std::string ListedMachines::own_group(const std::string& group) const {
  if (std::string mapped = mapped_group(group); !mapped.empty()) return mapped;
  for (const std::string& name : {lower(group), role_of_word(group).host_group}) {
    if (contains(host_groups_, name)) return name;
  }
  return "";
}

std::string ListedMachines::host_group_of(const std::string& group) {
  if (std::string own = own_group(group); !own.empty()) return own;
  if (const auto all = group_map_.find("all"); all != group_map_.end()) return all->second;
  constexpr size_t kMostGroups = 100;
  if (!group.empty() && unknown_groups_.size() < kMostGroups && !contains(unknown_groups_, group))
    unknown_groups_.push_back(group);
  return "";
}

void ListedMachines::note_unknown_groups() {
  if (unknown_groups_.empty() || host_groups_.empty()) return;
  std::vector<std::string> shown;
  for (const std::string& group : unknown_groups_) shown.push_back(quoted_value(group));
  const std::string first = trim(unknown_groups_[0].substr(0, unknown_groups_[0].find(',')));
  const std::string ours =
      contains(host_groups_, "service-worker") ? "service-worker" : host_groups_.back();
  note(std::format("the machines of {} get no host group; map each to one of {}, as in {}",
                   first_few(shown), join(host_groups_, ", "),
                   typed_option("-g", first + "=" + ours)));
}

void ListedMachines::skip(const ListedMachine& machine) {
  for (const std::string& key :
       machine_keys(machine.name.empty() ? machine.name_if_new : machine.name, machine.spec,
                    machine.identity))
    out_.skipped_rows.try_emplace(key, machine.place);
}

void ListedMachines::check_once(const ListedMachine& machine, const std::string& what,
                                const std::string& value) {
  if (value.empty()) return;
  const auto [first, fresh] = places_.try_emplace(what + value, machine.place);
  if (!fresh)
    problem(machine.place, std::format("the {} {} is also that of {}", what, value, first->second),
            "each machine needs its own");
}

void ListedMachines::add(ListedMachine machine) {
  const std::string addr = machine.spec.value("addr", "");
  check_once(machine, "name", machine.name.empty() ? machine.name_if_new : machine.name);
  check_once(machine, "address", canonical_addr(addr));
  for (const Json& mac : machine.identity.value("macs", Json::array()))
    check_once(machine, "MAC address", mac.get<std::string>());
  const std::string group = host_group_of(machine.group);
  if (!group.empty()) machine.spec["host_group"] = group;
  Json fresh = Json::object();
  if (role_of_word(machine.group).registry && !machine.spec.contains("capabilities"))
    fresh["spec"]["capabilities"] =
        Json::array({registry_nodes_++ == 0 ? "dtr-controller" : "dtr-replica"});
  if (!machine.name.empty() && addr.empty()) {
    fresh["spec"]["addr"] = machine.name;
    without_address_.push_back(machine.name);
  } else if (machine.name.empty() && !addr.empty()) {
    if (machine.name_if_new.empty() && !is_ip(addr) && is_name(normal_host_name(addr)))
      machine.name_if_new = normal_host_name(addr);
    const RoleWords& role =
        role_of_word(role_of_word(machine.group).words.empty() ? group : machine.group);
    fresh[machine.name_if_new.empty() ? "name_prefix" : "name"] =
        machine.name_if_new.empty() ? role.name_prefix : machine.name_if_new;
  }
  NodeDraft draft{machine.name, std::move(machine.spec)};
  draft.group_by_option =
      !group.empty() && lower(machine.group) != group && role_of_word(machine.group).words.empty();
  draft.listed["keep_vars"] = true;
  if (!machine.guessed.empty()) draft.listed["guessed"] = machine.guessed;
  if (!fresh.empty()) draft.listed["if_new"] = std::move(fresh);
  if (!machine.identity.empty()) draft.listed["identity"] = std::move(machine.identity);
  out_.nodes.push_back(std::move(draft));
}

Result<Inventory> ListedMachines::finish() {
  if (out_.nodes.size() > kMostListedMachines) {
    return fail(Code::kRefused, "too_many_nodes",
                std::format("{} lists more than {} machines", file_, kMostListedMachines),
                "split it into several files");
  }
  if (problems_.size() == 1)
    return fail(Code::kRefused, problems_[0].code,
                std::format("{}: {}", file_, problems_[0].message), problems_[0].hint);
  if (!problems_.empty()) {
    return fail(Error{Code::kRefused, "bad_machine_list",
                      std::format("{} has mistakes; nothing was changed", file_), "",
                      std::move(problems_)});
  }
  if (out_.nodes.empty()) {
    const std::string why =
        out_.left_out.empty()
            ? ""
            : std::format("; {} is left out: {}", out_.left_out[0].file, out_.left_out[0].why);
    return fail(Code::kRefused, "no_machines", std::format("{} lists no machines{}", file_, why));
  }
  note_unknown_groups();
  if (!without_address_.empty())
    note(std::format("no address is given for {}; a new node is reached by its name",
                     first_few(without_address_)));
  // Machines without names keep their order, in which they are numbered.
  std::ranges::stable_sort(out_.nodes, {}, &NodeDraft::name);
  return std::move(out_);
}

}  // namespace clusterctl::inventory
