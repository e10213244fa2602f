// These functions put acts and changes into the words of the audit.
// They never name the value of a variable. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "job/job.h"

namespace clusterctl::controller {

struct Change;
struct State;

// Returns a word such as "node-remove". A route that only reads is "read", and any other without a
// word is "request".
std::string act_of_route(const std::string& route);
// Returns every word that can be the act of a record, including the kinds of jobs.
const std::vector<std::string>& audit_acts();

// Returns the job's title with the options that it was given.
std::string job_with_options(const job::Job& job);
// Returns one line such as "change n1; labels.rack: a → b; vars.dsn changed".
std::string change_in_words(const State& before, const Change& change);

}  // namespace clusterctl::controller
