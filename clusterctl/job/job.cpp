#include "job/job.h"

#include <array>

#include "job/record_parts.h"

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

void convert(JsonFields& f, State& state) {
  f.word(state, kStates);
}
void convert(JsonFields& f, StageState& state) {
  f.word(state, kStageStates);
}
void convert(JsonFields& f, OutcomeState& state) {
  f.word(state, kOutcomes);
}
void convert(JsonFields& f, UndoState& state) {
  f.word(state, kUndoStates);
}

std::optional<size_t> Job::index_of_node(const std::string& node_id) const {
  if (!node_indices.empty()) {
    const auto found = node_indices.find(node_id);
    return found == node_indices.end() ? std::nullopt : std::optional(found->second);
  }
  // Callers mostly ask for nodes in order, so the search starts at the last hit.
  thread_local size_t last = 0;
  const size_t count = nodes.size();
  for (size_t i = 0; i < count; ++i) {
    const size_t at = (last + i) % count;
    if (nodes[at].node == node_id) return last = at;
  }
  return std::nullopt;
}

NodeOutcome* Job::outcome(const std::string& node_id) {
  const auto index = index_of_node(node_id);
  return index ? &nodes.edit(*index) : nullptr;
}

const NodeOutcome* Job::outcome(const std::string& node_id) const {
  const auto index = index_of_node(node_id);
  return index ? &nodes[*index] : nullptr;
}

void Job::index_nodes() {
  node_indices.clear();
  for (auto n = nodes.begin(); n != nodes.end(); ++n)
    node_indices.edit().emplace(n->node, n.index());
}

std::vector<std::reference_wrapper<const StageStatus>> Job::live_stages() const {
  std::vector<std::reference_wrapper<const StageStatus>> out;
  const size_t count = stages.size();
  out.reserve(put_aside.except.size() + count - put_aside.count);
  for (const size_t i : put_aside.except) out.emplace_back(stages[i]);
  for (size_t i = put_aside.count; i < count; ++i) out.emplace_back(stages[i]);
  return out;
}

StageStatus* Job::next_stage() {
  for (size_t i = put_aside.count; i < stages.size(); ++i) {
    if (!is_final(stages.at(i).state)) return &stages.edit(i);
  }
  return nullptr;
}

size_t Job::index_of(const StageStatus& stage) const {
  for (const size_t i : put_aside.except) {
    if (&stages[i] == &stage) return i;
  }
  size_t i = put_aside.count;
  while (i < stages.size() && &stages[i] != &stage) ++i;
  return i;
}

void Job::close_lists() {
  stages.close();
  nodes.close();
  undo_steps.close();
}

const std::string& Job::part_of(const std::string& node_id) const {
  const auto part = work.parts.find(node_id);
  return part == work.parts.end() ? kind : part->second;
}

void Job::take_plan(const plan::Plan& plan) {
  kind = plan.kind;
  work = plan.work;
  stages.clear();
  put_aside = {};
  for (const plan::Stage& stage : plan.stages) stages.emplace_back().def = stage;
  stages.close();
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
