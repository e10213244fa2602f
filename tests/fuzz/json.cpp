// The input is a JSON text. An object also goes to the readers of the bodies that describe nodes.
#include "base/json.h"

#include "base/names.h"
#include "base/numbers.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "fleet/backup/policy.h"
#include "fleet/identity/join.h"
#include "fleet/node_json.h"
#include "harness.h"

namespace clusterctl::fuzz {
namespace {

void read_fields(const Json& object) {
  accepted(check_keys(object, {"name", "spec"}, "the body"));
  accepted(get_string(object, "name"));
  accepted(get_bool(object, "dry_run"));
  accepted(get_int(object, "ssh_port"));
  accepted(get_strings(object, "macs"));
  accepted(get_object(object, "spec"));
}

void read_node(const Json& body) {
  accepted(fleet::apply_spec_patch(fleet::Node(), body));
  const auto node = fleet::parse_new_node(body);
  if (!accepted(node)) return;
  require(is_name(node->name), "a node has a valid name", node->name);
  const Json spec = fleet::to_json(node->spec);
  const auto again = fleet::parse_spec(spec);
  require(again && fleet::to_json(*again) == spec, "a spec is read as it is shown",
          dump_json(spec));
}

// A machine that holds only a join token sends this, and its words reach ssh and Ansible.
void read_announcement(const Json& body) {
  const auto machine = fleet::parse_announcement(body);
  if (!accepted(machine)) return;
  require(is_name(machine->name) && is_addr(machine->addr) && is_user(machine->user),
          "a machine's login is plain");
  for (const std::string& key : machine->host_keys)
    require(plain_ssh_key(key) == key, "a host key is plain", key);
}

}  // namespace

void fuzz_one(std::string_view input) {
  const auto value = parse_json(input, "the input");
  if (!accepted(value)) return;
  require(Json::accept(input), "only JSON is accepted");
  const std::string text = escape_controls(dump_json(*value));
  const auto again = parse_json(text, "the output");
  require(again && *again == *value, "a value is read as it is written", text);
  if (!value->is_object()) return;
  read_fields(*value);
  read_node(*value);
  read_announcement(*value);
  accepted(fleet::patch_backup_policy({}, *value, kNow));
}

}  // namespace clusterctl::fuzz
