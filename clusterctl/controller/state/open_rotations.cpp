#include "controller/state/open_rotations.h"

#include <algorithm>
#include <format>

#include "base/json_fields.h"
#include "controller/state/core.h"
#include "controller/state/ssh_keys.h"
#include "fleet/conditions.h"
#include "fleet/operation.h"

namespace clusterctl::controller {
namespace {

const std::string& order_of_rotation(const job::Job& job) {
  return job.continuation.order.empty() ? job.id : job.continuation.order;
}

// Returns true if a node has lost the condition.
bool follow_changed_nodes(const plan::KeyRotation& rotation, const fleet::Snapshot& before,
                          const catalog::Catalog& catalog, Time now, Change& change) {
  const auto owed = [&](const std::string& id) {
    const auto was = before.nodes.find(id);
    return was != before.nodes.end() && has_condition(was->second.status, rotation.condition);
  };
  bool lost = std::ranges::any_of(change.removed_nodes, owed);
  for (auto& [id, node] : change.nodes) {
    const auto was = before.nodes.find(id);
    if (!rotation.concerns(catalog, node)) {
      fleet::clear_condition(node, rotation.condition);
    } else if (was == before.nodes.end() || !rotation.concerns(catalog, was->second)) {
      fleet::set_condition(node, rotation.condition, rotation.reason, "", now);
    }
    lost = lost || (owed(id) && !has_condition(node.status, rotation.condition));
  }
  return lost;
}

bool any_node_owes(const plan::KeyRotation& rotation, const fleet::Snapshot& before,
                   const Change& change) {
  const auto owes = [&](const auto& entry) {
    return !change.removed_nodes.contains(entry.first) &&
           has_condition(entry.second.status, rotation.condition);
  };
  return std::ranges::any_of(change.nodes, owes) ||
         std::any_of(before.nodes.begin(), before.nodes.end(), [&](const auto& entry) {
           return !change.nodes.contains(entry.first) && owes(entry);
         });
}

}  // namespace

void convert(JsonFields& f, OpenRotation& rotation) {
  f.required("order", rotation.order);
  f.required("from", rotation.from);
}

// read_records() has refused a damaged record.
std::optional<OpenRotation> open_rotation(const State& state, const plan::KeyRotation& rotation) {
  const auto record = state.secrets.find(rotation.record());
  if (record == state.secrets.end()) return std::nullopt;
  return decode_record<OpenRotation>(record->second).value_or(OpenRotation());
}

bool has_begun_rotation(const State& state, const job::Job& job) {
  const auto open = open_rotation(state, *plan::key_rotation_of(job.kind));
  return open && open->order == order_of_rotation(job);
}

void begin_rotation(Edit& edit, const job::Job& job, const std::string& from) {
  const plan::KeyRotation& rotation = *plan::key_rotation_of(job.kind);
  const auto fleet = edit.fleet();
  size_t count = 0;
  for (const auto& [id, node] : fleet->nodes) {
    if (!rotation.concerns(edit.core().catalog(), node)) continue;
    fleet::Node& changed = edit.change.nodes.try_emplace(id, node).first->second;
    fleet::set_condition(changed, rotation.condition, rotation.reason, job.id, edit.now());
    ++count;
  }
  edit.change.secrets[rotation.record()] = encode_view(OpenRotation{order_of_rotation(job), from});
  edit.change.add_event(
      "job.stage", "", job.id,
      std::format("the rotation begins on {} {}", count, count == 1 ? "node" : "nodes"));
}

void follow_rotations(const State& before, const catalog::Catalog& catalog, Time now,
                      Change& change) {
  if (change.nodes.empty() && change.removed_nodes.empty()) return;
  for (const plan::KeyRotation& rotation : plan::key_rotations()) {
    if (!before.secrets.contains(rotation.record()) ||
        !follow_changed_nodes(rotation, *before.fleet, catalog, now, change))
      continue;
    const bool finished = !any_node_owes(rotation, *before.fleet, change);
    if (finished) change.secrets[rotation.record()] = std::nullopt;
    if (finished && rotation.condition == fleet::condition::kOldUnlockKey)
      change.secrets[plan::kFormerUnlockKeys] = std::nullopt;
    if (rotation.condition == fleet::condition::kOldSshKey)
      advance_ssh_keys(before, finished, change);
  }
}

}  // namespace clusterctl::controller
