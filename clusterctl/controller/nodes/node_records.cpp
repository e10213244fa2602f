#include "controller/nodes/node_records.h"

#include <algorithm>
#include <format>
#include <vector>

#include "base/plain_names.h"
#include "base/strings.h"
#include "controller/nodes/busy_hint.h"
#include "controller/nodes/secret_records.h"
#include "controller/state/core.h"
#include "controller/state/removed_machines.h"
#include "controller/vars/secrets.h"
#include "controller/vars/stored_names.h"
#include "fleet/conditions.h"
#include "fleet/identity/recognize.h"
#include "fleet/identity/tombstone.h"
#include "fleet/node_json.h"
#include "fleet/words.h"
#include "job/job.h"
#include "job/locks.h"

namespace clusterctl::controller {
namespace {

// Returns the spec fields that differ, for example "labels, ssh".
std::string changed_fields(const fleet::Node& before, const fleet::Node& after) {
  const Json was = fleet::to_json(before.spec), is = fleet::to_json(after.spec);
  std::vector<std::string> names;
  for (const auto& [name, value] : is.items()) {
    if (was[name] != value) names.push_back(name);
  }
  return join(names, ", ");
}

}  // namespace

Json with_stored_names(const Core& core, Json request) {
  const auto fleet = core.fleet();
  return StoredNames(core.catalog(), core.variables().types, *fleet).request(std::move(request));
}

Status check_host_group(const catalog::Catalog& catalog, const std::string& group) {
  if (group.empty() || catalog.host_group(group)) return {};
  return fail(Code::kInvalid, "unknown_host_group",
              std::format("there is no host group \"{}\"", group),
              "known: " + join(plain_host_groups(catalog.host_group_names()), ", "));
}

Status check_not_reserved(const catalog::Catalog& catalog, const std::string& name,
                          std::string hint) {
  if (!catalog.host_group(name)) return {};
  return fail(Code::kInvalid, "reserved_name",
              std::format("\"{}\" is the name of a host group", name), std::move(hint));
}

Status check_not_worked_on(const Edit& edit, const fleet::Node& node, bool also_queued) {
  const auto now = edit.state();
  for (const auto& [id, job] : now->jobs) {
    if (!job::still_needs(*job, node.id)) continue;
    if (job->state == job::State::kQueued && !also_queued)
      continue;  // it is planned when it starts
    return fail(Code::kConflict, "busy",
                std::format("job {} ({}, {}) works on node {}", id, job->kind, to_word(job->state),
                            node.name),
                busy_hint(*job));
  }
  return {};
}

void add_node_events(Change& change, const fleet::Node& before, const fleet::Node& after,
                     const std::string& job) {
  const auto add = [&](std::string type, std::string message) {
    change.add_event(std::move(type), after.name, job, std::move(message));
  };
  if (before.status.lifecycle != after.status.lifecycle) {
    add("node.lifecycle", std::format("{} → {}", fleet::word(before.status.lifecycle),
                                      fleet::word(after.status.lifecycle)));
  }
  if (before.status.presence != after.status.presence) {
    add("node.presence", std::format("{} → {}", fleet::word(before.status.presence),
                                     fleet::word(after.status.presence)));
    if (after.status.presence == fleet::Presence::kDiscovered && !fleet::is_commissioned(after) &&
        fleet::has_condition(after.status, fleet::condition::kNotCleaned)) {
      add("node.returned",
          "it was removed without a cleanup and answers again: the next commission "
          "cleans it first");
    }
  }
  for (const fleet::Condition& c : after.status.conditions) {
    if (!fleet::has_condition(before.status, c.type))
      add("node.condition", c.type + ": " + c.reason);
  }
  for (const fleet::Condition& c : before.status.conditions) {
    if (!fleet::has_condition(after.status, c.type)) add("node.condition", c.type + " cleared");
  }
  if (before.generation != after.generation)
    add("node.updated", "spec changed: " + changed_fields(before, after));
}

const fleet::Node* latest_record(const Edit& edit, const std::string& id) {
  if (const auto it = edit.change.nodes.find(id); it != edit.change.nodes.end()) return &it->second;
  const auto fleet = edit.fleet();
  const auto it = fleet->nodes.find(id);
  return it == fleet->nodes.end() ? nullptr : &it->second;
}

void put_changed_nodes(Edit& edit, fleet::Snapshot& fleet, std::set<std::string> changed) {
  const auto needs_search = [&](const std::string& id) {
    const fleet::Node* old = latest_record(edit, id);
    return !old || fleet::may_affect_conflicts(*old, fleet.nodes.at(id));
  };
  if (std::ranges::any_of(changed, needs_search))
    fleet::settle_conflicts(fleet, changed, edit.now(), changed);
  for (const std::string& id : changed) {
    const fleet::Node& node = fleet.nodes.at(id);
    if (const fleet::Node* old = latest_record(edit, id)) {
      add_node_events(edit.change, *old, node, "");
    } else {
      edit.change.add_event("node.added", node.name, "", node.spec.addr);
    }
    edit.change.nodes[id] = node;
  }
}

void remove_record(Edit& edit, const fleet::Node& node, const std::string& job) {
  const auto now = edit.state();
  edit.change.nodes.erase(node.id);
  edit.change.removed_nodes.insert(node.id);
  const auto tombstone = fleet::tombstone_of(node, edit.now());
  if (tombstone) edit.change.tombstones[node.id] = tombstone;
  if (node.status.requested && !node.status.requested->leave_digest.empty())
    remember_removed_machine(now->removed_machines, node.id,
                             {node.status.requested->leave_digest, edit.now()},
                             edit.change.removed_machines);
  auto gone = secret_references(node.spec.vars);
  std::erase_if(gone,
                [&](const std::string& name) { return edit.change.secrets.count(name) != 0; });
  forget_secrets(*now, gone, node.id, edit.change);
  edit.change.add_event(
      "node.removed", node.name, job,
      node.spec.addr +
          (tombstone ? "; it still needs a cleanup and will be recognized if it returns" : ""));
}

}  // namespace clusterctl::controller
