// The stages that run a site's own tasks before nodes leave service and after they return.
// A stage exists only if the site has its file (docs/site-steps.md). Any thread.
#pragma once

#include <optional>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

inline constexpr const char* kNotReturned = "not_returned";

inline bool runs_site_steps(const Stage& stage) {
  return type_of(stage).runs_site_steps;
}
inline bool returns_to_site(const Stage& stage) {
  return runs_site_steps(stage) && stage.restores;
}
bool is_not_returned(const Node& node);

// A failure keeps a node in service, unless it is `broken` or does not answer.
std::vector<Stage> steps_before_leaving(const Context& context, const NodeList& nodes,
                                        NodeList broken);
// A failure undoes nothing, since a new drain or a cleanup would do more harm than good.
std::optional<Stage> steps_after_return(const Context& context, const NodeList& nodes);

// Ends the plan of a commission with the steps for the nodes that go into service.
void add_steps_of_newcomers(const Context& context, Plan& plan);

// Refuses to take working nodes out of service while the steps have not returned another one.
std::optional<Problem> check_all_returned(const Context& context, const Plan& plan);

// Returns the advice on how to repeat the steps without changing the node's availability.
std::string hint_to_repeat_steps(const std::string& node, fleet::Availability availability);

}  // namespace clusterctl::plan
