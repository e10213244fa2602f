#include "cli/views/node_row.h"

#include <algorithm>
#include <map>

#include "base/plain_names.h"
#include "base/strings.h"
#include "cli/cells.h"
#include "cli/text.h"
#include "cli/views/plain_words.h"

namespace clusterctl::cli {
namespace {

const Json& spec(const Json& node, std::string_view key) {
  return field(field(node, "spec"), key);
}
const Json& status(const Json& node, std::string_view key) {
  return field(field(node, "status"), key);
}

std::string arrow(const std::string& applied, const std::string& wanted) {
  return applied == wanted || applied.empty() ? wanted : applied + "→" + wanted;
}

std::string list(std::vector<std::string> names) {
  std::sort(names.begin(), names.end());
  return join(names, ",");
}

std::string with_age(const std::string& what, const std::string& time, Time now,
                     AgeWording wording) {
  const std::string age = wording(time, now);
  return age.empty() ? what : what + " (" + age + ")";
}

// Returns "" if nothing speaks against the node's services.
std::string state_of_services(const Json& node, Time now, const FleetHealth& health,
                              const UnreachableMembers& missed, AgeWording age) {
  const Json& services = status(node, "services");
  if (!services.is_object()) return "";
  const std::string node_name = text(node, "name");
  const bool disappeared = text(status(node, "presence")) == "Disappeared";
  std::vector<std::string> bad;
  std::string newest;  // of the bad reports
  for (const auto& [name, s] : services.items()) {
    const std::string observed = text(s, "observed");
    const auto word = missed.find(name + " " + text(s, "member_id"));
    const bool newly_missed = word != missed.end() && word->second > observed;
    // Looks renew the reports of voting members in turn, so for them the agreed view decides.
    const std::optional<bool> reached =
        disappeared ? std::nullopt : health.reaches(name, node_name);
    if (field(s, "healthy") == true && reached.value_or(!newly_missed)) continue;
    bad.push_back(name);
    newest = std::max(newest, newly_missed ? word->second : observed);
  }
  if (!bad.empty()) return with_age("unhealthy: " + join(bad, " "), newest, now, age);
  if (disappeared) return "";
  // The reports of the managers are not at hand if only some nodes were asked for.
  if (std::string outage = health.outage_of(node_name); !outage.empty()) return outage;
  return health.is_old(node) ? with_age("unknown", newest_report(node), now, age) : "";
}

}  // namespace

bool is_commissioned(const Json& node) {
  const std::string lifecycle = text(field(node, "status"), "lifecycle");
  return lifecycle != "Unallocated" && lifecycle != "Decommissioned";
}

std::string placed_host_group(const Json& node) {
  const std::string group = text(spec(node, "host_group"));
  return group.empty() ? stored_name(NameOf::kHostGroup, text(node, "role")) : group;
}

TableCell group_cell(const Json& node) {
  const std::string applied = text(field(status(node, "applied"), "host_group"));
  const std::string wanted = text(spec(node, "host_group"));
  return {arrow(applied, wanted),
          arrow(plain_name(NameOf::kHostGroup, applied), plain_name(NameOf::kHostGroup, wanted))};
}

TableCell capabilities_cell(const Json& node) {
  const auto shown = [](const std::vector<std::string>& applied,
                        const std::vector<std::string>& wanted) {
    // No wanted capabilities means the group's defaults.
    return wanted.empty() ? list(applied) : arrow(list(applied), list(wanted));
  };
  const Json& applied = status(node, "applied");
  const auto has = texts(field(applied, "capabilities")), wants = texts(spec(node, "capabilities"));
  if (contains(texts(field(applied, "services")), "ucp")) return shown(has, wants);
  // A manager that also runs containers is unusual, and so is any change.
  const bool usual =
      text(node, "role") == "worker" && (has.empty() || wants.empty() || list(has) == list(wants));
  const auto plain = usual ? extra_capabilities : capabilities_to_show;
  return {shown(has, wants), shown(plain(has), plain(wants))};
}

std::string shown_availability(const Json& node) {
  return arrow(text(field(status(node, "applied"), "availability")),
               text(spec(node, "availability")));
}

std::string shown_maintenance(const Json& node) {
  const Json& stay = status(node, "maintenance");
  if (!stay.is_object()) return "";
  const std::string reason = text(stay, "reason"), until = short_time(field(stay, "until"));
  return (reason.empty() ? "" : reason + ", ") + "for " + text(stay, "owner") + ", since " +
         short_time(field(stay, "since")) + (until.empty() ? "" : ", until " + until) + ", then " +
         text(stay, "availability_before");
}

UnreachableMembers unreachable_members(const Json& nodes) {
  std::map<std::string, std::pair<std::string, bool>> words;  // member -> time, reachable
  for (const Json& node : nodes) {
    const Json& services = status(node, "services");
    if (!services.is_object()) continue;
    for (const auto& [name, s] : services.items()) {
      if (field(s, "healthy") != true) continue;
      const std::string observed = text(s, "observed");
      for (const Json& member : field(s, "members")) {
        const std::string id = text(member, "id");
        if (id.empty()) continue;
        auto& word = words[name + " " + id];
        if (observed > word.first) word = {observed, field(member, "reachable") != false};
      }
    }
  }
  UnreachableMembers out;
  for (const auto& [member, word] : words) {
    if (!word.second) out[member] = word.first;
  }
  return out;
}

std::string shown_health(const Json& node, Time now, const FleetHealth& health,
                         const UnreachableMembers& missed, AgeWording age) {
  std::vector<std::string> words;
  for (const Json& c : status(node, "conditions")) words.push_back(text(c, "type"));
  const std::string state = state_of_services(node, now, health, missed, age);
  if (!state.empty()) words.push_back(state);
  for (const Json& warning : status(node, "warnings")) {
    const std::string word = "fault: " + text(warning, "code");
    if (field(warning, "fault") == true && !contains(words, word)) words.push_back(word);
  }
  if (text(status(node, "presence")) == "Disappeared") words.push_back("disappeared");
  const std::string acceptance = text(spec(node, "acceptance"));
  if (acceptance == "pending") words.push_back("waits for acceptance");
  if (acceptance == "rejected") words.push_back("rejected");
  if (!words.empty()) return join(words, ", ");
  const Json& services = status(node, "services");
  if (!services.is_object() || services.empty()) return "";
  return with_age("healthy", newest_report(node), now, age);
}

TableCell health_cell(const Json& node, Time now, const FleetHealth& health,
                      const UnreachableMembers& missed) {
  const std::string brief = shown_health(node, now, health, missed, relative_time);
  const bool is_down = brief.contains("unhealthy") ||
                       text(status(node, "presence")) == "Disappeared" ||
                       !health.outage_of(text(node, "name")).empty();
  StateTone tone = is_down ? StateTone::kBad : StateTone::kWarning;
  if (brief.starts_with("healthy")) tone = StateTone::kGood;
  if (brief.empty()) tone = StateTone::kPlain;
  return {shown_health(node, now, health, missed), brief, tone};
}

TableCell unless_it_has_left(const Json& node, TableCell cell) {
  if (text(status(node, "lifecycle")) != "Decommissioned") return cell;
  return {std::move(cell.exact), ""};
}

TableCell availability_cell(const Json& node) {
  const std::string shown = shown_availability(node);
  return unless_it_has_left(
      node,
      {shown, shown, shown == "active" || shown.empty() ? StateTone::kPlain : StateTone::kWarning});
}

std::string shown_role(const Json& node, const std::string& leader) {
  const std::string role = text(node, "role");
  return !leader.empty() && text(node, "name") == leader && role == "manager" ? "manager (leader)"
                                                                              : role;
}

std::string shown_services(const Json& node, const std::string& except) {
  std::vector<std::string> out;
  const Json& services = status(node, "services");
  if (!services.is_object()) return "";
  for (const auto& [name, s] : services.items()) {
    if (name == except) continue;
    const std::string version = text(s, "version");
    out.push_back(version.empty() ? name : name + " " + version);
  }
  return join(out, ", ");
}

std::string leader_of(const Json& nodes, const FleetHealth& health) {
  for (const std::string& service : health.leaders()) {
    if (health.has_lost_majority(service)) return "";
    std::string newest, leader;
    for (const Json& node : nodes) {
      const Json& s = field(status(node, "services"), service);
      const std::string observed = text(s, "observed");
      if (observed <= newest) continue;
      for (const Json& member : field(s, "members")) {
        if (field(member, "leader") != true) continue;
        leader = text(member, "name");
        newest = observed;
      }
      if (newest != observed && text(s, "role") == "leader") {
        leader = text(node, "name");
        newest = observed;
      }
    }
    if (!leader.empty()) return leader;
  }
  return "";
}

}  // namespace clusterctl::cli
