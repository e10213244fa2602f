// Keeps the faults in the report that were known before a job began.
// They stay until the records or a look show that they are gone. Pure; any thread.
#pragma once

#include <set>
#include <string>

#include "health/report.h"

namespace clusterctl::health {

// Returns Facts::known for the next report.
std::set<std::string> known_faults(const Report& report);
bool was_known(const Facts& facts, const Finding& finding);

// Adds the known faults that `find` would still find without any job.
void keep_known_faults(const Facts& facts, Findings (*find)(const Facts&), Findings& found);

// Returns true if the list of workloads is current, or if a job may be why there is no newer one.
bool has_usable_workloads(const Facts& facts);

}  // namespace clusterctl::health
