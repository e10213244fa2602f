#include "cli/views/adoption_view.h"

#include <algorithm>
#include <format>
#include <functional>
#include <map>

#include "base/name_lists.h"
#include "base/strings.h"
#include "cli/text.h"
#include "cli/views/remarks.h"

namespace clusterctl::cli {
namespace {

constexpr size_t kMostMemberRows = 20, kMemberNamesWidth = 40;

// A list or a map gets spaces, at which its line can break.
std::string found_value(const Json& value) {
  return value.is_structured() ? join(split(dump_json(value, 0), '\n'), " ") : plain_text(value);
}

// Returns "name=value" for each entry.
std::vector<std::string> found_assignments(const Json& map) {
  std::vector<std::string> out;
  if (!map.is_object()) return out;
  for (const auto& [name, value] : map.items())
    out.push_back(clean(value.is_null() ? name + " is unset" : name + "=" + found_value(value)));
  return out;
}

std::vector<std::string> found_versions(const Json& member) {
  std::vector<std::string> out;
  const Json& versions = field(member, "versions");
  for (const std::string& service : texts(field(member, "services")))
    out.push_back(trim(service + " " + text(versions, service)));
  return out;
}

std::vector<std::string> claims_in_note(const Json& member) {
  const Json& note = field(member, "note");
  std::vector<std::string> out;
  if (!text(note, "name").empty() && text(note, "name") != text(member, "node"))
    out.push_back("name " + text(note, "name"));
  if (!text(note, "host_group").empty()) out.push_back("group " + text(note, "host_group"));
  for (const std::string& one : texts(field(note, "capabilities")))
    out.push_back("capability " + one);
  for (const std::string& one : found_assignments(field(note, "labels")))
    out.push_back("label " + one);
  append_lines(out, found_assignments(field(note, "vars")));
  return out;
}

class AdoptionText {
 public:
  using Items = std::function<std::vector<std::string>(const Json&)>;

  AdoptionText(const Json& adoption, const Viewport& viewport)
      : adoption_(adoption), viewport_(viewport), new_(members_found_as(adoption, "new")) {}

  std::string claims() {
    add_by_nodes("Notes on the nodes, which anybody with root there could have written:",
                 claims_in_note);
    return lines_text(lines_);
  }

  std::string findings() {
    add("", std::format("The swarm {} has {}.", text(adoption_, "swarm_id"),
                        count(field(adoption_, "members").size(), "member")));
    add_table();
    add_by_nodes("Services:", found_versions);
    add_by_nodes("Labels:", [](const Json& m) { return found_assignments(field(m, "labels")); });
    add_by_nodes("Capabilities:", [](const Json& m) { return texts(field(m, "capabilities")); });
    add_list("Variables for all nodes:", found_assignments(field(adoption_, "globals")));
    add_by_nodes("Variables:", [](const Json& m) { return found_assignments(field(m, "vars")); });
    add_by_nodes("Host keys that will be pinned:",
                 [](const Json& m) { return split(text(m, "new_fingerprint"), ' ', true); });
    add_cluster();
    Json warnings = Json::array(), pins = Json::array();
    for (const Json& one : field(adoption_, "warnings"))
      (text(one, "code") == "will_pin" ? pins : warnings).push_back(one);
    add_remarks("Pins that clusterctl will set:", pins);
    add_remarks("Warnings:", warnings);
    add_remarks("Later work, if you want it:", field(adoption_, "later"));
    add_needs();
    add_left_out();
    return lines_text(lines_);
  }

 private:
  void add(const std::string& lead, const std::string& words) {
    append_lines(lines_, viewport_.paragraph(lead, words));
  }

  void add_list(const std::string& heading, const std::vector<std::string>& items) {
    if (!items.empty()) add("", heading);
    for (const std::string& item : items) add("  ", item);
  }

  std::string names_of(const std::vector<std::string>& nodes) const {
    return name_ranges_text(nodes, viewport_.verbose ? 0 : kMemberNamesWidth);
  }

  // Items that the same nodes have share a line.
  void add_by_nodes(const std::string& heading, const Items& items_of) {
    std::map<std::string, std::vector<std::string>> nodes_by_item;
    for (const Json& member : new_) {
      for (const std::string& item : items_of(member))
        nodes_by_item[item].push_back(text(member, "node"));
    }
    std::map<std::vector<std::string>, std::vector<std::string>> items_by_nodes;
    for (const auto& [item, nodes] : nodes_by_item) items_by_nodes[nodes].push_back(item);
    std::vector<std::string> rows;
    rows.reserve(items_by_nodes.size());
    for (const auto& [nodes, items] : items_by_nodes)
      rows.push_back(names_of(nodes) + ": " + join(items, ", "));
    add_list(heading, rows);
  }

