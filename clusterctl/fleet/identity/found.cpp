#include "fleet/identity/found.h"

#include <algorithm>
#include <format>
#include <optional>

#include "base/host_name.h"
#include "fleet/identity/tombstone.h"
#include "fleet/input_checks.h"
#include "fleet/names.h"
#include "fleet/operation.h"

namespace clusterctl::fleet {
namespace {

constexpr const char* kSetHostName = "base_set_host_name";

const Node* node_named_like(const Snapshot& fleet, const std::string& name) {
  for (const auto& [id, node] : fleet.nodes) {
    if (id == name || same_name(node.name, name)) return &node;
  }
  return nullptr;
}

bool is_machine_name(const std::string& name) {
  return is_name(name) && !is_loopback(name);
}

// Returns the machine's own name if that is possible, and otherwise one such as debian-10-0-0-12.
Result<std::string> name_for(const Snapshot& fleet, const FoundMachine& m) {
  if (!m.name.empty()) return m.name;
  std::string own = normal_host_name(m.hardware.host_name);
  std::ranges::replace(own, '_', '-');
  const Node* other = node_named_like(fleet, own);
  if (is_machine_name(own) && m.own_name_is_usable) {
    if (!other) return own;
    // A node of the same name without an identity may be this machine at another address.
    if (!has_evidence(known_identity(*other))) {
      return fail(
          Code::kConflict, "name_taken",
          std::format("this machine is called {}, like the node at {}", own, other->spec.addr),
          std::format("if it is that node, run `clusterctl node move {0} {1}` and repeat "
                      "this; if not, `clusterctl node rename {0} NAME`",
                      other->name, m.spec.addr));
    }
  }
  const std::string stem = is_machine_name(own) && !is_ip(own) ? first_label(own) : "node";
  const std::string by_address = name_with_suffix(stem, m.spec.addr);
  for (const std::string& name : {m.fallback_name, by_address}) {
    if (is_machine_name(name) && !node_named_like(fleet, name)) return name;
  }
  return name_with_suffix(stem, m.spec.addr + "-" + std::to_string(fleet.nodes.size()));
}

Result<Announcement> announcement_of(const Snapshot& fleet, const FoundMachine& m) {
  const Node* there = fleet.by_addr(m.spec.addr);
  Announcement out;
  out.name = there ? there->name : normal_host_name(m.hardware.host_name);
  out.addr = m.spec.addr;
  out.user = m.spec.ssh.user;
  out.ssh_port = m.spec.ssh.port;
  out.identity = identity_of(m.hardware, m.spec.ssh.host_key);
  out.host_keys = {m.spec.ssh.host_key};
  out.requested = m.suggested;
  const auto claimed = claimed_nodes(fleet, out);
  // A node keeps its suggestion, or the request and the secret for leaving from its join.
  if (claimed.size() == 1 && claimed[0]->status.requested)
    out.requested = *claimed[0]->status.requested;
  if (!claimed.empty()) return out;
  if (there) {
    return fail(Code::kConflict, "addr_taken",
                std::format("node {} has this address, but other hardware", there->name),
                std::format("`clusterctl node check {}` compares them", there->name));
  }
  auto name = name_for(fleet, m);
  if (!name) return fail(name.error());
  out.name = std::move(*name);
  return out;
}

// A node in service gets only its login, because everything else needs a job there.
NodeSpec spec_after_finding(const Node& node, const FoundMachine& m, bool is_new) {
  NodeSpec spec = node.spec;
  if (!is_new && !m.confirmed) return spec;
  spec.ssh.user = m.spec.ssh.user;
  spec.ssh.port = m.spec.ssh.port;
  spec.ssh.jump = m.spec.ssh.jump;
  spec.ssh.host_key = m.spec.ssh.host_key;
  if (is_commissioned(node)) return spec;
  spec.acceptance = m.confirmed ? Acceptance::kAccepted : Acceptance::kPending;
  if (!m.spec.host_group.empty()) spec.host_group = m.spec.host_group;
  if (!m.spec.capabilities.empty()) spec.capabilities = m.spec.capabilities;
  for (const auto& [key, value] : m.spec.labels) spec.labels[key] = value;
  if (is_new && m.name.empty() && !m.may_rename && node.name != m.hardware.host_name)
    spec.vars[kSetHostName] = false;
  return spec;
}

std::string note_on_name(const Node& node) {
  const std::string& own = node.status.hardware->host_name;
  if (own == node.name || is_commissioned(node)) return "";
  const auto sets = node.spec.vars.find(kSetHostName);
  if (sets != node.spec.vars.end() && *sets == false)
    return std::format("the machine keeps its host name {} ({}=false)", shown(own), kSetHostName);
  return std::format("the machine is called {}, and a commission renames it", shown(own));
}

}  // namespace

bool is_confirmed_controller_host(const Node& node) {
  const auto label = node.spec.labels.find(kControllerHostLabel);
  return label != node.spec.labels.end() && label->second == "true";
}

Result<Admission> record_found(Snapshot& fleet, const FoundMachine& machine,
                               const std::function<std::string()>& new_id, Time now,
                               std::set<std::string>& changed) {
  const auto announced = announcement_of(fleet, machine);
  if (!announced) return fail(announced.error());
  auto admission = admit_machine(fleet, *announced, new_id, now, changed);
  if (!admission) {
    Error error = admission.error();
    // The hint of a join names an option that only the joining machine has.
    if (error.reason == "addr_taken") error.hint = "`clusterctl node ls` shows the addresses";
    return fail(std::move(error));
  }
  Node& node = fleet.nodes.edit(admission->node);
  const bool is_new = admission->finding == Finding::kNew;
  set_spec(node, spec_after_finding(node, machine, is_new));
  if (!node.status.hardware) record_hardware(node, machine.hardware);
  if (is_commissioned(node) && node.status.requested->token.empty()) node.status.requested.reset();
  if (is_new) {
    // Now the machine id tells whether this is the system of a node that was removed uncleaned.
    clear_condition(node, condition::kNotCleaned);
    mark_returned(fleet, node, now);
    node.generation = node.resource_version = 1;
  }
  admission->message = note_on_name(node);
  return admission;
}

}  // namespace clusterctl::fleet
