// Finds the room for plans and results, and shows questions and warnings within it.
// Single-threaded.
#pragma once

#include "cli/session.h"
#include "cli/views/fitted_text.h"

namespace clusterctl::cli {

// Returns true after --verbose or -o wide. Both are global options, so no command declares them.
bool is_verbose(const Session& session);

// Returns the room on standard output. A terminal keeps two rows for the command and the prompt.
Viewport viewport_of(const Session& session);

// Returns the room on standard error for a text that precedes a question.
Viewport viewport_of_question(const Session& session);

// Shows the plan of a job and what it deletes, and asks the question.
bool confirm_plan(Session& session, const Json& plan, const std::string& question);

// Prints the plan that a refusal may bring along, and returns the refusal.
std::unexpected<Error> refuse_with_plan(Session& session, const Error& refusal);

// Prints what a job that was just accepted will do to the swarm's services.
void show_job_outlook(Session& session, const Json& job);

// Prints the job's warnings that are not among those `told` before, and returns the rows they took.
size_t show_job_warnings(Session& session, const Json& job, const Json& told = Json());

}  // namespace clusterctl::cli