  // A large swarm gets one row for the nodes that are alike.
  void add_table() {
    const bool folds = new_.size() > kMostMemberRows && !viewport_.verbose;
    Table table({"NODE", "ADDRESS", "ROLE", "AVAILABILITY", "STATE", "ENGINE"});
    std::map<std::vector<std::string>, std::vector<std::string>> alike;
    for (const Json& m : new_) {
      std::vector<std::string> cells{text(m, "node"),
                                     text(m, "addr"),
                                     field(m, "leader") == true ? "leader" : text(m, "role"),
                                     text(m, "availability"),
                                     text(m, "state"),
                                     text(m, "engine_version")};
      if (folds) {
        cells[0] = cells[1] = "";
        alike[cells].push_back(text(m, "node"));
      } else {
        table.add(std::move(cells));
      }
    }
    for (const auto& [shared, nodes] : alike) {
      std::vector<std::string> cells = shared;
      cells[0] = name_ranges_text(nodes, kMemberNamesWidth / 2);
      table.add(std::move(cells));
    }
    if (!table.empty()) append_lines(lines_, split(table.render(viewport_.width), '\n', true));
    std::vector<std::string> known;
    for (const Json& m : members_found_as(adoption_, "known")) known.push_back(text(m, "node"));
    if (!known.empty()) add("Commissioned already: ", names_of(known));
  }

  static std::string maker_of(const Json& service) {
    return field(service, "made_by_clusterctl") == true ? "set up by clusterctl"
                                                        : "yours, and left alone";
  }

  void add_cluster() {
    const Json& etcd = field(adoption_, "etcd");
    const Json& vip = field(adoption_, "vip");
    const std::string members = name_ranges_text(texts(field(etcd, "members")));
    add("etcd: ",
        etcd.empty() ? "none" : maker_of(etcd) + (members.empty() ? "" : ", on " + members));
    add("Virtual address: ", vip.empty() ? "none"
                                         : std::format("{} by {}, {}", text(vip, "address"),
                                                       text(vip, "provider"), maker_of(vip)));
    std::vector<std::string> ours;
    for (const Json& m : new_) {
      if (field(m, "made_by_clusterctl") == true) ours.push_back(text(m, "node"));
    }
    if (ours.empty()) return;
    add("", std::format("clusterctl has set up {}, so a decommission cleans there as usual. The "
                        "cluster is named {}.",
                        names_of(ours), text(adoption_, "cluster_name")));
  }

  void add_remarks(const std::string& heading, const Json& reasons) {
    std::vector<Remark> remarks;
    for (const Json& r : reasons)
      remarks.push_back({text(r, "node"), text(r, "message"), text(r, "hint"), text(r, "code")});
    if (!remarks.empty()) add("", heading);
    for (const RemarkGroup& group : group_remarks(remarks)) {
      add("  ", remark_text(group));
      if (group.first.hint.empty()) continue;
      append_lines(lines_, wrap_sentence("    hint: ", group.first.hint, {viewport_.width, 6}));
    }
  }

  void add_needs() {
    std::vector<std::string> rows;
    for (const Json& need : field(adoption_, "needs"))
      rows.push_back(text(need, "variable") + ": " + text(need, "why"));
    add_list("Variables to set with `clusterctl global set NAME=VALUE`:", rows);
  }

  void add_left_out() {
    Json reasons = members_found_as(adoption_, "left_out");
    for (Json& m : reasons) {
      const std::string name = text(m, "host_name");
      m["node"] = name.empty() ? text(m, "id") : name;
    }
    add_remarks("Members that are left out, which the same command adopts later:", reasons);
  }

  const Json& adoption_;
  const Viewport& viewport_;
  const Json new_;
  Lines lines_;
};

}  // namespace

Json members_found_as(const Json& adoption, const std::string& finding) {
  Json out = Json::array();
  for (const Json& member : field(adoption, "members")) {
    if (text(member, "finding") == finding) out.push_back(member);
  }
  return out;
}

std::string adoption_claims_text(const Json& adoption, const Viewport& viewport) {
  return AdoptionText(adoption, viewport).claims();
}

std::string adoption_text(const Json& adoption, const Viewport& viewport) {
  return AdoptionText(adoption, viewport).findings();
}

}  // namespace clusterctl::cli
