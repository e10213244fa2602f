#include "inventory/host_groups.h"

#include <algorithm>
#include <format>
#include <map>
#include <set>

#include "base/names.h"
#include "base/plain_names.h"
#include "base/strings.h"

namespace clusterctl::inventory {
namespace {

constexpr size_t kMaxProposedGroups = 6;

// Returns "master" or "worker" if the name of a group tells what its hosts do, and otherwise "".
std::string_view role_in_group_name(const std::string& group) {
  const std::string name = lower(group);
  const auto has = [&name](const char* word) { return name.contains(word); };
  if (std::ranges::any_of(std::array{"master", "manager", "control", "leader"}, has))
    return "master";
  if (std::ranges::any_of(std::array{"worker", "node", "agent", "minion", "compute"}, has))
    return "worker";
  return name == "server" || name.ends_with("_server") ? "master" : "";
}

std::string host_group_for(std::string_view role, const std::vector<std::string>& host_groups) {
  const auto it = std::ranges::find_if(
      host_groups, [role](const std::string& name) { return role_in_group_name(name) == role; });
  return role.empty() || it == host_groups.end() ? "" : *it;
}

// Proposes -g for the groups whose names tell their role, managers first. A group that has a host
// of the other role is passed over, so that the proposal is never refused.
std::vector<std::string> proposed_options(const Values& values, std::vector<std::string> chosen,
                                          const std::vector<std::string>& host_groups) {
  std::map<std::string, std::vector<size_t>> members;
  for (size_t i = 0; i < values.hosts.size(); ++i) {
    for (const std::string& group : values.hosts[i].groups) members[group].push_back(i);
  }
  std::vector<std::string> out;
  bool skipped = false;
  for (const char* role : {"master", "worker"}) {
    const std::string target = host_group_for(role, host_groups);
    for (const auto& [group, hosts] : members) {
      if (target.empty() || role_in_group_name(group) != role || !is_label_key(group)) continue;
      const auto lacks = [&](size_t i) { return chosen[i].empty(); };
      const auto differs = [&](size_t i) { return !lacks(i) && chosen[i] != target; };
      if (std::ranges::none_of(hosts, lacks)) continue;
      if (std::ranges::any_of(hosts, differs) || out.size() == kMaxProposedGroups) {
        skipped = skipped || role == std::string_view("worker");
        continue;
      }
      for (const size_t i : hosts) chosen[i] = target;
      out.push_back(std::format("-g {}={}", group, target));
    }
  }
  if (skipped && contains(chosen, ""))
    out.push_back("-g all=" + host_group_for("worker", host_groups));
  return out;
}

// This only spares such a host a needless note.
bool is_placed_by_capability(const Values& values, const HostValues& host) {
  const Json* given = values.find(&host, "clusterctl_capabilities");
  if (!given || !given->is_array()) return false;
  return std::any_of(given->begin(), given->end(),
                     [](const Json& name) { return places_a_node(plain_text(name)); });
}

void note_missing_groups(const Values& values, const std::vector<std::string>& chosen,
                         const ReadSettings& settings, Findings& findings) {
  std::vector<std::string> names;
  std::string example = "all";
  for (size_t i = 0; i < chosen.size(); ++i) {
    const HostValues& host = values.hosts[i];
    if (!chosen[i].empty() || is_placed_by_capability(values, host)) continue;
    if (names.empty() && is_label_key(host.groups.back())) example = host.groups.back();
    names.push_back(host.name);
  }
  if (names.empty() || settings.host_groups.empty()) return;
  const std::vector<std::string> options = proposed_options(values, chosen, settings.host_groups);
  findings.note(std::format(
      "{} {} in none of the host groups ({}); to map the inventory's groups, add {}",
      shown_hosts(names), names.size() == 1 ? "is" : "are", join(settings.host_groups, ", "),
      options.empty() ? std::format("an option like -g {}={}", example, settings.host_groups.back())
                      : join(options, " ")));
}

std::string host_group_of(const HostValues& host, const ReadSettings& settings,
                          Findings& findings) {
  std::map<std::string, std::string> found;  // a host group -> how the host gets into it
  for (const std::string& group : host.groups) {
    if (const auto it = settings.group_map.find(group); it != settings.group_map.end()) {
      found.try_emplace(it->second, std::format("{} (as {})", it->second, one_line(group)));
    } else if (contains(settings.host_groups, group)) {
      found[group] = group;
    }
  }
  if (found.empty()) {
    const auto it = settings.group_map.find("all");
    if (it != settings.group_map.end()) return it->second;
    // Groups called manager and worker count only now, as inventories may have had them all along.
    for (const std::string& group : host.groups) {
      const std::string meant = host_group_among(group, settings.host_groups);
      if (meant != group) found[meant] = group;
    }
    if (found.size() != 1) return "";
  }
  if (found.size() > 1) {
    std::vector<std::string> ways;
    for (const auto& [group, way] : found) ways.push_back(way);
    findings.refuse(Fault{"two_host_groups", "is in several host groups: " + join(ways, ", "),
                          "keep it in one of them; -g all=GROUP maps only the remaining hosts",
                          host.name});
  }
  return found.begin()->first;
}

}  // namespace

std::vector<std::string> choose_host_groups(const Sources& sources, const Values& values,
                                            const ReadSettings& settings, Findings& findings) {
  for (const auto& [group, target] : settings.group_map) {
    if (sources.groups.contains(group)) continue;
    const std::string near = nearest(group, sources.group_order);
    findings.refuse(Fault{
        "no_such_group", std::format("-g: the inventory has no group {}", shown_name(group)),
        near.empty() ? "it has " + truncate_utf8(one_line(join(sources.group_order, ", ")), 200)
                     : std::format("did you mean {}?", shown_name(near))});
  }
  std::vector<std::string> out;
  for (const HostValues& host : values.hosts)
    out.push_back(host_group_of(host, settings, findings));
  note_missing_groups(values, out, settings, findings);
  return out;
}

}  // namespace clusterctl::inventory
