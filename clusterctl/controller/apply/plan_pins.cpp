#include "controller/apply/plan_pins.h"

#include <format>
#include <map>

#include "base/digest.h"
#include "fleet/words.h"

namespace clusterctl::controller {
namespace {

std::string described(const Pin& pin) {
  return pin.generation == 0 ? "not there"
                             : std::format("generation {}, {}", pin.generation, pin.lifecycle);
}

}  // namespace

std::string globals_digest(const fleet::Snapshot& fleet) {
  return sha256_hex(dump_json(fleet.globals));
}

Pin pin_of(const fleet::Node* node, const std::string& new_id) {
  if (!node) return {new_id, 0, ""};
  return {node->id, node->generation, std::string(fleet::word(node->status.lifecycle))};
}

void pin_affected(StoredPlan& stored, const plan::Difference& d, const State& now) {
  plan::DesiredFleet& w = *stored.wanted;
  std::erase_if(w.nodes, [&](const plan::DesiredNode& n) { return d.affected.count(n.name) == 0; });
  w.remove.clear();
  w.prune = w.reading == plan::Reading::kWhole;  // limited to the nodes named here
  for (const plan::NodeDifference& n : d.nodes) {
    if (n.what == plan::NodeDifference::What::kRemove) w.remove.push_back(n.name);
  }
  if (d.globals.empty()) w.globals.reset();
  std::map<std::string, const fleet::Node*> by_name;
  for (const auto& [id, node] : now.fleet->nodes) by_name[node.name] = &node;
  std::map<std::string, std::string> ids;
  for (const std::string& name : d.affected) {
    const auto it = by_name.find(name);
    const auto fresh = stored.new_ids.find(name);
    const std::string new_id = fresh == stored.new_ids.end() ? "" : fresh->second;
    if (it == by_name.end()) ids[name] = new_id;
    stored.pins[name] = pin_of(it == by_name.end() ? nullptr : it->second, new_id);
  }
  stored.new_ids = std::move(ids);
}

Status check_pins(const StoredPlan& stored, const State& now) {
  std::map<std::string, const fleet::Node*> by_name;
  for (const auto& [id, node] : now.fleet->nodes) by_name[node.name] = &node;
  Error error{Code::kStale, "plan_stale", "", "plan again: clusterctl plan, clusterctl apply", {}};
  for (const auto& [name, pinned] : stored.pins) {
    const auto it = by_name.find(name);
    const Pin found = it == by_name.end() ? Pin{pinned.id, 0, ""} : pin_of(it->second, "");
    if (found == pinned) continue;
    const bool other = found.generation != 0 && pinned.generation != 0 && found.id != pinned.id;
    error.problems.push_back(
        {"plan_stale",
         other ? "is now a different node with the same name"
               : std::format("was {}, is {}", described(pinned), described(found)),
         "", name});
  }
  if (globals_digest(*now.fleet) != stored.globals)
    error.problems.push_back({"plan_stale", "the global variables were changed", "", ""});
  if (error.problems.empty()) return {};
  const Problem& first = error.problems[0];
  error.message = std::format(
      "plan {} is out of date: {}{}{}", stored.id, first.node.empty() ? "" : first.node + " ",
      first.message,
      error.problems.size() == 1 ? "" : std::format(" (and {} more)", error.problems.size() - 1));
  return fail(std::move(error));
}

}  // namespace clusterctl::controller
