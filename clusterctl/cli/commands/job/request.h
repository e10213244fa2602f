// Sends a job request to the daemon, either to preview its plan or to start the job.
// The member "labels" of a request is not sent: they are set on its nodes before the job starts.
// Single-threaded.
#pragma once

#include "cli/session.h"

namespace clusterctl::cli {

// Returns the daemon's plan for a job request without starting it.
Result<Json> fetch_plan(Session& session, Json body);
// Makes the daemon refuse the request if it would risk more than the plan that the user has read.
void bind_to_plan(Json& body, const Json& plan);
// Prints that plan and returns the exit code.
Result<int> show_plan(Session& session, Json body);
// Starts the job and follows it, or only prints its id if `detach` is set. Retries share one
// idempotency key, so a lost response cannot start the job twice. Warnings that the user was `told`
// before are not repeated. Returns the exit code.
Result<int> start_job(Session& session, const Json& body, bool detach, const Json& told = Json());
// Starts the job and returns it when it has ended. It shows nothing.
Result<Json> run_quietly(Session& session, const Json& body);
// Returns the job when it has ended.
Result<Json> await_quietly(Session& session, Json job);

}  // namespace clusterctl::cli
