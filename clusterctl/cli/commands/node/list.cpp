
#include <algorithm>

#include "base/strings.h"
#include "cli/cells.h"
#include "cli/commands/filters.h"
#include "cli/commands/health_requests.h"
#include "cli/commands/node/commands.h"
#include "cli/commands/watch.h"
#include "cli/session.h"
#include "cli/text.h"
#include "cli/views/node_row.h"
#include "cli/views/plain_words.h"

namespace clusterctl::cli {
namespace {

const std::vector<Filter>& node_filters() {
  static const std::vector<std::string> presence{"Unknown", "Discovered", "Disappeared"};
  static const std::vector<Filter> all{
      {"status",
       "lifecycle",
       {"Unallocated", "Provisioning", "Allocated", "Maintenance", "Cancelled", "Decommissioned"}},
      {"state", "presence", presence},
      {"presence", "presence", presence},
      {"group", "host_group", {}},
      {"capability", "capability", {}},
      {"role", "", {"manager", "worker"}, {"role"}},
      {"availability", "", {"active", "pause", "drain"}, {"spec", "availability"}},
      {"acceptance", "", {"pending", "accepted", "rejected"}, {"spec", "acceptance"}},
      {"name", "", {}, {"name"}}};
  return all;
}

class NodeLs final : public Command {
 public:
  NodeLs() : Command("ls", "List nodes, sorted by name") {
    aliases = {"list"};
    details =
        "You can filter by status, presence (or state), group, capability, role, availability,\n"
        "acceptance and name. A node must match all filters.\n\n"
        "An arrow points from the applied value to the desired one, as in worker→manager. A "
        "narrow\n"
        "terminal leaves out columns, first ID, CAPABILITIES and GROUP. -o wide shows them all "
        "and\n"
        "adds PRESENCE, ENGINE (the Docker version), SERVICES with their versions, and LABELS.\n\n"
        "Columns:\n"
        "  ID            random id; commands accept a name or an id prefix (4+ characters)\n"
        "  IP            the node's address\n"
        "  STATUS        Unused, Provisioning, Commissioned, Maintenance, Cancelled or\n"
        "                Decommissioned; scripts get Unallocated for Unused, and\n"
        "                Allocated for Commissioned\n"
        "  AVAILABILITY  active, pause (no new workloads) or drain (no workloads); AVAIL in\n"
        "                a terminal\n"
        "  ROLE          manager or worker, from group and capabilities; leader is the\n"
        "                manager that leads\n"
        "  GROUP         host group\n"
        "  CAPABILITIES  what the node may run; a terminal omits the usual ones\n"
        "  HEALTH        healthy or what is wrong, and the age of that report; unknown if the\n"
        "                report is too old to tell\n\n"
        "Example:\n"
        "  clusterctl node ls --filter status=Commissioned -l rack=r3";
  }

  void options(Options& o) override {
    o.list("--filter", "KEY=VALUE", filters_, "show only matching nodes; can be repeated")
        .suggestions = filter_words(node_filters());
    o.value("-l,--selector", "SELECTOR", selector_,
            "show only nodes with these labels: k=v,k2!=v2");
    o.flag("--all", all_, "list every node, which is the default");
    o.flag("-w,--watch", watch_, "refresh the list when it changes, until Ctrl-C");
  }

  Result<int> run(Session& session) override {
    auto filters = Filters::parse(node_filters(), filters_);
    if (!filters) return fail(filters.error());
    const auto render = [&] { return shown(session, *filters); };
    if (watch_) return watch(session, render);
    auto out = render();
    if (!out) return fail(out.error());
    session.terminal.out(*out);
    filters->note_misses(session, "node", selector_);
    if (none_at_all_) {
      session.next("clusterctl node add NAME --addr ADDRESS, or clusterctl inventory import FILE");
      if (session.view_width() > 0 && !session.structured())
        session.note("or, to take over a running swarm: clusterctl cluster adopt USER@MANAGER");
    }
    return kExitOk;
  }

 private:
  Result<std::string> shown(Session& session, const Filters& filters) {
    Query query = filters.query();
    if (!selector_.empty()) query.emplace_back("selector", selector_);
    auto all = session.get_all("/v1/nodes", query, "nodes");
    if (!all) return fail(all.error());
    auto matching = filters.apply_to_nodes(session, *all);
    if (!matching) return fail(matching.error());
    Json nodes = std::move(*matching);
    std::sort(nodes.begin(), nodes.end(),
              [](const Json& a, const Json& b) { return text(a, "name") < text(b, "name"); });
    none_at_all_ = nodes.empty() && filters_.empty() && selector_.empty();
    if (session.structured()) return session.document(nodes);
    if (!session.names_only()) {
      const auto health = read_fleet_health(session);
      if (!health) return fail(health.error());
      // Reports from managers that a local filter hides still count.
      const UnreachableMembers missed = unreachable_members(*all);
      return session.rendered(
          table(nodes, *health, missed, session.format == Format::kWide, session.today()));
    }
    std::string out;
    for (const Json& node : nodes) out += text(node, "name") + "\n";
    return out;
  }

  static Table table(const Json& nodes, const FleetHealth& health, const UnreachableMembers& missed,
                     bool wide, Time now) {
    std::vector<std::string> head{"ID",   "NAME",  "IP",           "STATUS", "AVAILABILITY",
                                  "ROLE", "GROUP", "CAPABILITIES", "HEALTH"};
    if (wide) head.insert(head.end(), {"PRESENCE", "ENGINE", "SERVICES", "LABELS"});
    Table table(head, {.give_way = {"ID", "CAPABILITIES", "GROUP", "ROLE", "AVAILABILITY", "IP",
                                    "HEALTH", "STATUS"},
                       .free_text = "HEALTH",
                       .sorted_by = "NAME",
                       .short_headers = {{"AVAILABILITY", "AVAIL"}}});
    const std::string leader = leader_of(nodes, health);
    for (const Json& node : nodes) {
      const Json& status = field(node, "status");
      const std::string role = shown_role(node, leader);
      std::vector<TableCell> row{
          text(node, "id"),
          text(node, "name"),
          text(field(node, "spec"), "addr"),
          lifecycle_cell(text(status, "lifecycle")),
          availability_cell(node),
          unless_it_has_left(node, {role, role.ends_with("(leader)") ? "leader" : role}),
          group_cell(node),
          capabilities_cell(node),
          health_cell(node, now, health, missed)};
      if (wide) {
        row.push_back(state_cell(text(status, "presence")));
        row.emplace_back(text(field(field(status, "services"), "docker"), "version"));
        row.emplace_back(shown_services(node, "docker"));
        row.emplace_back(labels(node));
      }
      table.add_cells(std::move(row));
    }
    return table;
  }

  static std::string labels(const Json& node) {
    std::vector<std::string> out;
    const Json& labels = field(field(node, "spec"), "labels");
    if (labels.is_object()) {
      for (const auto& [key, value] : labels.items()) out.push_back(key + "=" + text(value));
    }
    return join(out, ",");
  }

  std::vector<std::string> filters_;
  std::string selector_;
  bool all_ = false, watch_ = false, none_at_all_ = false;
};

}  // namespace

CommandPtr make_node_ls() {
  return std::make_unique<NodeLs>();
}

}  // namespace clusterctl::cli
