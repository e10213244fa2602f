// The controller builds, starts and stops the parts that keep the fleet and run its jobs.
// It only owns them: callers include the header of the part they use and write
// `controller.tokens().create(…)`. All parts share one Core and its one mutex. Any thread may call
// a part.
#pragma once

#include <cstddef>
#include <memory>

#include "base/error.h"

namespace clusterctl::controller {

class Adoptions;
class Audit;
class ClusterSettings;
class Core;
class Discoveries;
class Globals;
class Health;
class JobControl;
class Jobs;
class JoinRequests;
class JoinTokens;
class Looks;
class Nodes;
class Plans;
class Presence;
class Tokens;
struct Deps;

class Controller {
 public:
  explicit Controller(Deps deps);
  ~Controller();

  // Loads the store, takes over the jobs of the last daemon and starts the scheduler. Call it once.
  Status start();
  // Stops all threads of its parts. Playbook runs continue; the next daemon takes them over.
  void stop();

  // While this is set, no job prepares a further run. The jobs stay running, and the next leader
  // takes them over between two stages.
  void hold_stages(bool hold);
  // Counts the runs of jobs that are being prepared or going, or whose result is not committed.
  // Once it is 0 under hold_stages(true), it stays 0. Looks and surveys do not count.
  size_t active_runs() const;

  Core& core();
  const Core& core() const;
  Audit& audit();
  Tokens& tokens();
  JoinTokens& join_tokens();
  JoinRequests& join_requests();
  Presence& presence();
  Discoveries& discoveries();
  Adoptions& adoptions();
  Nodes& nodes();
  Globals& globals();
  ClusterSettings& cluster_settings();
  Plans& plans();
  Jobs& jobs();
  const Jobs& jobs() const;
  JobControl& job_control();
  Looks& looks();
  const Looks& looks() const;
  Health& health();
  const Health& health() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace clusterctl::controller
