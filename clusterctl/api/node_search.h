// Answers the query parameters that name several nodes, by the rules of fleet/name_index.h.
// Any thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "api/http_types.h"
#include "fleet/snapshot.h"

namespace clusterctl::api {

// Answers GET /v1/nodes?find=…: the nodes in the order given, each once, and the reasons for the
// words that find none.
Result<Response> found_nodes_answer(const Request& request, const fleet::Snapshot& fleet,
                                    const std::function<Json(const fleet::Node&)>& view);

// Refuses a filter that is given without a value. Scripts act on what a list returns.
Status check_filter_has_value(const Request& request, const std::string& name);

// Returns the nodes that the parameter `node` names, or none if it is missing.
Result<std::vector<const fleet::Node*>> nodes_of_filter(const Request& request,
                                                        const fleet::Snapshot& fleet);

}  // namespace clusterctl::api
