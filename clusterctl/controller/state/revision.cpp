#include "controller/state/revision.h"

#include <algorithm>
#include <format>

#include "base/json_fields.h"
#include "controller/state/change.h"
#include "fleet/node_json.h"

namespace clusterctl::controller {
namespace {

bool same_desired_spec(const fleet::NodeSpec& before, const fleet::NodeSpec& after) {
  if (!before.ssh.host_key.empty() || after.ssh.host_key.empty()) return before == after;
  fleet::NodeSpec learnt = before;
  learnt.ssh.host_key = after.ssh.host_key;
  return learnt == after;
}

std::vector<std::string> differing(const Json& before, const Json& after) {
  std::vector<std::string> out;
  for (const auto& [name, value] : after.items()) {
    const auto it = before.find(name);
    if (it == before.end() || *it != value) out.push_back(name);
  }
  for (const auto& [name, value] : before.items()) {
    if (!after.contains(name)) out.push_back(name);
  }
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace

std::string revision_key(uint64_t number) {
  return std::format("{}{:020}", kRevisionPrefix, number);
}

std::optional<RevisionRecord> revision_of(const fleet::Snapshot& now, const Change& change) {
  if (change.only_hides_secrets) return std::nullopt;
  RevisionRecord out;
  Revision& r = out.revision;
  for (const auto& [id, node] : change.nodes) {
    const auto it = now.nodes.find(id);
    if (it == now.nodes.end()) {
      r.added.push_back(node.name);
      out.nodes[id] = {node.name, Json()};
    } else if (!(change.by.empty() ? same_desired_spec(it->second.spec, node.spec)
                                   : it->second.spec == node.spec)) {
      r.changed.push_back(node.name);
      out.nodes[id] = {it->second.name, fleet::to_json(it->second.spec)};
    }
  }
  for (const std::string& id : change.removed_nodes) {
    const auto it = now.nodes.find(id);
    if (it == now.nodes.end()) continue;
    r.removed.push_back(it->second.name);
    out.nodes[id] = {it->second.name, fleet::to_json(it->second.spec)};
  }
  if (change.globals && *change.globals != now.globals) {
    r.globals = differing(now.globals, *change.globals);
    out.globals = now.globals;
  }
  if (out.nodes.empty() && !out.globals) return std::nullopt;
  for (auto* names : {&r.added, &r.changed, &r.removed}) std::sort(names->begin(), names->end());
  r.by = change.by;
  r.what = change.what;
  return out;
}

Json to_json(const Revision& revision) {
  return encode_view(revision);
}

void convert(JsonFields& f, Revision& r) {
  f.required("revision", r.number);
  f.required("time", r.time);
  f.required("by", r.by);
  f.required("what", r.what);
  f.required("globals", r.globals);
  JsonFields nodes = f.member("nodes").must_exist();
  nodes.required("added", r.added);
  nodes.required("changed", r.changed);
  nodes.required("removed", r.removed);
}

void convert(JsonFields& f, PreviousNode& node) {
  f.required("name", node.name);
  JsonFields spec = f.required("spec", node.spec);
  std::optional<fleet::NodeSpec> checked;
  if (f.reading()) spec.holds(checked);
}

}  // namespace clusterctl::controller
