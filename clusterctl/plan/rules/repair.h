// Makes an update repair the quorum members that are down first, without a drain or a majority.
// Internal to this room; used only during the planning call.
#pragma once

#include <string>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns true if the request is an update, and the node is up while a service in which it votes is
// not.
bool needs_repair(const Context& context, const Node& node);

// Moves the managers that need a repair to the front, followed by those that may need one.
void put_repairs_first(const Context& context, NodeList& managers);

// Returns true if the repair of the node may stop `view`'s service there while that still works.
// Before the comparison the answer is no, since the job asks again after it.
bool repair_may_stop(const Context& context, const Node& node, const fleet::View& view);

// Returns true if a drain of the node would move nothing, or is not needed for its repair.
bool skips_drain(const Context& context, const Node& node);

// Returns the managers that have to start in one batch, because one alone would not restore the
// majority and could not be verified.
NodeList starting_together(const Context& context, const NodeList& managers);

// Warns of each service that stays without a majority although the update repairs some members.
std::vector<Problem> warn_of_short_repair(const Context& context, const NodeList& managers);

// Returns the sorted names of the members that are down on machines that answer.
std::vector<std::string> stopped_members(const Context& context);

// Returns the sorted names of the members that run all their services, but do not answer in time.
std::vector<std::string> slow_members(const Context& context);

// Returns the hint on how to get the `missing` members back.
std::string missing_hint(const Context& context, const std::vector<std::string>& missing);

// Keeps a stage that comes before the repair from waiting for a majority that is known to be lost.
void expect_no_majority(const Context& context, Stage& stage);

}  // namespace clusterctl::plan
