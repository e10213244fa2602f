#include "controller/apply/node_matcher.h"

#include <algorithm>
#include <format>

#include "base/host_name.h"
#include "base/names.h"
#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/identity/evidence.h"
#include "fleet/identity/identity.h"
#include "fleet/identity/join.h"
#include "fleet/input_checks.h"
#include "fleet/names.h"
#include "fleet/node_json.h"
#include "fleet/words.h"

namespace clusterctl::controller {
namespace {

using fleet::Likeness;

// Returns index keys for the values that, unlike a serial, no enclosure shares.
std::vector<std::string> hardware_keys(const fleet::Identity& identity) {
  std::vector<std::string> out;
  if (std::string uuid = fleet::usable_uuid(identity.uuid); !uuid.empty()) {
    constexpr int kReordered = 18;  // Programs disagree on the order of these characters.
    std::sort(uuid.begin(), uuid.begin() + kReordered);
    out.push_back("uuid " + uuid);
  }
  for (const std::string& given : identity.macs) {
    if (const std::string mac = fleet::usable_mac(given); !mac.empty()) out.push_back("mac " + mac);
  }
  return out;
}

struct GuessableField {
  std::string_view field, called, remedy;
};
constexpr GuessableField kGuessableFields[] = {
    {"addr", "address", "name the columns, as in --column TITLE=address"},
    {"ssh.user", "SSH user", "name the columns, as in --column TITLE=user"},
    {"ssh.port", "SSH port", "name the columns, as in --column TITLE=port"},
    {"ssh.jump", "jump host", "name the columns, as in --column TITLE=name"},
    {"ssh.host_key", "host key", "name the columns, as in --column TITLE=name"},
    {"host_group", "host group", "use node promote or node demote"}};

std::vector<std::string> guessable_fields() {
  std::vector<std::string> out;
  for (const GuessableField& row : kGuessableFields) out.emplace_back(row.field);
  return out;
}

// Removes "addr" or "ssh.user" from a spec, and returns its value or null.
Json take_spec_field(Json& spec, std::string_view field) {
  const bool of_ssh = field.starts_with("ssh.");
  if (of_ssh && !spec.contains("ssh")) return {};
  Json& parent = of_ssh ? spec["ssh"] : spec;
  const auto it = parent.find(std::string(field.substr(field.find('.') + 1)));
  if (it == parent.end()) return {};
  Json value = std::move(*it);
  parent.erase(it);
  return value;
}

std::string listed_address(const NodeEntry& entry) {
  return get_string(entry.spec, "addr").value_or("");
}

}  // namespace

std::string NodeEntry::label() const {
  for (const std::string& text : {name, new_name, listed_address(*this), identity.serial,
                                  identity.uuid, join(identity.macs, " ")}) {
    if (!text.empty()) return truncate_utf8(one_line(text), 80);
  }
  return "";
}

Result<NodeEntry> read_node_entry(const Json& item) {
  if (!item.is_object())
    return fail(Code::kInvalid, "wrong_type", "\"nodes\" must hold objects {\"name\", \"spec\"}");
  if (auto ok = check_keys(
          item, {"name", "spec", "identity", "if_new", "keep_vars", "keep_labels", "guessed"},
          "a node");
      !ok)
    return fail(ok.error());
  fleet::Problems problems;
  NodeEntry out;
  out.name = problems.take(get_string(item, "name"));
  out.spec = problems.take(get_object(item, "spec"));
  out.keep_vars = problems.take(get_bool(item, "keep_vars"));
  out.keep_labels = problems.take(get_bool(item, "keep_labels"));
  out.guessed = problems.take(get_strings(item, "guessed"));
  for (const std::string& field : out.guessed)
    problems.take(check_keys(Json{{field, true}}, guessable_fields(), "guessed"));
  const Json identity = problems.take(get_object(item, "identity"));
  problems.take(check_keys(identity, {"serial", "uuid", "macs"}, "identity"));
  out.identity = fleet::parse_evidence(identity, "identity", problems);
  const Json fresh = problems.take(get_object(item, "if_new"));
  problems.take(check_keys(fresh, {"name", "name_prefix", "spec"}, "if_new"));
  out.new_name = problems.take(get_string(fresh, "name"));
  out.new_prefix = normal_host_name(problems.take(get_string(fresh, "name_prefix")));
  out.new_spec = problems.take(get_object(fresh, "spec"));
  if (problems.empty()) return out;
  const Problem& first = problems.list().front();
  const std::string label = out.label();
  return fail(Code::kInvalid, first.code, (label.empty() ? "" : label + ": ") + first.message,
              first.hint);
}

NodeMatcher::NodeMatcher(const fleet::Snapshot& fleet) : fleet_(fleet) {
  for (const auto& [id, node] : fleet.nodes) {
    by_name_[node.name] = &node;
    by_label_.emplace(fleet::first_label(node.name), &node);
  }
}

void NodeMatcher::expect(const std::vector<NodeEntry>& entries) {
  bool only_names = true;
  for (const NodeEntry& entry : entries) {
    only_names = only_names && !entry.name.empty() && !fleet::has_evidence(entry.identity);
  }
  if (only_names) return;
  for (const NodeEntry& entry : entries) {
    listed_labels_.insert(
        fleet::first_label(normal_host_name(entry.name.empty() ? entry.new_name : entry.name)));
    ++listed_serials_[fleet::usable_serial(entry.identity.serial)];
    for (const std::string& key : hardware_keys(entry.identity))
      listed_evidence_.try_emplace(key, &entry);
  }
  for (const auto& [id, node] : fleet_.nodes) {
    by_addr_[canonical_addr(node.spec.addr)] = &node;
    const fleet::Identity known = fleet::known_identity(node);
    for (const std::string& key : hardware_keys(known)) by_evidence_[key].push_back(&node);
    if (const std::string serial = fleet::usable_serial(known.serial); !serial.empty())
      by_evidence_["serial " + serial].push_back(&node);
  }
}

const fleet::Node* NodeMatcher::by_name(const std::string& name) const {
  const auto it = by_name_.find(name);
  return it == by_name_.end() ? nullptr : it->second;
}

void NodeMatcher::keep_management_user(NodeEntry& entry) {
  const fleet::Node* node = by_name(entry.name);
  const auto ssh = entry.spec.find("ssh");
  if (!node || node->spec.ssh.user != fleet::kManagementUser || ssh == entry.spec.end()) return;
  const std::string user = ssh->is_object() ? get_string(*ssh, "user").value_or("") : "";
  if (user.empty() || user == fleet::kManagementUser) return;
  (*ssh)["user"] = node->spec.ssh.user;
  warnings_.push_back(
      {"other_user",
       std::format("keeps the user {}, which has the controller's key, instead of {}",
                   fleet::kManagementUser, fleet::shown(user)),
       "leave the user out of the file", entry.name});
}

void NodeMatcher::drop_guesses(NodeEntry& entry) {
  const fleet::Node* node = by_name(entry.name);
  if (entry.guessed.empty() || !node || !is_commissioned(*node)) return;
  Json current = fleet::to_json(node->spec);
  for (const GuessableField& row : kGuessableFields) {
    if (!contains(entry.guessed, row.field)) continue;
    const Json guess = take_spec_field(entry.spec, row.field);
    if (guess.is_null() || guess == take_spec_field(current, row.field)) continue;
    warnings_.push_back(
        {"guess_ignored",
         std::format("is in service and keeps its {}, because {} is not stated for it in the sheet",
                     row.called, fleet::shown(plain_text(guess))),
         std::format("to change it, {}", row.remedy), entry.name});
  }
}

const fleet::Node* NodeMatcher::by_reference(const std::string& text) const {
  const std::string wanted = normal_host_name(trim(text));
  if (const fleet::Node* node = by_name(wanted)) return node;
  if (by_label_.contains(wanted)) return by_spelling(wanted).value_or(nullptr);
  const auto id = fleet_.nodes.lower_bound(wanted);
  if (wanted.empty() || id == fleet_.nodes.end() || !id->first.starts_with(wanted)) return nullptr;
  return fleet_.find(text).value_or(nullptr);
}

Result<const fleet::Node*> NodeMatcher::by_spelling(const std::string& given) const {
  const std::string name = normal_host_name(given), label = fleet::first_label(name);
  if (const fleet::Node* node = by_name(name)) return node;
  if (label != name) return by_name(label);
  const auto [first, last] = by_label_.equal_range(name);
  if (first == last) return nullptr;
  if (std::next(first) == last) return first->second;
  std::vector<std::string> names;
  for (auto it = first; it != last; ++it) names.push_back(it->second->name);
  return fail(Code::kInvalid, "ambiguous",
              std::format("{} fits {} nodes", truncate_utf8(one_line(given), 80), names.size()),
              "give the whole name: " + join(names, ", "));
}

Status NodeMatcher::check_listed_once(const NodeEntry& entry) {
  for (const std::string& key : hardware_keys(entry.identity)) {
    const NodeEntry& first = *listed_evidence_.at(key);
    if (&first == &entry ||
        fleet::compare_nodes(first.identity, entry.identity) == Likeness::kDifferent)
      continue;
    return fail(Code::kConflict, "identity_conflict",
                std::format("{} is listed with the {} of {}", entry.label(),
                            key.starts_with("mac") ? "MAC address" : "UUID", first.label()),
                "list each machine once");
  }
  return {};
}

// A serial counts only if one node and one entry have it, since blades share that of their
// enclosure.
Result<const fleet::Node*> NodeMatcher::by_identity(const NodeEntry& entry,
                                                    const fleet::Node* named) {
  if (!fleet::has_evidence(entry.identity)) return named;
  if (auto ok = check_listed_once(entry); !ok) return fail(ok.error());
  std::vector<std::string> keys = hardware_keys(entry.identity);
  const std::string serial = fleet::usable_serial(entry.identity.serial);
  if (listed_serials_[serial] == 1 && by_evidence_["serial " + serial].size() == 1)
    keys.push_back("serial " + serial);
  std::map<std::string, Likeness> found;  // by name
  for (const std::string& key : keys) {
    for (const fleet::Node* node : by_evidence_[key]) {
      const Likeness likeness = fleet::compare_nodes(entry.identity, fleet::known_identity(*node));
      if (likeness != Likeness::kDifferent) found[node->name] = likeness;
    }
  }
  // A conflict that is already known must not hold up other changes.
  const bool fits = named && found.erase(named->name) > 0;
  if (found.empty() ||
      (fits && fleet::has_condition(named->status, fleet::condition::kIdentityConflict)))
    return named;
  const auto& [name, likeness] = *found.begin();
  if (named || found.size() > 1 || likeness != Likeness::kSame) {
    return fail(
        Code::kConflict, "identity_conflict",
        std::format("{} is listed with the serial, UUID or MAC address of node {}", entry.label(),
                    name),
        std::format("correct the list; `clusterctl node inspect {}` shows what is recorded", name));
  }
  if (!entry.name.empty()) {
    warnings_.push_back(
        {"other_name", std::format("is listed as {}, and keeps its name", entry.label()),
         is_commissioned(*by_name(name))
             ? ""
             : std::format("`clusterctl node rename {} {}` changes it", name, entry.label()),
         name});
  }
  return by_name(name);
}

Result<const fleet::Node*> NodeMatcher::by_address(NodeEntry& entry) const {
  const std::string addr = canonical_addr(listed_address(entry));
  if (const auto it = by_addr_.find(addr); it != by_addr_.end()) return it->second;
  if (entry.new_name.empty()) return nullptr;
  auto node = by_spelling(entry.new_name);
  // The list reaches the machine by its name, which is no reason to change the node's address.
  if (node && *node && fleet::same_name((*node)->name, addr)) entry.spec.erase("addr");
  return node;
}

Status NodeMatcher::name_new_node(NodeEntry& entry) {
  std::string name = normal_host_name(entry.name.empty() ? entry.new_name : entry.name);
  while (name.empty() && !entry.new_prefix.empty()) {
    name = std::format("{}{}", entry.new_prefix, ++last_number_[entry.new_prefix]);
    if (by_label_.contains(name) || !listed_labels_.insert(name).second) name.clear();
  }
  if (name.empty() && fleet::has_evidence(entry.identity)) {
    return fail(Code::kNotFound, "no_such_node",
                std::format("no node is known as the machine {}", entry.label()),
                "give it a name and an address to add it");
  }
  entry.name = std::move(name);
  for (const auto& [key, value] : entry.new_spec.items()) entry.spec.emplace(key, value);
  return {};
}

Status NodeMatcher::match(NodeEntry& entry) {
  Result<const fleet::Node*> node =
      entry.name.empty() ? Result<const fleet::Node*>(nullptr) : by_spelling(entry.name);
  if (node) node = by_identity(entry, *node);
  if (node && !*node && entry.name.empty()) node = by_address(entry);
  if (!node) return fail(node.error());
  if (!*node) return name_new_node(entry);
  entry.name = (*node)->name;
  return {};
}

}  // namespace clusterctl::controller
