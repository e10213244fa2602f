#include "cli/commands/discover/report.h"

#include <algorithm>
#include <format>
#include <map>
#include <set>

#include "base/name_lists.h"
#include "base/name_ranges.h"
#include "base/plain_names.h"
#include "base/strings.h"
#include "cli/text.h"
#include "cli/views/node_row.h"
#include "cli/views/plain_words.h"
#include "discover/targets.h"

namespace clusterctl::cli {
namespace {

constexpr std::chrono::milliseconds kDiscoveryPoll{150};
constexpr const char* kManagerGroup = "service-master";

using NodesByName = std::map<std::string, Json>;

Result<NodesByName> nodes_by_name(Session& session) {
  auto nodes = session.get_all("/v1/nodes", {}, "nodes");
  if (!nodes) return fail(nodes.error());
  NodesByName out;
  for (const Json& node : *nodes) out[text(node, "name")] = node;
  return out;
}

std::string row_address(const Json& row) {
  return discover::login_text("", text(row, "addr"), static_cast<int>(number(field(row, "port"))));
}

std::string machine_size(const Json& hardware) {
  if (!hardware.is_object()) return "";
  return std::format("{}, {} GB",
                     count(static_cast<size_t>(number(field(hardware, "cpus"))), "CPU"),
                     (number(field(hardware, "memory_mb")) + 512) / 1024);
}

// Asks the daemon what the commission would lack, so that the printed command works.
void print_commission(Session& session, const std::vector<std::string>& names,
                      const std::string& group) {
  Json request{{"kind", "commission"}, {"host_group", group}, {"dry_run", true}};
  if (!names.empty()) request["nodes"] = names;
  std::set<std::string> obstacles;
  if (const auto plan = session.call("POST", "/v1/jobs", request); !plan) {
    obstacles.insert(plan.error().reason);
    for (const Problem& problem : plan.error().problems) obstacles.insert(problem.code);
  }
  if (obstacles.contains("vip_required")) {
    session.line("Several managers need a free address of their network to share.");
    session.next("clusterctl global set service_vip=ADDRESS");
  }
  session.next(std::format("clusterctl node commission {}--host-group={}{}",
                           names.empty() ? "" : name_arguments(names) + " ",
                           plain_name(NameOf::kHostGroup, group),
                           obstacles.contains("own_host") ? " --controller-host" : ""));
}

// Returns how many managers were removed without being reached, and are needed to have three again.
size_t managers_to_replace(const NodesByName& nodes) {
  size_t serving = 0, lost = 0;
  for (const auto& [name, node] : nodes) {
    if (placed_host_group(node) != kManagerGroup) continue;
    const Json& status = field(node, "status");
    if (is_commissioned(node)) ++serving;
    // A removal that has reached its node leaves no condition.
    if (text(status, "lifecycle") == "Decommissioned" && !field(status, "conditions").empty())
      ++lost;
  }
  return std::min(lost, serving < 3 ? 3 - serving : 0);
}

// `names` are new nodes of `group`, which may be empty. A cluster needs its managers first.
void print_first_commission(Session& session, const NodesByName& nodes, const std::string& group,
                            std::vector<std::string> names) {
  bool has_cluster = false, has_managers = false;
  for (const auto& [name, node] : nodes) {
    const Json& spec = field(node, "spec");
    has_cluster = has_cluster || is_commissioned(node);
    has_managers = has_managers || (placed_host_group(node) == kManagerGroup &&
                                    text(spec, "acceptance") == "accepted");
  }
  if (has_cluster && group.empty()) {
    const size_t managers = managers_to_replace(nodes);
    if (managers > 0) names.resize(std::min(managers, names.size()));
    return print_commission(session, names, managers > 0 ? kManagerGroup : "service-worker");
  }
  if (has_cluster) return print_commission(session, {}, group);
  if (has_managers) return print_commission(session, {}, kManagerGroup);
  if (!group.empty() && text(nodes.at(names[0]), "role") != "manager")
    return session.next("clusterctl discover --host-group manager ADDRESS...");
  if (!group.empty()) return print_commission(session, {}, group);
  names.resize(names.size() >= 3 ? 3 : 1);
  print_commission(session, names, kManagerGroup);
}

}  // namespace

Result<Json> run_discovery(Session& session, const Json& request) {
  auto discovery = session.call("POST", "/v1/discoveries", request);
  while (discovery && text(*discovery, "state") == "running") {
    session.timer.sleep(kDiscoveryPoll);
    discovery = session.get("/v1/discoveries/" + client::escape(text(*discovery, "id")));
  }
  return discovery;
}

std::string addresses_text(const std::vector<std::string>& addresses) {
  return join(discover::address_ranges(addresses), ", ");
}

void print_failures(Session& session, const Json& machines, const std::string& label) {
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> causes;
  for (const Json& row : machines) {
    if (text(row, "finding") == "failed")
      causes[{text(row, "message"), text(row, "hint")}].push_back(row_address(row));
  }
  for (const auto& [cause, addresses] : causes) {
    session.terminal.err(
        std::format("{}: {}: {}\n", label, addresses_text(addresses), cause.first));
    if (!cause.second.empty()) session.terminal.err("hint: " + cause.second + "\n");
  }
}

Status print_found(Session& session, const Json& machines) {
  auto nodes = nodes_by_name(session);
  if (!nodes) return fail(nodes.error());
  Table table({"NAME", "ADDRESS", "FOUND", "SERIAL", "HARDWARE", "SERIES", "MODEL"},
              {.give_way = {"MODEL", "SERIES", "HARDWARE"}, .sorted_by = "NAME"});
  std::map<std::string, std::vector<std::string>> notes;
  for (const Json& row : machines) {
    const std::string name = text(row, "node"), finding = text(row, "finding");
    if (finding == "failed") continue;
    const Json& status = field((*nodes)[name], "status");
    const Json& hardware = field(status, "hardware");
    table.add({name, row_address(row), finding, text(hardware, "serial"), machine_size(hardware),
               text(hardware, "series"), text(hardware, "model")});
    if (!text(row, "message").empty())
      notes[text(row, "message")].push_back(name.empty() ? row_address(row) : name);
    const auto suggested =
        extra_capabilities(texts(field(field(status, "requested"), "capabilities")));
    if (finding == "new" && !suggested.empty())
      notes["the hardware also suits the capabilities " + join(suggested, ", ")].push_back(name);
  }
  if (!table.empty()) session.terminal.out(session.rendered(table));
  for (const auto& [note, names] : notes) session.line(addresses_text(names) + ": " + note);
  return {};
}

Status print_next_command(Session& session, const Json& machines) {
  const auto nodes = nodes_by_name(session);
  if (!nodes) return fail(nodes.error());
  std::vector<std::string> pending;
  std::map<std::string, std::vector<std::string>> by_group;
  for (const Json& row : machines) {
    const auto found = nodes->find(text(row, "node"));
    if (found == nodes->end() || text(row, "finding") == "failed" || is_commissioned(found->second))
      continue;
    const Json& spec = field(found->second, "spec");
    const std::string acceptance = text(spec, "acceptance");
    auto& names = acceptance == "pending" ? pending : by_group[placed_host_group(found->second)];
    if (acceptance != "rejected" && !contains(names, found->first)) names.push_back(found->first);
  }
  std::erase_if(by_group, [](const auto& group) { return group.second.empty(); });
  if (!pending.empty()) {
    session.next("clusterctl node accept " + name_arguments(pending));
  } else if (!by_group.empty()) {
    print_first_commission(session, *nodes, by_group.begin()->first, by_group.begin()->second);
  }
  return {};
}

}  // namespace clusterctl::cli
