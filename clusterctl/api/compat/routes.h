// Registers the groups of contiv's routes: jobs, monitor events, information and settings.
// Each group has its own file. All workers call the handlers concurrently.
#pragma once

#include <memory>

#include "api/compat/compat.h"
#include "base/annotations.h"

namespace clusterctl::api::compat {

// contiv runs one job at a time. A request holds this mutex from the check for an active job until
// its own job is created.
struct JobGate {
  Mutex mutex;
};

// Returns 200 without a body.
inline Response done() {
  return Response{};
}

// Fails with kConflict if any job has not ended.
Status check_no_active_job(const controller::Controller& controller);

void add_work_routes(Router& router, controller::Controller& controller,
                     const std::shared_ptr<JobGate>& gate);
void add_monitor_route(Router& router, controller::Controller& controller);
void add_info_routes(Router& router, controller::Controller& controller);
void add_setting_routes(Router& router, controller::Controller& controller,
                        const std::shared_ptr<JobGate>& gate, Settings settings);

}  // namespace clusterctl::api::compat
