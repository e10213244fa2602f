// Serves the files of the web page, which hold no data and need no token.
// Any thread.
#pragma once

#include <string>
#include <vector>

#include "api/http_types.h"

namespace clusterctl::api {

// Returns true for a GET or HEAD of one of the page's files. A query is ignored.
bool asks_for_page(const Request& request);
// Answers a request for which asks_for_page() is true. The page may ask /healthz of `controllers`.
Response page_response(const Request& request, const std::vector<std::string>& controllers = {});
// Returns true if a page asks in that way whether this controller leads.
bool probes_for_leader(const Request& request);
// Returns a digest of all of the page's files.
const std::string& page_version();

}  // namespace clusterctl::api
