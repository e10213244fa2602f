#include "job/job.h"

#include <array>

namespace clusterctl::job {
namespace {

constexpr std::array<std::string_view, 7> kStates{"queued", "running",   "paused",     "succeeded",
                                                  "failed", "cancelled", "interrupted"};
constexpr std::array<std::string_view, 8> kStageStates{
    "pending", "prepared", "running", "succeeded", "failed", "cancelled", "interrupted", "skipped"};
constexpr std::array<std::string_view, 6> kOutcomes{"pending", "running",   "succeeded",
                                                    "failed",  "cancelled", "untouched"};

constexpr std::array<std::string_view, 5> kUndoStates{"recorded", "done", "undone", "kept",
                                                      "failed"};

}  // namespace

std::string_view to_word(UndoState s) {
  return kUndoStates[static_cast<size_t>(s)];
}

std::string_view to_word(State s) {
  return kStates[static_cast<size_t>(s)];
}
std::vector<std::string> state_words() {
  return {kStates.begin(), kStates.end()};
}
std::string_view to_word(StageState s) {
  return kStageStates[static_cast<size_t>(s)];
}
std::string_view to_word(OutcomeState s) {
  return kOutcomes[static_cast<size_t>(s)];
}

NodeOutcome* Job::outcome(std::string_view node_id) {
  // Callers mostly ask for nodes in order, so the search starts after the last hit.
  thread_local size_t next = 0;
  for (size_t i = 0; i < nodes.size(); ++i) {
    const size_t at = (next + i) % nodes.size();
    if (nodes[at].node != node_id) continue;
    next = at + 1;
    return &nodes[at];
  }
  return nullptr;
}

const NodeOutcome* Job::outcome(std::string_view node_id) const {
  return const_cast<Job*>(this)->outcome(node_id);
}

const std::string& Job::part_of(const std::string& node_id) const {
  const auto part = work.parts.find(node_id);
  return part == work.parts.end() ? kind : part->second;
}

void Job::take_plan(const plan::Plan& plan) {
  kind = plan.kind;
  work = plan.work;
  stages.clear();
  for (const plan::Stage& stage : plan.stages) stages.emplace_back().def = stage;
}

plan::Plan Job::as_plan() const {
  plan::Plan plan;
  plan.kind = kind;
  plan.title = title;
  plan.work = work;
  for (const NodeOutcome& n : nodes) plan.targets.push_back(n.node);
  for (const StageStatus& s : stages) plan.stages.push_back(s.def);
  return plan;
}

}  // namespace clusterctl::job
