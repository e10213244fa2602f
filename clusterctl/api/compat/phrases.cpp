#include "api/compat/phrases.h"

#include <algorithm>
#include <array>
#include <format>
#include <utility>

#include "base/strings.h"
#include "fleet/input_checks.h"

namespace clusterctl::api::compat {
namespace {

// The phrase for workers without a manager differs by the kind of job.
constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kMissingManagerPhrases{{
    {"commission",
     "Cannot commission a worker node without existence of a master node in the cluster, make sure "
     "atleast one master node is commissioned."},
    {"update",
     "Updating these nodes as worker will result in no master node in the cluster, make sure "
     "atleast one node is commissioned as master."},
    {"decommission",
     "decommissioning the specified node(s) will leave only worker nodes in the cluster, make sure "
     "all worker nodes are decommissioned before last master node."},
}};

// The last two codes have another cause, but contiv looks for a manager before it finds that.
constexpr std::array<std::string_view, 7> kMissingManagerCodes{
    "no_manager",  "last_manager", "no_reachable_manager", "quorum",
    "quorum_lost", "transition",   "mixed_groups"};

bool has_code(const Error& error, std::string_view code) {
  return error.reason == code || std::ranges::count(error.problems, code, &Problem::code) > 0;
}

std::vector<std::string> nodes_with_code(const Error& error, std::string_view code) {
  std::vector<std::string> out;
  for (const Problem& p : error.problems) {
    if (p.code == code && !p.node.empty()) out.push_back(p.node);
  }
  return out;
}

// A refusal with several problems is shown as their list, so the first of them gets the phrase too.
Error with_beginning(Error error, const std::string& beginning) {
  error.message.insert(0, beginning);
  if (!error.problems.empty()) error.problems.front().message.insert(0, beginning);
  return error;
}

}  // namespace

Error unknown_node(std::string_view ref) {
  return {Code::kNotFound,
          "no_such_node",
          std::format("node with name or address {} doesn't exists", fleet::shown(ref)),
          "GET /info/nodes lists the nodes",
          {}};
}

std::string active_job_phrase() {
  return "there is already an active job, please try in sometime. Job: ";
}

std::string not_discovered_phrase(const std::vector<std::string>& nodes) {
  return std::format(
      "one or more nodes are not in discovered state, please check their network reachability. "
      "Non-discovered nodes: [{}]",
      join(nodes, " "));
}

std::string transition_phrase(std::string_view node) {
  return std::format("failed to update {}'s state in inventory, Error: ", node);
}

Error with_phrase_of_code(Error error) {
  if (has_code(error, "busy") || has_code(error, "duplicate"))
    return with_beginning(std::move(error), active_job_phrase());
  if (const auto gone = nodes_with_code(error, "unreachable"); !gone.empty())
    return with_beginning(std::move(error), not_discovered_phrase(gone) + " Reason: ");
  if (const auto stuck = nodes_with_code(error, "transition"); !stuck.empty())
    return with_beginning(std::move(error), transition_phrase(stuck.front()));
  return error;
}

Error with_phrase_of_missing_manager(Error error, std::string_view kind) {
  const auto is_given = [&error](std::string_view code) { return has_code(error, code); };
  if (std::ranges::none_of(kMissingManagerCodes, is_given)) return error;
  for (const auto& [its_kind, phrase] : kMissingManagerPhrases) {
    if (its_kind == kind)
      return with_beginning(std::move(error), std::string(phrase) + " Reason: ");
  }
  return error;
}

}  // namespace clusterctl::api::compat
