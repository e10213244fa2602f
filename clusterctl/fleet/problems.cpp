#include "fleet/problems.h"

#include <algorithm>
#include <format>

#include "base/name_lists.h"

namespace clusterctl::fleet {
namespace {

// A smaller number is more severe.
int severity_rank(Code code) {
  switch (code) {
    case Code::kInternal:
      return 0;
    case Code::kInvalid:
      return 1;
    case Code::kTooLarge:
      return 2;
    case Code::kNotFound:
      return 3;
    case Code::kConflict:
      return 4;
    case Code::kRefused:
      return 5;
    default:
      return 6;
  }
}

// Returns the other nodes whose problem differs from `first` only by the name of the node.
std::vector<std::string> nodes_like(const Problem& first, const std::vector<Problem>& all) {
  const auto masked = [](const Problem& p) {
    return with_word_replaced(p.message + "\n" + p.hint, p.node, "\n");
  };
  const std::string text = masked(first);
  std::vector<std::string> out;
  for (const Problem& p : all) {
    if (p.code == first.code && !p.node.empty() && p.node != first.node && masked(p) == text)
      out.push_back(p.node);
  }
  return out;
}

// Gives all nodes to the advised commands. Those that delete data keep their one node.
std::string hint_for_all(const Problem& first, std::vector<std::string> others) {
  constexpr size_t kLongestArguments = 200;
  others.push_back(first.node);
  const std::string arguments = name_arguments(std::move(others));
  std::string hint = first.hint;
  if (arguments.size() > kLongestArguments) return hint;
  for (const char* verb : {"accept", "activate", "allocate", "check", "commission",
                           "maintenance exit", "update", "verify"}) {
    hint = with_word_replaced(hint, std::format("clusterctl node {} {}", verb, first.node),
                              std::format("clusterctl node {} {}", verb, arguments));
  }
  return hint;
}

}  // namespace

void Problems::add(Code code, Problem problem) {
  // Each node of the largest job can have two. A million bad labels would exhaust the memory.
  constexpr size_t kMaxKept = 40000;
  if (problems_.size() >= kMaxKept) return;
  std::string key = problem.node + problem.message;
  const auto [first, last] = positions_.equal_range(key);
  if (std::any_of(first, last, [&](const auto& at) { return problems_[at.second] == problem; }))
    return;
  positions_.emplace(std::move(key), problems_.size());
  problems_.push_back(std::move(problem));
  codes_.push_back(code);
}

void Problems::add(const Error& error, const std::string& node) {
  if (error.problems.empty()) {
    add(error.code, Problem{error.reason, error.message, error.hint, node});
    return;
  }
  for (Problem p : error.problems) {
    if (p.node.empty()) p.node = node;
    add(error.code, std::move(p));
  }
}

std::unexpected<Error> Problems::refuse(const std::string& what) const {
  const auto worst = std::min_element(codes_.begin(), codes_.end(), [](Code a, Code b) {
    return severity_rank(a) < severity_rank(b);
  });
  const Problem& first = problems_[static_cast<size_t>(worst - codes_.begin())];
  Error error{*worst, first.code, first.message, first.hint, problems_};
  if (!first.node.empty() && !first.message.contains(first.node)) {
    error.message = first.node + ": " + error.message;
  }
  if (problems_.size() == 1) return fail(std::move(error));
  const std::vector<std::string> same =
      first.node.empty() ? std::vector<std::string>() : nodes_like(first, problems_);
  if (!same.empty()) {
    error.message += std::format(" (the same for {})", brief_names(same));
    error.hint = hint_for_all(first, same);
  }
  error.message += "; " + what;
  if (problems_.size() > same.size() + 1)
    error.message += std::format(" ({} problems in all)", problems_.size());
  return fail(std::move(error));
}

}  // namespace clusterctl::fleet
