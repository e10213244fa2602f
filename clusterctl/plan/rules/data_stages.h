// Builds the stages that keep the swarm's services with their data where no drain does that.
// Pure; any thread. The scheduler's role decides which services have data.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

// The code of a refusal that only the owner of a service can lift.
inline constexpr std::string_view kLeavesData = "leaves_data";

// Returns true if a run may ask this node about its tasks, or stop them.
bool answers_for_tasks(const fleet::Node& node);

// Builds a stage that moves the data of services to `destinations`. If `moves` is false, the stage
// only refuses to leave data behind.
Stage move_data_stage(const Context& context, const NodeList& sources, const NodeList& destinations,
                      bool moves);
// Returns true for such a stage if it moves, and for the one that settles its failure.
bool carries_data(const Stage& stage);
// Returns the names of the nodes to which the stage may copy.
std::vector<std::string> destinations_of(const Stage& stage);
// Lets the run of another stage reach the nodes that `move` reaches.
void add_destinations_as_peers(const Stage& move, Stage& other);
Stage undo_of_move(Stage move);

// Returns true if the node is in service, answers and takes new tasks.
bool can_receive_data(const Context& context, const Node& node);

// Builds the stage that ties services to those of `nodes` that have their data, before a restart
// without a drain. There is none if no task could leave, or if no manager could change a service.
std::optional<Stage> hold_stage(const Context& context, NodeList nodes);
inline bool holds_services(const Stage& stage) {
  return type_of(stage).ties_services && !stage.restores;
}
Stage release_of(Stage hold);
// Builds a release for waits that a role has begun.
Stage release_stage(const Context& context, const NodeList& nodes);

}  // namespace clusterctl::plan
