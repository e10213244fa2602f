// Finds the remedies that cannot end a problem, because they only show something or have failed.
// Pure; any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/json.h"
#include "controller/state/change.h"

namespace clusterctl::controller {

// Returns true if the command or the request of a remedy changes nothing in the cluster.
bool only_shows(const Json& remedy);

class FailedRemedies {
 public:
  // `state` must outlive it.
  explicit FailedRemedies(const State& state);

  // Returns the job in which the remedy has failed against a problem that began at `since`, or
  // null. `node` is null for a problem of the whole cluster.
  const job::Job* job_of(const Json& remedy, const fleet::Node* node, Time since) const;
  // Returns true if a job of this kind has worked on the service of the node, and the problem has
  // outlasted it.
  bool was_tried(const std::string& kind, const fleet::Node& node, const std::string& service,
                 Time since) const;

 private:
  // The last job that has ended, by node id and kind. The node "" has that of the whole cluster.
  std::map<std::pair<std::string_view, std::string_view>, const job::Job*> last_;
};

// Returns what the operator has to do before the work of this job can succeed.
std::string step_after_failure(const job::Job& failed, const fleet::Node* node);

}  // namespace clusterctl::controller
