// Writes what a run gives to Ansible: the inventory and the known host keys
// (docs/run-contract.md). Pure text making: the run room puts it on disk. Any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "fleet/node.h"
#include "fleet/run_vars.h"

namespace clusterctl::ansible {

struct Host {
  std::string id, name, addr;
  fleet::Ssh ssh;
  bool target = false;  // else a commissioned manager as data and delegate
  std::string host_group;
  std::vector<std::string> capabilities;  // effective
  fleet::Role role = fleet::Role::kWorker;
  fleet::Availability availability = fleet::Availability::kActive;
  std::optional<bool> in_service;  // of a handover: may services that move come here?
  std::vector<std::string> services;
  std::map<std::string, std::string> recorded;  // service -> member id
  std::string interpreter;     // path of its Python, used unless `vars` name one; empty: not known
  Json vars = Json::object();  // merged operator variables, secrets resolved
};

struct RunInput {
  std::string run_id;
  std::string cluster_name;
  std::vector<Host> hosts;  // targets in the order of work, then peers
  fleet::RunVars vars;
  std::vector<std::string> fence_runs;
  std::string members;  // member_lines() of the fleet
  std::string order;    // the same for a job and those that go on from it
  std::string pki_dir;
  // Variables of the job. They stand at each host and win over the host's own; never with `-e`,
  // which would also reach what a playbook does on the control host.
  Json request_vars = Json::object();
  // Daemon settings
  std::string default_user;                // when a node names none
  std::string private_key;                 // path, or empty for the agent and defaults of ssh
  std::string run_dir;                     // absolute
  std::vector<std::string> secret_values;  // for the shim's redaction; never in the inventory
                                           // unless a variable holds them
};

struct RunFiles {
  std::string inventory;    // JSON
  std::string known_hosts;  // lines "<node id> ssh-ed25519 AAAA…"
};
// A line "service id node" for each member id that is recorded, whatever node it belongs to: a
// machine that was copied from the disk of another node is known by them.
std::string member_lines(const std::map<std::string, fleet::Node>& nodes);

// A value with every text in it marked as data, so that Ansible evaluates no template.
Json unsafe_value(const Json& value);

// Refuses (kInvalid) names, addresses, users, jump hosts, keys and variables that could become
// options, commands or template text.
Result<RunFiles> render(const RunInput& input);

// "ansible_*" names other than ansible_python_interpreter, names Ansible or the run contract own,
// and names that are no identifiers: an Error naming the variable. For node, global, group and
// request variables at every entry.
Status check_var_names(const Json& vars, std::string_view what);

// Names that a role gives to its own intermediate results -> the role.
using WorkingNames = std::map<std::string, std::string>;

// The same for the variables of one job, and more: none may take the place of a role's own results,
// and its Python is named by an absolute path or by one of Ansible's words for looking for it.
Status check_job_vars(const Json& vars, const WorkingNames& working, std::string_view what);

// Host keys that ssh learnt during a run, by node id, from the run's known_hosts.
std::map<std::string, std::string> learnt_host_keys(std::string_view known_hosts);

}  // namespace clusterctl::ansible
