#include "inventory/values.h"

#include <algorithm>
#include <format>
#include <set>
#include <tuple>

#include "base/host_name.h"
#include "base/names.h"
#include "base/strings.h"

namespace clusterctl::inventory {
namespace {

constexpr size_t kMaxInheritedBytes = 64 << 20;

// The inventory's groups as a graph, with the parents and the depth of each.
class GroupGraph {
 public:
  GroupGraph(const Sources& sources, Findings& findings) : sources_(sources) {
    std::map<std::string, size_t> waiting;  // the number of parents whose depth is not yet known
    for (const auto& [name, group] : sources.groups) {
      if (name == "all") continue;
      for (const std::string& child : group.children) {
        if (parents_[child].insert(name).second) ++waiting[child];
      }
    }
    std::vector<std::string> ready;
    for (const auto& [name, group] : sources.groups) {
      if (name != "all" && !waiting.contains(name)) ready.push_back(name);
    }
    for (size_t i = 0; i < ready.size(); ++i) {
      const std::string name = ready[i];
      const std::vector<std::string>& children = sources.groups.at(name).children;
      for (const std::string& child : std::set(children.begin(), children.end())) {
        depth_[child] = std::max(depth_[child], depth_[name] + 1);
        if (--waiting[child] == 0 && child != "all") ready.push_back(child);
      }
    }
    std::erase_if(waiting, [](const auto& entry) { return entry.second == 0; });
    if (!waiting.empty()) refuse_cycle(waiting, findings);
  }

  // Returns these groups and those above them except `all`, from the weakest to the strongest.
  std::vector<std::string> with_parents(const std::set<std::string>& direct) const {
    std::set<std::string> found = direct;
    std::vector<std::string> out(direct.begin(), direct.end());
    for (size_t i = 0; i < out.size(); ++i) {
      const auto it = parents_.find(out[i]);
      if (it == parents_.end()) continue;
      for (const std::string& parent : it->second) {
        if (found.insert(parent).second) out.push_back(parent);
      }
    }
    std::ranges::sort(out, {}, [this](const std::string& name) {
      const auto it = depth_.find(name);
      return std::tuple(it == depth_.end() ? 0 : it->second, sources_.groups.at(name).priority,
                        name);
    });
    return out;
  }

 private:
  // Each waiting group has a waiting parent, so climbing from any of them ends in the cycle.
  void refuse_cycle(const std::map<std::string, size_t>& waiting, Findings& findings) const {
    std::string name = waiting.begin()->first;
    for (std::set<std::string> seen; seen.insert(name).second;) {
      name = *std::ranges::find_if(parents_.at(name),
                                   [&](const std::string& up) { return waiting.contains(up); });
    }
    findings.refuse(Fault{.code = "cycle",
                          .message = std::format("the group {} contains itself", shown_name(name)),
                          .variable = name});
  }

