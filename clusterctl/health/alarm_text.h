// Words the rows of an incident for the body of a mail or a chat message. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "health/report.h"

namespace clusterctl::health {

// Returns a paragraph for each of the first rows: what was found, what is down, and what to do.
// An empty line ends each.
std::vector<std::string> alarm_text(const std::vector<const Row*>& rows);

}  // namespace clusterctl::health
