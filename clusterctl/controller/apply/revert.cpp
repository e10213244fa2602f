#include "controller/apply/revert.h"

#include <algorithm>
#include <format>
#include <map>
#include <optional>

#include "base/json_fields.h"
#include "controller/state/edit.h"
#include "controller/state/revision.h"
#include "controller/vars/secrets.h"
#include "fleet/node_json.h"
#include "fleet/problems.h"
#include "store/store.h"

namespace clusterctl::controller {
namespace {

Result<plan::DesiredFleet> desired_state_from(const State& now,
                                              const std::map<std::string, PreviousNode>& then,
                                              const std::optional<Json>& globals) {
  plan::DesiredFleet out;
  out.reading = plan::Reading::kWhole;
  fleet::Problems problems;
  const auto check = [&](const Json& vars, const std::string& node) {
    for (const std::string& name : secret_references(vars)) {
      if (now.secrets.count(name)) continue;
      problems.add(Code::kConflict,
                   Problem{"secrets_gone", std::format("the value of its secret {} is gone", name),
                           "set it again, then apply the file instead", node});
    }
  };
  for (const auto& [id, before] : then) {
    const auto it = now.fleet->nodes.find(id);
    const bool there = it != now.fleet->nodes.end();
    if (before.spec.is_null()) {
      if (there) out.remove.push_back(it->second.name);
      continue;
    }
    const Json vars = before.spec.value("vars", Json::object());
    check(vars, before.name);
    out.nodes.push_back({there ? it->second.name : before.name, before.spec});
  }
  if (globals && *globals != now.fleet->globals) {
    check(*globals, "");
    out.globals = globals;
    for (const auto& [id, node] : now.fleet->nodes) {  // they concern every node in service
      if (then.count(id) == 0 && is_commissioned(node))
        out.nodes.push_back({node.name, fleet::to_json(node.spec)});
    }
  }
  std::sort(out.remove.begin(), out.remove.end());  // as the plan lists them
  if (!problems.empty()) return problems.refuse("nothing is changed");
  return out;
}

}  // namespace

// Each revision stores the specs that it replaced, so the first record of a node after `number`
// holds its spec at that time.
Result<plan::DesiredFleet> desired_state_at(Core& core, const State& now, uint64_t number,
                                            const Caller& caller) {
  const auto& kept = now.revisions;
  const uint64_t newest = kept.empty() ? 0 : kept.rbegin()->first;
  const uint64_t oldest = kept.empty() ? 0 : kept.begin()->first - 1;
  if (number > newest || number < oldest) {
    return fail(Code::kNotFound, "no_such_revision", std::format("there is no revision {}", number),
                kept.empty()
                    ? "nothing was changed yet"
                    : std::format("{} to {} are kept: clusterctl revision ls", oldest, newest));
  }
  std::map<std::string, PreviousNode> then;
  std::optional<Json> globals;
  for (auto it = kept.upper_bound(number); it != kept.end(); ++it) {
    const std::string below = revision_key(it->first) + "/";
    Edit edit(core, caller);
    auto records = core.load_records(edit, below);
    if (!records) return fail(records.error());
    for (const store::Record& record : *records) {
      const std::string id = record.key.substr(below.size());
      Json vars;
      PreviousNode node;
      const Status read = parse_record(record.value, [&](JsonFields& f) {
        id == "globals" ? f.required("vars", vars).is_object() : convert(f, node);
      });
      if (!read) return damaged_record(record.key, read.error());
      if (id != "globals") then.try_emplace(id, std::move(node));
      if (id == "globals" && !globals) globals = std::move(vars);
    }
  }
  return desired_state_from(now, then, globals);
}

}  // namespace clusterctl::controller
