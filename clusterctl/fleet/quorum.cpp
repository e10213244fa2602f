#include "fleet/quorum.h"

#include <algorithm>
#include <format>

#include "base/data_loss.h"
#include "base/name_lists.h"
#include "base/strings.h"
#include "fleet/input_checks.h"

namespace clusterctl::fleet {
namespace {

std::string subject(const StepCase& c) {
  return c.service.empty() ? "the cluster" : c.service;
}

// Returns "manager", "managers", "member of etcd" or "members of etcd".
std::string members(const StepCase& c, int n) {
  const std::string_view plural = n == 1 ? "" : "s";
  return c.service.empty() ? std::format("manager{}", plural)
                           : std::format("member{} of {}", plural, c.service);
}

// Splits the `missing` members into those that are down and those that are only `slow`.
std::pair<std::vector<std::string>, std::vector<std::string>> down_and_slow(
    const std::vector<std::string>& missing, const std::vector<std::string>& slow) {
  std::vector<std::string> down, late;
  for (const std::string& name : missing) (contains(slow, name) ? late : down).push_back(name);
  return {down, late};
}

// Returns the members that cannot be counted on, such as " (m2 is in maintenance)".
std::string absent(const StepCase& c) {
  std::vector<std::string> parts;
  const auto add = [&](const std::vector<std::string>& names, std::string_view one,
                       std::string_view many) {
    if (!names.empty())
      parts.push_back(std::format("{} {}", brief_names(names), names.size() == 1 ? one : many));
  };
  const auto [down, slow] = down_and_slow(c.missing, c.slow);
  add(down, "is down", "are down");
  add(slow, "is slow", "are slow");
  add(c.in_maintenance, "is in maintenance", "are in maintenance");
  add(c.along, "would be down too", "would be down too");
  return parts.empty() ? "" : std::format(" ({})", join(parts, ", and "));
}

std::string lost_majority_hint(const StepCase& c) {
  std::string hint = majority_hint(c.missing, c.stopped, c.slow);
  return c.recoverable ? with_recovery(std::move(hint)) : hint;
}

// Returns a hint on how to restore the members.
std::string repair(const StepCase& c) {
  // Without a majority, no dead member can be removed.
  if (c.count.reachable < majority(c.count.total)) return lost_majority_hint(c);
  // Such a member can neither leave its maintenance nor be updated.
  for (const std::string& name : c.half_removed) {
    if (name != c.node && (contains(c.in_maintenance, name) || contains(c.stopped, name)))
      return with_decommission_loss(
          std::format("finish the removal of {0} first: `clusterctl node decommission {0}`", name));
  }
  if (!c.in_maintenance.empty())
    return std::format("`clusterctl node maintenance exit {}` first",
                       name_arguments(c.in_maintenance));
  if (!c.along.empty()) return "take the nodes one after the other";
  std::string hint = majority_hint(c.missing, c.stopped, c.slow);
  const std::vector<std::string> down = down_and_slow(c.missing, c.slow).first;
  auto dead = std::ranges::find_if(
      down, [&](const std::string& name) { return is_name(name) && !contains(c.stopped, name); });
  // Without the monitor, a machine that is off counts as one whose services have stopped.
  if (dead == down.end()) dead = std::ranges::find_if(down, is_name);
  if (dead == down.end()) return hint;
  return with_forced_removal_loss(
      std::format("{0}. If {1} is gone for good, run `clusterctl node decommission {1} --force "
                  "--i-have-powered-it-off`",
                  hint, *dead));
}

Problem problem(const StepCase& c, const std::string& what, std::string hint,
                std::vector<std::string> lifted_by = {}) {
  return Problem{"quorum", what + absent(c), std::move(hint), c.node, std::move(lifted_by)};
}

std::optional<Problem> lost_already(const StepCase& c, std::string_view verb) {
  if (c.count.reachable >= majority(c.count.total)) return std::nullopt;
  return problem(
      c, std::format("{} cannot be {}, because {} has lost its majority", c.node, verb, subject(c)),
      lost_majority_hint(c));
}

std::optional<Problem> check_add(const StepCase& c) {
  if (auto p = lost_already(c, "added")) return p;
  if (c.sure() == c.count.total || c.force) return std::nullopt;
  return problem(
      c, std::format("{} should not be added while a {} is unavailable", c.node, members(c, 1)),
      repair(c) + ". --force adds it anyway", {"force"});
}

std::optional<Problem> check_remove(const StepCase& c) {
  const int total = c.count.total, reachable = c.sure();
  if (total <= 1) {
    if (!c.others_stay || c.force) return std::nullopt;
    return problem(
        c, std::format("{} is the last {}, and other nodes still need it", c.node, members(c, 1)),
        "name all commissioned nodes in one request, or commission another member first",
        {"force"});
  }
  if (auto p = lost_already(c, "removed")) return p;
  if (reachable - 1 >= majority(total - 1)) return std::nullopt;
  return problem(c,
                 std::format("without {} only {} of {} {} would answer, but a majority is {}",
                             c.node, std::max(0, reachable - 1), total - 1, members(c, total - 1),
                             majority(total - 1)),
                 repair(c));
}

std::optional<Problem> check_disrupt(const StepCase& c) {
  const int total = c.count.total;
  if (total <= 2) {
    if (c.allow_outage || total == 0) return std::nullopt;
    return problem(
        c,
        std::format("{} is {} {}, so {} while it is down", c.node,
                    total == 1 ? "the only" : "one of only 2", members(c, total),
                    c.service.empty() ? "the cluster cannot be managed" : c.service + " stops"),
        "add --allow-outage to accept that", {"allow_outage"});
  }
  if (c.sure() - 1 >= majority(total)) return std::nullopt;
  return problem(
      c,
      std::format("while {} is down only {} of {} {} would answer, but a majority is {}", c.node,
                  std::max(0, c.sure() - 1), total, members(c, total), majority(total)),
      repair(c));
}

}  // namespace

std::string start_hint(const std::vector<std::string>& stopped) {
  return std::format("`clusterctl node update {}` starts the stopped services there",
                     name_arguments(stopped));
}

std::string with_recovery(std::string hint) {
  return std::move(hint) + ". If the majority is gone for good, run `clusterctl cluster recover`";
}

// It advises a verify, since the last observation may be stale.
std::string majority_hint(std::vector<std::string> missing, const std::vector<std::string>& stopped,
                          const std::vector<std::string>& slow) {
  if (!stopped.empty()) return start_hint(stopped);
  std::erase_if(missing, [](const std::string& name) { return !is_name(name); });
  const auto [down, late] = down_and_slow(missing, slow);
  if (down.empty() && !late.empty())
    return std::format("wait until `clusterctl status` no longer calls {} slow", brief_names(late));
  if (down.empty())
    return "`clusterctl node verify` checks again, and `clusterctl status` shows the members";
  return std::format("bring {} back and run `clusterctl node verify {}`", brief_names(down),
                     name_arguments(down));
}

std::optional<Problem> check_step(const StepCase& c) {
  switch (c.step) {
    case Step::kFirst:
      if (c.count.total == 0) return std::nullopt;
      return problem(c, std::format("{} cannot found a cluster: one already exists", c.node),
                     "add it as a further manager");
    case Step::kAdd:
      return check_add(c);
    case Step::kRemove:
      return check_remove(c);
    case Step::kRemoveDead:
      return lost_already(c, "removed");
    case Step::kDisrupt:
      return check_disrupt(c);
    case Step::kFree:
      return std::nullopt;
  }
  return std::nullopt;
}

int needed_for(Step step, int total) {
  StepCase c;
  c.step = step;
  c.count.total = total;
  c.allow_outage = true;
  while (c.count.reachable <= total && check_step(c)) ++c.count.reachable;
  return c.count.reachable;
}

std::optional<Problem> check_election(const View& view, const std::string& node) {
  const std::vector<std::string> without_data = view.without_data();
  // A member that differs from a leader without the data may have the only good copy.
  const bool others_have_it = without_data.size() < view.members.size() &&
                              (without_data.size() == 1 || !contains(without_data, view.leader()));
  if (without_data.empty() || (others_have_it && contains(without_data, node))) return std::nullopt;
  return Problem{
      "quorum",
      std::format("{} must keep running: the data of {} is incomplete on {}, and would be lost "
                  "under such a leader",
                  node.empty() ? "the managers" : node, view.service, brief_names(without_data)),
      others_have_it
          ? std::format("`clusterctl node demote {}` first", name_arguments(without_data))
          : "`clusterctl health` says what to do",
      node};
}

Count after(Step step, Count c) {
  switch (step) {
    case Step::kFirst:
    case Step::kAdd:
      return {c.total + 1, c.reachable + 1};
    case Step::kRemove:
      return {std::max(0, c.total - 1), std::max(0, c.reachable - 1)};
    case Step::kRemoveDead:
      return {std::max(0, c.total - 1), std::min(c.reachable, std::max(0, c.total - 1))};
    case Step::kDisrupt:
      return {c.total, std::max(0, c.reachable - 1)};
    case Step::kFree:
      return c;
  }
  return c;
}

}  // namespace clusterctl::fleet
