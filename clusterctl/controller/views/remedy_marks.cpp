#include "controller/views/remedy_marks.h"

#include <algorithm>
#include <array>
#include <format>

#include "base/strings.h"
#include "job/hooks/maintenance.h"

namespace clusterctl::controller {
namespace {

// A row is hidden while a job works on its node, so it may seem younger than the job's end.
constexpr std::chrono::minutes kSameProblem{10};

// These are verbs of the command line, and kinds of jobs.
constexpr std::array<std::string_view, 10> kShowingVerbs{
    "check", "disk", "inspect", "logs", "ls", "machines", "ps", "scan", "verify", "wait"};

std::string kind_of_remedy(const Json& remedy) {
  if (remedy.contains("request")) return get_string(remedy["request"], "kind").value_or("");
  const std::string action = get_string(remedy, "action").value_or("");
  return action == "patch-services" || action == "patch-kernels" ? "patch" : action;
}

}  // namespace

bool only_shows(const Json& remedy) {
  const auto shows = [](const std::string& verb) {
    return std::ranges::count(kShowingVerbs, verb) > 0;
  };
  if (remedy.contains("request")) return shows(kind_of_remedy(remedy));
  const std::string command = get_string(remedy, "command").value_or("");
  const std::vector<std::string> words = split(command, ' ');
  // The program may stand in a loop. A noun and the verb follow it.
  const auto program = std::ranges::find(words, "clusterctl");
  return command.ends_with(" --plan") || command.ends_with(" backups") ||
         command.starts_with("journalctl") || (words.end() - program > 2 && shows(program[2]));
}

FailedRemedies::FailedRemedies(const State& state) {
  for (const auto& [id, job] : state.jobs) {
    if (!job->ended) continue;
    const auto note = [&, &ended = *job](std::string_view node, std::string_view kind) {
      const job::Job*& last = last_[{node, kind}];
      if (!last || last->ended <= ended.ended) last = &ended;
    };
    note("", job->kind);
    for (const job::NodeOutcome& n : job->nodes) {
      if (n.state != job::OutcomeState::kUntouched) note(n.node, job->kind);
      if (job::came_back_faulty(*job, n)) note(n.node, "maintenance-exit");
    }
  }
}

const job::Job* FailedRemedies::job_of(const Json& remedy, const fleet::Node* node,
                                       Time since) const {
  const std::string kind = kind_of_remedy(remedy);
  const auto found = last_.find({node ? std::string_view(node->id) : "", kind});
  if (found == last_.end() || only_shows(remedy)) return nullptr;
  const job::Job& last = *found->second;
  if (last.state != job::State::kFailed ||
      (node && last.outcome(node->id)->state != job::OutcomeState::kFailed))
    return nullptr;
  const bool is_marked =
      node && std::ranges::count(node->status.conditions, last.id, &fleet::Condition::job) > 0;
  return is_marked || last.ended >= since - kSameProblem ? &last : nullptr;
}

bool FailedRemedies::was_tried(const std::string& kind, const fleet::Node& node,
                               const std::string& service, Time since) const {
  const auto found = last_.find({node.id, kind});
  if (found == last_.end()) return false;
  const job::Job& last = *found->second;
  return (last.state == job::State::kSucceeded || last.state == job::State::kFailed) &&
         (last.request.services.empty() || contains(last.request.services, service)) &&
         last.ended >= since - kSameProblem;
}

std::string step_after_failure(const job::Job& failed, const fleet::Node* node) {
  const job::NodeOutcome* outcome = node ? failed.outcome(node->id) : nullptr;
  std::string hint = outcome ? outcome->hint : failed.hint;
  if (hint.empty()) hint = std::format("clusterctl job inspect {} shows it", failed.id);
  return "remove what made it fail: " + hint;
}

}  // namespace clusterctl::controller
