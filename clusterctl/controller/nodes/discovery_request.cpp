#include "controller/nodes/discovery_request.h"

#include "base/host_name.h"
#include "controller/nodes/node_records.h"
#include "controller/vars/unknown_words.h"
#include "discover/targets.h"
#include "fleet/input_checks.h"
#include "fleet/node_json.h"
#include "fleet/problems.h"

namespace clusterctl::controller {
namespace {

// Returns the request's or a machine's fields in the form of a node's spec, on top of `spec`.
Json with_fields_of(const Json& object, Json spec) {
  for (const char* key : {"addr", "host_group", "capabilities", "labels"}) {
    if (object.contains(key) && !object[key].is_null()) spec[key] = object[key];
  }
  for (const auto& [key, field] : {std::pair{"ssh_user", "user"},
                                   {"ssh_port", "port"},
                                   {"jump", "jump"},
                                   {"host_key", "host_key"}}) {
    if (object.contains(key) && !object[key].is_null()) spec["ssh"][field] = object[key];
  }
  return spec;
}

Result<Contact> confirmed_contact(const Json& machine, const Json& common,
                                  const catalog::Catalog& catalog) {
  if (!machine.is_object())
    return fail(Code::kInvalid, "wrong_type", "machines must be a list of objects");
  fleet::Problems problems;
  problems.take(check_keys(machine,
                           {"addr", "host_key", "ssh_user", "ssh_port", "jump", "fallback_jump",
                            "name", "fallback_name", "controller_host"},
                           "a machine"));
  Contact out;
  fleet::FoundMachine& m = out.machine;
  m.confirmed = true;
  m.spec = problems.take(fleet::parse_spec(with_fields_of(machine, common)));
  if (problems.empty() && m.spec.ssh.host_key.empty())
    return fail(Code::kInvalid, "bad_host_key", m.spec.addr + " has no host_key",
                "give the key that you have confirmed, or put the address into targets");
  m.name = normal_host_name(problems.take(get_string(machine, "name")));
  if (!m.name.empty()) problems.take(fleet::check_name(m.name));
  problems.take(check_not_reserved(catalog, m.name));
  m.fallback_name = normal_host_name(problems.take(get_string(machine, "fallback_name")));
  if (catalog.host_group(m.fallback_name)) m.fallback_name.clear();
  out.fallback_jump = problems.take(get_string(machine, "fallback_jump"));
  if (!out.fallback_jump.empty()) problems.take(fleet::check_ssh_jump(out.fallback_jump));
  if (problems.take(get_bool(machine, "controller_host")))
    m.spec.labels[fleet::kControllerHostLabel] = "true";
  if (!problems.empty()) return problems.refuse("nothing is discovered");
  return out;
}

Result<std::vector<Contact>> contacts_of_targets(const Json& body, const fleet::NodeSpec& common) {
  const bool is_one = body.contains("targets") && body["targets"].is_string();
  const auto words =
      get_strings(is_one ? Json{{"targets", Json::array({body["targets"]})}} : body, "targets");
  if (!words) return fail(words.error());
  discover::Targets targets;
  std::string all;
  for (const std::string& word : *words) all += word + ",";
  if (discover::target_words(all).size() > discover::kMaxTargets)
    return fail(Code::kInvalid, "too_many_targets", "there are more than 1,024 targets");
  if (auto ok = discover::add_targets_in(targets, all); !ok) return fail(ok.error());
  std::vector<Contact> out;
  for (const discover::Target& target : targets) {
    if (auto ok = fleet::check_addr(target.host, "target"); !ok) return fail(ok.error());
    fleet::NodeSpec& spec = out.emplace_back().machine.spec;
    spec = common;
    spec.addr = target.host;
    if (!target.user.empty()) spec.ssh.user = target.user;
    if (target.port != 0) spec.ssh.port = target.port;
  }
  return out;
}

}  // namespace

Result<DiscoveryRequest> parse_discovery(const Json& body, const catalog::Catalog& catalog,
                                         const fleet::Snapshot& fleet) {
  fleet::Problems problems;
  problems.take(check_keys(body,
                           {"targets", "machines", "ssh_user", "ssh_port", "jump", "host_group",
                            "capabilities", "labels", "rename", "dry_run"},
                           "a discovery"));
  if (!problems.empty()) return problems.refuse("nothing is discovered");
  DiscoveryRequest out;
  out.dry_run = problems.take(get_bool(body, "dry_run"));
  const bool rename = problems.take(get_bool(body, "rename"));
  const Json common = with_fields_of(body, Json::object());
  // A spec needs an address, which each target then replaces.
  const auto spec = problems.take(fleet::parse_spec(with_fields_of({{"addr", "target"}}, common)));
  problems.take(check_host_group(catalog, spec.host_group));
  problems.take(check_capabilities(spec.capabilities, catalog, fleet));
  out.contacts = problems.take(contacts_of_targets(body, spec));
  if (!problems.empty()) return problems.refuse("nothing is discovered");
  const Json machines = body.value("machines", Json());
  if (!machines.is_null() && !machines.is_array())
    return fail(Code::kInvalid, "wrong_type", "machines must be a list of objects");
  if (out.contacts.size() + machines.size() > discover::kMaxTargets)
    return fail(Code::kInvalid, "too_many_targets", "there are more than 1,024 addresses");
  for (const Json& machine : machines) {
    auto contact = confirmed_contact(machine, common, catalog);
    if (!contact) return fail(contact.error());
    out.contacts.push_back(std::move(*contact));
  }
  if (out.contacts.empty() && !out.dry_run)
    return fail(Code::kInvalid, "bad_targets", "the request names no address",
                R"(give some: {"targets": ["10.0.0.11-13"]})");
  for (Contact& contact : out.contacts) contact.machine.may_rename = rename;
  return out;
}

}  // namespace clusterctl::controller
