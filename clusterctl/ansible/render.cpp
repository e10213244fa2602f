#include "ansible/render.h"

#include <format>
#include <set>

#include "ansible/ssh_args.h"
#include "base/names.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "fleet/words.h"

namespace clusterctl::ansible {
namespace {

Json unsafe_text(std::string_view text) {
  return Json{{"__ansible_unsafe", text}};
}

Status check_name(std::string_view what, std::string_view name) {
  if (is_name(name)) return {};
  return fail(Code::kInvalid, "bad_name",
              std::format("{} \"{}\" is not allowed in an inventory", what,
                          truncate_utf8(one_line(name), 80)),
              "lower-case letters, digits, dots and dashes, at most 63");
}

Status check_words(std::string_view what, const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    if (!is_word(word)) {
      return fail(Code::kInvalid, "bad_name",
                  std::format("the {} \"{}\" is not allowed in an inventory", what,
                              truncate_utf8(one_line(word), 80)));
    }
  }
  return {};
}

Status check_host(const Host& host, const RunInput& input) {
  if (auto ok = check_name("the node name", host.name); !ok) return ok;
  if (!is_word(host.id))
    return fail(Code::kInvalid, "bad_name", std::format("node {} has no usable id", host.name));
  static const std::set<std::string> kReserved = {"all",
                                                  "ungrouped",
                                                  "clusterctl_targets",
                                                  "clusterctl_peers",
                                                  "clusterctl_gated",
                                                  "clusterctl_bmcs"};
  if (!host.host_group.empty() && (!is_word(host.host_group) || kReserved.count(host.host_group))) {
    return fail(Code::kInvalid, "bad_name",
                std::format("{}: the host group \"{}\" cannot be used", host.name,
                            one_line(host.host_group)));
  }
  if (auto ok = check_words("service", host.services); !ok) return ok;
  const std::string& user = host.ssh.user.empty() ? input.default_user : host.ssh.user;
  if (auto ok = check_connection(host.name, host.addr, user, host.ssh); !ok) return ok;
  return check_var_names(host.vars, "node " + host.name);
}

Status check(const RunInput& input) {
  std::set<std::string> names;
  for (const Host& host : input.hosts) {
    if (auto ok = check_host(host, input); !ok) return ok;
    if (!names.insert(host.name).second)
      return fail(Code::kInternal, "twice", std::format("{} appears twice in one run", host.name));
  }
  for (const auto* list : {&input.vars.managers, &input.vars.leaving}) {
    for (const std::string& name : *list) {
      if (auto ok = check_name("the node name", name); !ok) return ok;
    }
  }
  for (const std::string* name : {&input.vars.initiator, &input.vars.peer}) {
    if (name->empty()) continue;
    // delegate_to an unknown name would be an implicit host with inherited settings, and no error.
    if (!names.count(*name))
      return fail(Code::kInternal, "unknown_peer",
                  std::format("{} is not a host of this run", one_line(*name)));
  }
  for (const auto& [what, words] : std::map<std::string, std::vector<std::string>>{
           {"run id", {input.run_id}},
           {"order", input.order.empty() ? std::vector<std::string>{}
                                         : std::vector<std::string>{input.order}},
           {"service", input.vars.only_services},
           {"run id of a fence", input.fence_runs},
           {"cleanup level", {input.vars.cleanup_level}}}) {
    if (auto ok = check_words(what, words); !ok) return ok;
  }
  if (!input.vars.endpoint.empty() && !is_addr(input.vars.endpoint)) {
    return fail(
        Code::kInvalid, "bad_address",
        std::format("the cluster's address \"{}\" is not valid", one_line(input.vars.endpoint)));
  }
  return check_var_names(input.request_vars, "the request");
}

constexpr std::string_view kInterpreter = "ansible_python_interpreter";

// Merges the job's variables over the host's. The job's interpreter applies only to its targets,
// not to peers.
Json given_vars(const Host& host, const Json& request_vars) {
  Json out = host.vars.is_null() ? Json::object() : host.vars;
  if (!request_vars.is_object()) return out;
  for (const auto& [name, value] : request_vars.items()) {
    if (host.target || name != kInterpreter) out[name] = value;
  }
  return out;
}

Json host_vars(const Host& host, const RunInput& input) {
  Json out = unsafe_value(given_vars(host, input.request_vars));
  const std::string& user = host.ssh.user.empty() ? input.default_user : host.ssh.user;
  out["ansible_host"] = unsafe_text(host.addr);
  out["ansible_port"] = host.ssh.port;
  if (!user.empty()) out["ansible_user"] = unsafe_text(user);
  if (!input.private_key.empty())
    out["ansible_ssh_private_key_file"] = unsafe_text(input.private_key);
  const Connection connection{host.id, input.private_key, input.run_dir + "/known_hosts", &host.ssh,
                              input.other_keys};
  out["ansible_ssh_common_args"] = unsafe_text(common_args(connection));
  out["ansible_control_path"] = unsafe_text(control_path(connection));
  out["ansible_host_key_checking"] =
      true;  // else Ansible would put StrictHostKeyChecking=no before our arguments
  // Without it a host that does not answer costs two timeouts: Ansible looks for Python first.
  if (!host.interpreter.empty() && !out.contains(kInterpreter))
    out[std::string(kInterpreter)] = unsafe_text(host.interpreter);
  out["clusterctl_node_id"] = host.id;
  out["clusterctl_role"] = host.role == fleet::Role::kManager ? "manager" : "worker";
  out["clusterctl_capabilities"] = unsafe_value(Json(host.capabilities));
  out["clusterctl_services"] = host.services;
  out["clusterctl_recorded"] = unsafe_value(Json(host.recorded));
  out["clusterctl_availability"] = fleet::word(host.availability);
  if (!host.existing.empty()) out["clusterctl_existing"] = host.existing;
  if (!host.gate.empty()) out["clusterctl_gate"] = unsafe_text(host.gate);
  if (host.returning) out["clusterctl_returning"] = true;
  if (host.adopted) out["clusterctl_adopted"] = true;
  if (!host.note.empty()) out["clusterctl_note"] = unsafe_value(host.note);
  if (!host.labels.is_null()) out["clusterctl_scheduler_labels"] = unsafe_value(host.labels);
  if (host.in_service) out["clusterctl_in_service"] = *host.in_service;
  return out;
}

Json all_vars(const RunInput& input) {
  Json out = {{"clusterctl_run_id", input.run_id},
              {"clusterctl_cluster_name", unsafe_text(input.cluster_name)},
              {"clusterctl_managers", input.vars.managers},
              {"clusterctl_leaving", input.vars.leaving},
              {"clusterctl_fence_runs", input.fence_runs},
              {"clusterctl_cleanup_level", input.vars.cleanup_level},
              {"clusterctl_pki_dir", unsafe_text(input.pki_dir)}};
  if (!input.vars.initiator.empty()) out["clusterctl_initiator"] = input.vars.initiator;
  if (!input.vars.peer.empty()) out["clusterctl_peer"] = input.vars.peer;
  if (!input.vars.endpoint.empty()) out["clusterctl_endpoint"] = unsafe_text(input.vars.endpoint);
  if (!input.vars.only_services.empty()) out["clusterctl_only_services"] = input.vars.only_services;
  if (!input.vars.due_services.empty()) out["clusterctl_due_services"] = input.vars.due_services;
  if (input.vars.compare) out["clusterctl_compare"] = true;
  if (input.also_verify) out["clusterctl_verify"] = true;
  if (input.undo) out["clusterctl_undo"] = true;
  if (!input.controller_id.empty())
    out["clusterctl_controller_id"] = unsafe_text(input.controller_id);
  if (!input.order.empty()) out["clusterctl_order"] = input.order;
  if (!input.members.lines.empty()) out["clusterctl_members"] = unsafe_text(input.members.lines);
  if (input.vars.drain_deadline) out["clusterctl_drain_deadline"] = *input.vars.drain_deadline;
  out.update(unsafe_value(input.stage_vars));
  Json lost = Json::array();
  for (const fleet::LostMember& member : input.vars.lost) {
    lost.push_back(
        unsafe_value({{"name", member.name}, {"addr", member.addr}, {"ids", member.ids}}));
  }
  out["clusterctl_lost"] = std::move(lost);
  return out;
}

// Ansible takes the order of hosts from the first group that names them, so the order of work must
// survive: ordered JSON.
std::string inventory_text(const RunInput& input) {
  using Ordered = nlohmann::ordered_json;
  Ordered targets = Ordered::object(), peers = Ordered::object(), groups = Ordered::object();
  for (const Host& host : input.hosts) {
    (host.target ? targets : peers)[host.name] = host_vars(host, input);
    if (!host.host_group.empty()) groups[host.host_group]["hosts"][host.name] = Ordered::object();
    // The playbooks give this group their shell plugin. Those of earlier releases have none.
    if (!host.gate.empty()) groups["clusterctl_gated"]["hosts"][host.name] = Ordered::object();
  }
  for (const auto& [name, vars] : input.bmcs)
    groups["clusterctl_bmcs"]["hosts"][host_of_bmc(name)] = unsafe_value(vars);
  Ordered children = Ordered::object();
  children["clusterctl_targets"]["hosts"] = std::move(targets);
  children["clusterctl_peers"]["hosts"] = std::move(peers);
  for (auto& [name, group] : groups.items()) children[name] = std::move(group);
  Ordered root;
  root["all"]["vars"] = all_vars(input);
  root["all"]["children"] = std::move(children);
  return root.dump(1, ' ', false, Ordered::error_handler_t::replace) + "\n";
}

}  // namespace

