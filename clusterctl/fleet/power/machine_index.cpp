#include "fleet/power/machine_index.h"

#include <format>
#include <set>

#include "fleet/identity/identity.h"

namespace clusterctl::fleet {
namespace {

std::string key_of_serial(const std::string& serial) {
  const std::string usable = usable_serial(serial);
  return usable.empty() ? "" : "serial " + usable;
}

std::string key_of_uuid(const std::string& uuid) {
  const std::string usable = comparable_uuid(uuid);
  return usable.empty() ? "" : "UUID " + usable;
}

// Earlier releases stored the number of a Dell's board, which DMI does not show as the serial. It
// is twice as long as a service tag. Until the next scan, such a machine is known by its UUID.
bool has_number_of_board(const Machine& machine) {
  constexpr size_t kBoardNumberLength = 14;
  return machine.found.place.ends_with("/Systems/System.Embedded.1") &&
         machine.serial.size() >= kBoardNumberLength && !usable_uuid(machine.uuid).empty();
}

std::string key_of_machine(const Machine& machine) {
  std::string serial = has_number_of_board(machine) ? "" : key_of_serial(machine.serial);
  return serial.empty() ? key_of_uuid(machine.uuid) : std::move(serial);
}

std::string doubt_about(const Node& node, const std::vector<const Machine*>& claims) {
  const Machine& first = *claims.front();
  if (const Machine& last = *claims.back(); claims.size() > 1) {
    return first.found.bmc == last.found.bmc
               ? std::format("{} reports several machines that could be {}", first.found.bmc,
                             node.name)
               : std::format("the BMCs {} and {} both claim {}", first.found.bmc, last.found.bmc,
                             node.name);
  }
  const std::string ours = key_of_uuid(known_identity(node).uuid), theirs = key_of_uuid(first.uuid);
  if (ours.empty() || theirs.empty() || ours == theirs) return "";
  return std::format("{} reports the serial of {} with another UUID, so its profile may have moved",
                     first.found.bmc, node.name);
}

// Returns the last letters and digits, which all spellings of a serial or a UUID have in common.
uint64_t ending_of(std::string_view text) {
  constexpr uint64_t kFull = uint64_t{1} << 56;
  uint64_t out = 0;
  for (auto c = text.rbegin(); c != text.rend() && out < kFull; ++c) {
    const auto small = static_cast<unsigned char>(*c | 0x20);
    if ((*c >= '0' && *c <= '9') || (small >= 'a' && small <= 'z')) out = out << 8 | small;
  }
  return out;
}

std::pair<uint64_t, uint64_t> endings_of(const Node& node) {
  if (const auto& known = node.status.identity)
    return {ending_of(known->serial), ending_of(known->uuid)};
  const auto& seen = node.status.hardware;
  return {seen ? ending_of(seen->serial) : 0, seen ? ending_of(seen->uuid) : 0};
}

}  // namespace

MachineIndex::MachineIndex(const Snapshot& snapshot) : MachineIndex(snapshot, {}) {}

MachineIndex::MachineIndex(const Snapshot& snapshot, const std::vector<std::string>& ids) {
  std::set<uint64_t> serials, uuids;
  for (const std::string& id : ids) {
    if (!snapshot.nodes.count(id)) continue;
    const auto [serial, uuid] = endings_of(snapshot.nodes.at(id));
    serials.insert(serial);
    if (uuid != 0) uuids.insert(uuid);
  }
  const auto is_asked_for = [&](std::pair<uint64_t, uint64_t> endings) {
    return serials.contains(endings.first) || uuids.contains(endings.second);
  };
  for (const auto& [bmc, machines] : bmcs_of(snapshot).machines) {
    for (const Machine& machine : *machines) {
      if (!ids.empty() && !is_asked_for({ending_of(machine.serial), ending_of(machine.uuid)}))
        continue;
      machines_[key_of_machine(machine)].push_back(&machine);
    }
  }
  machines_.erase("");
  if (machines_.empty()) return;
  for (const auto& [id, node] : snapshot.nodes) {
    if (node.spec.acceptance != Acceptance::kAccepted) continue;
    if (!ids.empty() && !is_asked_for(endings_of(node))) continue;
    const Identity identity = known_identity(node);
    for (const std::string& key : {key_of_serial(identity.serial), key_of_uuid(identity.uuid)}) {
      if (machines_.contains(key)) nodes_[key].push_back(&node);
    }
  }
}

MachineMatch MachineIndex::of(const Node& node) const {
  MachineMatch out;
  if (nodes_.empty() || node.spec.acceptance != Acceptance::kAccepted) return out;
  const Identity identity = known_identity(node);
  for (const std::string& key : {key_of_serial(identity.serial), key_of_uuid(identity.uuid)}) {
    const auto holders = nodes_.find(key);
    if (holders == nodes_.end()) continue;
    const std::vector<const Machine*>& found = machines_.at(key);
    out.claims.insert(out.claims.end(), found.begin(), found.end());
    for (const Node* other : holders->second) {
      if (other->id == node.id) continue;
      out.doubt = std::format("{} and {} have the same {}", node.name, other->name,
                              key.substr(0, key.find(' ')));
      break;
    }
  }
  if (!out.claims.empty() && out.doubt.empty()) out.doubt = doubt_about(node, out.claims);
  return out;
}

std::expected<const Machine*, Problem> MachineIndex::require(const Node& node) const {
  const MachineMatch match = of(node);
  if (const Machine* machine = match.machine()) return machine;
  if (!match.doubt.empty()) {
    return std::unexpected(Problem{"wrong_machine", match.doubt,
                                   "`clusterctl bmc machines` shows what the last scans have found",
                                   node.name});
  }
  const Identity identity = known_identity(node);
  Problem none{"no_bmc", std::format("no BMC has reported the machine of {}", node.name),
               "add its BMC with `clusterctl bmc add`, or run `clusterctl bmc scan`", node.name};
  if (node.spec.acceptance != Acceptance::kAccepted) {
    none.message = std::format("{} is not accepted, so no machine is matched to it", node.name);
    none.hint = std::format("`clusterctl node accept {}`", node.name);
  } else if (usable_serial(identity.serial).empty() && usable_uuid(identity.uuid).empty()) {
    none.message = std::format("neither a serial number nor a UUID of {} is known", node.name);
    none.hint = std::format("`clusterctl node check {}` reads them", node.name);
  }
  return std::unexpected(std::move(none));
}

Json machines_view(const Snapshot& snapshot) {
  const MachineIndex index(snapshot);
  std::map<const Machine*, std::pair<std::string, std::string>> nodes;  // a name, or the doubt
  for (const auto& [id, node] : snapshot.nodes) {
    const MachineMatch match = index.of(node);
    for (const Machine* machine : match.claims)
      nodes[machine] = {match.machine() ? node.name : "", match.doubt};
  }
  Json out = Json::array();
  for (const auto& [bmc, machines] : bmcs_of(snapshot).machines) {
    for (size_t i = 0; i < machines->size(); ++i) {
      const Machine& machine = (*machines)[i];
      Json one = to_json(machine);
      one["id"] = std::format("{}/{}", bmc, i + 1);
      one["node"] = nodes[&machine].first;
      one["doubt"] = nodes[&machine].second;
      out.push_back(std::move(one));
    }
  }
  return out;
}

}  // namespace clusterctl::fleet
