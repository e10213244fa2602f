#include "cli/commands/node/each_node.h"

#include <format>
#include <map>

#include "base/name_ranges.h"
#include "cli/commands/bulk.h"
#include "cli/commands/change_preview.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

// Up to this many nodes get a line each, and appear by name in the daemon's log of requests.
constexpr size_t kFewTargets = 5;

const std::string& reference_to(const NodeTarget& target, bool many) {
  return many && !target.id.empty() ? target.id : target.name;
}

}  // namespace

std::vector<NodeTarget> targets_of(const std::vector<Json>& nodes, const std::string& version) {
  std::vector<NodeTarget> out;
  for (const Json& node : nodes)
    out.push_back({text(node, "name"), version, std::nullopt, text(node, "id")});
  return out;
}

Result<std::vector<NodeTarget>> named_nodes(Session& session, const std::vector<std::string>& names,
                                            const std::string& version) {
  session.requested_nodes = names.size();
  auto nodes = look_up_nodes(session, names);
  if (!nodes) return fail(nodes.error());
  return targets_of(*nodes, version);
}

Json EachNode::changes(const std::vector<NodeTarget>& targets) const {
  Json out = Json::array();
  for (const NodeTarget& target : targets) {
    const std::string& node = reference_to(target, targets.size() > kFewTargets);
    if (!to_spec_) {
      out.push_back(node);
    } else {
      out.push_back({{"name", node}, {"spec", to_spec_(target.body.value_or(body_))}});
    }
  }
  return {{to_spec_ ? "nodes" : "remove", std::move(out)}};
}

Result<int> EachNode::plan(const std::vector<NodeTarget>& targets) {
  session_.requested_nodes = targets.size();
  return show_changes(session_, changes(targets));
}

// A single node needs no dry run, because the request itself reports any problem.
Status EachNode::check(const std::vector<NodeTarget>& targets) {
  if (targets.size() < 2) return {};
  auto plan = plan_changes(session_, changes(targets));
  if (plan) return {};
  return fail(plan.error());
}

Result<Json> EachNode::change(const NodeTarget& target, bool many) {
  std::map<std::string, std::string> headers;
  if (!target.version.empty()) headers["If-Match"] = std::format("\"{}\"", target.version);
  return session_.call(method_, "/v1/nodes/" + client::escape(reference_to(target, many)) + action_,
                       target.body.value_or(body_), headers);
}

Result<int> EachNode::run(const std::vector<NodeTarget>& targets, const std::string& done) {
  session_.requested_nodes = targets.size();
  if (auto ok = check(targets); !ok) return fail(ok.error());
  Json answers = Json::array();
  BulkResult results(session_);
  const bool many = targets.size() > kFewTargets;
  std::map<std::string, std::vector<std::string>> to_print;  // names, by what was done
  for (const NodeTarget& target : targets) {
    auto node = change(target, many);
    if (!node) {
      results.refused(node.error());
      continue;
    }
    const std::string name = node->is_null() ? clean(target.name) : text(*node, "name");
    results.did(name);
    if (!node->is_null()) answers.push_back(std::move(*node));
    if (session_.structured()) continue;
    const std::string& words = target.done.empty() ? done : target.done;
    if (many && !session_.names_only()) {
      to_print[words].push_back(name);
    } else {
      session_.line(session_.names_only() ? name : std::format("node {} {}", name, words));
    }
  }
  for (const auto& [words, names] : to_print) {
    for (const std::string& range : name_ranges(names))
      session_.line(std::format("node {} {}", range, words));
  }
  if (session_.structured() && !answers.empty())
    session_.data(answers.size() == 1 ? answers[0] : answers);
  if (const std::string then = next ? next(answers) : ""; !then.empty()) session_.next(then);
  return results.end();
}

}  // namespace clusterctl::cli
