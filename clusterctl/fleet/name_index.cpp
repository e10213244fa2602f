#include "fleet/name_index.h"

#include <algorithm>
#include <format>

#include "base/host_name.h"
#include "base/name_lists.h"
#include "base/name_ranges.h"
#include "base/names.h"
#include "base/strings.h"
#include "fleet/identity/identity.h"
#include "fleet/input_checks.h"
#include "fleet/names.h"

namespace clusterctl::fleet {
namespace {

constexpr size_t kShortestIdPrefix = 4;
constexpr size_t kMaxLookupProblems = 20;
constexpr const char* kListNodesHint = "`clusterctl node ls` lists the nodes";

// Beyond the forms of normal_mac(), people use spaces, and BSD's tools drop leading zeros.
std::string typed_mac(std::string word) {
  if (is_ip(word)) return "";
  std::ranges::replace_if(word, [](char c) { return c == ' ' || c == '-'; }, ':');
  std::vector<std::string> octets = split(word, ':');
  for (std::string& octet : octets) {
    if (octets.size() == 6 && octet.size() == 1) octet.insert(0, 1, '0');
  }
  return normal_mac(join(octets, ":"));
}

// Returns the canonical form of everything that identifies the node's machine.
std::vector<std::string> machine_words(const Node& node) {
  std::vector<std::string> out{canonical_addr(node.spec.addr)};
  const auto add = [&out](const auto& evidence) {
    out.push_back(usable_serial(evidence.serial));
    out.push_back(usable_uuid(evidence.uuid));
    for (const std::string& mac : evidence.macs) out.push_back(usable_mac(mac));
  };
  if (node.status.identity) add(*node.status.identity);
  if (node.status.hardware) {
    add(*node.status.hardware);
    // Any other host name may be left over from a node that had it before.
    const std::string full = normal_host_name(node.status.hardware->host_name);
    if (is_short_for(node.name, full)) out.push_back(full);
  }
  std::erase(out, "");
  return out;
}

Error several_nodes_match(std::string_view word, const std::vector<const Node*>& nodes) {
  std::vector<std::string> names;
  for (const Node* node : nodes) names.push_back(node->name);
  return fail(Code::kInvalid, "ambiguous",
              std::format("{} matches {} nodes", shown(word), nodes.size()),
              "give the whole name: " + name_ranges_text(names))
      .error();
}

}  // namespace

NameIndex::NameIndex(const Snapshot& snapshot) : snapshot_(snapshot) {
  nodes_.reserve(snapshot.nodes.size());
  for (const auto& [id, node] : snapshot.nodes) nodes_.emplace(node.name, &node);
}

const Node* NameIndex::by_name(std::string_view name) const {
  const auto it = nodes_.find(name);
  return it == nodes_.end() ? nullptr : it->second;
}

const NameIndex::Table& NameIndex::short_names() const {
  if (!short_names_.empty()) return short_names_;
  for (const auto& [id, node] : snapshot_.nodes)
    short_names_[first_label(node.name)].push_back(&node);
  return short_names_;
}

const NameIndex::Table& NameIndex::machines() const {
  if (!machines_.empty()) return machines_;
  for (const auto& [id, node] : snapshot_.nodes) {
    for (const std::string& word : machine_words(node)) machines_[word].push_back(&node);
  }
  return machines_;
}

NameIndex::Nodes NameIndex::matches(std::string_view word) const {
  const std::string text = lower(trim(word)), name = normal_host_name(text);
  if (const auto it = snapshot_.nodes.find(name); it != snapshot_.nodes.end()) return {&it->second};
  if (const Node* node = by_name(name)) return {node};
  if (const auto it = short_names().find(name); it != short_names_.end()) return it->second;
  Nodes out;
  for (const std::string& key : {text, canonical_addr(name), typed_mac(text), normal_uuid(text)}) {
    if (const auto it = machines().find(key); it != machines_.end())
      out.insert(out.end(), it->second.begin(), it->second.end());
  }
  if (name.size() >= kShortestIdPrefix) {
    for (auto it = snapshot_.nodes.lower_bound(name);
         it != snapshot_.nodes.end() && it->first.starts_with(name); ++it)
      out.push_back(&it->second);
  }
  std::ranges::sort(out, {}, &Node::name);
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

Error NameIndex::unknown(std::string_view word) const {
  const std::string name = normal_host_name(trim(word));
  const auto same_label = short_names().find(first_label(name));
  std::string near = same_label == short_names_.end() ? "" : same_label->second.front()->name;
  if (near.empty() && suggestions_left_ > 0) {
    --suggestions_left_;
    std::vector<std::string> names;
    const bool qualified = name.contains('.');
    for (const auto& [id, node] : snapshot_.nodes)
      names.push_back(qualified ? node.name : first_label(node.name));
    near = nearest(name, names);
  }
  return fail(Code::kNotFound, "no_such_node", std::format("there is no node {}", shown(word)),
              near.empty() ? kListNodesHint : std::format("did you mean \"{}\"?", near))
      .error();
}

Result<const Node*> NameIndex::find(std::string_view word) const {
  Nodes nodes = matches(word);
  if (nodes.empty() && word.find_first_of(",[]") != std::string_view::npos) {
    const auto names = expand_name_lists({std::string(word)});
    if (!names) return fail(names.error());
    if (names->size() > 1) {
      return fail(
          Code::kInvalid, "ambiguous",
          std::format("{} names {} nodes where only one is taken", shown(word), names->size()),
          "name one node; GET /v1/nodes?find=… returns several");
    }
    nodes = matches(names->front());
  }
  if (nodes.size() == 1) return nodes[0];
  return fail(nodes.empty() ? unknown(word) : several_nodes_match(word, nodes));
}

std::vector<FoundNode> NameIndex::find_all(const std::vector<std::string>& words,
                                           Problems& problems) const {
  std::vector<FoundNode> out;
  std::vector<std::string> missing;
  size_t ambiguous = 0;
  for (std::string& word : problems.take(expand_name_lists(words))) {
    const Nodes nodes = matches(word);
    if (nodes.size() == 1) {
      out.push_back({std::move(word), nodes[0]});
    } else if (nodes.empty()) {
      missing.push_back(std::move(word));
    } else {
      problems.add(several_nodes_match(word, nodes));
      if (++ambiguous == kMaxLookupProblems) break;  // A shared serial may match the whole fleet.
    }
  }
  report_unknown(missing, problems);
  return out;
}

void NameIndex::report_unknown(const std::vector<std::string>& words, Problems& problems) const {
  constexpr size_t kLongestRange = 2000;
  const auto add = [&](std::string message) {
    problems.add(Code::kNotFound, Problem{"no_such_node", std::move(message), kListNodesHint, ""});
  };
  const std::vector<std::string> ranges = name_ranges(words);
  for (size_t i = 0; i < ranges.size(); ++i) {
    if (i == kMaxLookupProblems)
      return add(std::format("{} names are unknown in all", words.size()));
    if (!ranges[i].contains('[')) {
      problems.add(unknown(ranges[i]));
    } else {
      add(std::format("there are no nodes \"{}{}\"",
                      truncate_utf8(one_line(ranges[i]), kLongestRange),
                      ranges[i].size() > kLongestRange ? "…" : ""));
    }
  }
}

}  // namespace clusterctl::fleet
