#include "plan/apply/desired_node.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "fleet/identity/recognize.h"
#include "fleet/input_checks.h"
#include "fleet/node_json.h"
#include "fleet/spec_fields.h"

namespace clusterctl::plan {
namespace {

Result<fleet::NodeSpec> imported_spec(const fleet::Node& node, const Json& given) {
  const auto vars = get_object(given, "vars");
  if (!vars) return fail(vars.error());
  Json fields = Json::object();
  for (const auto& [name, value] : given.items()) {
    if (name != "vars" && !value.is_null()) fields[name] = value;
  }
  auto patch = fleet::apply_spec_patch(node, {{"spec", std::move(fields)}});
  if (!patch) return fail(patch.error());
  if (auto ok = fleet::check_patch(node, *patch); !ok) return fail(ok.error());
  Json& merged = patch->spec.vars;
  for (const auto& [name, value] : vars->items()) {
    if (!value.is_null()) {
      merged[name] = value;
    } else if (merged.contains(name) && !merged[name].is_null()) {
      merged.erase(name);
    }
  }
  if (auto ok = fleet::check_vars(merged, "vars", fleet::kMaxNodeVarsBytes); !ok)
    return fail(ok.error());
  return std::move(patch->spec);
}

fleet::Likeness likeness_of_macs(const fleet::Identity& a, const fleet::Identity& b) {
  return fleet::compare_nodes({"", "", "", a.macs}, {"", "", "", b.macs});
}

Status check_listed_identity(const fleet::Node& node, const fleet::Identity& listed,
                             std::vector<Problem>& warnings) {
  const fleet::Identity known = fleet::known_identity(node);
  for (const auto& [what, member] :
       {std::pair{"serial", &fleet::Identity::serial}, std::pair{"UUID", &fleet::Identity::uuid}}) {
    fleet::Identity a, b;
    a.*member = known.*member;
    b.*member = listed.*member;
    if (fleet::compare_nodes(a, b) != fleet::Likeness::kDifferent) continue;
    return fail(Code::kConflict, "other_machine",
                std::format("has the {} {}, but is listed with {}", what, fleet::shown(a.*member),
                            fleet::shown(b.*member)),
                std::format("correct the list; after a change of hardware, run `clusterctl node "
                            "check {0}` and `clusterctl node confirm-hardware {0}`",
                            node.name));
  }
  if (likeness_of_macs(known, listed) == fleet::Likeness::kDifferent) {
    warnings.push_back({"other_macs",
                        std::format("has no network card with the listed MAC address {}",
                                    join(listed.macs, " or ")),
                        "its recorded addresses stay", node.name});
  }
  return {};
}

}  // namespace

Result<fleet::NodeSpec> merged_spec(const fleet::Node& node, const DesiredNode& wanted,
                                    Reading reading) {
  if (reading == Reading::kWhole) {
    auto spec = fleet::parse_spec(wanted.spec);
    // A rollback keeps a host key that was learned after that revision.
    if (spec && spec->ssh.host_key.empty()) spec->ssh.host_key = node.spec.ssh.host_key;
    return spec;
  }
  if (reading == Reading::kImport) return imported_spec(node, wanted.spec);
  Json patch = wanted.spec;
  if (reading == Reading::kDocument) {
    Json merged = fleet::to_json(node.spec);
    Json whole = Json::object();
    whole["vars"] = Json::object();
    for (const fleet::SpecField& field : fleet::spec_fields()) {
      if (!field.is_map() || !patch.contains(field.name)) continue;
      whole[field.name] = patch[field.name];
      patch.erase(field.name);
    }
    merged.merge_patch(patch);
    for (const auto& [key, value] : whole.items()) merged[key] = value;
    return fleet::parse_spec(merged);
  }
  auto spec = fleet::apply_spec_patch(node, {{"spec", patch}});
  if (!spec) return fail(spec.error());
  return std::move(spec->spec);
}

Result<std::vector<FieldChange>> take_listed_identity(fleet::Node& node,
                                                      const fleet::Identity& listed,
                                                      std::vector<Problem>& warnings) {
  std::vector<FieldChange> out;
  if (!fleet::has_evidence(listed)) return out;
  if (node.status.hardware || node.status.requested || is_commissioned(node)) {
    if (auto ok = check_listed_identity(node, listed, warnings); !ok) return fail(ok.error());
    return out;
  }
  const fleet::Identity before = fleet::known_identity(node);
  fleet::Identity wanted = listed;
  if (lower(wanted.serial) == lower(before.serial)) wanted.serial = before.serial;
  std::set<std::string> macs(listed.macs.begin(), listed.macs.end());
  // A list often names only one of the cards that a monitor has reported.
  if (likeness_of_macs(before, listed) == fleet::Likeness::kSame)
    macs.insert(before.macs.begin(), before.macs.end());
  wanted.macs.assign(macs.begin(), macs.end());
  if (std::ranges::is_permutation(wanted.macs, before.macs)) wanted.macs = before.macs;
  if (!fleet::merge_identity(node, wanted)) return out;
  const fleet::Identity& after = *node.status.identity;
  const auto compare = [&](const char* field, const auto& from, const auto& to) {
    if (from != to) out.push_back({field, from.empty() ? Json() : Json(from), Json(to)});
  };
  compare("identity.macs", before.macs, after.macs);
  compare("identity.serial", before.serial, after.serial);
  compare("identity.uuid", before.uuid, after.uuid);
  return out;
}

}  // namespace clusterctl::plan