std::string member_lines(const SharedMap<fleet::Node>& nodes) {
  std::string out;
  for (const auto& [id, node] : nodes) {
    for (const auto& [service, status] : node.status.services) {
      if (!is_word(status.member_id)) continue;
      out += std::format("{} {} {}\n", service, status.member_id, node.name);
    }
  }
  return out;
}

Members members_of(const SharedMap<fleet::Node>& nodes) {
  constexpr size_t kMostBytesInInventory = 4096;
  std::string lines = member_lines(nodes);
  if (lines.size() <= kMostBytesInInventory) return {std::move(lines), ""};
  return {"", dump_json({{"clusterctl_members", unsafe_text(lines)}}) + "\n"};
}

Json unsafe_value(const Json& value) {
  if (value.is_string()) return unsafe_text(value.get_ref<const std::string&>());
  if (!value.is_structured()) return value;
  Json out = value.is_array() ? Json::array() : Json::object();
  for (const auto& [key, inner] : value.items()) {
    if (value.is_array()) {
      out.push_back(unsafe_value(inner));
    } else {
      out[key] = unsafe_value(inner);
    }
  }
  return out;
}

Result<RunFiles> render(const RunInput& input) {
  if (auto ok = check(input); !ok) return fail(ok.error());
  RunFiles out;
  out.shared_vars = input.members.vars_file;
  try {
    out.inventory = inventory_text(input);
  } catch (const nlohmann::json::exception& e) {
    return fail(Code::kInternal, "render",
                std::format("the inventory of run {} cannot be written: {}", input.run_id,
                            one_line(e.what())));
  }
  for (const Host& host : input.hosts) {
    out.logins[host.id] =
        login_identity(host.addr, host.ssh.user.empty() ? input.default_user : host.ssh.user,
                       {host.id, input.private_key, "", &host.ssh, input.other_keys});
    if (host.ssh.host_key.empty()) continue;
    const auto fields = split(host.ssh.host_key, ' ', true);  // without the comment
    out.known_hosts += std::format("{} {} {}\n", host.id, fields[0], fields[1]);
  }
  return out;
}

std::map<std::string, std::string> learnt_host_keys(std::string_view known_hosts) {
  std::map<std::string, std::string> out;
  for (const std::string& line : split(known_hosts, '\n', true)) {
    const auto fields = split(trim(line), ' ', true);
    if (fields.size() < 3 || !is_word(fields[0]))
      continue;  // comments, markers, hashed and listed names are not ours
    const std::string key = fields[1] + " " + fields[2];
    if (!plain_ssh_key(key)) continue;
    std::string& kept = out[fields[0]];
    if (kept.empty() || fields[1] == "ssh-ed25519") kept = key;
  }
  return out;
}

}  // namespace clusterctl::ansible