  const Sources& sources_;
  std::map<std::string, int> depth_;
  std::map<std::string, std::set<std::string>> parents_;
};

std::map<std::string, std::set<std::string>> direct_groups(const Sources& sources) {
  std::map<std::string, std::set<std::string>> out;
  for (const auto& [name, group] : sources.groups) {
    if (name == "all" || name == "ungrouped") continue;
    for (const std::string& host : group.hosts) out[host].insert(name);
  }
  for (const auto& [name, host] : sources.hosts) {
    if (!out.contains(name)) out[name] = {"ungrouped"};
  }
  return out;
}

// Unlike ==, this tells 1 from 1.0.
bool is_identical(const Json& a, const Json& b) {
  return a == b && dump_json(a) == dump_json(b);
}

// Returns the variables of these groups that differ from the globals.
Json inherited_vars(const Sources& sources, const std::vector<std::string>& groups,
                    const Json& globals) {
  Json out = Json::object();
  for (const std::string& name : groups) overlay(out, sources.groups.at(name).vars);
  // group_vars/all overrides all group variables of the inventory file.
  for (const Json& of_all : sources.groups.at("all").file_vars) {
    for (const auto& [key, value] : of_all.items()) out.erase(key);
  }
  for (size_t root = 0; root < 2; ++root) {
    for (const std::string& name : groups) overlay(out, sources.groups.at(name).file_vars[root]);
  }
  for (const auto& [key, value] : globals.items()) {
    if (const auto it = out.find(key); it != out.end() && is_identical(*it, value)) out.erase(it);
  }
  return out;
}

// Applies the values that Ansible computed. One that equals the global is not kept on the host.
void apply_effective_vars(const Json& effective, const Json& globals, Json& own) {
  for (const auto& [key, value] : effective.items()) {
    const auto global = globals.find(key);
    const bool is_global = global != globals.end() && is_identical(*global, value);
    const auto mine = own.find(key);
    if (mine == own.end() && global == globals.end()) continue;  // Ansible's own (ansible_local)
    if (mine == own.end() ? is_global : is_identical(*mine, value)) continue;
    if (is_global) {
      own.erase(key);
    } else {
      own[key] = value;
    }
  }
}

struct Inheritance {
  std::vector<std::string> groups;
  Json vars;
  size_t bytes = 0;
};

}  // namespace

const Json* Values::find(const HostValues* host, const std::string& name) const {
  if (host) {
    if (const auto it = host->own.find(name); it != host->own.end()) return &*it;
  }
  const auto it = globals.find(name);
  return it == globals.end() ? nullptr : &*it;
}

Values values_of(const Sources& sources, Findings& findings) {
  Values out;
  overlay(out.globals, sources.groups.at("all").vars);
  for (const Json& vars : sources.groups.at("all").file_vars) overlay(out.globals, vars);
  const GroupGraph graph(sources, findings);
  auto direct = direct_groups(sources);
  std::map<std::set<std::string>, Inheritance> known;
  size_t bytes = 0;
  for (const auto& [name, host] : sources.hosts) {
    if (is_loopback(normal_host_name(name.substr(name.find('@') + 1))) || name == "::1") {
      findings.note(one_line(name) + " is left out: it stands for this machine, not for a node");
      continue;
    }
    const auto [it, fresh] = known.try_emplace(direct[name]);
    Inheritance& inherited = it->second;
    if (fresh) {
      inherited.groups = graph.with_parents(it->first);
      inherited.vars = inherited_vars(sources, inherited.groups, out.globals);
      inherited.bytes = dump_json(inherited.vars).size();
    }
    bytes += inherited.bytes;
    if (bytes > kMaxInheritedBytes) {
      findings.refuse(Fault{"too_large", "the hosts inherit more than 64 MiB from their groups",
                            "move large variables to the group all, whose values are stored once"});
      return out;
    }
    Json& own = out.hosts.emplace_back(HostValues{name, inherited.groups, inherited.vars}).own;
    overlay(own, host.vars);
    overlay(own, host.file_vars);
    if (const auto effective = sources.effective.find(name); effective != sources.effective.end())
      apply_effective_vars(effective->second, out.globals, own);
  }
  return out;
}

std::map<std::string, std::vector<std::string>> members_of_groups(const Sources& sources,
                                                                  const Values& values) {
  std::set<std::string> nested;
  for (const auto& [name, group] : sources.groups)
    nested.insert(group.children.begin(), group.children.end());
  std::vector<std::string> at_top = sources.groups.at("all").children;
  for (const std::string& name : sources.group_order) {
    if (!nested.contains(name)) at_top.push_back(name);
  }
  std::vector<std::string> ungrouped;
  for (const HostValues& host : values.hosts) {
    if (contains(host.groups, "ungrouped")) ungrouped.push_back(host.name);
  }
  std::map<std::string, std::vector<std::string>> out;
  for (const std::string& top : sources.group_order) {
    std::vector<std::string>& members = out[top];
    std::vector<std::string> below{top};
    std::set<std::string> seen_groups{top}, seen_hosts;
    for (size_t i = 0; i < below.size(); ++i) {
      const Group& group = sources.groups.at(below[i]);
      for (const std::string& host : below[i] == "ungrouped" ? ungrouped : group.hosts) {
        if (seen_hosts.insert(host).second) members.push_back(host);
      }
      for (const std::string& child : below[i] == "all" ? at_top : group.children) {
        if (seen_groups.insert(child).second) below.push_back(child);
      }
    }
  }
  return out;
}

}  // namespace clusterctl::inventory
