#include "plan/rules/adoption_report.h"

#include <algorithm>
#include <format>

#include "base/host_name.h"
#include "base/name_lists.h"
#include "base/names.h"
#include "base/strings.h"
#include "fleet/words.h"

namespace clusterctl::plan {
namespace {

constexpr size_t kMostReportedBytes = 1000, kMostReportedFindings = 20;

Json reported_list(const Json& object, const char* key) {
  const auto it = object.find(key);
  return it != object.end() && it->is_array() ? *it : Json::array();
}

bool reported_flag(const Json& object, const char* key) {
  const auto it = object.find(key);
  return it != object.end() && *it == true;
}

std::vector<Problem> reported_findings(const Json& fact, const char* list, const char* code,
                                       const char* message) {
  std::vector<Problem> out;
  for (const Json& one : reported_list(fact, list)) {
    if (out.size() == kMostReportedFindings) break;
    out.push_back(
        {reported_text(one, code), reported_text(one, message), reported_text(one, "hint"), ""});
  }
  return out;
}

std::vector<SwarmMember> reported_members(const Json& swarm) {
  std::vector<SwarmMember> out;
  std::set<std::string> ids;
  for (const Json& one : reported_list(swarm, "members")) {
    SwarmMember member;
    member.id = reported_text(one, "id");
    if (!is_word(member.id) || !ids.insert(member.id).second) continue;
    member.host_name = reported_text(one, "host_name");
    member.addr = reported_text(one, "addr");
    member.state = reported_text(one, "state");
    member.engine_version = reported_text(one, "engine_version");
    if (reported_text(one, "role") == "manager") member.role = fleet::Role::kManager;
    member.availability = fleet::from_word<fleet::Availability>(reported_text(one, "availability"))
                              .value_or(fleet::Availability::kActive);
    member.leader = reported_flag(one, "leader");
    member.labels = reported_map(one, "labels");
    out.push_back(std::move(member));
  }
  std::ranges::stable_sort(out, {}, &SwarmMember::role);
  return out;
}

Status refuse_worker_address(const AskedMachine& machine) {
  std::vector<std::string> managers = machine.report->managers;
  std::erase_if(managers, [](const std::string& addr) { return !is_addr(addr); });
  return fail(Code::kConflict, "not_a_manager",
              std::format("{} is a worker, and only a manager knows the members", machine.addr),
              managers.empty()
                  ? "give the address of a manager"
                  : "give the address of one of its managers: " + join(managers, ", "));
}

}  // namespace

Json reported_object(const Json& object, const char* key) {
  const auto it = object.find(key);
  return it != object.end() && it->is_object() ? *it : Json::object();
}

std::string reported_text(const Json& object, const char* key) {
  const auto it = object.find(key);
  if (it == object.end() || !it->is_string()) return "";
  return truncate_utf8(one_line(it->get<std::string>()), kMostReportedBytes);
}

std::vector<std::string> reported_texts(const Json& object, const char* key) {
  std::vector<std::string> out;
  for (const Json& one : reported_list(object, key)) {
    if (one.is_string()) out.push_back(one.get<std::string>());
  }
  return out;
}

std::map<std::string, std::string> reported_map(const Json& object, const char* key) {
  std::map<std::string, std::string> out;
  const Json entries = reported_object(object, key);
  for (const auto& [name, value] : entries.items()) {
    if (value.is_string()) out[name] = value.get<std::string>();
  }
  return out;
}

MachineReport read_machine_report(const Json& fact) {
  MachineReport out;
  const Json swarm = reported_object(fact, "swarm"), made_by = reported_object(fact, "made_by");
  out.state = reported_text(swarm, "state");
  out.swarm_id = reported_text(swarm, "cluster_id");
  out.member_id = reported_text(swarm, "node_id");
  out.error = reported_text(swarm, "error");
  out.manager = reported_flag(swarm, "manager");
  out.managers = reported_texts(swarm, "managers");
  out.members = reported_members(swarm);
  out.versions = reported_map(fact, "versions");
  out.found = reported_texts(fact, "found");
  out.capabilities = reported_texts(fact, "capabilities");
  out.docker_users = reported_texts(fact, "docker_users");
  out.vars = reported_object(fact, "vars");
  out.cluster_vars = reported_object(fact, "cluster_vars");
  out.etcd = reported_object(fact, "etcd");
  out.vip = reported_object(fact, "vip");
  out.note = reported_object(fact, "note");
  out.needs = reported_findings(fact, "needs", "variable", "why");
  out.remarks = reported_findings(fact, "remarks", "code", "message");
  out.problems = reported_findings(fact, "problems", "code", "message");
  // A node that a lost controller had adopted has a record too, but it is still the operator's.
  out.made_by_clusterctl = !made_by.empty() && !reported_flag(made_by, "adopted");
  out.cluster_name = reported_text(made_by, "cluster_name");
  constexpr int64_t kHighestTerm = int64_t{1} << 52;  // The next ones still fit every JSON reader.
  if (fact.is_object())
    out.term = static_cast<uint64_t>(
        std::clamp<int64_t>(get_int(fact, "term").value_or(0), 0, kHighestTerm));
  return out;
}

Status check_asked_manager(const AskedMachine& machine) {
  const std::string& addr = machine.addr;
  if (!machine.report) {
    const Problem& why = machine.failure;
    return fail(Code::kConflict, why.code, std::format("{}: {}", addr, why.message), why.hint);
  }
  const MachineReport& report = *machine.report;
  if (report.state == "locked") {
    return fail(Code::kConflict, "swarm_locked",
                std::format("{} is a manager that autolock has locked", addr),
                "run `docker swarm unlock` there, or give the address of another manager");
  }
  if (report.state == "inactive") {
    return fail(Code::kConflict, "not_in_swarm", std::format("{} is in no swarm", addr),
                "give the address of a manager; `clusterctl discover` adds machines for a new "
                "cluster");
  }
  if (report.state == "active" && !report.manager) return refuse_worker_address(machine);
  if (!report.members.empty()) return {};
  const std::string why = report.problems.empty() ? report.error : report.problems[0].message;
  return fail(Code::kConflict, "no_members",
              std::format("{} cannot list the members of its swarm: {}", addr,
                          why.empty() ? "it gave no reason" : why),
              "`docker node ls` has to work there, which needs a majority of the managers");
}

std::map<std::string, const fleet::Node*> nodes_by_member_id(const fleet::Snapshot& fleet) {
  std::map<std::string, const fleet::Node*> out;
  for (const auto& [id, node] : fleet.nodes) {
    for (const auto& [service, status] : node.status.services) {
      if (!status.member_id.empty()) out[status.member_id] = &node;
    }
  }
  return out;
}

Status check_same_swarm(const fleet::Snapshot& fleet, const AskedMachine& manager) {
  const auto recorded = nodes_by_member_id(fleet);
  for (const SwarmMember& member : manager.report->members) {
    const auto it = recorded.find(member.id);
    if (it != recorded.end() && fleet::is_commissioned(*it->second)) return {};
  }
  std::vector<std::string> names;
  for (const auto& [id, node] : fleet.nodes) {
    if (fleet::is_commissioned(node)) names.push_back(node.name);
  }
  if (names.empty()) return {};
  return fail(Code::kConflict, "other_swarm",
              std::format("{} is in another swarm than the commissioned nodes ({})", manager.addr,
                          brief_names(names)),
              "a controller manages one cluster, so set up another one with `clusterctl cluster "
              "init`");
}

bool is_at_virtual_address(const AskedMachine& manager) {
  return same_addr(reported_text(manager.report->vip, "address"), manager.addr);
}

// A manager may list itself with 0.0.0.0 or a loopback address, which would lead to the controller.
std::string address_of_member(const SwarmMember& member, const AskedMachine& manager) {
  for (const std::string& addr : {member.addr, normal_host_name(member.host_name)}) {
    if (is_addr(addr) && non_unicast_kind(addr).empty() &&
        (!is_loopback(addr) || is_loopback(manager.addr)))
      return canonical_addr(addr);
  }
  return "";
}

// A node with the member's name is asked too, since the swarm may use another network than SSH.
std::vector<AskedMachine> machines_to_ask(const fleet::Snapshot& fleet, const AskedMachine& manager,
                                          const std::optional<fleet::Ssh>& login) {
  std::map<std::string, AskedMachine> by_addr;
  const auto recorded = nodes_by_member_id(fleet);
  const auto ask = [&](const SwarmMember& member, const fleet::Node* node, const std::string& at) {
    AskedMachine& machine = by_addr[canonical_addr(at)];
    machine.node = node ? node->id : "";
    machine.addr = at;
    machine.ssh = node ? node->spec.ssh : login.value_or(fleet::Ssh());
    machine.members.insert(member.id);
  };
  for (const SwarmMember& member : manager.report->members) {
    const auto known = recorded.find(member.id);
    if (known != recorded.end() && fleet::is_commissioned(*known->second)) continue;
    if (member.id == manager.report->member_id && !is_at_virtual_address(manager)) continue;
    const std::string addr = address_of_member(member, manager);
    const fleet::Node* there = addr.empty() ? nullptr : fleet.by_addr(addr);
    if (there || (login && !addr.empty())) ask(member, there, there ? there->spec.addr : addr);
    const fleet::Node* named =
        known != recorded.end() ? known->second : fleet.by_name(normal_host_name(member.host_name));
    if (named && !fleet::is_commissioned(*named)) ask(member, named, named->spec.addr);
  }
  std::vector<AskedMachine> out;
  out.reserve(by_addr.size());
  for (auto& [addr, machine] : by_addr) out.push_back(std::move(machine));
  return out;
}

}  // namespace clusterctl::plan
