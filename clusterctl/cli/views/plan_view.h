// Formats the plan of a job as text.
// The functions are pure and thread-safe.
#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "cli/views/fitted_text.h"

namespace clusterctl::cli {

// Returns the steps, the services, the quorum before and after, and the warnings. If a question
// follows (`asks`), the text ends with what the plan deletes.
std::string plan_text(const Json& plan, const Viewport& viewport, bool asks = false);
// Adds the same without the warnings and that end. `lead` stands before the title, and the table of
// `services` after it.
void add_plan(FittedText& out, const std::string& lead, const Json& plan, bool asks,
              const Json& services = Json());
// Returns the names of the nodes that the plan works on, in execution order.
std::vector<std::string> plan_nodes(const Json& plan);

}  // namespace clusterctl::cli
