#include "job/causes.h"

#include <algorithm>
#include <array>
#include <format>

#include "base/name_lists.h"
#include "base/strings.h"
#include "job/outcome.h"

namespace clusterctl::job {
namespace {

bool digit(char c) {
  return c >= '0' && c <= '9';
}

bool word(char c) {
  return digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '_';
}

// Masks IPv4 addresses and process ids, which differ between otherwise equal failures.
std::string without_numbers(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size();) {
    if (!digit(text[i]) || (i > 0 && word(text[i - 1]))) {
      out += text[i++];
      continue;
    }
    size_t end = i;
    int dots = 0;
    while (end < text.size() && (digit(text[end]) || (text[end] == '.' && end + 1 < text.size() &&
                                                      digit(text[end + 1])))) {
      dots += text[end++] == '.';
    }
    const bool pid = out.ends_with("pid ") || out.ends_with("process ") || out.ends_with("PID ");
    out += dots == 3 ? "<addr>" : pid ? "<pid>" : std::string(text.substr(i, end - i));
    i = end;
  }
  return out;
}

// Two failures are equal if their keys are.
std::string key_of(const NodeOutcome& n, const fleet::Snapshot* fleet) {
  std::string message = n.message;
  if (fleet) {
    if (const auto it = fleet->nodes.find(n.node); it != fleet->nodes.end())
      message = with_word_replaced(message, it->second.spec.addr, "<addr>");
  }
  message = with_word_replaced(message, n.name, "<node>");
  return n.stage + "\n" + n.service + "\n" + n.code + "\n" + without_numbers(message);
}

}  // namespace

bool is_as_before(const Job& job, const NodeOutcome& outcome, const fleet::Node& node) {
  const bool changed = outcome.touched || job.reason == "interrupted" ||
                       std::any_of(job.undo_steps.begin(), job.undo_steps.end(),
                                   [&](const UndoEntry& e) { return e.node == outcome.node; });
  return !changed && plan::stage_type(outcome.stage).proof != plan::Proof::kHealth &&
         node.status.presence != fleet::Presence::kDisappeared &&
         !answers_and_refuses(outcome.code);
}

bool answers_and_refuses(std::string_view code) {
  constexpr std::array<std::string_view, 8> kCodes{
      "host_key_changed",        "host_key_unknown", "ssh_auth_refused", "ssh_too_many_keys",
      "ssh_no_common_algorithm", "password_expired", "account_expired",  "login_runs_no_commands"};
  return std::ranges::contains(kCodes, code);
}

std::string cause_line(const NodeOutcome& node) {
  const auto begins_with = [&](const std::string& name) {
    return node.message.starts_with(name + " ") || node.message.starts_with(name + ":");
  };
  if (begins_with(node.name)) return node.message;
  std::string out = node.name;
  if (!node.service.empty() && !begins_with(node.service)) out += ": " + node.service;
  return node.message.empty() ? out : out + ": " + node.message;
}

std::vector<CauseGroup> group_causes(const Job& job, const fleet::Snapshot* fleet) {
  std::vector<CauseGroup> out;
  std::map<std::string, size_t> by_key;
  for (const NodeOutcome& n : job.nodes) {
    if (!has_failed(n) && shown_state(n) != OutcomeState::kFailed) continue;
    const auto [it, fresh] = by_key.emplace(key_of(n, fleet), out.size());
    if (fresh) out.push_back({cause_line(n), n.service, n.task, n.message, n.hint, n.code, {}});
    out[it->second].nodes.push_back(n.name);
  }
  std::stable_partition(out.begin(), out.end(),
                        [](const CauseGroup& g) { return g.code != "not_attempted"; });
  return out;
}

std::string cause_summary(const std::vector<CauseGroup>& groups) {
  if (groups.empty()) return "failed";
  size_t others = 0, skipped = 0;
  for (size_t i = 1; i < groups.size(); ++i)
    (groups[i].code == "not_attempted" ? skipped : others) += groups[i].nodes.size();
  std::vector<std::string> more;
  if (const auto& same = groups[0].nodes; same.size() > 1)
    more.push_back("same on " + brief_names({same.begin() + 1, same.end()}));
  if (others == 1) more.emplace_back("1 node failed for another reason");
  if (others > 1) more.push_back(std::format("{} nodes failed for other reasons", others));
  if (skipped > 0)
    more.push_back(
        std::format("{} {} not attempted", skipped, skipped == 1 ? "node was" : "nodes were"));
  return more.empty() ? groups[0].line : std::format("{} ({})", groups[0].line, join(more, "; "));
}

}  // namespace clusterctl::job
