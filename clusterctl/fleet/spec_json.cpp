// Parses the bodies of POST and PATCH requests for nodes.
#include <algorithm>
#include <format>

#include "base/data_loss.h"
#include "base/host_name.h"
#include "base/plain_names.h"
#include "base/strings.h"
#include "fleet/input_checks.h"
#include "fleet/node_json.h"
#include "fleet/problems.h"
#include "fleet/spec_fields.h"

namespace clusterctl::fleet {
namespace {

NodeSpec read_spec(Problems& problems, const Json& spec) {
  NodeSpec out;
  check_each_key(problems, spec, spec_field_names(), "spec");
  for (const SpecField& field : spec_fields()) field.read(problems, spec, out);
  return out;
}

bool is_secret_reference(const Json& value) {
  return value.is_object() && value.size() == 1 && value.contains("secret") &&
         value["secret"].is_string();
}

}  // namespace

Result<NodeSpec> parse_spec(const Json& spec) {
  if (!spec.is_object()) {
    return fail(Code::kInvalid, "wrong_type",
                std::format("\"spec\" must be an object, not {}", spec.type_name()));
  }
  Problems problems;
  NodeSpec out = read_spec(problems, spec);
  if (!problems.empty()) return problems.refuse("the spec is refused");
  return out;
}

Result<NewNode> parse_new_node(const Json& body) {
  if (!body.is_object())
    return fail(Code::kInvalid, "not_an_object", "a node must be a JSON object");
  Problems problems;
  check_each_key(problems, body, {"name", "spec"}, "a node");
  NewNode out;
  const auto name = get_string(body, "name");
  if (!name)
    problems.add(name.error());
  else
    problems.take(check_name(out.name = normal_host_name(*name)));
  const auto spec = get_object(body, "spec");
  if (!spec)
    problems.add(spec.error());
  else
    out.spec = read_spec(problems, *spec);
  if (!problems.empty()) return problems.refuse("the node cannot be added");
  return out;
}

Result<SpecPatch> apply_spec_patch(const Node& node, const Json& body) {
  if (!body.is_object())
    return fail(Code::kInvalid, "not_an_object", "a patch must be a JSON object");
  if (auto known = check_keys(body, {"spec"}, "a patch of a node"); !known)
    return fail(known.error());
  const auto patch = get_object(body, "spec");
  if (!patch) return fail(patch.error());
  Problems problems;
  // Check before merging, which would silently drop an unknown key whose value is null.
  check_each_key(problems, *patch, spec_field_names(), "spec");
  if (!problems.empty()) return problems.refuse("the node cannot be changed");
  Json merged = to_json(node.spec);
  merged.merge_patch(*patch);
  if (patch->contains("vars") && (*patch)["vars"].is_object()) {
    for (const auto& [name, value] : (*patch)["vars"].items()) {
      if (is_secret_reference(value)) merged["vars"][name] = value;
    }
  }
  auto spec = parse_spec(merged);
  if (!spec) return fail(spec.error());
  SpecPatch out{std::move(*spec), {}, {}};
  for (const SpecField& field : spec_fields()) {
    if (!field.differs(node.spec, out.spec)) continue;
    out.changed.push_back(field.name);
    const bool stays_in_service =
        field.name == "allocation" && out.spec.allocation == Allocation::kInService;
    if (is_commissioned(node) && field.while_commissioned != WhileCommissioned::kFree &&
        !stays_in_service)
      out.needs_job.push_back(field.name);
  }
  std::sort(out.changed.begin(), out.changed.end());
  std::sort(out.needs_job.begin(), out.needs_job.end());
  return out;
}

Status check_patch(const Node& node, const SpecPatch& patch) {
  if (patch.needs_job.empty()) return {};
  Error error{Code::kConflict, "needs_job", "", "", {}};
  for (const std::string& field : patch.needs_job) {
    const std::string leave = std::format("run `clusterctl node decommission {}`", node.name);
    std::string hint = with_decommission_loss(leave);
    if (field == "availability") {
      hint = std::format("run `clusterctl node {} {}`",
                         patch.spec.availability == Availability::kActive
                             ? "activate"
                             : word(patch.spec.availability),
                         node.name);
    } else if (field == "host_group") {
      hint = std::format("run `clusterctl node update {} --host-group={}`", node.name,
                         plain_name(NameOf::kHostGroup, patch.spec.host_group));
    } else if (field == "capabilities") {
      hint = std::format("run `clusterctl node update {} --capabilities={}`", node.name,
                         join(plain_capabilities(patch.spec.capabilities), ","));
    } else if (field != "acceptance" && field != "allocation") {
      hint = with_decommission_loss(
          std::format("{}, change it, then `clusterctl node commission {}`", leave, node.name));
    }
    error.problems.push_back(
        {"needs_job",
         std::format("{} of {} cannot be changed while it is {}: the change needs a job", field,
                     node.name, word(node.status.lifecycle)),
         std::move(hint), node.name});
  }
  error.message = std::format("{} of {} cannot be changed while it is {}: the change needs a job",
                              join(patch.needs_job, ", "), node.name, word(node.status.lifecycle));
  error.hint = error.problems[0].hint;
  return fail(std::move(error));
}

}  // namespace clusterctl::fleet
