#include "controller/nodes/monitor_report.h"

#include <format>

#include "fleet/identity/evidence.h"
#include "fleet/input_checks.h"
#include "fleet/problems.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kMaxMachines = 1000;

// Parses one entry of "nodes".
fleet::Sighting parse_machine(const Json& machine, const std::string& place,
                              fleet::Problems& problems) {
  fleet::Sighting out;
  problems.take(check_keys(machine, {"name", "addr", "serial", "uuid", "macs", "host_key"}, place));
  out.name = fleet::normal_label(problems.take(get_string(machine, "name")));
  out.addr = problems.take(get_string(machine, "addr"));
  std::string host_key;
  const std::string key = problems.take(get_string(machine, "host_key"));
  if (!key.empty()) host_key = problems.take(fleet::check_host_key(key));
  problems.take(fleet::check_name(out.name));
  if (!out.addr.empty()) problems.take(fleet::check_addr(out.addr, place + ".addr"));
  out.identity = fleet::parse_evidence(machine, place, problems);
  out.identity.host_key = std::move(host_key);
  return out;
}

}  // namespace

Result<Report> parse_report(const Json& body, const catalog::Catalog& catalog) {
  fleet::Problems problems;
  problems.take(check_keys(body, {"name", "nodes"}, "the event"));
  const std::string name = problems.take(get_string(body, "name"));
  if (name != "discovered" && name != "disappeared") {
    problems.add(Code::kInvalid,
                 Problem{"unknown_event", std::format("there is no event {}", fleet::shown(name)),
                         "one of: discovered, disappeared", ""});
  }
  Report report;
  report.discovered = name == "discovered";
  const auto nodes = body.find("nodes");
  if (nodes == body.end() || !nodes->is_array() || nodes->empty() || nodes->size() > kMaxMachines) {
    problems.add(
        Code::kInvalid,
        Problem{"bad_nodes", std::format("nodes must be a list of 1 to {} machines", kMaxMachines),
                "", ""});
    return problems.refuse("nothing is recorded");
  }
  for (size_t i = 0; i < nodes->size(); ++i) {
    const std::string place = std::format("nodes[{}]", i);
    if (!(*nodes)[i].is_object()) {
      problems.add(Code::kInvalid, Problem{"wrong_type", place + " must be an object", "", ""});
      continue;
    }
    report.machines.push_back(parse_machine((*nodes)[i], place, problems));
    const fleet::Sighting& s = report.machines.back();
    if (report.discovered && s.addr.empty()) {
      problems.add(Code::kInvalid, Problem{"no_addr", place + ".addr is missing",
                                           "give the machine's address", ""});
    }
    if (catalog.host_group(s.name)) {
      problems.add(
          Code::kInvalid,
          Problem{"reserved_name", std::format("\"{}\" is the name of a host group", s.name),
                  "rename the machine", ""});
    }
  }
  if (!problems.empty()) return problems.refuse("nothing is recorded");
  return report;
}

}  // namespace clusterctl::controller
