// Builds the stages that change the services or role of commissioned nodes, one node at a time.
// Internal to this room; used only during the planning call.
#pragma once

#include <string>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

// The current and the desired role and services of one node.
struct Move {
  const Node* node = nullptr;
  SpecChange desired;
  fleet::Role from = fleet::Role::kWorker, to = fleet::Role::kWorker;
  std::vector<std::string> before, after;  // services
  bool joins() const { return from == fleet::Role::kWorker && to == fleet::Role::kManager; }
  bool leaves() const { return from == fleet::Role::kManager && to == fleet::Role::kWorker; }
};

// Adds the stages and their NodeWork::undo_stages to `plan`, whose roles must be set. `peer` is the
// manager to work through, or nullptr if the target is the only manager.
void add_move_stages(const Context& context, const std::vector<Move>& moves, const Node* peer,
                     Plan& plan);

}  // namespace clusterctl::plan
